package binance

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// errSymbolName is returned for an order or a fill whose symbol has an invalid name.
// Hedgehog does not trade such a symbol.
var errSymbolName = errors.New("not a valid symbol name")

// orderResponse is an order in a response of the REST API. The responses to placing,
// cancelling and querying an order have different subsets of the fields.
type orderResponse struct {
	Symbol        string `json:"symbol"`
	OrderID       int64  `json:"orderId"`
	ClientOrderID string `json:"clientOrderId"`
	// OriginalID is set when an order was cancelled. ClientOrderID is then the id of the
	// cancel request.
	OriginalID   string         `json:"origClientOrderId"`
	OrderListID  *int64         `json:"orderListId"` // missing in orders from before there were lists
	Side         string         `json:"side"`
	Type         string         `json:"type"`
	Status       string         `json:"status"`
	Price        amount         `json:"price"`
	StopPrice    amount         `json:"stopPrice"`
	OrigQty      amount         `json:"origQty"`
	ExecutedQty  amount         `json:"executedQty"`
	QuoteQty     amount         `json:"cummulativeQuoteQty"` // sic
	Time         int64          `json:"time"`
	UpdateTime   int64          `json:"updateTime"`
	WorkingTime  int64          `json:"workingTime"`
	TransactTime int64          `json:"transactTime"`
	ExpiryReason string         `json:"expiryReason"`
	Fills        []fillResponse `json:"fills"`
}

// fillResponse is a fill in the response to placing an order.
type fillResponse struct {
	Price           amount `json:"price"`
	Qty             amount `json:"qty"`
	Commission      amount `json:"commission"`
	CommissionAsset string `json:"commissionAsset"`
	TradeID         int64  `json:"tradeId"`
	AllocationID    int64  `json:"allocId"`
}

// order validates the response and converts it to an order.
func (r orderResponse) order() (exchange.Order, error) {
	fail := func(err error) (exchange.Order, error) {
		return exchange.Order{}, fmt.Errorf("order %d: %w", r.OrderID, err)
	}
	if !exchange.ValidSymbolName(r.Symbol) {
		return fail(fmt.Errorf("%w: %.60q", errSymbolName, r.Symbol))
	}
	side, err := exchange.ParseSide(r.Side)
	if err != nil {
		return fail(err)
	}
	kind, err := exchange.ParseOrderType(r.Type)
	if err != nil {
		return fail(err)
	}
	status, err := exchange.ParseStatus(r.Status)
	if err != nil {
		return fail(err)
	}
	created, err := microsOf("time", cmp.Or(r.Time, max(r.WorkingTime, 0)))
	if err != nil {
		return fail(err)
	}
	updated, err := microsOf("updateTime", cmp.Or(r.UpdateTime, r.TransactTime))
	if err != nil {
		return fail(err)
	}
	listID := int64(exchange.NoList)
	if r.OrderListID != nil {
		listID = *r.OrderListID
	}
	order := exchange.Order{
		Symbol:           r.Symbol,
		ID:               r.OrderID,
		ClientID:         cmp.Or(r.OriginalID, r.ClientOrderID),
		ListID:           listID,
		Side:             side,
		Type:             kind,
		Status:           status,
		Price:            r.Price.Decimal,
		StopPrice:        r.StopPrice.Decimal,
		OriginalQuantity: r.OrigQty.Decimal,
		ExecutedQuantity: r.ExecutedQty.Decimal,
		QuoteQuantity:    r.QuoteQty.Decimal,
		Time:             created,
		UpdateTime:       updated,
		ExpiryReason:     r.ExpiryReason,
	}
	if order.QuoteQuantity.IsNegative() {
		// The exchange no longer has this value for some very old orders.
		order.QuoteQuantity = order.Price.Mul(order.ExecutedQuantity)
	}
	return order, checkOrder(order)
}

// checkOrder validates an order received from the exchange.
func checkOrder(o exchange.Order) error {
	switch {
	case o.ID <= 0:
		return fmt.Errorf("order id %d: want more than 0", o.ID)
	case len(o.ClientID) == 0 || len(o.ClientID) > 100:
		return fmt.Errorf("order %d: client order id of %d bytes: want 1 to 100", o.ID, len(o.ClientID))
	case o.Price.IsNegative():
		return fmt.Errorf("order %d: price %s: want 0 or more", o.ID, o.Price)
	case o.StopPrice.IsNegative():
		return fmt.Errorf("order %d: stop price %s: want 0 or more", o.ID, o.StopPrice)
	case o.OriginalQuantity.IsNegative():
		return fmt.Errorf("order %d: quantity %s: want 0 or more", o.ID, o.OriginalQuantity)
	case o.ExecutedQuantity.IsNegative() || o.ExecutedQuantity.GreaterThan(o.OriginalQuantity) && o.OriginalQuantity.Sign() > 0:
		return fmt.Errorf("order %d: executed quantity %s: want 0 to %s", o.ID, o.ExecutedQuantity, o.OriginalQuantity)
	case o.QuoteQuantity.IsNegative():
		return fmt.Errorf("order %d: quote quantity %s: want 0 or more", o.ID, o.QuoteQuantity)
	default:
		return nil
	}
}

// fillID returns the TradeID of a fill. A fill by smart order routing has the trade id −1
// and an allocation id from 0.
func fillID(tradeID, allocationID int64) int64 {
	if tradeID >= 0 {
		return tradeID
	}
	return -1 - allocationID
}

// checkFill validates a fill received from the exchange. The commission can be negative:
// some market makers get a rebate.
func checkFill(f exchange.Fill) error {
	switch {
	case !exchange.ValidSymbolName(f.Symbol):
		return fmt.Errorf("fill %d: %w: %.60q", f.TradeID, errSymbolName, f.Symbol)
	case f.Price.Sign() <= 0:
		return fmt.Errorf("fill %d: price %s: want more than 0", f.TradeID, f.Price)
	case f.Quantity.Sign() <= 0:
		return fmt.Errorf("fill %d: quantity %s: want more than 0", f.TradeID, f.Quantity)
	case f.CommissionAsset == "" && !f.Commission.IsZero():
		return fmt.Errorf("fill %d: commission %s without an asset", f.TradeID, f.Commission)
	default:
		return nil
	}
}

func decodeOrder(body []byte) (exchange.Order, error) {
	var a orderResponse
	if err := json.Unmarshal(body, &a); err != nil {
		return exchange.Order{}, err
	}
	return a.order()
}

// decodeOrders decodes a list of orders and sorts it by id. It logs and skips orders whose
// symbol has an invalid name.
func (c *Client) decodeOrders(body []byte) ([]exchange.Order, error) {
	var items []orderResponse
	if err := json.Unmarshal(body, &items); err != nil {
		return nil, err
	}
	orders := make([]exchange.Order, 0, len(items))
	for _, item := range items {
		order, err := item.order()
		switch {
		case errors.Is(err, errSymbolName):
			c.log.Warn("order skipped", "error", err)
		case err != nil:
			return nil, err
		default:
			orders = append(orders, order)
		}
	}
	slices.SortFunc(orders, func(a, b exchange.Order) int { return cmp.Compare(a.ID, b.ID) })
	return orders, nil
}

// decodePlaced decodes the response to placing an order, including its fills.
func decodePlaced(body []byte) (exchange.OrderUpdate, error) {
	var a orderResponse
	if err := json.Unmarshal(body, &a); err != nil {
		return exchange.OrderUpdate{}, err
	}
	order, err := a.order()
	if err != nil {
		return exchange.OrderUpdate{}, err
	}
	if order.Time == 0 {
		order.Time = order.UpdateTime
	}
	update := exchange.OrderUpdate{Order: order}
	for _, f := range a.Fills {
		fill := exchange.Fill{
			Symbol:          order.Symbol,
			OrderID:         order.ID,
			TradeID:         fillID(f.TradeID, f.AllocationID),
			Side:            order.Side,
			Price:           f.Price.Decimal,
			Quantity:        f.Qty.Decimal,
			Commission:      f.Commission.Decimal,
			CommissionAsset: f.CommissionAsset,
			Time:            order.UpdateTime,
		}
		if err := checkFill(fill); err != nil {
			return exchange.OrderUpdate{}, err
		}
		update.Fills = append(update.Fills, fill)
	}
	return update, nil
}

// decodeFills decodes a list of the account's trades and sorts it by trade id. If orderID
// is not 0, all of them must belong to that order.
func decodeFills(body []byte, orderID int64) ([]exchange.Fill, error) {
	var items []struct {
		Symbol          string `json:"symbol"`
		ID              int64  `json:"id"`
		OrderID         int64  `json:"orderId"`
		Price           amount `json:"price"`
		Qty             amount `json:"qty"`
		Commission      amount `json:"commission"`
		CommissionAsset string `json:"commissionAsset"`
		Time            int64  `json:"time"`
		IsBuyer         bool   `json:"isBuyer"`
		IsMaker         bool   `json:"isMaker"`
		Buyer           bool   `json:"buyer"` // the names of the futures API
		Maker           bool   `json:"maker"`
	}
	if err := json.Unmarshal(body, &items); err != nil {
		return nil, err
	}
	fills := make([]exchange.Fill, 0, len(items))
	for _, a := range items {
		at, err := microsOf("time", a.Time)
		if err != nil {
			return nil, fmt.Errorf("fill %d: %w", a.ID, err)
		}
		fill := exchange.Fill{
			Symbol:          a.Symbol,
			OrderID:         a.OrderID,
			TradeID:         a.ID,
			Side:            exchange.Sell,
			Price:           a.Price.Decimal,
			Quantity:        a.Qty.Decimal,
			Commission:      a.Commission.Decimal,
			CommissionAsset: a.CommissionAsset,
			Maker:           a.IsMaker || a.Maker,
			Time:            at,
		}
		if a.IsBuyer || a.Buyer {
			fill.Side = exchange.Buy
		}
		if err := checkFill(fill); err != nil {
			return nil, err
		}
		if orderID != 0 && fill.OrderID != orderID {
			return nil, fmt.Errorf("fill %d: order id %d: want %d", fill.TradeID, fill.OrderID, orderID)
		}
		fills = append(fills, fill)
	}
	slices.SortFunc(fills, func(a, b exchange.Fill) int { return cmp.Compare(a.TradeID, b.TradeID) })
	for i := 1; i < len(fills); i++ {
		// Without an order id, a trade of the account with itself is listed twice.
		if orderID != 0 && fills[i].TradeID == fills[i-1].TradeID {
			return nil, fmt.Errorf("fill %d is listed twice", fills[i].TradeID)
		}
	}
	return fills, nil
}

func decodeAccount(body []byte) (exchange.Account, error) {
	var a struct {
		UID             json.Number `json:"uid"`
		CanTrade        bool        `json:"canTrade"`
		CommissionRates struct {
			Maker amount `json:"maker"`
			Taker amount `json:"taker"`
		} `json:"commissionRates"`
		Permissions []string `json:"permissions"`
		Balances    []struct {
			Asset  string `json:"asset"`
			Free   amount `json:"free"`
			Locked amount `json:"locked"`
		} `json:"balances"`
	}
	if err := json.Unmarshal(body, &a); err != nil {
		return exchange.Account{}, err
	}
	account := exchange.Account{
		ID:              a.UID.String(),
		CanTrade:        a.CanTrade,
		MakerCommission: a.CommissionRates.Maker.Decimal,
		TakerCommission: a.CommissionRates.Taker.Decimal,
		Permissions:     a.Permissions,
	}
	one := decimal.NewFromInt(1)
	for _, rate := range []decimal.Decimal{account.MakerCommission, account.TakerCommission} {
		if rate.IsNegative() || !rate.LessThan(one) {
			return exchange.Account{}, fmt.Errorf("commission rate %s: want 0 to less than 1", rate)
		}
	}
	for _, b := range a.Balances {
		if b.Asset == "" || b.Free.IsNegative() || b.Locked.IsNegative() {
			return exchange.Account{}, fmt.Errorf("balance of %q: free %s, locked %s: want 0 or more", b.Asset, b.Free, b.Locked)
		}
		account.Balances = append(account.Balances, exchange.Balance{Asset: b.Asset, Free: b.Free.Decimal, Locked: b.Locked.Decimal})
	}
	return account, nil
}
