package replicated

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

const missingOrdersDocument = "missing_orders"

// MissingOrders says which of the account's orders a restore has not brought back. The restore stores it, and a command with the
// same type replaces it when the exchange has been asked. It is zero in a cluster that was never restored.
type MissingOrders struct {
	// Restored is the time of the latest restore.
	Restored exchange.Micros `json:"restored"`
	// Backup is the time of its backup. Since then, the former cluster may have traded any symbol.
	Backup exchange.Micros `json:"backup"`
	// Generation is that of the backup.
	Generation int64 `json:"generation"`
	// Symbols are those with restored or fetched orders, sorted. The cluster may never have assigned them.
	Symbols []string   `json:"symbols,omitempty"`
	Gaps    []OrderGap `json:"gaps,omitempty"`
}

// OrderGap is a period whose orders and fills may be missing.
type OrderGap struct {
	Symbol string          `json:"symbol,omitempty"` // empty: all
	From   exchange.Micros `json:"from"`
	To     exchange.Micros `json:"to"`
	// Account is the time of the switch to the account, as in AccountSwitch.
	Account   exchange.Micros `json:"account,omitempty"`
	RealMoney bool            `json:"real_money,omitempty"`
	// Final reports whether the exchange no longer lists the orders. Otherwise they have not been fetched yet.
	Final bool `json:"final,omitempty"`
}

// MissingOrders returns what restores have not brought back.
func (db *DB) MissingOrders(ctx context.Context) (MissingOrders, error) {
	m, _, err := document[MissingOrders](ctx, db.file, missingOrdersDocument)
	if err != nil {
		return m, fmt.Errorf("read the missing orders: %w", err)
	}
	return m, nil
}

// StartWithMissingOrders stores m in a restored state, before its cluster is created.
func (db *DB) StartWithMissingOrders(ctx context.Context, m MissingOrders) error {
	err := m.validate()
	if err == nil {
		err = db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error { return putDocument(ctx, tx, missingOrdersDocument, m) })
	}
	if err != nil {
		return fmt.Errorf("store the missing orders: %w", err)
	}
	return nil
}

func (m *MissingOrders) validate() error {
	err := cmp.Or(validNumber("restored", int64(m.Restored), 1), validNumber("backup", int64(m.Backup), 0),
		validNumber("generation", m.Generation, 1))
	for _, symbol := range m.Symbols {
		err = cmp.Or(err, validSymbol(symbol))
	}
	for _, g := range m.Gaps {
		err = cmp.Or(err, validNumber("from", int64(g.From), 0), validNumber("to", int64(g.To), int64(g.From)))
		if g.Symbol != "" {
			err = cmp.Or(err, validSymbol(g.Symbol))
		}
	}
	return err
}

func (m *MissingOrders) scope() Scope { return Scope{} }

func (m *MissingOrders) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	return Result{}, putDocument(ctx, tx, missingOrdersDocument, m)
}
