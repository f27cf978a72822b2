package verify

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// These questions ask a futures exchange what its documentation leaves open. An answer that contradicts what Hedgehog
// relies on is a difference, even if a node has a fallback. Other answers are notes.

// settleTime is how long the exchange gets for what it may do on its own, such as cancelling a stop.
const settleTime = 2 * time.Second

func deadlineOfOrders(ctx context.Context, s *session) error {
	return s.deadlines(ctx, 0, func() url.Values {
		return with(s.entry(), "type", "LIMIT", "timeInForce", "GTC", "price", s.plan.low.String())
	})
}

func deadlineOfStops(ctx context.Context, s *session) error {
	if err := s.hold(ctx); err != nil {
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
			if !o.refusal.expired {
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
		if err := s.api.withdraw(ctx, o); err != nil {
			return err
		}
	}
	if s.result.Note += fmt.Sprintf("; of %d with milliseconds left, %d are accepted", s.Rounds, accepted); accepted > 0 {
		s.result.Note += fmt.Sprintf(", and created at most %s after the deadline", latest)
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return err
	}
	open, err := s.api.resting(ctx)
	if len(open) > 0 {
		s.differ("one that is refused or cancelled does not appear later", "%d are open", len(open))
	}
	return err
}

func queryOfNewStop(ctx context.Context, s *session) error {
	if err := s.hold(ctx); err != nil {
		return err
	}
	late, longest := 0, time.Duration(0)
	for range s.Rounds {
		stop, err := s.api.submit(ctx, s.stopAt(s.plan.low))
		if err != nil {
			return err
		}
		_, unknownFor, err := s.query(ctx, stop)
		if err == nil {
			err = s.api.withdraw(ctx, stop)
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
		if kind.change != nil && s.OKX != nil {
			break
		}
		if err := s.hold(ctx); err != nil {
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
		open, err := s.api.resting(ctx)
		if err != nil {
			return err
		}
		notes = append(notes, fmt.Sprintf("%s, the first is %s, the second %s, and %d are open", kind.name, texts[0], texts[1], len(open)))
		if kind.change == nil && len(open) != 2 {
			s.differ("two stops can be open, since Hedgehog places a new stop before it cancels the old one", "%s", notes[0])
		}
	}
	s.result.Note = strings.Join(notes, "; ")
	return nil
}

// exitBesideStop also asks whether the stop outlives its position, and waits for the next one.
func exitBesideStop(ctx context.Context, s *session) error {
	if err := closeInHalves(ctx, s); err != nil {
		return err
	}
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

// closeInHalves checks that exits pass beside a stop for the whole position, and that the stop stays for the rest.
func closeInHalves(ctx context.Context, s *session) error {
	if err := s.hold(ctx); err != nil {
		return err
	}
	stop, err := s.api.submit(ctx, s.stopAt(s.plan.low))
	if err != nil {
		return err
	}
	for _, rest := range []decimal.Decimal{s.plan.half, decimal.Zero} {
		if err := exchange.Sleep(ctx, settleTime); err != nil {
			return err
		}
		if stop, _, err = s.query(ctx, stop); err != nil {
			return err
		}
		if stop.AlgoStatus != "NEW" {
			s.differ("a stop stays open while a part of its position is left", "it is %.20s", stop.AlgoStatus)
		}
		exit, text, err := s.try(ctx, s.exit(s.plan.half))
		if err != nil {
			return err
		}
		if !exit.accepted() {
			s.differ("an exit is accepted beside a stop, so that the position stays protected", "it is %s", text)
			return nil
		}
		if _, err := s.awaitSize(ctx, rest.Equal); err != nil {
			return err
		}
	}
	return nil
}

// outlive closes a position while its stop is open, opens a new position, and describes the stop's resulting state.
func (s *session) outlive(ctx context.Context, params url.Values) (story string, err error) {
	if err := s.hold(ctx); err != nil {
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
	if err := s.hold(ctx); err != nil {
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
			err = s.wantNoReversal(ctx, "an exit "+step.name)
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

// wantNoReversal records a difference if a reduce-only order has opened a position.
func (s *session) wantNoReversal(ctx context.Context, what string) error {
	_ = exchange.Sleep(context.WithoutCancel(ctx), settleTime) // flatten must see such a position too
	size, err := s.size(ctx)
	if size.Sign() < 0 {
		s.record(what+" opens no position", "the position is %s", size)
	}
	return err
}
