package binance

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// A stop's id is that of its algo order plus stopOffset. The ids of ordinary orders are far below that range, or, as for
// ETHUSDT, far above it.
const stopOffset, maxAlgoID = 1 << 62, 1<<56 - 1

func isStopID(id int64) bool { return id > stopOffset && id <= stopOffset+maxAlgoID }

// optionalID is an id that the exchange encodes as a number or a string, which can be empty.
type optionalID int64

// UnmarshalJSON leaves 0 for an empty string.
func (id *optionalID) UnmarshalJSON(text []byte) error {
	digits := strings.Trim(string(text), `"`)
	if digits == "" || digits == "null" {
		return nil
	}
	n, err := strconv.ParseUint(digits, 10, 63)
	if err != nil {
		return fmt.Errorf("id %.50q: want a whole number of 0 or more", digits)
	}
	*id = optionalID(n)
	return nil
}

// optionalAmount is an amount that can be empty.
type optionalAmount struct{ amount }

// UnmarshalJSON leaves 0 for an empty string.
func (a *optionalAmount) UnmarshalJSON(text []byte) error {
	if string(text) == `""` || string(text) == "null" {
		return nil
	}
	return a.amount.UnmarshalJSON(text)
}

// decodeJSON decodes a response that needs no conversion.
func decodeJSON[T any](body []byte) (v T, err error) {
	err = json.Unmarshal(body, &v)
	return v, err
}

// one returns the decoder of a response that convert validates.
func one[R, T any](convert func(R) (T, error)) func([]byte) (T, error) {
	return func(body []byte) (v T, _ error) {
		r, err := decodeJSON[R](body)
		if err != nil {
			return v, err
		}
		return convert(r)
	}
}

// each is one for a list. It leaves out the items of symbols that Hedgehog cannot trade because of their names.
func each[R, T any](convert func(R) (T, error)) func([]byte) ([]T, error) {
	return one(func(items []R) (list []T, _ error) {
		for _, item := range items {
			switch v, err := convert(item); {
			case err == nil:
				list = append(list, v)
			case !errors.Is(err, errSymbolName):
				return nil, err
			}
		}
		return list, nil
	})
}

// perpetual returns Hedgehog's name for one in a response.
func perpetual(name string) (string, error) {
	if symbol := futuresMarket.symbol(name); name != "" && exchange.ValidSymbolName(symbol) {
		return symbol, nil
	}
	return "", fmt.Errorf("%w: %.60q", errSymbolName, name)
}

// ordinary is an order of the matching engine. It can be the child of a stop.
type ordinary struct {
	exchange.Order
	reduces bool
}

// ordinaryResponse is an ordinary order in a response. Those to placing and cancelling one lack CumQuote.
type ordinaryResponse struct {
	orderResponse
	CumQuote      amount `json:"cumQuote"`
	ReduceOnly    bool   `json:"reduceOnly"`
	ClosePosition bool   `json:"closePosition"`
}

func (r ordinaryResponse) ordinary() (o ordinary, err error) {
	if r.Symbol, err = perpetual(r.Symbol); err != nil {
		return o, err
	}
	r.Type, r.Status = ordinaryTerms(r.Type, r.Status, &r.Price.Decimal)
	r.QuoteQty, r.StopPrice = r.CumQuote, amount{}
	if o.Order, err = r.order(); err == nil && isStopID(o.ID) {
		err = fmt.Errorf("order id %d: it is in the range that Hedgehog uses for stops", o.ID)
	}
	o.Time, o.reduces = cmp.Or(o.Time, o.UpdateTime), r.ReduceOnly || r.ClosePosition
	return o, err
}

// ordinaryTerms returns the type and the status that Hedgehog has for those of an ordinary order. Liquidations and children
// can have types of their own, but are limit or market orders. The price of the latter is set to 0.
func ordinaryTerms(kind, status string, price *decimal.Decimal) (string, string) {
	if status == "NEW_INSURANCE" || status == "NEW_ADL" { // the exchange has taken the position over
		status = string(exchange.Filled)
	}
	if strings.HasSuffix(kind, "MARKET") || price.IsZero() {
		*price = decimal.Zero
		return string(exchange.Market), status
	}
	return string(exchange.Limit), status
}

// stop is an algo order.
type stop struct {
	exchange.Order        // without what its child has done
	state          string // the exchange's algoStatus
	child          int64  // the id of the order that it has placed; 0: none, or not known yet
}

// The states of an algo order that can have a child.
const stateTriggering, stateTriggered, stateFinished = "TRIGGERING", "TRIGGERED", "FINISHED"

// stopTypes and stopStatuses translate those of algo orders.
var (
	stopTypes = map[string]exchange.OrderType{
		"STOP_MARKET": exchange.StopLoss, "TRAILING_STOP_MARKET": exchange.StopLoss, "STOP": exchange.StopLossLimit,
		"TAKE_PROFIT_MARKET": exchange.TakeProfit, "TAKE_PROFIT": exchange.TakeProfitLimit,
	}
	stopStatuses = map[string]exchange.Status{
		"NEW": exchange.New, stateTriggering: exchange.New, stateTriggered: exchange.New, stateFinished: exchange.New,
		"CANCELED": exchange.Canceled, "EXPIRED": exchange.Expired, "REJECTED": exchange.Expired,
	}
)

// stopResponse is an algo order in a response.
type stopResponse struct {
	ID       optionalID     `json:"algoId"`
	ClientID string         `json:"clientAlgoId"`
	Symbol   string         `json:"symbol"`
	Side     string         `json:"side"`
	Type     string         `json:"orderType"`
	State    string         `json:"algoStatus"`
	Quantity optionalAmount `json:"quantity"`
	Price    optionalAmount `json:"price"`
	Trigger  optionalAmount `json:"triggerPrice"`
	Child    optionalID     `json:"actualOrderId"`
	Created  int64          `json:"createTime"`
	Updated  int64          `json:"updateTime"`
	Reason   string         `json:"-"`
}

func (r stopResponse) stop() (stop, error) {
	symbol, errSymbol := perpetual(r.Symbol)
	side, errSide := exchange.ParseSide(r.Side)
	created, errCreated := microsOf("createTime", r.Created)
	updated, errUpdated := microsOf("updateTime", r.Updated)
	s := stop{state: r.State, child: int64(r.Child), Order: exchange.Order{
		Symbol: symbol, ID: stopOffset + int64(r.ID)&maxAlgoID, ClientID: r.ClientID, ListID: exchange.NoList, Side: side, Type: stopTypes[r.Type],
		Status: stopStatuses[r.State], StopPrice: r.Trigger.Decimal, OriginalQuantity: r.Quantity.Decimal, Time: created, UpdateTime: max(created, updated),
	}}
	if s.Type.HasPrice() {
		s.Price = r.Price.Decimal
	}
	if r.State == "REJECTED" {
		s.ExpiryReason = cmp.Or(r.Reason, "triggered, but its order was rejected")
	}
	switch err := cmp.Or(errSymbol, errSide, errCreated, errUpdated); {
	case err != nil:
		return stop{}, fmt.Errorf("algo order %d: %w", r.ID, err)
	case r.ID == 0 || r.ID > maxAlgoID:
		return stop{}, fmt.Errorf("algoId %d: want 1 to %d", r.ID, maxAlgoID)
	case s.Type == "" || s.Status == exchange.NoStatus:
		return stop{}, fmt.Errorf("algo order %d: orderType %.50q, algoStatus %.50q: want those of a conditional order", r.ID, r.Type, r.State)
	}
	return s, checkOrder(s.Order)
}

// with returns the order that callers see for a stop and its child.
func (s stop) with(child exchange.Order) exchange.Order {
	o := s.Order
	o.Status, o.ExpiryReason, o.UpdateTime = child.Status, child.ExpiryReason, max(o.UpdateTime, child.UpdateTime)
	o.OriginalQuantity, o.ExecutedQuantity, o.QuoteQuantity = child.OriginalQuantity, child.ExecutedQuantity, child.QuoteQuantity
	return o
}

// decodeUserTrades is decodeFills for futures.
func decodeUserTrades(body []byte, symbol string, orderID int64) ([]exchange.Fill, error) {
	fills, err := decodeFills(body, orderID)
	for i := range fills {
		f := &fills[i]
		if f.Symbol = futuresMarket.symbol(f.Symbol); f.Symbol != symbol || f.OrderID <= 0 || f.TradeID <= 0 {
			return nil, fmt.Errorf("fill %d of %.50q, order %d: want %s and ids above 0", f.TradeID, f.Symbol, f.OrderID, symbol)
		}
		if !f.Maker { // the documentation shows what was paid with either sign, and only makers get rebates
			f.Commission = f.Commission.Abs()
		}
	}
	return fills, err
}
