package research

import (
	"context"
	"log/slog"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange/decimal"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/history/backtests"
	"hedgehog/node/history/imports"
	"hedgehog/node/member"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Research runs the backtests, searches and checks of scripts of this node, and gets past trades and candles for them.
type Research struct {
	db        *storage.DB
	history   *marketdata.History
	member    *member.Member
	symbols   *symbols.Registry
	workers   *worker.Pool
	backtests *backtests.Runner
	searches  *backtests.Searches
	imports   *imports.Runner
	slippage  decimal.Decimal // see app.Config.Slippage
	log       *slog.Logger
}

// Run runs backtests, searches and downloads until ctx ends.
func (rs *Research) Run(ctx context.Context) error {
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return rs.backtests.Run(ctx) })
	running.Go(func() error { return rs.searches.Run(ctx) })
	running.Go(func() error { return rs.imports.Run(ctx) })
	return running.Wait()
}
