package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// These questions ask Binance's futures what their documentation leaves open. An answer that Hedgehog can live with is a note.
// One that forbids real money is a difference.

// settleTime is how long the exchange gets for what it may do on its own, such as cancelling a stop.
const settleTime = 2 * time.Second

func deadlineOfOrders(ctx context.Context, s *session) error {
	return s.deadlines(ctx, 0, func() url.Values {
		return with(s.entry(), "type", "LIMIT", "timeInForce", "GTC", "price", s.plan.low.String())
	})
}

func deadlineOfStops(ctx context.Context, s *session) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	return s.deadlines(ctx, s.LateChanges, func() url.Values { return s.stopAt(s.plan.low) })
}

// deadlines sends one order after its deadline, and others that arrive about then. None may be created more than tolerated after it.
func (s *session) deadlines(ctx context.Context, tolerated time.Duration, order func() url.Values) error {
	const window = time.Second
	accepted, latest := 0, time.Duration(0)
	for i := range s.Rounds + 1 {
		clock := s.Futures.Clock()
		left := (clock.RoundTrip() + 5*time.Millisecond) * time.Duration(i) / time.Duration(s.Rounds)
		if i == 0 {
			left = -window - clock.MaxError(time.Now())
		}
		deadline := clock.Exchange(time.Now()).Add(left).Truncate(time.Millisecond)
		o, text, err := s.try(ctx, with(order(), "timestamp", fmt.Sprint(deadline.Add(-window).UnixMilli()), "recvWindow", fmt.Sprint(window.Milliseconds())))
		if err != nil {
			return err
		}
		if i == 0 {
			s.result.Note = "a second after its deadline, one is " + text
		}
		if !o.accepted() {
			if !expired(o.refusal) {
				return fmt.Errorf("it is %s: want a refusal only for its time", text)
			}
			continue
		}
		created := cmp.Or(o.CreateTime, o.UpdateTime)
		late := time.UnixMilli(created).Sub(deadline)
		if accepted, latest = accepted+min(i, 1), max(latest, late); i == 0 || late > tolerated || created == 0 {
			s.record(fmt.Sprintf("none is accepted after its deadline, or created more than %s later", tolerated), "one was created %s after it", late)
		}
		if _, _, err := s.query(ctx, o); err != nil {
			return err
		}
		if err := s.withdraw(ctx, o); err != nil {
			return err
		}
	}
	if s.result.Note += fmt.Sprintf("; of %d with milliseconds left, %d are accepted", s.Rounds, accepted); accepted > 0 {
		s.result.Note += fmt.Sprintf(", and created at most %s after the deadline", latest)
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return err
	}
	open, err := s.resting(ctx)
	if len(open) > 0 {
		s.differ("one that is refused or cancelled does not appear later", "%d are open", len(open))
	}
	return err
}

func queryOfNewStop(ctx context.Context, s *session) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	late, longest := 0, time.Duration(0)
	for range s.Rounds {
		stop, err := s.send(ctx, s.stopAt(s.plan.low))
		if err != nil {
			return err
		}
		_, unknownFor, err := s.query(ctx, stop)
		if err == nil {
			err = s.withdraw(ctx, stop)
		}
		if err != nil {
			s.unanswered = s.unanswered || unknownFor >= lag // lists may lack it too
			return err
		}
		if unknownFor > 0 {
			late, longest = late+1, max(longest, unknownFor)
		}
	}
	s.result.Note = fmt.Sprintf("%d of %d were unknown at first, for up to %s", late, s.Rounds, longest.Round(time.Millisecond))
	return nil
}

func twoStops(ctx context.Context, s *session) error {
	var notes []string
	for _, kind := range []struct {
		name   string
		change []string
	}{{"with a quantity", nil}, {"with closePosition, which Hedgehog does not use", []string{"closePosition", "true", "quantity", "", "reduceOnly", ""}}} {
		if err := s.reopen(ctx); err != nil {
			return err
		}
		var texts []string
		for _, price := range []decimal.Decimal{s.plan.low, s.plan.low.Add(s.symbol.Filters.TickSize)} {
			o, text, err := s.try(ctx, with(s.stopAt(price), kind.change...))
			if err == nil && o.accepted() {
				_, _, err = s.query(ctx, o)
			}
			if err != nil {
				return err
			}
			texts = append(texts, text)
		}
		open, err := s.resting(ctx)
		if err != nil {
			return err
		}
		notes = append(notes, fmt.Sprintf("%s, the first is %s, the second %s, and %d are open", kind.name, texts[0], texts[1], len(open)))
	}
	s.result.Note = strings.Join(notes, "; ")
	return nil
}

// reopen opens a new position, without orders.
func (s *session) reopen(ctx context.Context) error {
	if err := s.flatten(ctx); err != nil {
		return err
	}
	return s.open(ctx)
}

// exitBesideStop also asks whether the stop outlives its position, and waits for the next one.
func exitBesideStop(ctx context.Context, s *session) error {
	var notes []string
	for _, timeInForce := range []string{"", "GTE_GTC"} {
		story, err := s.outlive(ctx, with(s.stopAt(s.plan.low), "timeInForce", timeInForce))
		if err != nil {
			return err
		}
		notes = append(notes, story)
	}
	s.result.Note = strings.Join(notes, "; with GTE_GTC, ")
	return nil
}

// outlive closes a position while its stop is open, opens a new position, and describes the stop's resulting state.
func (s *session) outlive(ctx context.Context, params url.Values) (story string, err error) {
	if err := s.reopen(ctx); err != nil {
		return "", err
	}
	stop, text, err := s.try(ctx, params)
	if err != nil || !stop.accepted() {
		return "the stop is " + text, err
	}
	if _, _, err := s.query(ctx, stop); err != nil {
		return "", err
	}
	exit, text, err := s.try(ctx, s.exit(s.plan.quantity))
	if story = "the exit is " + text; err != nil || !exit.accepted() {
		return story, err
	}
	if _, err := s.awaitSize(ctx, decimal.Decimal.IsZero); err != nil {
		return "", err
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return "", err
	}
	if stop, _, err = s.query(ctx, stop); err != nil || stop.AlgoStatus != "NEW" {
		return fmt.Sprintf("%s, and the stop ends with its position as %.20s", story, stop.AlgoStatus), err
	}
	if err := s.open(ctx); err != nil {
		return "", err
	}
	stop, _, err = s.query(ctx, stop)
	return fmt.Sprintf("%s, and the stop outlives its position, and is %.20s in the next one", story, stop.AlgoStatus), err
}

// oversizedExit checks what keeps an exit from opening a position after the user has closed a part, or all.
func oversizedExit(ctx context.Context, s *session) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	var notes []string
	for _, step := range []struct {
		name     string
		quantity decimal.Decimal
	}{{"for twice the position", s.plan.quantity.Add(s.plan.quantity)}, {"without a position", s.plan.quantity}} {
		exit, text, err := s.try(ctx, s.exit(step.quantity))
		if err == nil && exit.accepted() {
			text += fmt.Sprintf(" for %.20s of %s", exit.Quantity, step.quantity)
		}
		if err == nil {
			err = s.wantNoShort(ctx, "an exit "+step.name)
		}
		if err == nil {
			err = s.flatten(ctx)
		}
		if err != nil {
			return err
		}
		notes = append(notes, step.name+", it is "+text)
	}
	s.result.Note = strings.Join(notes, "; ")
	return nil
}

// wantNoShort records a difference if a reduce-only sale has opened a position.
func (s *session) wantNoShort(ctx context.Context, what string) error {
	_ = exchange.Sleep(context.WithoutCancel(ctx), settleTime) // flatten must see such a position too
	size, err := s.size(ctx)
	if size.Sign() < 0 {
		s.record(what+" opens no position", "the position is %s", size)
	}
	return err
}

func triggeredStop(ctx context.Context, s *session) error {
	stop, err := s.triggerStop(ctx, nil)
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
	stop, err := s.triggerStop(ctx, func() (err error) {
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
	size, err := s.size(ctx)
	s.result.Note = fmt.Sprintf("the stop is %.20s, the take-profit is %s, and the position is %s", stop.AlgoStatus, text, size)
	return err
}

func stopWithoutPosition(ctx context.Context, s *session) error {
	var text string
	stop, err := s.triggerStop(ctx, func() (err error) {
		var exit rawOrder
		if exit, text, err = s.try(ctx, s.exit(s.plan.quantity)); err != nil || exit.accepted() {
			return err
		}
		if size, err := s.size(ctx); err != nil || size.IsZero() {
			return cmp.Or(err, errAgain) // the stop came first
		}
		return skipError("an exit beside a stop is " + text)
	})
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
	if err == nil && !stays {
		s.differ(want, "it has ended")
	}
	return err
}

// errAgain makes triggerStop begin again.
var errAgain = errors.New("the stop was triggered too early")

// triggerStop opens a position, places its stop just below the market, calls between unless it is nil, and returns the stop when
// it has ended. The market can move away, so it begins again every few seconds.
func (s *session) triggerStop(ctx context.Context, between func() error) (stop rawOrder, err error) {
	ticks := int64(2)
	for end := time.Now().Add(triggerWait); time.Now().Before(end); {
		if err := s.reopen(ctx); err != nil {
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
			err = between()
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
