package load

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/data/backtest"
	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/exchange/human/phrase"
	"hedgehog/storage"
)

// Source selects the past trades of a symbol in a period, in files or in the database.
type Source struct {
	Symbol   string
	From, To exchange.Micros // as in Options
	// Minutes is the length of the candles that the trades are estimated from, or 0 for real trades.
	Minutes int
	// Aggregate selects the aggregate trades of the database.
	Aggregate bool
	// OnlyCandles says that the symbol's candles are real, and any stored trades are generated.
	OnlyCandles bool
	// Missing is set if the database has nothing for the period. For files, that shows only when they are read.
	Missing *NoTradesError

	// Files are in the order of their trades. Without files, the database is read.
	Files      []File
	options    dump.Options
	allowHoles bool // days can be missing between files

	// FundingFiles are the files that rates were read from.
	FundingFiles []File
	rates        []exchange.FundingRate
}

// Trades returns the trades. db may be nil for files. Before each batch it calls progress with the fraction that has been
// read. If files have no trades in the period, the error is a *NoTradesError.
func (s Source) Trades(ctx context.Context, db *storage.DB, progress func(done float64)) backtest.Trades {
	if len(s.Files) == 0 {
		return s.storedTrades(ctx, db, progress)
	}
	return func(yield func([]exchange.Trade, error) bool) {
		empty := true
		for trades, err := range s.fileTrades(ctx, progress) {
			if empty = false; !yield(trades, err) {
				return
			}
		}
		if empty {
			yield(nil, s.notInFiles(ctx))
		}
	}
}

// notInFiles returns the error for a period of which the files have no trades. It reads them all.
func (s Source) notInFiles(ctx context.Context) error {
	missing := &NoTradesError{Symbol: s.Symbol}
	s.From, s.To, s.allowHoles = 0, 0, true
	for trades, err := range s.fileTrades(ctx, func(float64) {}) {
		if err = cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		missing.First, missing.Last = cmp.Or(missing.First, trades[0].Time), trades[len(trades)-1].Time
	}
	return missing
}

// Warning returns the warning that trades which are estimated from candles are inexact, or "" for real trades.
func (s Source) Warning() string {
	if s.Minutes == 0 {
		return ""
	}
	return fmt.Sprintf("The prices are "+phrase.EstimatedFrom+" candles of %s.", human.Count(s.Minutes, "minute"))
}
