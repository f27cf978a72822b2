package load

import (
	"context"

	"hedgehog/exchange/human/phrase"
	"hedgehog/storage"
	"hedgehog/strategy"
)

// GeneratedNote comes first among the notes of every result on generated prices.
const GeneratedNote = phrase.GeneratedPrices + ": this tests the script, not the idea."

// isGenerated reports whether the database has generated prices of a symbol. minutes is the length of its candles, or 0 for
// trades. Rows do not have their origin, so all that a node of a simulated exchange has not imported from files counts.
func isGenerated(ctx context.Context, db *storage.DB, symbol string, minutes int) (bool, error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Money != strategy.Simulated {
		return false, err
	}
	imported, err := db.Market.HasImported(ctx, symbol, minutes)
	return err == nil && !imported, err
}

// generated reports whether any of the markets has generated prices.
func (r *Request) generated(ctx context.Context, db *storage.DB, markets []Market) (bool, error) {
	if len(r.Files) > 0 || r.Replayed {
		return false, nil
	}
	for _, m := range markets {
		if generated, err := isGenerated(ctx, db, m.Source.Symbol, m.Source.Minutes); generated || err != nil {
			return generated, err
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
