package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// A grid on a perpetual sells lots below its position's average price. It relies on the exchange to take that loss from the wallet,
// and to leave the other lots their margin. Otherwise each round trip would draw the liquidation price towards the stop.

// partialSaleCheck comes last, so that dca's questions pass or fail without it.
var partialSaleCheck = check{"question 19, partial sale at a loss", thenFlatten(partialSale)}

const (
	// leastLossTicks is the smallest loss that answers the question. Taken from the other half, it would move the liquidation price by
	// about as many ticks. Rounding can explain only one.
	leastLossTicks = 3
	// reserveHalfLife is the time after which awaitLoss halves its reserve.
	reserveHalfLife = 20 * time.Second
	// Funding moves the liquidation price too. It is paid around a full hour, so nothing is compared from fundingLead before that
	// until fundingTail after it.
	fundingLead, fundingTail = 30 * time.Second, time.Minute
)

var errNoLoss = skipError(fmt.Sprintf("the price has not moved against a position in %s; try again, or choose another symbol", stopWait))

// askPartialSales runs partialSaleCheck. It reports one result.
func (s *session) askPartialSales(ctx context.Context, done func(Result)) error {
	reported := false
	report := func(r Result) {
		r.Check, r.PartialSales = partialSaleCheck.name, true
		reported = true
		done(r)
	}
	err := s.runOrders(ctx, []check{partialSaleCheck}, report)
	if !reported {
		report(endedEarly)
	}
	return err
}

// PartialSaleResult returns what a run has found about partial sales.
func PartialSaleResult(results []Result) exchange.PartialSaleCheck {
	i := slices.IndexFunc(results, func(r Result) bool { return r.PartialSales })
	switch {
	case i >= 0 && results[i].passed():
		return exchange.PartialSalesPassed
	case i >= 0 && len(results[i].Differences) > 0:
		return exchange.PartialSalesDifferent
	default:
		return exchange.PartialSalesIncomplete
	}
}

// partialSale opens a position against the price's last move, and closes half of it once it has a loss.
func partialSale(ctx context.Context, s *session) error {
	distance := s.knownDistance()
	for end := time.Now().Add(stopWait); time.Now().Before(end); {
		s.short = s.rising
		if err := s.flatten(ctx); err != nil {
			return err
		}
		if err := s.open(ctx); err != nil {
			return skipIfBelowMinimum(err)
		}
		before, err := s.awaitLoss(ctx, distance, end)
		if err == nil {
			err = s.sellHalf(ctx, before)
		}
		switch {
		case errors.Is(err, errTooEarly):
			distance = s.widen(distance)
		case errors.Is(err, errMovedAway):
			s.rising = !s.short
		default:
			return err
		}
	}
	return errNoLoss
}

// awaitLoss returns the whole position when it has the least loss and a reserve, and no funding is due. The reserve is for a price that
// recovers before the sale. It shrinks while the market is too quiet to reach it.
func (s *session) awaitLoss(ctx context.Context, reserve decimal.Decimal, end time.Time) (exchange.Position, error) {
	began := time.Now()
	reported := began
	for time.Now().Before(end) {
		if err := exchange.Sleep(ctx, settleTime); err != nil {
			return exchange.Position{}, err
		}
		if nearFunding(time.Now()) {
			continue
		}
		p, err := s.positionOf(ctx, s.plan.quantity)
		if err != nil {
			return p, err
		}
		market, err := lastPrice(ctx, s.Exchange, s.symbol.Name) // last, so that the sale follows it closely
		if err != nil {
			return p, err
		}
		loss := s.directed(p.Entry.Sub(market))
		divisor := decimal.NewFromInt(1 << (time.Since(began) / reserveHalfLife))
		distance := s.ticks(leastLossTicks).Add(reserve.Div(divisor))
		if loss.GreaterThanOrEqual(distance) {
			return p, nil
		}
		if loss.IsNegative() && time.Since(began) >= sparingReverseAfter {
			return p, errMovedAway
		}
		reported = s.reportWait(reported, market, "partial sale", s.symbol.FloorPrice(p.Entry.Sub(s.directed(distance))), end)
	}
	return exchange.Position{}, errNoLoss
}

func nearFunding(now time.Time) bool {
	sinceHour := now.Sub(now.Truncate(time.Hour))
	return sinceHour < fundingTail || sinceHour > time.Hour-fundingLead
}

// sellHalf closes half of a position, and compares the liquidation prices. It returns errTooEarly if the sale proves nothing.
func (s *session) sellHalf(ctx context.Context, before exchange.Position) error {
	exit, err := s.api.submit(ctx, s.exit(s.plan.half))
	if err != nil {
		return err
	}
	if _, err := s.awaitSize(ctx, s.plan.half.Equal); err != nil {
		return err
	}
	if err := exchange.Sleep(ctx, settleTime); err != nil {
		return err
	}
	after, err := s.positionOf(ctx, s.plan.half)
	if err != nil {
		return err
	}
	sale, err := s.awaitFilled(ctx, exit.ClientOrderID, exchange.Market)
	if err != nil {
		return err
	}
	if sale.Status != exchange.Filled {
		return fmt.Errorf("the sale is still %.20s after %s", sale.Status, lag)
	}
	price := exchange.AveragePrice(sale.QuoteQuantity, sale.ExecutedQuantity)
	if s.directed(before.Entry.Sub(price)).LessThan(s.ticks(leastLossTicks)) {
		return errTooEarly
	}
	s.result.Note = fmt.Sprintf("after an entry at %s and a sale at %s, the liquidation price is %s, and was %s",
		before.Entry, price, after.Liquidation.Round(exchange.UnitPlaces), before.Liquidation.Round(exchange.UnitPlaces))
	if after.Liquidation.Sub(before.Liquidation).Abs().GreaterThan(s.ticks(1)) {
		s.differ("a partial sale at a loss leaves the liquidation price alone", "%s", s.result.Note)
	}
	return nil
}

// positionOf returns the position as a node reads it, once it has a size; see session.size.
func (s *session) positionOf(ctx context.Context, size decimal.Decimal) (p exchange.Position, _ error) {
	reached, err := await(ctx, func() (bool, error) {
		account, err := s.Exchange.Account(ctx)
		p = exchange.PositionIn(account.Positions, s.symbol.Name)
		return s.directed(p.Size).Equal(size), err
	})
	switch {
	case err != nil:
		return p, err
	case !reached:
		return p, fmt.Errorf("the position is still %s after %s", p.Size, lag)
	case p.Entry.IsZero() || p.Liquidation.IsZero():
		return p, skipError("the exchange reports no entry price or no liquidation price")
	default:
		return p, nil
	}
}
