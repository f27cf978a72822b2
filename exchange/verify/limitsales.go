package verify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// These questions are about the reduce-only limit order with which dca sells a whole position.

// errSaleRefused ends a trial whose limit sale was refused beside a stop.
var errSaleRefused = errors.New("the limit sale is refused")

func stopAfterSale(ctx context.Context, s *session) error {
	var sale rawOrder
	stop, err := s.triggerStop(ctx, stopTrial{sparing: true, before: func() (err error) {
		sale, err = s.api.submit(ctx, s.farSale())
		return err
	}})
	if refused, ok := errors.AsType[refusedStop](err); ok {
		s.differBlocked("a stop is accepted beside a limit sale", "%v", refused)
		return nil
	}
	if err != nil {
		return err
	}
	return s.wantClosedBeside(ctx, sale, stop)
}

func stopBeforeSale(ctx context.Context, s *session) error {
	if s.stopPassedSale {
		s.result.Note = "question 8 has shown that it closes the position"
		return nil
	}
	var sale rawOrder
	var outcome string
	stop, err := s.triggerStop(ctx, stopTrial{sparing: true, between: func(stop nearStop) (err error) {
		sale, outcome, err = s.try(ctx, s.farSale())
		if err != nil || sale.accepted() {
			return err
		}
		if err := s.stillWaits(ctx, stop.rawOrder); err != nil {
			return err
		}
		return errSaleRefused
	}})
	if errors.Is(err, errSaleRefused) {
		s.differBlocked("a limit sale is accepted beside a stop", "it is %s", outcome)
		return nil
	}
	if err != nil {
		return err
	}
	return s.wantClosedBeside(ctx, sale, stop)
}

// differBlocked is differ for a stop and a limit sale that block each other.
func (s *session) differBlocked(want, format string, args ...any) {
	s.differ(want, format, args...)
	s.result.blocked = len(s.result.Differences) > 0
}

// wantClosedBeside records a difference unless a triggered stop has closed the position beside a limit sale.
func (s *session) wantClosedBeside(ctx context.Context, sale, stop rawOrder) error {
	size, err := s.wantClosed(ctx, "a stop beside a limit sale", stop)
	s.result.blocked = size.IsPositive() && len(s.result.Differences) > 0
	if err != nil {
		return err
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return err
	}
	sale, _, err = s.query(ctx, sale)
	if err != nil {
		return err
	}
	s.saleEnded = size.IsZero() && endedUnfilled(sale)
	s.result.Note = fmt.Sprintf("the stop is %.20s, the sale is %.20s, and the position is %s", stop.AlgoStatus, sale.Status, size)
	return nil
}

func endedUnfilled(o rawOrder) bool {
	return exchange.Status(o.Status) == exchange.Canceled || exchange.Status(o.Status) == exchange.Expired
}

// leftoverSale checks the limit sale that stays when the stop closes its position while no node runs.
func leftoverSale(ctx context.Context, s *session) error {
	if s.saleEnded {
		s.result.Note = "it ends with its position"
		return nil
	}
	distance := s.knownDistance()
	for end := time.Now().Add(stopWait); time.Now().Before(end); {
		sale, price, err := s.leaveSale(ctx, distance)
		if err == nil {
			sale, err = s.awaitSalePrice(ctx, sale, price, end)
		}
		switch {
		case errors.Is(err, errTooEarly):
			distance = s.widen(distance)
		case errors.Is(err, errMovedAway):
			s.rising = s.short
		case err != nil:
			return err
		default:
			s.result.Note = fmt.Sprintf("it is %.20s", sale.Status)
			return s.wantNoReversal(ctx, "a limit sale that is left after its position has ended")
		}
	}
	return errSaleNotReached
}

var errSaleNotReached = skipError("the price has not reached a sale in " + stopWait.String() + "; try again, or choose another symbol")

// leaveSale opens a position, places its sale on the side to which the price has last moved, and closes the position. It has half
// of the usual size, so that the fees stay within their limit if the sale opens another one.
func (s *session) leaveSale(ctx context.Context, distance decimal.Decimal) (sale rawOrder, price decimal.Decimal, err error) {
	s.short = !s.rising
	if err := s.flatten(ctx); err != nil {
		return sale, price, err
	}
	if err := s.reservePosition(ctx); err != nil {
		return sale, price, err
	}
	if _, err := s.api.submit(ctx, with(s.entry(), "quantity", s.plan.half.String())); err != nil {
		return sale, price, skipIfBelowMinimum(err)
	}
	if _, err := s.awaitSize(ctx, s.plan.half.Equal); err != nil {
		return sale, price, err
	}
	market, err := lastPrice(ctx, s.Exchange, s.symbol.Name)
	if err != nil {
		return sale, price, err
	}
	price = s.symbol.FloorPrice(market).Add(s.directed(distance))
	sale, err = s.api.submit(ctx, s.saleAt(price, s.plan.half))
	if err != nil {
		return sale, price, err
	}
	return sale, price, s.closeBeside(ctx, sale)
}

// closeBeside closes the position of leaveSale. It returns errTooEarly if the sale has done that.
func (s *session) closeBeside(ctx context.Context, sale rawOrder) error {
	exit, outcome, err := s.try(ctx, s.exit(s.plan.half))
	if err != nil {
		return err
	}
	if exit.accepted() {
		_, err := s.awaitSize(ctx, func(size decimal.Decimal) bool { return !size.IsPositive() })
		return err
	}
	sale, _, err = s.query(ctx, sale)
	switch {
	case err != nil:
		return err
	case exchange.Status(sale.Status) == exchange.New:
		return skipError("an exit beside a limit sale is " + outcome)
	default:
		return errTooEarly
	}
}

// awaitSalePrice returns a limit sale when it has changed, or the market has passed its price.
func (s *session) awaitSalePrice(ctx context.Context, sale rawOrder, price decimal.Decimal, end time.Time) (_ rawOrder, err error) {
	began := time.Now()
	reported := began
	for passed := false; time.Now().Before(end); {
		if err := exchange.Sleep(ctx, settleTime); err != nil {
			return sale, err
		}
		sale, _, err = s.query(ctx, sale)
		changed := exchange.Status(sale.Status) != exchange.New
		if err != nil || changed || passed {
			return sale, err
		}
		market, err := lastPrice(ctx, s.Exchange, s.symbol.Name)
		if err != nil {
			return sale, err
		}
		reported = s.reportWait(reported, market, "sale", price, end)
		distance := s.directed(price.Sub(market))
		passed = distance.IsNegative()
		if distance.GreaterThan(s.ticks(4)) && time.Since(began) >= sparingReverseAfter {
			return sale, errMovedAway
		}
	}
	return sale, errSaleNotReached
}
