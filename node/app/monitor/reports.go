package monitor

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/reports"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
)

// Reports reports the profit of periods.
type Reports struct {
	now       func() time.Time
	db        *replicated.DB
	positions *Positions
	prices    *reports.Prices
	workers   *reports.Workers
	slippage  decimal.Decimal     // see app.Config.Slippage
	computing *semaphore.Weighted // a long report holds a database connection for seconds, and traders need the others
}

// Profit returns the report of a period, and the nodes that did not send their latest prices.
func (r *Reports) Profit(ctx context.Context, q api.ReportQuery) (api.ProfitReport, []string, error) {
	if err := r.computing.Acquire(ctx, 1); err != nil {
		return api.ProfitReport{}, nil, err
	}
	defer r.computing.Release(1)
	current, missing, err := r.positions.Profit(ctx, api.SymbolQuery{Symbol: q.Symbol})
	if err != nil {
		return api.ProfitReport{}, nil, err
	}
	now := exchange.MicrosOf(r.now()) + 1 // periods exclude their end
	report, err := reports.Profit(ctx, r.db, r.prices, current, q, now)
	if errors.Is(err, reports.ErrInvalid) {
		err = service.Invalid("%v", err)
	}
	if report.Whole.ToUS < now {
		missing = nil
	}
	return report, missing, err
}

// Results returns the live figures of a strategy, a basket or a portfolio.
func (r *Reports) Results(ctx context.Context, q api.ResultsQuery) (api.Results, error) {
	return r.results(ctx, q, false)
}

// Compare is Results with a backtest of the same settings and period.
func (r *Reports) Compare(ctx context.Context, q api.ResultsQuery) (api.Results, error) {
	return r.results(ctx, q, true)
}

func (r *Reports) results(ctx context.Context, q api.ResultsQuery, compare bool) (api.Results, error) {
	current, _, err := r.positions.Profit(ctx, api.SymbolQuery{}) // the replicated prices stand in for those of a silent node
	if err != nil {
		return api.Results{}, err
	}
	task, err := reports.NewTask(ctx, r.db, current, q, exchange.MicrosOf(r.now())+1)
	switch {
	case errors.Is(err, reports.ErrInvalid):
		return api.Results{}, service.Invalid("%v", err)
	case errors.Is(err, reports.ErrUnknown):
		return api.Results{}, &service.Error{Kind: service.ErrNotFound, Text: err.Error()}
	case err != nil:
		return api.Results{}, err
	}
	task.Compare, task.Slippage = compare, r.slippage
	return r.workers.Run(ctx, task)
}
