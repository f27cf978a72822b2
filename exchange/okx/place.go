package okx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// stateTimeout is how long PlaceOrder waits for the state of an order that the exchange has accepted.
const stateTimeout = time.Second

// PlaceOrder implements exchange.Exchange. If an open order already has the same client order id and terms, it returns that order.
func (c *Client) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	if err := c.check(ctx, o); err != nil {
		return exchange.OrderUpdate{}, placeError(o, err)
	}
	update, err := c.place(ctx, o)
	if err != nil {
		return exchange.OrderUpdate{}, placeError(o, err)
	}
	return update, nil
}

func placeError(o exchange.OrderRequest, err error) error {
	return fmt.Errorf("place order %q %s %s: %w", o.ClientID, o.Symbol, link.Terms(o), err)
}

// place places an order that has passed check.
func (c *Client) place(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	return link.Place(ctx, c.link, link.Placement[exchange.OrderUpdate]{
		Symbol: o.Symbol, ClientID: o.ClientID,
		Send: func(ctx context.Context) (exchange.OrderUpdate, error) {
			id, err := c.submit(ctx, orderRequest(o))
			if err != nil {
				return exchange.OrderUpdate{}, err
			}
			if o.Type.HasStopPrice() {
				return c.accepted(o, id, exchange.NoList), nil
			}
			return c.stateOf(ctx, o, id), nil
		},
		Same: func(u exchange.OrderUpdate) bool { return sameOrAmended(u.Order, o) },
		Find: func(ctx context.Context) (exchange.OrderUpdate, error) {
			return c.findWithFills(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID, Type: o.Type})
		},
	})
}

// sameOrAmended is link.SameTerms, but accepts a limit order that OKX has moved into its price band, and so to a better price.
func sameOrAmended(have exchange.Order, want exchange.OrderRequest) bool {
	switch {
	case want.Type.HasStopPrice():
	case want.Side == exchange.Buy:
		want.Price = decimal.Min(want.Price, have.Price)
	default:
		want.Price = decimal.Max(want.Price, have.Price)
	}
	return link.SameTerms(have, want)
}

// TestOrder implements exchange.Exchange. OKX has no such request, so it checks the order against the symbol's rules.
func (c *Client) TestOrder(ctx context.Context, o exchange.OrderRequest) error {
	if err := c.check(ctx, o); err != nil {
		return fmt.Errorf("test order %q %s %s: %w", o.ClientID, o.Symbol, link.Terms(o), err)
	}
	return nil
}

// check returns the error for an order that must not be sent. The exchange would round some such orders instead of rejecting them.
func (c *Client) check(ctx context.Context, o exchange.OrderRequest) error {
	_, invalidID := encodeID(o.ClientID)
	if err := cmp.Or(o.Validate(), invalidID); err != nil {
		return fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err)
	}
	symbol, err := c.instrument(ctx, o.Symbol)
	if errors.Is(err, exchange.ErrUnknownSymbol) {
		return fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err)
	}
	if err == nil && c.futures {
		err = checkPerpetual(symbol, o)
	}
	if err != nil {
		return err
	}
	return symbol.CheckOrder(&o, exchange.MarketState{})
}

// orderBody is the body of a request for a normal order or an algo order.
type orderBody struct {
	InstID    string `json:"instId"`
	TradeMode string `json:"tdMode"`
	Side      string `json:"side"`
	OrdType   string `json:"ordType"`
	Size      string `json:"sz"`
	TargetCcy string `json:"tgtCcy,omitempty"`
	// QuoteCcy is the asset to pay in. Accounts in some countries must name it.
	QuoteCcy string `json:"tradeQuoteCcy,omitempty"`

	ClOrdID   string `json:"clOrdId,omitempty"`
	Price     string `json:"px,omitempty"`
	AmendType string `json:"pxAmendType,omitempty"`
	// BanAmend keeps the exchange from shrinking a market order to the balance.
	BanAmend bool `json:"banAmend,omitempty"`

	AlgoClOrdID       string `json:"algoClOrdId,omitempty"`
	Tag               string `json:"tag,omitempty"`
	StopLossTrigger   string `json:"slTriggerPx,omitempty"`
	StopLossPrice     string `json:"slOrdPx,omitempty"`
	TakeProfitTrigger string `json:"tpTriggerPx,omitempty"`
	TakeProfitPrice   string `json:"tpOrdPx,omitempty"`

	ReduceOnly bool                `json:"reduceOnly,omitempty"`
	Attached   []wire.AttachedAlgo `json:"attachAlgoOrds,omitempty"`
}

// exits reports whether the order sells coins or reduces a perpetual's position.
func (b *orderBody) exits() bool {
	if b.TradeMode == wire.Cash {
		return b.Side == "sell"
	}
	return b.ReduceOnly
}

// orderRequest returns the request for an order that has passed check. Its body is an *orderBody.
func orderRequest(o exchange.OrderRequest) request {
	id := escaper.Replace(o.ClientID)
	_, quote, _ := strings.Cut(o.Symbol, "-")
	b := &orderBody{InstID: o.Symbol, TradeMode: wire.Cash, Side: strings.ToLower(string(o.Side)), Size: o.Quantity.String(), QuoteCcy: quote}
	r := request{endpoint: postOrder, body: b, symbol: o.Symbol, deadline: o.Deadline}
	switch o.Type {
	case exchange.Limit:
		b.OrdType, b.ClOrdID, b.Price = wire.TypeLimit, id, o.Price.String()
		b.AmendType = wire.AmendPrice
	case exchange.LimitMaker:
		b.OrdType, b.ClOrdID, b.Price = wire.TypePostOnly, id, o.Price.String()
		b.AmendType = wire.AmendPrice
	case exchange.Market:
		b.OrdType, b.ClOrdID, b.TargetCcy, b.BanAmend = wire.TypeMarket, id, wire.TargetBase, true
		if !o.QuoteAmount.IsZero() {
			b.TargetCcy, b.Size = wire.TargetQuote, o.QuoteAmount.String()
		}
	default:
		r.endpoint, b.OrdType, b.AlgoClOrdID = postAlgo, wire.TypeConditional, id
		b.addLeg(o)
	}
	if exchange.IsPerpetual(o.Symbol) {
		b.forPerpetual(o)
	}
	return r
}

// forPerpetual replaces the fields of the spot market. Stops are triggered by the last price, which is the default.
func (b *orderBody) forPerpetual(o exchange.OrderRequest) {
	b.TargetCcy, b.QuoteCcy = "", ""
	b.BanAmend = false
	b.TradeMode = wire.Isolated
	b.ReduceOnly = o.ReduceOnly
	if o.Stop != nil {
		b.Attached = []wire.AttachedAlgo{{
			AlgoClOrdID: escaper.Replace(o.Stop.ClientID), StopLossTrigger: o.Stop.StopPrice.String(), StopLossPrice: wire.AtMarket,
		}}
	}
}

// addLeg adds an order to an algo order. A LimitMaker is triggered at its own price.
func (b *orderBody) addLeg(o exchange.OrderRequest) {
	trigger, price := o.StopPrice.String(), o.Price.String()
	if o.Type == exchange.LimitMaker {
		trigger = price
	}
	if !o.Type.HasPrice() {
		price = wire.AtMarket
		if o.Side == exchange.Buy {
			b.TargetCcy = wire.TargetBase
		}
	}
	if o.Type == exchange.StopLoss || o.Type == exchange.StopLossLimit {
		b.StopLossTrigger, b.StopLossPrice = trigger, price
	} else {
		b.TakeProfitTrigger, b.TakeProfitPrice = trigger, price
	}
}

// submit sends a request that places an order, and returns the order's id.
func (c *Client) submit(ctx context.Context, r request) (int64, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return 0, err
	}
	return placedID(r.endpoint, resp)
}

func placedID(e endpoint, resp response) (int64, error) {
	id, err := first(decodeList(resp.data, func(w wire.Result) (int64, error) {
		var p parser
		id := p.id("order id", cmp.Or(w.AlgoID, w.OrdID))
		return id, p.err
	}))
	if err != nil {
		return 0, e.badResponse(err)
	}
	return id, nil
}

// accepted returns the first state of an order that the exchange has accepted.
func (c *Client) accepted(o exchange.OrderRequest, id, listID int64) exchange.OrderUpdate {
	now := c.now()
	return exchange.OrderUpdate{Order: exchange.Order{
		Symbol: o.Symbol, ID: id, ClientID: o.ClientID, ListID: listID, Side: o.Side, Type: o.Type, Status: exchange.New,
		Price: o.Price, StopPrice: o.StopPrice, OriginalQuantity: o.Quantity, Time: now, UpdateTime: now,
	}}
}

// stateOf returns the state of a new normal order, which the exchange's response lacks. It waits for the end of a market order.
// The order exists, so a failed query is no error: the order stream reports what is missing.
func (c *Client) stateOf(ctx context.Context, o exchange.OrderRequest, id int64) exchange.OrderUpdate {
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	update := c.accepted(o, id, exchange.NoList)
	_ = poll(ctx, func() (bool, error) {
		queried, err := c.queryOrder(ctx, o.Symbol, "ordId", formatID(id))
		if err != nil {
			return false, err
		}
		update.Order = queried.Order
		update.StopFailed = queried.stopFailed
		if o.Type == exchange.Market && !queried.Status.Done() {
			return false, nil
		}
		update.Fills, err = c.fillsOf(ctx, queried.view())
		return true, err
	})
	return update
}

// poll calls done with growing pauses until it returns true or an error, or ctx ends.
func poll(ctx context.Context, done func() (bool, error)) error {
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 500*time.Millisecond) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := exchange.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

func (c *Client) findWithFills(ctx context.Context, ref exchange.OrderRef) (exchange.OrderUpdate, error) {
	v, err := c.find(ctx, ref)
	if err != nil {
		return exchange.OrderUpdate{}, err
	}
	fills, err := c.fillsOf(ctx, v)
	stopFailed := slices.ContainsFunc(v.parts, func(o order) bool { return o.stopFailed })
	return exchange.OrderUpdate{Order: v.Order, Fills: fills, StopFailed: stopFailed}, err
}
