package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// These questions wait until the market triggers a stop.

// wantClosed records a difference unless a triggered stop has closed the position, and no more.
func (s *session) wantClosed(ctx context.Context, what string, stop rawOrder) (size decimal.Decimal, err error) {
	closed, err := await(ctx, func() (_ bool, err error) {
		size, err = s.size(ctx)
		return size.IsZero(), err
	})
	if err == nil && !closed {
		s.differ(what+" closes the position", "the stop is %.20s, and the position is %s", stop.AlgoStatus, size)
	}
	return size, err
}

func triggeredStop(ctx context.Context, s *session) error {
	stop, err := s.triggerStop(ctx, stopTrial{})
	if err != nil {
		return err
	}
	id, _ := strconv.ParseInt(strings.Trim(string(stop.ActualOrderID), `"`), 10, 64)
	if id == 0 {
		s.differ("the stop names its order, by which Hedgehog books its fills", "it is %.20s, and names %.40s", stop.AlgoStatus, stop.ActualOrderID)
		return nil
	}
	o, _, err := s.query(ctx, rawOrder{OrderID: id})
	if err != nil {
		return err
	}
	s.result.Note = fmt.Sprintf("the stop %.40s is %.20s, and its order has the client id %.40s", stop.ClientAlgoID, stop.AlgoStatus, o.ClientOrderID)
	var seen exchange.Order
	filled, err := await(ctx, func() (_ bool, err error) {
		seen, err = s.Exchange.Order(ctx, exchange.OrderRef{Symbol: s.symbol.Name, ClientID: stop.ClientAlgoID, Type: exchange.StopLoss})
		return seen.Status == exchange.Filled && seen.ExecutedQuantity.Equal(s.plan.quantity), err
	})
	if err == nil && !filled {
		s.differ(fmt.Sprintf("within %s, Hedgehog sees that the stop has closed %s", lag, s.plan.quantity), "%+v", seen)
	}
	return err
}

// stopBesideTakeProfit asks about an order that the user may place. So it passes if the exchange refuses that order.
func stopBesideTakeProfit(ctx context.Context, s *session) error {
	var profit rawOrder
	var text string
	stop, err := s.triggerStop(ctx, stopTrial{between: func(nearStop) (err error) {
		profit, text, err = s.try(ctx, s.farSale())
		return err
	}})
	if err == nil && profit.accepted() {
		profit, _, err = s.query(ctx, profit)
		text = fmt.Sprintf("%.20s", profit.Status)
	}
	if err != nil {
		return err
	}
	size, err := s.wantClosed(ctx, "a stop beside a take-profit", stop)
	s.result.blocked = size.IsPositive() && len(s.result.Differences) > 0
	s.stopPassedSale = profit.accepted() && err == nil && size.IsZero()
	s.result.Note = fmt.Sprintf("the stop is %.20s, the take-profit is %s, and the position is %s", stop.AlgoStatus, text, size)
	return err
}

// triggerAfterExit is triggerStop with an exit for a quantity before the stop is triggered.
func (s *session) triggerAfterExit(ctx context.Context, timing stopTiming, quantity decimal.Decimal) (rawOrder, error) {
	return s.triggerStop(ctx, stopTrial{timing: timing, between: func(stop nearStop) error {
		exit, text, err := s.try(ctx, s.exit(quantity))
		if err != nil || exit.accepted() {
			return err
		}
		return cmp.Or[error](s.stillWaits(ctx, stop.rawOrder), skipError("an exit beside a stop is "+text))
	}})
}

// stillWaits returns errTooEarly if the stop was triggered already.
func (s *session) stillWaits(ctx context.Context, stop rawOrder) error {
	stop, _, err := s.query(ctx, stop)
	if err == nil && stop.AlgoStatus != "NEW" {
		return errTooEarly
	}
	return err
}

// oversizedStop checks what protects the rest of a position after a partial exit, until a node has replaced the stop.
func oversizedStop(timing stopTiming) func(context.Context, *session) error {
	return func(ctx context.Context, s *session) error {
		stop, err := s.triggerAfterExit(ctx, timing, s.plan.half)
		if err != nil {
			return err
		}
		size, err := s.wantClosed(ctx, "a stop for twice the position", stop)
		s.result.Note = fmt.Sprintf("it ends as %.20s, and the position is %s", stop.AlgoStatus, size)
		return err
	}
}

func stopWithoutPosition(timing stopTiming) func(context.Context, *session) error {
	return func(ctx context.Context, s *session) error {
		stop, err := s.triggerAfterExit(ctx, timing, s.plan.quantity)
		if err != nil {
			return err
		}
		s.result.Note = fmt.Sprintf("it ends as %.20s", stop.AlgoStatus)
		return s.wantNoReversal(ctx, "a stop that is triggered after its position has ended")
	}
}

// stopBeforeEntry opens a position as a node does. If the exchange refused or removed the stop, no entry would ever be made.
func stopBeforeEntry(ctx context.Context, s *session) error {
	const want = "a reduce-only stop is accepted without a position, and stays open during its entry"
	if err := s.reservePosition(ctx); err != nil {
		return err
	}
	stop, entry := s.order(exchange.StopLoss), s.order(exchange.Market)
	stop.Side, stop.StopPrice, stop.ReduceOnly = exchange.Sell, s.plan.low, true
	stop.Precedes, entry.Leverage, entry.Prepared = &exchange.Entry{Quantity: entry.Quantity, Leverage: leverage}, leverage, true
	placed, err := s.place(ctx, stop)
	if rejectsOrder(err) {
		s.differ(want, "%v", err)
		return nil
	}
	if err == nil {
		err = exchange.Sleep(ctx, settleTime)
	}
	if err == nil {
		_, err = s.place(ctx, entry)
	}
	if err == nil {
		_, err = s.awaitSize(ctx, s.plan.quantity.Equal)
	}
	if err != nil {
		return err
	}
	stays, err := await(ctx, func() (bool, error) { // question 3 measures this delay
		open, err := s.Exchange.OpenOrders(ctx, s.symbol.Name)
		return slices.ContainsFunc(open, func(o exchange.Order) bool { return o.ID == placed.ID }), err
	})
	if err != nil {
		return err
	}
	if !stays {
		s.differ(want, "it has ended")
		return nil
	}
	return s.triggerEarlyStop(ctx)
}

// triggerEarlyStop checks that a stop which was placed before its entry also closes the position.
func (s *session) triggerEarlyStop(ctx context.Context) error {
	stop, err := s.triggerStop(ctx, stopTrial{timing: beforeEntry, between: func(stop nearStop) error {
		if _, err := s.api.submit(ctx, s.entry()); err != nil {
			return err
		}
		err := s.stillWaits(ctx, stop.rawOrder)
		// Reads lag, and the stop may be triggered at any time, so no size shows that they have the entry.
		time.Sleep(lag)
		if !errors.Is(err, errTooEarly) {
			return err
		}
		size, err := s.size(ctx)
		if err != nil || size.IsZero() { // the entry came first after all
			return err
		}
		return errTooEarly
	}})
	if err == nil {
		_, err = s.wantClosed(ctx, "a stop that was placed before its entry", stop)
	}
	return err
}
