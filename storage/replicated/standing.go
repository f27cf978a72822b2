package replicated

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// RevokedOrders returns the reasons for the open buy orders that the standing rules refuse, by book and client order id; see
// risk.Rules.Revoked. It reads the books only if there is a rule, and their positions only if the sums exceed one.
func (db *DB) RevokedOrders(ctx context.Context) (revoked map[risk.BookKey]map[string]*strategy.Refusal, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) error {
		rules, err := riskRules(ctx, q)
		if err != nil {
			return err
		}
		assets, err := assetRisks(ctx, q)
		if err != nil {
			return err
		}
		baskets, err := storedBaskets(ctx, q)
		if err != nil || len(baskets) == 0 && !rules.Restricts(assets) {
			return err
		}
		ledger, err := readLedger(ctx, q, assets, baskets)
		if err != nil || rules.AllowsAll(ledger) {
			return err
		}
		open, err := sqlite.Collect(ctx, q, scanPosition, selectPositions+" WHERE settled = 0 AND end_time = 0")
		if err == nil {
			revoked = rules.Revoked(ledger, open)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("compare the open buy orders with the limits: %w", err)
	}
	return revoked, nil
}

// readLedger returns the books with buy orders, and the sums that they are part of.
func readLedger(ctx context.Context, q sqlite.Querier, assets map[string]*risk.Asset, baskets []Basket) (*risk.Ledger, error) {
	l := &risk.Ledger{Assets: assets, Symbols: make(map[string]*risk.Symbol), Books: make(map[risk.BookKey]*risk.Book)}
	err := q.Each(ctx, func(row sqlite.Scanner) error {
		var key risk.BookKey
		var totals, sums []byte
		if err := row.Scan(&key.Symbol, &key.Name, &totals, &sums); err != nil {
			return err
		}
		b, s := new(risk.Book), new(risk.Symbol)
		if err := decode(totals, &b.Totals); err != nil {
			return err
		}
		if assets[b.Totals.Asset] != nil {
			l.Books[key], l.Symbols[key.Symbol] = b, s
		}
		return decode(sums, s)
	}, "SELECT symbol, book, state -> 'totals', risk FROM book_states JOIN symbol_risks USING (symbol) WHERE state ->> '$.totals.buying' <> '0'")
	if err != nil {
		return nil, err
	}
	for _, basket := range baskets {
		usage, err := basket.usage(ctx, q, "")
		if err != nil {
			return nil, err
		}
		for key, b := range l.Books {
			if key.Name == basket.Name() && basket.Follow == nil {
				b.Basket, b.Delisted = &usage, slices.Contains(basket.Delisted, key.Symbol)
			}
		}
	}
	return l, nil
}

// LostSymbols returns the symbols whose quote asset has reached a limit of losses.
func (db *DB) LostSymbols(ctx context.Context) (map[string]bool, error) {
	// CROSS JOIN reads the assets first, and so no symbol unless one of them has reached a limit.
	symbols, err := sqlite.Collect(ctx, db.file, sqlite.ScanText, `SELECT symbol FROM asset_risks a CROSS JOIN symbol_risks s
		WHERE a.risk ->> 'lost' IS NOT NULL AND s.risk ->> 'asset' = a.asset`)
	if err != nil {
		return nil, fmt.Errorf("read the limits of losses: %w", err)
	}
	lost := make(map[string]bool)
	for _, symbol := range symbols {
		lost[symbol] = true
	}
	return lost, nil
}

// BrakedBooks returns the books whose brake is engaged.
func (db *DB) BrakedBooks(ctx context.Context) (map[risk.BookKey]bool, error) {
	braked := make(map[risk.BookKey]bool)
	err := db.file.Each(ctx, func(row sqlite.Scanner) error {
		var key risk.BookKey
		err := row.Scan(&key.Symbol, &key.Name)
		braked[key] = true
		return err
	}, "SELECT value ->> 'symbol', value ->> 'book' FROM asset_risks, json_each(risk, '$.braked')")
	if err != nil {
		return nil, fmt.Errorf("read the brakes: %w", err)
	}
	return braked, nil
}
