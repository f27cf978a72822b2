package replicated

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

const rollbackDocument = "rollback"

// Rollback describes how the cluster has noticed that its state was rolled back to an older copy.
type Rollback struct {
	Time   exchange.Micros `json:"time_us"` // 0: it never has
	Symbol string          `json:"symbol"`
	Order  string          `json:"order"` // the client order id of an order that the state lacks
}

// storedRollback is the latest Rollback, with the generation that it has started.
type storedRollback struct {
	Rollback
	Generation int64 `json:"generation"`
	Origin     int64 `json:"origin"` // see ClusterState.Origin
}

// RollbackChange starts a generation in a running cluster, which then continues as after a restore. It changes nothing
// if Generation has ended. It fails with ErrConflict unless the symbol is assigned to Node in Epoch: the orders of a later owner
// can be missing in the state of an earlier one.
type RollbackChange struct {
	Rollback
	Node       string `json:"node"`
	Epoch      int64  `json:"epoch"`
	Generation int64  `json:"generation"` // of the order
}

func (c *RollbackChange) validate() error {
	if !exchange.ValidClientID(c.Order) {
		return invalid("order", fmt.Sprintf("%.40q", c.Order), "a client order id")
	}
	return cmp.Or(validNumber("time", int64(c.Time), 1), validSymbol(c.Symbol), validNode("node", c.Node, false),
		validNumber("epoch", c.Epoch, 1), validNumber("generation", c.Generation, 1))
}

func (c *RollbackChange) scope() Scope { return Scope{All: true} }

func (c *RollbackChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	generation, origin, err := generations(ctx, tx)
	if err != nil || generation != c.Generation {
		return Result{}, err
	}
	if err := checkOwner(ctx, tx, c.Symbol, c.Node, c.Epoch); err != nil {
		return Result{}, err
	}
	version, err := clusterVersion(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	if err := startGeneration(ctx, tx, GenerationAt(c.Time.Time()), version); err != nil {
		return Result{}, err
	}
	stored := storedRollback{Rollback: c.Rollback, Origin: origin}
	if err := tx.Row(ctx, selectGeneration).Scan(&stored.Generation); err != nil {
		return Result{}, err
	}
	return Result{Applied: 1}, putDocument(ctx, tx, rollbackDocument, stored)
}

// generations returns ClusterState.Generation and ClusterState.Origin.
func generations(ctx context.Context, q sqlite.Querier) (generation, origin int64, err error) {
	if err := q.Row(ctx, selectGeneration).Scan(&generation); err != nil {
		return 0, 0, err
	}
	latest, _, err := document[storedRollback](ctx, q, rollbackDocument)
	if latest.Generation == generation {
		return generation, latest.Origin, err
	}
	return generation, generation, err
}

// GenerationAt returns the lowest generation that may start at a time: the minutes since 2025. So a cluster that continues
// twice from the same state has different generations.
func GenerationAt(now time.Time) int64 {
	return int64(now.Sub(time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)) / time.Minute)
}

// Rollback returns the latest rollback that the cluster has noticed.
func (db *DB) Rollback(ctx context.Context) (Rollback, error) {
	latest, _, err := document[storedRollback](ctx, db.file, rollbackDocument)
	return latest.Rollback, err
}
