package binanceserver

import (
	"encoding/json"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// subscription is a subscription of a session to the user data stream.
type subscription struct {
	id        int
	account   string
	fromLogon bool // made with the key of session.logon; ends with session.logout
	conn      *conn
	cancel    func()
}

type eventJSON struct {
	SubscriptionID int `json:"subscriptionId"`
	Event          any `json:"event"`
}

// report sends the events for r: the order, its list and the changed balances. It is called with the Engine
// locked.
func (s *subscription) report(r sim.Report) {
	if exchange.IsPerpetual(r.Update.Symbol) {
		return
	}
	s.send(executionOf(&r, s.conn.unit))
	if len(r.List) > 0 {
		s.send(listStatusOf(&r, s.conn.unit))
	}
	if len(r.Balances) > 0 {
		s.send(positionOf(&r, s.conn.unit))
	}
}

// terminated sends the event that announces the end of the subscription.
func (s *subscription) terminated(now int64) {
	s.send(struct {
		Event string `json:"e"`
		Time  int64  `json:"E"`
	}{"eventStreamTerminated", now})
}

func (s *subscription) send(event any) {
	payload, err := json.Marshal(eventJSON{s.id, event})
	if err != nil {
		// The events are plain structs of numbers and strings.
		panic(fmt.Sprintf("user data event does not marshal: %v", err))
	}
	s.conn.Send(payload)
}

// executionJSON is an executionReport event. The fields are in the exchange's order.
type executionJSON struct {
	Event                 string             `json:"e"`
	EventTime             int64              `json:"E"`
	Symbol                string             `json:"s"`
	ClientOrderID         string             `json:"c"`
	Side                  exchange.Side      `json:"S"`
	Type                  exchange.OrderType `json:"o"`
	TimeInForce           sim.TimeInForce    `json:"f"`
	Quantity              fixed              `json:"q"`
	Price                 fixed              `json:"p"`
	StopPrice             fixed              `json:"P"`
	IcebergQuantity       fixed              `json:"F"`
	OrderListID           int64              `json:"g"`
	OriginalClientOrderID string             `json:"C"`
	Execution             string             `json:"x"`
	Status                exchange.Status    `json:"X"`
	RejectReason          string             `json:"r"`
	OrderID               int64              `json:"i"`
	LastQuantity          fixed              `json:"l"`
	ExecutedQuantity      fixed              `json:"z"`
	LastPrice             fixed              `json:"L"`
	Commission            fixed              `json:"n"`
	CommissionAsset       *string            `json:"N"`
	TransactionTime       int64              `json:"T"`
	TradeID               int64              `json:"t"`
	ExecutionID           int64              `json:"I"`
	Working               bool               `json:"w"`
	Maker                 bool               `json:"m"`
	Ignored               bool               `json:"M"`
	OrderTime             int64              `json:"O"`
	CumulativeQuote       fixed              `json:"Z"`
	LastQuote             fixed              `json:"Y"`
	QuoteOrderQuantity    fixed              `json:"Q"`
	WorkingTime           int64              `json:"W,omitempty"`
	SelfTradePrevention   string             `json:"V"`
	ExpiryReason          sim.ExpiryReason   `json:"eR,omitempty"`
}

func executionOf(r *sim.Report, unit timeUnit) executionJSON {
	o := &r.Update.Order
	e := executionJSON{
		Event: "executionReport", EventTime: unit.of(r.Time), Symbol: o.Symbol, ClientOrderID: o.ClientID,
		Side: o.Side, Type: o.Type, TimeInForce: timeInForce(o), Quantity: fixed{o.OriginalQuantity}, Price: fixed{o.Price}, StopPrice: fixed{o.StopPrice},
		OrderListID: o.ListID, Execution: r.Execution, Status: o.Status, RejectReason: "NONE", OrderID: o.ID,
		ExecutedQuantity: fixed{o.ExecutedQuantity}, TransactionTime: unit.of(r.Time), TradeID: -1,
		ExecutionID: r.ExecutionID, Working: o.WorkingTime != 0 && !o.Status.Done(), OrderTime: unit.of(o.Time),
		CumulativeQuote: fixed{o.QuoteQuantity}, QuoteOrderQuantity: fixed{o.QuoteAmount}, WorkingTime: unit.of(o.WorkingTime),
		SelfTradePrevention: selfTradePrevention(o), ExpiryReason: o.ExpiryReason,
	}
	e.OriginalClientOrderID = r.FormerClientID
	if r.CancelID != "" {
		e.ClientOrderID, e.OriginalClientOrderID = r.CancelID, o.ClientID
	}
	for _, f := range r.Update.Fills {
		e.LastQuantity, e.LastPrice, e.LastQuote = fixed{f.Quantity}, fixed{f.Price}, fixed{f.Price.Mul(f.Quantity)}
		e.Commission, e.CommissionAsset = fixed{f.Commission}, &f.CommissionAsset
		e.TradeID, e.Maker = f.TradeID, f.Maker
		e.Working = e.Working && !o.Immediate() // its remainder expires
	}
	return e
}

type positionJSON struct {
	Event      string            `json:"e"`
	EventTime  int64             `json:"E"`
	UpdateTime int64             `json:"u"`
	Balances   []positionBalance `json:"B"`
}

type positionBalance struct {
	Asset  string `json:"a"`
	Free   fixed  `json:"f"`
	Locked fixed  `json:"l"`
}

func positionOf(r *sim.Report, unit timeUnit) positionJSON {
	p := positionJSON{Event: "outboundAccountPosition", EventTime: unit.of(r.Time), UpdateTime: unit.of(r.Time)}
	for _, b := range r.Balances {
		p.Balances = append(p.Balances, positionBalance{b.Asset, fixed{b.Free}, fixed{b.Locked}})
	}
	return p
}
