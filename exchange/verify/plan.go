package verify

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// plan has the terms of the orders that the checks place. All of them buy at low. Stop prices
// are at high, so an order that was triggered would still not fill.
type plan struct {
	low, high decimal.Decimal // far below and above the market
	quantity  decimal.Decimal // for little more than the minimum value
	half      decimal.Decimal // of quantity, which futures double so that a part can be closed
}

// maxOpen is the maximum number of orders that are open at the same time.
const maxOpen = 3

// newPlan returns prices that are as far from the market price as the filters allow, up to 30 %.
func newPlan(symbol exchange.Symbol, market decimal.Decimal, atOKX bool) plan {
	f := symbol.Filters
	one, two := decimal.NewFromInt(1), decimal.NewFromInt(2)
	down, up := decimal.New(7, -1), decimal.New(13, -1)
	// The market can move before an order arrives, so half of the allowed distance is used.
	if f.BidMultiplierDown.Sign() > 0 {
		down = decimal.Max(down, one.Add(f.BidMultiplierDown).Div(two))
	}
	if f.BidMultiplierUp.Sign() > 0 {
		up = decimal.Min(up, one.Add(f.BidMultiplierUp).Div(two))
	}
	p := plan{low: symbol.FloorPrice(market.Mul(down)), high: symbol.FloorPrice(market.Mul(up))}
	if p.low.Sign() > 0 {
		margin := decimal.New(12, -1)
		if atOKX { // its minimum is only assumed
			margin = decimal.New(5, 0)
		}
		least := f.MinNotional.Mul(margin).Div(p.low)
		p.quantity = symbol.FloorQuantity(decimal.Max(least, f.MinQuantity)).Add(f.StepSize)
	}
	return p
}

// order returns an order of the plan with a new client order id.
func (s *session) order(kind exchange.OrderType) exchange.OrderRequest {
	o := exchange.OrderRequest{Symbol: s.symbol.Name, ClientID: s.newID(), Side: exchange.Buy, Type: kind, Quantity: s.plan.quantity}
	if kind.HasPrice() {
		o.Price = s.plan.low
	}
	if kind.HasStopPrice() {
		o.StopPrice = s.plan.high
	}
	return o
}

func (s *session) newID() string {
	s.orders++
	return fmt.Sprint(s.prefix, s.orders)
}

// place places an order with Exchange; see placeWith.
func (s *session) place(ctx context.Context, o exchange.OrderRequest) (exchange.Order, error) {
	return s.placeWith(ctx, s.Exchange, o)
}

// placeWith places an order. It finishes even if ctx ends meanwhile, so that the outcome is known.
func (s *session) placeWith(ctx context.Context, client exchange.Exchange, o exchange.OrderRequest) (exchange.Order, error) {
	if ctx.Err() != nil {
		return exchange.Order{}, context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
	defer cancel()
	update, err := client.PlaceOrder(ctx, o)
	s.noteOutcome(err)
	return update.Order, err
}

// placeOCO is place for an OCO of a LIMIT_MAKER and a STOP_LOSS_LIMIT.
func (s *session) placeOCO(ctx context.Context) (o exchange.OCORequest, above, below exchange.Order, err error) {
	if ctx.Err() != nil {
		return o, above, below, context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
	defer cancel()
	o = exchange.OCORequest{ClientID: s.newID(), Above: s.order(exchange.StopLossLimit), Below: s.order(exchange.LimitMaker)}
	first, second, err := s.Exchange.PlaceOCO(ctx, o)
	s.noteOutcome(err)
	return o, first.Order, second.Order, err
}

// noteOutcome remembers whether an order has failed with an error after which it can still be
// accepted.
func (s *session) noteOutcome(err error) {
	s.unanswered = s.unanswered || errors.Is(err, exchange.ErrUnknownOutcome)
}

// openOrders returns the open orders of the symbol that the checks have placed, and the number
// of others.
func (s *session) openOrders(ctx context.Context) (own []exchange.Order, others int, err error) {
	open, err := s.Exchange.OpenOrders(ctx, s.symbol.Name)
	for _, o := range open {
		if strings.HasPrefix(o.ClientID, s.prefix) {
			own = append(own, o)
		} else {
			others++
		}
	}
	return own, others, err
}

// cancelOrders cancels the open orders that the checks have placed.
func (s *session) cancelOrders(ctx context.Context) error {
	if s.orders == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	err := s.cancelOpen(ctx)
	if err == nil && !s.unanswered {
		return nil
	}
	// The exchange can still accept an order that it has not answered.
	time.Sleep(lag)
	advice := fmt.Sprintf("look for open orders of %s at the exchange: cancel those whose client order id begins with %s", s.symbol.Name, s.prefix)
	if s.Perpetuals() {
		advice += ", and close the position if there is one"
	}
	return errors.Join(errors.New(advice), s.cancelOpen(ctx))
}

func (s *session) cancelOpen(ctx context.Context) error {
	if s.Perpetuals() {
		return s.flatten(ctx)
	}
	done, err := await(ctx, func() (bool, error) {
		own, _, err := s.openOrders(ctx)
		for _, o := range own {
			// An order that is not cancelled is still there in the next round.
			_, _ = s.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: o.Symbol, ID: o.ID})
		}
		return len(own) == 0, err
	})
	if err == nil && !done {
		err = errors.New("not all orders could be cancelled")
	}
	return err
}
