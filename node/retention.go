package node

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/history/imports"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

const (
	// pruneEvery is the time between two deletions of old trades.
	pruneEvery = time.Hour
	// leastRetention is the shortest time for which trades can be kept. The longest candles
	// are rebuilt from the trades of the last day.
	leastRetention = 48 * time.Hour
)

// retention deletes collected trades that are older than keep, compared with the symbol's latest trade. So a
// symbol that is no longer collected keeps its last ones, and a wrong clock deletes nothing. Imported and
// downloaded trades are kept.
type retention struct {
	keep    time.Duration
	db      *storage.DB
	imports *imports.Runner
	now     func() time.Time
	log     *slog.Logger
}

// Run deletes old trades now and once an hour, until ctx ends.
func (r retention) Run(ctx context.Context) error {
	ticker := time.NewTicker(pruneEvery)
	defer ticker.Stop()
	for {
		if err := r.prune(ctx); err != nil && ctx.Err() == nil {
			r.log.Warn("old trades not deleted, trying again in an hour", "error", err)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (r retention) prune(ctx context.Context) error {
	resume, err := r.imports.Pause(ctx) // an import records its trades after it has stored them
	if err != nil {
		return err
	}
	defer resume()
	symbols, err := r.db.Market.HistorySymbols(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, symbol := range symbols {
		errs = append(errs, r.pruneSymbol(ctx, symbol))
	}
	return errors.Join(errs...)
}

func (r retention) pruneSymbol(ctx context.Context, symbol string) error {
	_, last, err := r.db.Market.TradePeriod(ctx, symbol)
	if err != nil {
		return err
	}
	before := min(last, exchange.MicrosOf(r.now())) - exchange.Micros(r.keep.Microseconds())
	pruned, err := r.db.Market.Prune(ctx, symbol, market.PruneOptions{Before: before, KeepImported: true})
	for _, p := range pruned {
		r.log.Info("old trades deleted", "symbol", symbol, "kind", p.Kind, "rows", p.Rows, "before", before.Time())
	}
	return err
}
