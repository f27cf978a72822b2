package replicated

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/gate"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/risk"
)

const haltDocument = "halt"

// MaxReason is the maximum length of Halt.Reason in bytes.
const MaxReason = maxText

// Halt is the state of the emergency stop. In a command it replaces the stored one.
type Halt struct {
	// Level is strategy.NotHalted to resume trading. A loss limit that was reached then counts from now on.
	Level  strategy.HaltLevel `json:"level"`
	Reason string             `json:"reason,omitempty"`
	By     string             `json:"by,omitempty"` // who has halted trading
	Time   exchange.Micros    `json:"time"`
}

// storedHalt is the document of the halt.
type storedHalt struct {
	Halt
	// Restored is set from a restore until the next resume. Portfolios then do not rebalance by themselves, since
	// their weights and budgets may be outdated.
	Restored bool `json:"restored,omitempty"`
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
		if err := resumeAssets(ctx, tx); err != nil {
			return Result{}, err
		}
	}
	if h.Level == strategy.HaltSell {
		sell := func(s *portfolio.State, books portfolio.Books) { s.SellAll(strategy.ExitHalt, h.Time, books) }
		if _, err := followAll(ctx, tx, h.Time, sell); err != nil {
			return Result{}, err
		}
		if err := changeGates(ctx, tx, h.Time, func(s *gate.State, b gate.Basket) { s.SellAll(h.Time, b) }); err != nil {
			return Result{}, err
		}
	}
	restored, err := awaitsResume(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	return Result{Applied: 1}, putDocument(ctx, tx, haltDocument, storedHalt{*h, restored && h.Level != strategy.NotHalted})
}

func resumeAssets(ctx context.Context, tx sqlite.Tx) error {
	limits, _, err := document[strategy.Limits](ctx, tx, limitsDocument)
	if err != nil {
		return err
	}
	version, err := clusterVersion(ctx, tx)
	if err != nil {
		return err
	}
	return changeAssets(ctx, tx, func(name string, a *risk.Asset) { a.Resume(limits.Assets[name], version) })
}

// awaitsResume returns storedHalt.Restored, if all nodes know it.
func awaitsResume(ctx context.Context, q sqlite.Querier) (bool, error) {
	h, _, err := document[storedHalt](ctx, q, haltDocument)
	if err != nil || !h.Restored {
		return false, err
	}
	version, err := clusterVersion(ctx, q)
	return version.Has(strategy.RestoredHaltWaits), err
}

// StartHalted halts a new cluster with the state of a former one, outside of the log. It keeps a halt of the former one.
func (db *DB) StartHalted(ctx context.Context, now exchange.Micros) error {
	err := db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error {
		halt, _, err := document[Halt](ctx, tx, haltDocument)
		if err != nil {
			return err
		}
		if halt.Level == strategy.NotHalted {
			halt = Halt{Level: strategy.HaltBuying, By: "the restore", Time: now}
		}
		return putDocument(ctx, tx, haltDocument, storedHalt{halt, true})
	})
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
