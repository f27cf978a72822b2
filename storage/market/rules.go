package market

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// PutRules stores the trading rules of symbols (precision and order filters). It keeps the
// rules of other symbols, since there may be trades of them, and the margin tiers of a symbol that comes without.
func (db *DB) PutRules(ctx context.Context, symbols []exchange.Symbol) error {
	const merged = `iif(rules -> 'margin_tiers' IS NULL, excluded.rules, json_insert(excluded.rules, '$.margin_tiers', rules -> 'margin_tiers'))`
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		for _, s := range symbols {
			if s.Status == exchange.StatusRestricted { // backtests need no account
				s.Status = exchange.StatusTrading
			}
			rules, err := json.Marshal(s)
			if err != nil {
				return fmt.Errorf("%s: %w", s.Name, err)
			}
			_, err = tx.Exec(ctx, `INSERT INTO symbol_rules (symbol, rules) VALUES (?, ?)
				ON CONFLICT DO UPDATE SET rules = `+merged+` WHERE rules <> `+merged, s.Name, string(rules))
			if err != nil {
				return fmt.Errorf("%s: %w", s.Name, err)
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("store trading rules: %w", err)
	}
	return nil
}

// Rules returns the symbol's trading rules as the exchange last reported them; ok is false
// if they are not stored.
func (db *DB) Rules(ctx context.Context, symbol string) (s exchange.Symbol, ok bool, err error) {
	var rules string
	err = db.file.Row(ctx, "SELECT rules FROM symbol_rules WHERE symbol = ?", symbol).Scan(&rules)
	if errors.Is(err, sql.ErrNoRows) {
		return exchange.Symbol{}, false, nil
	}
	if err == nil {
		err = json.Unmarshal([]byte(rules), &s)
	}
	if err != nil {
		return exchange.Symbol{}, false, fmt.Errorf("read trading rules of %s: %w", symbol, err)
	}
	return s, true, nil
}

// QuoteAssets returns the quote assets of all symbols with stored rules.
func (db *DB) QuoteAssets(ctx context.Context) ([]string, error) {
	assets, err := sqlite.Collect(ctx, db.file, sqlite.ScanText, "SELECT DISTINCT coalesce(rules ->> 'quote_asset', '') FROM symbol_rules")
	if err != nil {
		return nil, fmt.Errorf("read the quote assets: %w", err)
	}
	return assets, nil
}
