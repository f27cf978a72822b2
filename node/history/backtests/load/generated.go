package load

import (
	"cmp"
	"context"

	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/storage"
	"hedgehog/strategy"
)

// GeneratedNote comes first among the notes of every result on generated prices.
const GeneratedNote = phrase.GeneratedPrices + ": this tests the script, not the idea."

// isGenerated reports whether the database has generated prices of a symbol. minutes is the length of its candles, or 0 for
// trades. Rows do not have their origin, so all that a node of a simulated exchange has not imported from files counts.
func (o *Options) isGenerated(ctx context.Context, db *storage.DB, symbol string, minutes int) (bool, error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Money != strategy.Simulated || o.Replayed {
		return false, err
	}
	if until, err := db.Market.ImportedUntil(ctx, symbol); err != nil || until > 0 {
		return err == nil && o.repeatsLive(), err
	}
	imported, err := db.Market.HasImported(ctx, symbol, minutes)
	return err == nil && !imported, err
}

// excludeGenerated ends the period of a source with its symbol's imports, if a simulated exchange has its later prices, and sets
// OnlyCandles.
func (r *Request) excludeGenerated(ctx context.Context, db *storage.DB, s *Source) error {
	if r.repeatsLive() {
		return nil
	}
	until, err := db.ImportedUntil(ctx, s.Symbol)
	if err != nil || until == 0 {
		return err
	}
	s.To = min(cmp.Or(s.To, until), until)
	hasTrades, err := db.HasRealTrades(ctx, s.Symbol)
	s.OnlyCandles = !hasTrades
	return err
}

// generated reports whether any of the markets has generated prices.
func (r *Request) generated(ctx context.Context, db *storage.DB, markets []Market) (bool, error) {
	if len(r.Files) > 0 {
		return false, nil
	}
	for _, m := range markets {
		if generated, err := r.isGenerated(ctx, db, m.Source.Symbol, m.Source.Minutes); generated || err != nil {
			return generated, err
		}
	}
	return false, nil
}

// readsGenerated reports whether any other symbol that the strategies read has generated prices.
func (s *Setup) readsGenerated(ctx context.Context, db *storage.DB) (bool, error) {
	for i := range s.Parts {
		for _, series := range s.Parts[i].series {
			if series.Symbol == "" || db == nil {
				continue
			}
			generated, err := s.isGenerated(ctx, db, series.Symbol, exchange.BaseMinutes(series.Minutes))
			if generated || err != nil {
				return generated, err
			}
		}
	}
	return false, nil
}

// WithOrigin returns the notes of a result, after GeneratedNote if that applies.
func (s *Setup) WithOrigin(notes []string) []string {
	if !s.Generated {
		return notes
	}
	return append([]string{GeneratedNote}, notes...)
}
