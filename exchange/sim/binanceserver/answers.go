package binanceserver

import (
	"cmp"
	"encoding/json"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// The answers about orders and accounts. Their fields are in the same order as in the exchange's answers.

type ackJSON struct {
	Symbol        string `json:"symbol"`
	OrderID       int64  `json:"orderId"`
	OrderListID   int64  `json:"orderListId"`
	ClientOrderID string `json:"clientOrderId"`
	TransactTime  int64  `json:"transactTime"`
}

// stateJSON holds the fields common to all answers about an order but the shortest.
type stateJSON struct {
	Price                   fixed              `json:"price"`
	OriginalQuantity        fixed              `json:"origQty"`
	ExecutedQuantity        fixed              `json:"executedQty"`
	OriginalQuoteOrder      fixed              `json:"origQuoteOrderQty"`
	CumulativeQuote         fixed              `json:"cummulativeQuoteQty"`
	Status                  exchange.Status    `json:"status"`
	TimeInForce             sim.TimeInForce    `json:"timeInForce"`
	Type                    exchange.OrderType `json:"type"`
	Side                    exchange.Side      `json:"side"`
	StopPrice               fixed              `json:"stopPrice,omitzero"`
	ExpiryReason            sim.ExpiryReason   `json:"expiryReason,omitempty"`
	SelfTradePreventionMode string             `json:"selfTradePreventionMode"`
}

func stateOf(o *sim.Order) stateJSON {
	return stateJSON{
		Price: fixed{o.Price}, OriginalQuantity: fixed{o.OriginalQuantity}, ExecutedQuantity: fixed{o.ExecutedQuantity},
		OriginalQuoteOrder: fixed{o.QuoteAmount}, CumulativeQuote: fixed{o.QuoteQuantity}, Status: o.Status, TimeInForce: timeInForce(o),
		Type: o.Type, Side: o.Side, StopPrice: fixed{o.StopPrice}, ExpiryReason: o.ExpiryReason, SelfTradePreventionMode: selfTradePrevention(o),
	}
}

func timeInForce(o *sim.Order) sim.TimeInForce { return cmp.Or(o.TimeInForce, sim.GoodTillCancelled) }

func selfTradePrevention(o *sim.Order) string { return cmp.Or(o.SelfTradePrevention, "NONE") }

// workingTime returns the time at which the order became executable, -1 before.
func workingTime(o *sim.Order, unit timeUnit) int64 {
	if o.WorkingTime == 0 {
		return -1
	}
	return unit.of(o.WorkingTime)
}

type resultJSON struct {
	ackJSON
	stateJSON
	WorkingTime int64 `json:"workingTime"`
}

type fullJSON struct {
	resultJSON
	Fills []orderFillJSON `json:"fills"`
}

type orderFillJSON struct {
	Price           fixed  `json:"price"`
	Quantity        fixed  `json:"qty"`
	Commission      fixed  `json:"commission"`
	CommissionAsset string `json:"commissionAsset"`
	TradeID         int64  `json:"tradeId"`
}

// placedAnswer returns the answer to an accepted order. detail is ACK, RESULT or FULL.
func placedAnswer(u *sim.Update, detail string, unit timeUnit) any {
	ack := ackJSON{u.Symbol, u.ID, u.ListID, u.ClientID, unit.of(u.UpdateTime)}
	if detail == "ACK" {
		return ack
	}
	result := resultJSON{ack, stateOf(&u.Order), workingTime(&u.Order, unit)}
	if detail == "RESULT" {
		return result
	}
	full := fullJSON{result, make([]orderFillJSON, 0, len(u.Fills))}
	for _, f := range u.Fills {
		full.Fills = append(full.Fills, orderFillJSON{fixed{f.Price}, fixed{f.Quantity}, fixed{f.Commission}, f.CommissionAsset, f.TradeID})
	}
	return full
}

type canceledJSON struct {
	Symbol                string `json:"symbol"`
	OriginalClientOrderID string `json:"origClientOrderId"`
	OrderID               int64  `json:"orderId"`
	OrderListID           int64  `json:"orderListId"`
	ClientOrderID         string `json:"clientOrderId"` // of the cancel request
	TransactTime          int64  `json:"transactTime"`
	stateJSON
}

func canceledAnswer(o *sim.Order, cancelID string, unit timeUnit) any {
	return canceledJSON{o.Symbol, o.ClientID, o.ID, o.ListID, cancelID, unit.of(o.UpdateTime), stateOf(o)}
}

type orderJSON struct {
	Symbol        string `json:"symbol"`
	OrderID       int64  `json:"orderId"`
	OrderListID   int64  `json:"orderListId"`
	ClientOrderID string `json:"clientOrderId"`
	stateJSON
	StopPrice       fixed `json:"stopPrice"`
	IcebergQuantity fixed `json:"icebergQty"`
	Time            int64 `json:"time"`
	UpdateTime      int64 `json:"updateTime"`
	IsWorking       bool  `json:"isWorking"`
	WorkingTime     int64 `json:"workingTime"`
}

func orderAnswer(o *sim.Order, unit timeUnit) orderJSON {
	return orderJSON{
		Symbol: o.Symbol, OrderID: o.ID, OrderListID: o.ListID, ClientOrderID: o.ClientID, stateJSON: stateOf(o), StopPrice: fixed{o.StopPrice},
		Time: unit.of(o.Time), UpdateTime: unit.of(o.UpdateTime), IsWorking: o.WorkingTime != 0, WorkingTime: workingTime(o, unit),
	}
}

func orderAnswers(orders []sim.Order, unit timeUnit) []orderJSON {
	answers := make([]orderJSON, 0, len(orders))
	for i := range orders {
		answers = append(answers, orderAnswer(&orders[i], unit))
	}
	return answers
}

type fillJSON struct {
	Symbol          string `json:"symbol"`
	ID              int64  `json:"id"`
	OrderID         int64  `json:"orderId"`
	OrderListID     int64  `json:"orderListId"`
	Price           fixed  `json:"price"`
	Quantity        fixed  `json:"qty"`
	Quote           fixed  `json:"quoteQty"`
	Commission      fixed  `json:"commission"`
	CommissionAsset string `json:"commissionAsset"`
	Time            int64  `json:"time"`
	IsBuyer         bool   `json:"isBuyer"`
	IsMaker         bool   `json:"isMaker"`
	IsBestMatch     bool   `json:"isBestMatch"`
}

func fillAnswers(fills []exchange.Fill, unit timeUnit) []fillJSON {
	answers := make([]fillJSON, 0, len(fills))
	for _, f := range fills {
		answers = append(answers, fillJSON{
			Symbol: f.Symbol, ID: f.TradeID, OrderID: f.OrderID, OrderListID: -1,
			Price: fixed{f.Price}, Quantity: fixed{f.Quantity}, Quote: fixed{f.Price.Mul(f.Quantity)},
			Commission: fixed{f.Commission}, CommissionAsset: f.CommissionAsset,
			Time: unit.of(f.Time), IsBuyer: f.Side == exchange.Buy, IsMaker: f.Maker, IsBestMatch: true,
		})
	}
	return answers
}

type balanceJSON struct {
	Asset  string `json:"asset"`
	Free   fixed  `json:"free"`
	Locked fixed  `json:"locked"`
}

type ratesJSON struct {
	Maker  fixed `json:"maker"`
	Taker  fixed `json:"taker"`
	Buyer  fixed `json:"buyer"`
	Seller fixed `json:"seller"`
}

type accountJSON struct {
	MakerCommission            int64         `json:"makerCommission"` // in 1/10,000
	TakerCommission            int64         `json:"takerCommission"`
	BuyerCommission            int64         `json:"buyerCommission"`
	SellerCommission           int64         `json:"sellerCommission"`
	CommissionRates            ratesJSON     `json:"commissionRates"`
	CanTrade                   bool          `json:"canTrade"`
	CanWithdraw                bool          `json:"canWithdraw"`
	CanDeposit                 bool          `json:"canDeposit"`
	Brokered                   bool          `json:"brokered"`
	RequireSelfTradePrevention bool          `json:"requireSelfTradePrevention"`
	PreventSOR                 bool          `json:"preventSor"`
	UpdateTime                 int64         `json:"updateTime"`
	AccountType                string        `json:"accountType"`
	Balances                   []balanceJSON `json:"balances"`
	Permissions                []string      `json:"permissions"`
	UID                        json.Number   `json:"uid"`
}

func accountAnswer(a exchange.Account, balances []balanceJSON, now int64) accountJSON {
	return accountJSON{
		MakerCommission: basisPoints(a.MakerCommission), TakerCommission: basisPoints(a.TakerCommission),
		CommissionRates: ratesJSON{Maker: fixed{a.MakerCommission}, Taker: fixed{a.TakerCommission}},
		CanTrade:        a.CanTrade, UpdateTime: now, AccountType: "SPOT", Balances: balances, Permissions: []string{"SPOT"},
		UID: json.Number(a.ID),
	}
}

type rateLimitJSON struct {
	Type        string `json:"rateLimitType"`
	Interval    string `json:"interval"`
	IntervalNum int    `json:"intervalNum"`
	Limit       int    `json:"limit"`
	Count       int    `json:"count"`
}

func rateLimitAnswers(counts []count) []rateLimitJSON {
	answers := make([]rateLimitJSON, 0, len(counts))
	for _, c := range counts {
		answers = append(answers, rateLimitJSON{c.Type, c.Interval, c.IntervalNum, c.Limit, c.used})
	}
	return answers
}
