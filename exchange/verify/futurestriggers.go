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
	"hedgehog/exchange/binance/wire"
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
	stop, err := s.triggerStop(ctx, s.reopen, nil)
	if err != nil {
		return err
	}
	id, _ := strconv.ParseInt(strings.Trim(string(stop.ActualOrderID), `"`), 10, 64)
	if id == 0 {
		s.differ("the stop names its order in actualOrderId, by which Hedgehog books its fills", "it is %.20s, and names %.40s", stop.AlgoStatus, stop.ActualOrderID)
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
		s.differ(fmt.Sprintf("within %s, Hedgehog sees that the stop has sold %s", lag, s.plan.quantity), "%+v", seen)
	}
	return err
}

// stopBesideTakeProfit asks about an order that the user may place. Hedgehog's own take-profits do not rest.
func stopBesideTakeProfit(ctx context.Context, s *session) error {
	var profit rawOrder
	var text string
	stop, err := s.triggerStop(ctx, s.reopen, func(rawOrder) (err error) {
		profit, text, err = s.try(ctx, with(s.exit(s.plan.quantity), "type", "LIMIT", "timeInForce", "GTC", "price", s.plan.high.String()))
		return err
	})
	if err == nil && profit.accepted() {
		profit, _, err = s.query(ctx, profit)
		text = fmt.Sprintf("%.20s", profit.Status)
	}
	if err != nil {
		return err
	}
	size, err := s.wantClosed(ctx, "a stop beside a take-profit", stop)
	s.result.Note = fmt.Sprintf("the stop is %.20s, the take-profit is %s, and the position is %s", stop.AlgoStatus, text, size)
	return err
}

// triggerAfterExit is triggerStop with an exit for a quantity before the stop is triggered.
func (s *session) triggerAfterExit(ctx context.Context, quantity decimal.Decimal) (rawOrder, error) {
	return s.triggerStop(ctx, s.reopen, func(stop rawOrder) error {
		exit, text, err := s.try(ctx, s.exit(quantity))
		if err != nil || exit.accepted() {
			return err
		}
		return cmp.Or[error](s.stillWaits(ctx, stop), skipError("an exit beside a stop is "+text))
	})
}

// stillWaits returns errAgain if the stop was triggered already.
func (s *session) stillWaits(ctx context.Context, stop rawOrder) error {
	stop, _, err := s.query(ctx, stop)
	if err == nil && stop.AlgoStatus != "NEW" {
		return errAgain
	}
	return err
}

// oversizedStop checks what protects the rest of a position after a partial exit, until a node has replaced the stop.
func oversizedStop(ctx context.Context, s *session) error {
	stop, err := s.triggerAfterExit(ctx, s.plan.half)
	if err != nil {
		return err
	}
	size, err := s.wantClosed(ctx, "a stop for twice the position", stop)
	s.result.Note = fmt.Sprintf("it ends as %.20s, and the position is %s", stop.AlgoStatus, size)
	return err
}

func stopWithoutPosition(ctx context.Context, s *session) error {
	stop, err := s.triggerAfterExit(ctx, s.plan.quantity)
	if err != nil {
		return err
	}
	s.result.Note = fmt.Sprintf("it ends as %.20s", stop.AlgoStatus)
	return s.wantNoShort(ctx, "a stop that is triggered after its position has ended")
}

// stopBeforeEntry opens a position as a node does. If the exchange refused or removed the stop, no entry would ever be made.
func stopBeforeEntry(ctx context.Context, s *session) error {
	const want = "a reduce-only stop is accepted without a position, and stays open during its entry"
	stop, entry := s.order(exchange.StopLoss), s.order(exchange.Market)
	stop.Side, stop.StopPrice, stop.ReduceOnly = exchange.Sell, s.plan.low, true
	stop.Precedes, entry.Leverage, entry.Prepared = &exchange.Entry{Quantity: entry.Quantity, Leverage: leverage}, leverage, true
	placed, err := s.place(ctx, stop)
	if errors.Is(err, exchange.ErrOrderRejected) {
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

// triggerEarlyStop checks that a stop which was placed before its entry also sells.
func (s *session) triggerEarlyStop(ctx context.Context) error {
	stop, err := s.triggerStop(ctx, s.flatten, func(stop rawOrder) error {
		if _, err := s.send(ctx, s.entry()); err != nil {
			return err
		}
		// Reads lag, and the stop may sell at any time, so no size shows that they have the entry.
		defer time.Sleep(lag)
		return s.stillWaits(ctx, stop)
	})
	if err == nil {
		_, err = s.wantClosed(ctx, "a stop that was placed before its entry", stop)
	}
	return err
}

// errAgain makes triggerStop begin again.
var errAgain = errors.New("the stop was triggered too early")

// triggerStop calls prepare, places a stop just below the market, calls between unless it is nil, and returns the stop when
// it has ended. The market can move away, so it begins again every few seconds.
func (s *session) triggerStop(ctx context.Context, prepare func(context.Context) error, between func(rawOrder) error) (rawOrder, error) {
	var stop rawOrder
	ticks := int64(2)
	for end := time.Now().Add(triggerWait); time.Now().Before(end); {
		if err := prepare(ctx); err != nil {
			return stop, err
		}
		last, err := s.Exchange.TradesFrom(ctx, s.symbol.Name, 0, 1)
		if err != nil || len(last) == 0 {
			return stop, cmp.Or[error](err, skipError("there are no trades"))
		}
		price := s.symbol.FloorPrice(last[0].Price.Decimal()).Sub(s.symbol.Filters.TickSize.Mul(decimal.NewFromInt(ticks)))
		var text string
		if stop, text, err = s.try(ctx, s.stopAt(price)); err == nil && !stop.accepted() {
			if err = errAgain; stop.refusal != wire.CodeWouldTrigger {
				err = errors.New("the stop is " + text)
			}
		}
		if err == nil && between != nil {
			err = between(stop)
		}
		if errors.Is(err, errAgain) {
			ticks *= 2
			continue
		}
		// Each state gets some time, also the last one, so that the position shows its effect.
		for i := 0; err == nil && (i < 2 || i < 6 && slices.Contains([]string{"TRIGGERING", "TRIGGERED"}, stop.AlgoStatus)); i++ {
			if err = exchange.Sleep(ctx, settleTime); err == nil {
				stop, _, err = s.query(ctx, stop)
			}
		}
		if err != nil || stop.AlgoStatus != "NEW" {
			return stop, err
		}
	}
	return stop, skipError(fmt.Sprintf("the price has not fallen to a stop in %s; try again, or choose another symbol", triggerWait))
}
