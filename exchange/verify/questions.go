package verify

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
	"hedgehog/exchange/okx/wire"
)

// questions ask OKX what Hedgehog relies on and its documentation leaves open. Four of them buy and sell, so they need play money.
var questions = []check{
	{"question 1, oldest timestamp", oldestTimestamp},
	{"question 2, deadline of orders", orderDeadline},
	{"question 3, triggered OCO", triggeredOCO},
	{"question 4, stop-loss without coins", stopWithoutCoins},
	{"question 5, exceeded limit", exceededLimit},
	{"question 6, query of a new order", queryOfNewOrder},
	{"question 7, stop-loss without margin", stopWithoutMargin},
	{"question 8, stop-loss above the maximum", stopAboveMaximum},
	{"question 9, unknown symbol in a subscription", unknownInSubscription},
	{"question 10, purchase for an amount with 8 places", purchaseForFineAmount},
	{"question 11, limit beyond the price band", limitBeyondBand},
}

// oldestTimestamp checks what keeps a cancellation or a stop-loss from arriving after the lease of its node.
func oldestTimestamp(ctx context.Context, s *session) error {
	var notes []string
	for _, r := range []struct {
		name string
		send func(age time.Duration) error
	}{
		{"query", func(age time.Duration) error { return s.OKX.Read(ctx, age) }},
		{"cancellation", func(age time.Duration) error { return s.OKX.Cancel(ctx, s.symbol.Name, age) }},
	} {
		var oldest time.Duration
		for age := wire.TimestampLimit - time.Second; age <= wire.TimestampLimit+time.Second; age += time.Second / 2 {
			for range s.Rounds {
				if err := r.send(age); err == nil {
					oldest = age
				} else if !errors.Is(err, exchange.ErrStaleTimestamp) {
					return err
				}
			}
		}
		switch {
		case oldest == 0:
			s.differ("a "+r.name+" with a timestamp that is 29s old is accepted", "none is, so Hedgehog could not trade from this network")
		case oldest >= wire.TimestampLimit:
			s.record("no "+r.name+" with a timestamp that is 30s old is accepted", "one of %s was, so a node could change orders after its lease has ended", oldest)
		}
		notes = append(notes, fmt.Sprintf("%s for a %s", oldest, r.name))
	}
	s.result.Note = "the oldest that passed: " + strings.Join(notes, ", ") + "; below 30s, cancellations and stop-losses expire with the lease"
	return nil
}

func orderDeadline(ctx context.Context, s *session) error {
	accepted, late := 0, 0
	for i := range s.Rounds {
		id, expires, err := s.probePlace(ctx, time.Duration(i+1)*time.Millisecond)
		if errors.Is(err, exchange.ErrStaleTimestamp) {
			continue
		}
		if err != nil {
			return err
		}
		accepted++
		o, _, err := s.awaitAndCancel(ctx, id)
		if err != nil {
			return err
		}
		if o.Time > expires {
			late++
			s.record("no order is created after its expTime", "one was, by %s", o.Time.Time().Sub(expires.Time()))
		}
	}
	own, _, err := s.openOrders(ctx)
	if len(own) > 0 {
		s.differ("an order that was rejected as too late does not exist", "%d are open", len(own))
	}
	s.result.Note = fmt.Sprintf("%d of %d orders with a deadline of milliseconds were accepted, %d of them too late; with 0, no order outlasts the lease",
		accepted, s.Rounds, late)
	return err
}

func queryOfNewOrder(ctx context.Context, s *session) error {
	late, longest := 0, time.Duration(0)
	for range s.Rounds {
		id, _, err := s.probePlace(ctx, lag)
		if err != nil {
			return err
		}
		_, unknownFor, err := s.awaitAndCancel(ctx, id)
		if err != nil {
			return err
		}
		if unknownFor > 0 {
			late, longest = late+1, max(longest, unknownFor)
		}
	}
	s.result.Note = fmt.Sprintf("%d of %d were unknown at first, for up to %s; Hedgehog asks again for longer than that", late, s.Rounds, longest.Round(time.Millisecond))
	return nil
}

// probePlace places a limit order of the plan that expires after d. It finishes even if ctx ends meanwhile.
func (s *session) probePlace(ctx context.Context, d time.Duration) (id int64, expires exchange.Micros, err error) {
	if ctx.Err() != nil {
		return 0, 0, context.Cause(ctx)
	}
	id, expires, err = s.OKX.Place(context.WithoutCancel(ctx), s.order(exchange.Limit), d)
	s.unanswered = s.unanswered || errors.Is(err, exchange.ErrUnavailable)
	return id, expires, err
}

// awaitAndCancel queries a new order until the exchange knows it, and cancels it.
func (s *session) awaitAndCancel(ctx context.Context, id int64) (o exchange.Order, unknownFor time.Duration, err error) {
	start, queries := time.Now(), 0
	found, err := await(ctx, func() (bool, error) {
		if queries++; queries > 1 {
			unknownFor = time.Since(start)
		}
		if o, err = s.OKX.Query(ctx, s.symbol.Name, id); errors.Is(err, exchange.ErrUnknownOrder) {
			return false, nil
		}
		return true, err
	})
	switch {
	case err != nil:
	case !found:
		err = fmt.Errorf("order %d is still unknown %s after it was accepted", id, lag)
	case !o.Status.Done():
		_, err = s.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: o.Symbol, ID: id})
	}
	return o, unknownFor, err
}

func exceededLimit(ctx context.Context, s *session) error {
	const most, expected = 30, 3 * time.Second // the limit is 5 in 2 seconds
	var err error
	for i := 0; i < most && err == nil; i++ {
		err = s.OKX.ReadNow(ctx)
	}
	rejected, ok := errors.AsType[*wire.Error](err)
	switch {
	case err == nil:
		return skipError(fmt.Sprintf("%d requests in a row did not exceed the limit", most))
	case !ok || !errors.Is(err, exchange.ErrRateLimited):
		return err
	}
	start, took := time.Now(), time.Duration(0) // until the last rejected request was sent, so that no delay counts
	_, err = await(ctx, func() (bool, error) {
		sent := time.Since(start)
		if err := s.OKX.ReadNow(ctx); !errors.Is(err, exchange.ErrRateLimited) {
			return true, err
		}
		took = sent.Round(100 * time.Millisecond)
		return false, nil
	})
	if err == nil && took > expected {
		s.record("requests pass again after the 2 seconds for which Hedgehog pauses", "they were rejected for at least %s", took)
	}
	s.result.Note = fmt.Sprintf("code %s with HTTP status %d, for up to %s; Hedgehog pauses such requests for 2 seconds",
		rejected.Code, rejected.Status, time.Since(start).Round(100*time.Millisecond))
	return err
}

func stopAboveMaximum(ctx context.Context, s *session) error {
	maximum := s.symbol.Filters.MarketMaxNotional
	if maximum.IsZero() {
		return skipError("the symbol has no maximum for market orders; choose another one")
	}
	// Twice the maximum, which has a margin. The stop is far below the market.
	o := s.order(exchange.StopLoss)
	o.Side, o.StopPrice, o.Quantity = exchange.Sell, s.plan.low, s.symbol.Affordable(maximum.Add(maximum), s.plan.low)
	id, err := s.OKX.PlaceUnchecked(context.WithoutCancel(ctx), o)
	s.unanswered = s.unanswered || errors.Is(err, exchange.ErrUnavailable)
	switch {
	case errors.Is(err, exchange.ErrInsufficientBalance):
		return skipError(fmt.Sprintf("it is refused for the balance: %v", err))
	case rejectsOrder(err):
		s.result.Note = fmt.Sprintf("it is refused when it is placed: %v", err)
		return nil
	case err != nil:
		return err
	}
	s.result.Note = "it is accepted, so it could fail only when it is triggered; Hedgehog sends none"
	canceled, err := await(ctx, func() (bool, error) {
		_, err := s.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: o.Symbol, ID: id, Type: o.Type})
		if errors.Is(err, exchange.ErrUnknownOrder) {
			return false, nil
		}
		return true, err
	})
	if err == nil && !canceled {
		err = fmt.Errorf("stop order %d is still unknown %s after it was accepted", id, lag)
	}
	return err
}

func unknownInSubscription(ctx context.Context, s *session) error {
	events, err := s.OKX.Subscribe(ctx, s.unlisted(), s.symbol.Name)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(events, func(f wire.Frame) bool { return f.Code == wire.CodeUnknownChannel && f.ID == "1" }) {
		s.differ("the error "+wire.CodeUnknownChannel+" with the id of the request, after which Hedgehog requests the other symbols again", "%+v", events)
	}
	s.result.Note = "the others are not subscribed, so Hedgehog requests them again"
	if slices.ContainsFunc(events, func(f wire.Frame) bool { return f.Event == "subscribe" }) {
		s.result.Note = "the others are subscribed"
	}
	return nil
}

func purchaseForFineAmount(ctx context.Context, s *session) error {
	market := s.order(exchange.Market)
	amount := market.Quantity.Mul(s.market).Mul(decimal.NewFromInt(4)).RoundCeil(exchange.UnitPlaces - 1).Add(decimal.New(1, -exchange.UnitPlaces))
	market.Quantity, market.QuoteAmount = decimal.Zero, amount
	return s.withPurchase(ctx, market, func(bought exchange.Order) error {
		ref := exchange.OrderRef{Symbol: bought.Symbol, ID: bought.ID} // the answer has no fills
		ended, err := await(ctx, func() (_ bool, err error) {
			if bought, err = s.Exchange.Order(ctx, ref); errors.Is(err, exchange.ErrUnknownOrder) {
				return false, nil
			}
			return bought.Status.Done(), err
		})
		if !ended {
			return cmp.Or(err, fmt.Errorf("market order %d has not ended after %s", ref.ID, lag))
		}
		if bought.QuoteQuantity.GreaterThan(amount) {
			s.differ(fmt.Sprintf("it costs at most %s, so that it stays within a budget", amount), "%s", bought.QuoteQuantity)
		}
		s.result.Note = fmt.Sprintf("it is accepted: %s %s have bought %s %s", amount, s.symbol.QuoteAsset, bought.ExecutedQuantity, s.symbol.BaseAsset)
		return nil
	})
}

// limitBeyondBand checks what lets a limit order fill after the price has passed it. It uses a purchase, which needs no coins.
func limitBeyondBand(ctx context.Context, s *session) error {
	o := s.order(exchange.Limit)
	o.Price, o.Quantity = s.plan.high, o.Quantity.Add(o.Quantity) // enough to be sold after the fee
	return s.withPurchase(ctx, o, func(placed exchange.Order) error {
		s.result.Note = fmt.Sprintf("a purchase at %s is accepted at %s", o.Price, placed.Price)
		return nil
	})
}
