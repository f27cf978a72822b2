package replicated

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/follow"
)

const haltDocument = "halt"

// MaxReason is the maximum length of Halt.Reason in bytes.
const MaxReason = maxText

// ByRestore is Halt.By of a cluster that was restored with a halt. Portfolios then do not rebalance by themselves, since their
// weights and budgets may be outdated.
const ByRestore = "the restore"

// Halt is the state of the emergency stop. In a command it replaces the stored one.
type Halt struct {
	// Level is strategy.NotHalted to resume trading. The limits of losses then count from now on.
	Level  strategy.HaltLevel `json:"level"`
	Reason string             `json:"reason,omitempty"`
	By     string             `json:"by,omitempty"` // who has halted trading
	Time   exchange.Micros    `json:"time"`
}

func (h *Halt) validate() error {
	switch h.Level {
	case strategy.NotHalted, strategy.HaltBuying, strategy.HaltCancel, strategy.HaltSell:
	default:
		return invalid("level", fmt.Sprintf("%.40q", h.Level), "halt, cancel, sell, or none to resume")
	}
	return cmp.Or(validText("reason", h.Reason), validText("by", h.By), validNumber("time", int64(h.Time), 1))
}

func (h *Halt) scope() Scope { return Scope{All: true} }

func (h *Halt) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	if h.Level == strategy.NotHalted {
		assets, err := assetRisks(ctx, tx)
		if err != nil {
			return Result{}, err
		}
		for _, asset := range slices.Sorted(maps.Keys(assets)) {
			assets[asset].ResetLosses()
			if err := PutRisk(ctx, tx, "asset", asset, assets[asset]); err != nil {
				return Result{}, err
			}
		}
	}
	if h.Level == strategy.HaltSell {
		if _, err := followAll(ctx, tx, h.Time, func(s *follow.State, books follow.Books) { s.SellAll(h.Time, books) }); err != nil {
			return Result{}, err
		}
	}
	return Result{Applied: 1}, putDocument(ctx, tx, haltDocument, h)
}

// StartHalted stores a halt outside of the log, for a new cluster with the state of a former one.
func (db *DB) StartHalted(ctx context.Context, h Halt) error {
	err := db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error { return putDocument(ctx, tx, haltDocument, h) })
	if err != nil {
		return fmt.Errorf("store the halt: %w", err)
	}
	return nil
}

// Halt returns the state of the emergency stop, and the index of the last applied entry, in one consistent read.
func (db *DB) Halt(ctx context.Context) (h Halt, index uint64, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) (err error) {
		if index, _, err = scanApplied(q.Row(ctx, selectApplied)); err == nil {
			h, _, err = document[Halt](ctx, q, haltDocument)
		}
		return err
	})
	if err != nil {
		return Halt{}, 0, fmt.Errorf("read the halt: %w", err)
	}
	return h, index, nil
}
