package replicated

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

const limitsDocument = "limits"

// limitsChange replaces the risk limits, except for a brake or leverage that it lacks. It fails with ErrConflict if they have changed
// since the revision that it is based on; see strategy.Limits.Revision.
type limitsChange strategy.Limits

func (l *limitsChange) validate() error { return asInvalid(strategy.Limits(*l).Validate()) }

// scope has everything, though ClusterState has no limits, so that those who wait for the change are told.
func (l *limitsChange) scope() Scope { return Scope{All: true} }

func (l *limitsChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	stored, err := storedLimits(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	next := strategy.Limits(*l)
	if next.Revision != 0 && next.Revision != stored.Revision {
		return Result{}, fmt.Errorf("%w: the risk limits have changed meanwhile: look at them and try again", ErrConflict)
	}
	next.Revision, next.Brake = stored.Revision+1, cmp.Or(next.Brake, stored.Brake)
	next.Leverage = cmp.Or(next.Leverage, stored.Leverage)
	if next.BrakeAt() == 0 {
		if err := changeAssets(ctx, tx, func(_ string, a *risk.Asset) { a.Braked = nil }); err != nil {
			return Result{}, err
		}
	}
	return Result{Applied: 1}, putDocument(ctx, tx, limitsDocument, next)
}

// Limits returns the risk limits.
func (db *DB) Limits(ctx context.Context) (strategy.Limits, error) {
	return storedLimits(ctx, db.file)
}

func storedLimits(ctx context.Context, q sqlite.Querier) (strategy.Limits, error) {
	l, exists, err := document[strategy.Limits](ctx, q, limitsDocument)
	if !exists {
		l = strategy.DefaultLimits()
	}
	l.Revision = max(l.Revision, 1) // 0 means any in a change
	return l, err
}
