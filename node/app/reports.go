package app

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/reports"
	"hedgehog/storage/replicated"
)

// Reports reports the profit of periods.
type Reports struct {
	now       func() time.Time
	db        *replicated.DB
	positions *Positions
	prices    *reports.Prices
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
		err = invalid("%v", err)
	}
	if report.Whole.ToUS < now {
		missing = nil
	}
	return report, missing, err
}
