package load

import (
	"cmp"
	"context"
	"math"

	"hedgehog/exchange"
	"hedgehog/storage"
)

// Unused is stored candles that a backtest has passed over. A backtest on candles with the period [From, To) uses them.
type Unused struct {
	Minutes  int
	From, To exchange.Micros
}

func (u Unused) span() exchange.Micros { return u.To - u.From }

// PassedOver returns the stored candles that could have given a better test than the part's source: shorter ones for a part of
// the period, or a longer history than that of its trades. tested is the time from its first to its last price. Minutes is 0 if
// there are none. The setup must have been started.
func (p *Part) PassedOver(ctx context.Context, db *storage.DB, tested exchange.Micros) (Unused, error) {
	if len(p.Source.Files) > 0 {
		return Unused{}, nil
	}
	if p.Source.Minutes > 0 {
		return p.shorterCandles(ctx, db)
	}
	candles, err := p.chosenIn(ctx, db, p.From, p.To)
	// The candles of the trades themselves begin a little earlier, and end a little later.
	margin := 2*exchange.Minutes(candles.Minutes) + tested/10
	if err != nil || candles.span() <= tested+margin {
		return Unused{}, err
	}
	return candles, nil
}

// shorterCandles returns those of the shorter candles that cover the most of the period.
func (p *Part) shorterCandles(ctx context.Context, db *storage.DB) (best Unused, _ error) {
	for _, minutes := range exchange.StoredMinutes {
		if minutes >= p.Source.Minutes {
			break
		}
		stored, err := storedIn(ctx, db, p.Symbol.Name, minutes, p.From, p.To)
		if err != nil {
			return best, err
		}
		if stored.span() <= best.span() {
			continue
		}
		chosen, err := p.chosenIn(ctx, db, stored.From, stored.To) // the strategy's timeframe can rule them out
		if err != nil {
			return best, err
		}
		if chosen.Minutes < p.Source.Minutes {
			best = chosen
		}
	}
	return best, nil
}

// chosenIn returns the candles that a backtest of the part in a period would use.
func (p *Part) chosenIn(ctx context.Context, db *storage.DB, from, to exchange.Micros) (Unused, error) {
	s := Source{Symbol: p.Symbol.Name, From: from, To: to}
	found, err := s.chooseCandles(ctx, db, exchange.StoredMinutes[:])
	if err != nil || !found {
		return Unused{}, err
	}
	if err := s.fitCandles(ctx, db, p.series); err != nil {
		return Unused{}, err
	}
	return storedIn(ctx, db, s.Symbol, s.Minutes, from, to)
}

// storedIn returns the part of a period that a symbol's candles of one length cover. Its span is not positive if they cover none.
func storedIn(ctx context.Context, db *storage.DB, symbol string, minutes int, from, to exchange.Micros) (Unused, error) {
	first, last, ok, err := db.Market.CandlePeriod(ctx, symbol, minutes)
	if err != nil || !ok {
		return Unused{}, err
	}
	return Unused{minutes, max(first, from), min(last+exchange.Minutes(minutes), cmp.Or(to, math.MaxInt64))}, nil
}
