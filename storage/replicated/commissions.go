package replicated

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

// Commission has the account's commission rates for a symbol. In a command it replaces the
// stored ones.
type Commission struct {
	exchange.Commission
	ReadTime exchange.Micros `json:"read_time"` // when a node read them from the exchange
}

func (c *Commission) validate() error {
	return cmp.Or(asInvalid(c.Commission.Validate()), validNumber("read_time", int64(c.ReadTime), 1))
}

func (c *Commission) scope() Scope { return Scope{} }

func (c *Commission) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	rates, err := json.Marshal(c.Commission)
	if err != nil {
		return Result{}, fmt.Errorf("commission of %s: %w", c.Symbol, err)
	}
	_, err = tx.Exec(ctx, "INSERT OR REPLACE INTO commissions (symbol, rates, read_time) VALUES (?, ?, ?)", c.Symbol, string(rates), int64(c.ReadTime))
	return Result{Applied: 1}, err
}

// Commissions returns the account's commission rates by symbol, as far as the cluster knows
// them.
func (db *DB) Commissions(ctx context.Context) (map[string]Commission, error) {
	commissions := make(map[string]Commission)
	_, err := sqlite.Collect(ctx, db.file, func(row sqlite.Scanner) (c Commission, err error) {
		var rates string
		if err = row.Scan(&rates, &c.ReadTime); err == nil {
			err = decode([]byte(rates), &c.Commission)
		}
		commissions[c.Symbol] = c
		return c, err
	}, "SELECT rates, read_time FROM commissions")
	if err != nil {
		return nil, fmt.Errorf("read commissions: %w", err)
	}
	return commissions, nil
}

// FeesSince returns the commissions in an asset that the positions have paid which were open at a time or later. It reads them all.
func (db *DB) FeesSince(ctx context.Context, asset string, since exchange.Micros) (paid decimal.Decimal, _ error) {
	for p, err := range db.SelectPositions(ctx, "", "", since) {
		if err != nil {
			return decimal.Zero, err
		}
		paid = paid.Add(p.Fees[asset])
	}
	return paid, nil
}
