package reports

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
)

// What own coins have gained or lost before their handover is part of the profit from that moment on. Buy and hold includes it too,
// and a drawdown does not.

// handedOver returns the handovers from one time until another, and what their coins had gained before.
func handedOver(all []load.Handover, from, to exchange.Micros) (within []load.Handover, earlier decimal.Decimal) {
	for _, h := range all {
		if from <= h.Time && h.Time < to {
			within, earlier = append(within, h), earlier.Add(h.EarlierProfit())
		}
	}
	return within, earlier
}

// takeHandovers notes the own coins among a book's positions.
func (b *book) takeHandovers(positions []*strategy.Position) {
	if b.adopts {
		b.handovers = load.Handovers(positions)
	}
	if len(b.handovers) > 0 && b.handovers[0].Time == b.start {
		b.startCoins = b.handovers[0].Quantity
	}
}

// exemptSince returns the losses of a book's positions that have ended since a time, and that count for no budget.
func (b *book) exemptSince(at exchange.Micros) (sum decimal.Decimal) {
	for _, p := range b.positions {
		if p.End >= at {
			sum = sum.Add(p.ExemptLoss())
		}
	}
	return sum
}

// noteOwnCoins says how much of the profit is from before a handover.
func (s *study) noteOwnCoins() {
	var earlier decimal.Decimal
	for _, b := range s.books {
		_, own := handedOver(b.handovers, s.from, s.to)
		earlier = earlier.Add(own)
	}
	if !earlier.IsZero() {
		s.out.Notes = append(s.out.Notes, fmt.Sprintf("Your own coins had a profit of %s %s before you handed them over. "+
			"It is included in the profit and in buy and hold, but not in the drawdown.", human.Money(earlier), s.out.QuoteAsset))
	}
}

// repeatHandovers gives the backtest the own coins with which the period begins. It can take no later ones.
func (r *repetition) repeatHandovers(parts []load.Part) {
	for _, b := range r.books {
		within, _ := handedOver(b.handovers, r.from, r.to)
		part := slices.IndexFunc(parts, func(p load.Part) bool { return p.Symbol.Name == b.Symbol })
		for _, h := range within {
			if part >= 0 && h.Time <= r.from+maxDelay {
				parts[part].Own = &h.OwnCoins
				continue
			}
			r.warn(fmt.Sprintf("the backtest lacks the own coins that %s got at %s, since it takes such coins only at its start: "+
				"choose a period that starts in that minute", b.Symbol, r.formatTime(h.Time)))
		}
	}
}

// checkOwnCoins returns a warning if the export has fills of assets that the user has handed over, or nil.
func (t *taxExport) checkOwnCoins(ctx context.Context) ([]string, error) {
	adoptions, err := t.current.db.Replicated.Adoptions(ctx)
	assets := make(map[string]bool)
	for symbol := range t.current.rules {
		if base := baseOf(symbol); adoptions.Taken[base].IsPositive() && !exchange.IsPerpetual(symbol) {
			assets[base] = true
		}
	}
	if err != nil || len(assets) == 0 {
		return nil, err
	}
	return []string{fmt.Sprintf("the file has no purchase for the %s that you have handed over with --own: "+
		"make sure that your tax program has it from elsewhere", abridge(slices.Sorted(maps.Keys(assets))))}, nil
}
