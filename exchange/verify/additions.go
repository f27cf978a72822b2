package verify

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// These questions are about an addition to a position. The first entry and the addition are half of the usual position each.

// priceWait is how long an addition waits for another price than its first entry's. Equal prices would not show how the exchange
// computes their average.
const priceWait = time.Minute

// marginTolerance is the fraction by which the exchange's margin may differ. It can count the fees, and use the mark price.
var marginTolerance = decimal.New(1, -2)

// stopOfAddition checks that each half of the position has exactly its own stop.
func stopOfAddition(ctx context.Context, s *session) error {
	stops, err := s.enterTwice(ctx)
	if err != nil {
		return err
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return err
	}
	var open []exchange.Order
	isOpen := func(want exchange.OrderRequest) bool {
		return slices.ContainsFunc(open, func(o exchange.Order) bool {
			return o.ClientID == want.ClientID && o.OriginalQuantity.Equal(want.Quantity) && o.StopPrice.Equal(want.StopPrice)
		})
	}
	asPlaced, err := await(ctx, func() (_ bool, err error) {
		open, _, err = s.openOrders(ctx)
		return isOpen(stops[0]) && isOpen(stops[1]), err
	})
	if err != nil {
		return err
	}
	var texts []string
	for _, o := range open {
		texts = append(texts, fmt.Sprintf("%s at %s", o.OriginalQuantity, o.StopPrice))
	}
	s.result.Note = fmt.Sprintf("the stops are for [%s]", strings.Join(texts, ", "))
	if !asPlaced {
		s.differ(fmt.Sprintf("an addition's stop covers only its %s, and leaves the first stop alone", s.plan.half), "%s", s.result.Note)
	}
	return nil
}

// enterTwice opens a position and adds to it, as a node does. It sets s.entries, and returns the stops.
func (s *session) enterTwice(ctx context.Context) (stops [2]exchange.OrderRequest, err error) {
	if err := s.flatten(ctx); err != nil {
		return stops, err
	}
	if err := s.reservePosition(ctx); err != nil {
		return stops, err
	}
	var first, addition exchange.Order
	first, stops[0], err = s.addHalf(ctx, decimal.Zero, s.plan.low)
	if err != nil {
		return stops, err
	}
	if err := s.awaitOtherPrice(ctx, exchange.AveragePrice(first.QuoteQuantity, first.ExecutedQuantity)); err != nil {
		return stops, err
	}
	addition, stops[1], err = s.addHalf(ctx, s.plan.half, s.plan.low.Add(s.ticks(1)))
	if err == nil {
		s.entries = []exchange.Order{first, addition}
	}
	return stops, err
}

// addHalf adds half of the usual position to what is held, with a stop for those contracts. It returns the filled entry.
func (s *session) addHalf(ctx context.Context, held, stopPrice decimal.Decimal) (exchange.Order, exchange.OrderRequest, error) {
	terms := &exchange.Entry{Quantity: s.plan.half, Leverage: leverage, Held: held}
	stop, entry := s.order(exchange.StopLoss), s.order(exchange.Market)
	stop.Side, stop.ReduceOnly = exchange.Sell, true
	stop.Quantity, stop.StopPrice = terms.Quantity, stopPrice
	entry.Quantity, entry.Leverage = terms.Quantity, terms.Leverage
	if s.OKXFutures != nil {
		entry.Stop = &exchange.AttachedStop{ClientID: stop.ClientID, StopPrice: stopPrice, Entry: terms}
	} else {
		stop.Precedes, entry.Prepared = terms, true
		if _, err := s.place(ctx, stop); err != nil {
			return exchange.Order{}, stop, err
		}
	}
	if _, err := s.place(ctx, entry); err != nil {
		return exchange.Order{}, stop, skipIfBelowMinimum(err)
	}
	_, err := s.awaitSize(ctx, held.Add(terms.Quantity).Equal)
	if err == nil && entry.Stop != nil {
		_, err = s.awaitAttached(ctx, stop.ClientID)
	}
	if err != nil {
		return exchange.Order{}, stop, err
	}
	filled, err := s.awaitFilled(ctx, entry.ClientID, exchange.Market)
	if err == nil && filled.Status != exchange.Filled {
		err = fmt.Errorf("the entry is still %.20s after %s", filled.Status, lag)
	}
	return filled, stop, err
}

// awaitFilled returns an order as the client reports it, once it is filled or lag has passed.
func (s *session) awaitFilled(ctx context.Context, clientID string, kind exchange.OrderType) (o exchange.Order, err error) {
	_, err = await(ctx, func() (_ bool, err error) {
		o, err = s.Exchange.Order(ctx, exchange.OrderRef{Symbol: s.symbol.Name, ClientID: clientID, Type: kind})
		if errors.Is(err, exchange.ErrUnknownOrder) {
			return false, nil
		}
		return o.Status == exchange.Filled, err
	})
	return o, err
}

// skipIfBelowMinimum explains the error of an entry for half a position, which is too small after a large fall of the price.
func skipIfBelowMinimum(err error) error {
	if answer, ok := errors.AsType[*wire.Error](err); ok && answer.Code == wire.CodeMinNotional {
		return skipError("the price has fallen, so that an order is below the exchange's minimum; try again, or choose another symbol")
	}
	return err
}

// awaitOtherPrice waits until the market is a few ticks away from a price, or for priceWait.
func (s *session) awaitOtherPrice(ctx context.Context, former decimal.Decimal) error {
	for end := time.Now().Add(priceWait); time.Now().Before(end); {
		price, err := lastPrice(ctx, s.Exchange, s.symbol.Name)
		if err != nil || price.Sub(former).Abs().GreaterThan(s.ticks(2)) {
			return err
		}
		if err := exchange.Sleep(ctx, settleTime); err != nil {
			return err
		}
	}
	return nil
}

// figuresAfterAddition compares the figures from which Hedgehog computes the stop, the sale and the budget with the exchange's.
func figuresAfterAddition(ctx context.Context, s *session) error {
	kept, err := s.cleanUp(ctx, s.entries != nil)
	if err == nil && !kept {
		_, err = s.enterTwice(ctx)
	}
	if err != nil {
		return err
	}
	first, addition := s.entries[0].QuoteQuantity, s.entries[1].QuoteQuantity
	average := exchange.AveragePrice(first.Add(addition), s.plan.quantity)
	margin := exchange.Margin(first.Add(addition), leverage)
	var p exchange.Position
	var samePrice, sameMargin bool
	if _, err := await(ctx, func() (bool, error) {
		account, err := s.Exchange.Account(ctx)
		p = exchange.PositionIn(account.Positions, s.symbol.Name)
		samePrice = p.Entry.Sub(average).Abs().LessThanOrEqual(s.ticks(1).Mul(decimal.New(5, -1))) // it may be rounded to a tick
		sameMargin = p.Margin.Sub(margin).Abs().LessThanOrEqual(margin.Mul(marginTolerance))
		return samePrice && sameMargin, err
	}); err != nil {
		return err
	}
	s.result.Note = fmt.Sprintf("after entries at %s and %s, the price is %s and the margin %s",
		exchange.AveragePrice(first, s.plan.half), exchange.AveragePrice(addition, s.plan.half), p.Entry, p.Margin)
	if !samePrice {
		s.differ(fmt.Sprintf("the position's price is the average of its entries, %s", average), "%s", p.Entry)
	}
	if !sameMargin {
		s.differ(fmt.Sprintf("the position's margin is the sum of its entries', %s", margin), "%s", p.Margin)
	}
	return nil
}

// threeStops places what rests for a moment after an addition: the sale, a stop for each half, and the one that replaces both.
func threeStops(ctx context.Context, s *session) error {
	if err := s.hold(ctx); err != nil {
		return err
	}
	orders := []url.Values{s.farSale(), s.halfStopAt(s.plan.low), s.halfStopAt(s.plan.low), s.stopAt(s.plan.low.Add(s.ticks(1)))}
	var outcomes []string
	for _, params := range orders {
		o, outcome, err := s.try(ctx, params)
		if err == nil && o.accepted() {
			_, _, err = s.query(ctx, o)
		}
		if err != nil {
			return err
		}
		outcomes = append(outcomes, outcome)
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return err
	}
	open, err := s.api.resting(ctx)
	if err != nil {
		return err
	}
	s.result.Note = fmt.Sprintf("the sale is %s, the stops are %s, and %d orders are open",
		outcomes[0], strings.Join(outcomes[1:], ", "), len(open))
	if len(open) != len(orders) {
		s.differ("three stops can be open beside a limit sale, since Hedgehog cancels none before a newer one covers the position",
			"%s", s.result.Note)
	}
	return nil
}

// twoHalfStops checks what closes the position if the only node dies during an addition.
func twoHalfStops(ctx context.Context, s *session) error {
	var second rawOrder
	first, err := s.triggerStop(ctx, stopTrial{sparing: true, keep: true, half: true, between: func(first nearStop) (err error) {
		var outcome string
		second, outcome, err = s.try(ctx, s.halfStopAt(first.trigger))
		switch {
		case err != nil:
			return err
		case second.refusal.pricePassed:
			return errTooEarly
		case !second.accepted():
			return refusedStop(outcome)
		default:
			return s.stillWaits(ctx, first.rawOrder) // otherwise the second may wait for a price that has gone
		}
	}})
	if err != nil {
		return err
	}
	var closed [2]decimal.Decimal
	for i, stop := range []rawOrder{first, second} {
		o, err := s.awaitFilled(ctx, stop.ClientAlgoID, exchange.StopLoss)
		if err != nil {
			return err
		}
		closed[i] = o.ExecutedQuantity
	}
	s.result.Note = fmt.Sprintf("they have closed %s and %s", closed[0], closed[1])
	if !closed[0].Equal(s.plan.half) || !closed[1].Equal(s.plan.half) {
		s.differ(fmt.Sprintf("two stops close %s each", s.plan.half), "%s", s.result.Note)
		return nil
	}
	_, err = s.wantClosed(ctx, "a pair of stops for a half each", first)
	return err
}
