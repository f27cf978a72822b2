package verify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	// stopWait is how long a question waits for the market to trigger a stop.
	stopWait = 7 * time.Minute
	// reverseAfter is how long a position is kept at least, if the price moves away from its stop.
	reverseAfter = 40 * time.Second
	// sparingReverseAfter replaces it where a longer wait is better than another position.
	sparingReverseAfter = 2 * time.Minute
	// progressInterval is the least time between two calls of Target.Progress.
	progressInterval = 15 * time.Second
)

// After these errors, triggerStop begins again with a new position.
var (
	errTooEarly  = errors.New("the stop was triggered too early")
	errMovedAway = errors.New("the price has moved away from the stop")
)

var errNotTriggered = skipError(fmt.Sprintf("the price has not reached a stop in %s; try again, or choose another symbol", stopWait))

// refusedStop is the error for a stop that the exchange has refused. It is the outcome, as session.try describes it.
type refusedStop string

func (e refusedStop) Error() string { return "the stop is " + string(e) }

// stopTiming is when a stop is placed.
type stopTiming int

const (
	afterEntry  stopTiming = iota
	beforeEntry            // the entry is left to stopTrial.between
	withEntry              // the entry carries it
)

// stopTrial describes the situation in which a stop is to be triggered.
type stopTrial struct {
	timing stopTiming
	// sparing is for the last questions, which have few positions left. It begins at knownDistance, and uses sparingReverseAfter.
	sparing bool
	// keep lets the first attempt use a whole position that is open, if it has the right direction.
	keep bool
	// half places the stop for half of the position.
	half bool
	// before is called before the stop is placed. Optional.
	before func() error
	// between is called after the stop is placed. Optional. With it, the stop is never moved: the question is about a stop
	// that precedes another order, and a replacement would follow that order.
	between func(nearStop) error
}

// nearStop is a stop close to the market.
type nearStop struct {
	rawOrder
	market  decimal.Decimal // the last price before it was placed
	trigger decimal.Decimal
}

// triggerStop opens a position with a stop close to the market, and returns the stop when it has ended.
func (s *session) triggerStop(ctx context.Context, trial stopTrial) (rawOrder, error) {
	distance := s.ticks(2)
	if trial.sparing {
		distance = s.knownDistance()
	}
	for end := time.Now().Add(stopWait); time.Now().Before(end); {
		stop, err := s.beginTrial(ctx, trial, distance)
		if err == nil {
			stop, err = s.followPrice(ctx, trial, stop, end)
		}
		trial.keep = false // reads may still show a position that the stop has closed
		switch {
		case errors.Is(err, errTooEarly):
			distance = s.widen(distance)
		case errors.Is(err, errMovedAway):
			s.rising = !s.short
		default:
			return stop.rawOrder, err
		}
	}
	return rawOrder{}, errNotTriggered
}

// knownDistance returns a distance from the price that was not too near for an earlier question.
func (s *session) knownDistance() decimal.Decimal {
	return decimal.Max(s.ticks(2), s.distance)
}

// widen returns the distance from the price for the attempt after errTooEarly. Each attempt costs a position, and a tick can be
// far less than the price moves in a second.
func (s *session) widen(distance decimal.Decimal) decimal.Decimal {
	usualMove := s.symbol.FloorPrice(s.market.Mul(decimal.New(5, -5)))
	s.distance = decimal.Max(distance.Add(distance), usualMove)
	return s.distance
}

// beginTrial opens a new position with a stop on the side to which the price has last moved.
func (s *session) beginTrial(ctx context.Context, trial stopTrial, distance decimal.Decimal) (nearStop, error) {
	s.short = s.rising
	kept, err := s.cleanUp(ctx, trial.keep)
	switch {
	case err != nil, kept:
	case trial.timing == afterEntry:
		err = s.open(ctx)
	default:
		err = s.reservePosition(ctx) // now, so that no request delays the entry
	}
	if err == nil && trial.before != nil {
		err = trial.before()
	}
	if err != nil {
		return nearStop{}, err
	}
	stop, err := s.placeNearStop(ctx, trial, distance)
	if err != nil || trial.between == nil {
		return stop, err
	}
	return stop, trial.between(stop)
}

// followPrice waits until the stop has ended, and keeps it next to the price if the trial allows that.
func (s *session) followPrice(ctx context.Context, trial stopTrial, stop nearStop, end time.Time) (_ nearStop, err error) {
	began := time.Now()
	reported := began
	firstPrice := stop.market
	patience := reverseAfter
	if trial.sparing {
		patience = sparingReverseAfter
	}
	for time.Now().Before(end) {
		stop.rawOrder, err = s.watchStop(ctx, stop.rawOrder)
		if err != nil || stop.AlgoStatus != "NEW" {
			return stop, err
		}
		price, err := lastPrice(ctx, s.Exchange, s.symbol.Name)
		if err != nil {
			return stop, err
		}
		reported = s.reportWait(reported, price, "stop", stop.trigger, end)
		movedAway := s.directed(price.Sub(firstPrice)).GreaterThan(s.ticks(2))
		if movedAway && time.Since(began) >= patience {
			return stop, errMovedAway
		}
		adjacent := s.directed(price.Sub(stop.trigger)).LessThanOrEqual(s.ticks(1))
		if adjacent || trial.between != nil {
			continue
		}
		stop, err = s.moveStop(ctx, stop)
		if err != nil {
			return stop, err
		}
	}
	return stop, errNotTriggered
}

// reportWait calls Target.Progress about an order that waits for a price, unless the last call was recent. It returns the time of
// the latest call.
func (s *session) reportWait(last time.Time, market decimal.Decimal, order string, price decimal.Decimal, end time.Time) time.Time {
	if s.Progress == nil || time.Since(last) < progressInterval {
		return last
	}
	s.Progress(fmt.Sprintf("the price is %s and the %s %s; position %d of at most %d, %s left for this question",
		market, order, price, s.positions, MaxPositions, time.Until(end).Round(time.Second)))
	return time.Now()
}

// watchStop returns a stop's state after a few seconds. A triggered stop gets more time, so that the position shows its effect.
func (s *session) watchStop(ctx context.Context, stop rawOrder) (_ rawOrder, err error) {
	for i := range 6 {
		if err := exchange.Sleep(ctx, settleTime); err != nil {
			return stop, err
		}
		stop, _, err = s.query(ctx, stop)
		executing := stop.AlgoStatus == "TRIGGERING" || stop.AlgoStatus == "TRIGGERED"
		settled := i > 0 && !executing
		if err != nil || settled {
			break
		}
	}
	return stop, err
}

// moveStop replaces a stop with one next to the price.
func (s *session) moveStop(ctx context.Context, stop nearStop) (nearStop, error) {
	err := s.api.withdraw(ctx, stop.rawOrder)
	if s.api.refusal(err) != nil { // it has just been triggered
		return stop, nil
	}
	if err != nil {
		return stop, err
	}
	return s.placeNearStop(ctx, stopTrial{}, s.ticks(1))
}

// placeNearStop places a stop at a distance from the price. If the price passes it on its way, the distance doubles.
func (s *session) placeNearStop(ctx context.Context, trial stopTrial, distance decimal.Decimal) (stop nearStop, err error) {
	for ; ; distance = distance.Add(distance) {
		stop.market, err = lastPrice(ctx, s.Exchange, s.symbol.Name)
		if err != nil {
			return stop, err
		}
		stop.trigger = s.symbol.FloorPrice(stop.market).Sub(s.directed(distance))
		var outcome string
		switch {
		case trial.timing == withEntry:
			stop.rawOrder, outcome, err = s.tryAttached(ctx, stop.trigger)
		case trial.half:
			stop.rawOrder, outcome, err = s.try(ctx, s.halfStopAt(stop.trigger))
		default:
			stop.rawOrder, outcome, err = s.try(ctx, s.stopAt(stop.trigger))
		}
		if err != nil || stop.accepted() {
			return stop, err
		}
		if !stop.refusal.pricePassed || distance.GreaterThan(stop.market) {
			return stop, refusedStop(outcome)
		}
	}
}

func (s *session) ticks(n int64) decimal.Decimal {
	return s.symbol.Filters.TickSize.Mul(decimal.NewFromInt(n))
}
