package replicated

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// riskRules returns the rules for new orders.
func riskRules(ctx context.Context, q sqlite.Querier) (r risk.Rules, err error) {
	halt, _, err := document[Halt](ctx, q, haltDocument)
	if err != nil {
		return r, err
	}
	a, _, err := document[Account](ctx, q, accountDocument)
	if err != nil {
		return r, err
	}
	limits, err := storedLimits(ctx, q)
	if err != nil {
		return r, err
	}
	version, err := clusterVersion(ctx, q)
	return risk.Rules{
		Limits: limits, Halt: halt.Level, Money: a.Money, RealMoneyAllowed: a.RealMoneyAllowed, Wallet: a.PlayMoney(),
		SafetyOrders: a.SafetyOrders, Version: version,
	}, err
}

// symbolRisk returns the sums of a symbol's books.
func symbolRisk(ctx context.Context, q sqlite.Querier, symbol string) (*risk.Symbol, error) {
	var text []byte
	s := new(risk.Symbol)
	err := q.Row(ctx, "SELECT risk FROM symbol_risks WHERE symbol = ?", symbol).Scan(&text)
	if sqlite.IsNoRows(err) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	return s, decode(text, s)
}

// assetRisks returns the sums of all books by quote asset.
func assetRisks(ctx context.Context, q sqlite.Querier) (map[string]*risk.Asset, error) {
	assets := make(map[string]*risk.Asset)
	err := q.Each(ctx, func(row sqlite.Scanner) error {
		var name string
		var text []byte
		if err := row.Scan(&name, &text); err != nil {
			return err
		}
		assets[name] = new(risk.Asset)
		return decode(text, assets[name])
	}, "SELECT asset, risk FROM asset_risks")
	return assets, err
}

// changeAssets changes the sums of each quote asset.
func changeAssets(ctx context.Context, tx sqlite.Tx, change func(name string, a *risk.Asset)) error {
	assets, err := assetRisks(ctx, tx)
	if err != nil {
		return err
	}
	for _, asset := range slices.Sorted(maps.Keys(assets)) {
		change(asset, assets[asset])
		if err := PutRisk(ctx, tx, "asset", asset, assets[asset]); err != nil {
			return err
		}
	}
	return nil
}

// PutRisk stores the sums of a kind: symbol or asset.
func PutRisk(ctx context.Context, tx sqlite.Tx, kind, name string, sums any) error {
	text, err := json.Marshal(sums)
	if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "INSERT INTO "+kind+"_risks ("+kind+", risk) VALUES (?, ?) ON CONFLICT DO UPDATE SET risk = excluded.risk", name, string(text))
	return err
}

// RiskState is the account, the risk limits, the emergency stop, and the money of all books.
type RiskState struct {
	Account Account
	Limits  strategy.Limits // Brake is nil only while the cluster's version has no brake
	Halt    Halt
	Assets  map[string]*risk.Asset // by quote asset
	// Reconciled is the latest comparison of the books with the account.
	Reconciled Reconciliation
}

// RiskState returns them in one consistent read.
func (db *DB) RiskState(ctx context.Context) (s RiskState, err error) {
	return db.riskState(ctx, func(sqlite.Querier) error { return nil })
}

// RiskStateWithSymbols adds SymbolRisks to that read, so that the assets are the sums of the symbols.
func (db *DB) RiskStateWithSymbols(ctx context.Context) (s RiskState, symbols map[string]*risk.Symbol, err error) {
	s, err = db.riskState(ctx, func(q sqlite.Querier) (err error) {
		symbols, err = symbolRisks(ctx, q)
		return err
	})
	return s, symbols, err
}

func (db *DB) riskState(ctx context.Context, also func(sqlite.Querier) error) (s RiskState, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) (err error) {
		if s.Limits, err = storedLimits(ctx, q); err != nil {
			return err
		}
		version, err := clusterVersion(ctx, q)
		if err != nil {
			return err
		}
		if version.Has(strategy.Brakes) {
			s.Limits.Brake = new(s.Limits.BrakeAt())
		}
		if s.Account, _, err = document[Account](ctx, q, accountDocument); err != nil {
			return err
		}
		if s.Halt, _, err = document[Halt](ctx, q, haltDocument); err != nil {
			return err
		}
		if s.Reconciled, _, err = document[Reconciliation](ctx, q, reconciledDocument); err != nil {
			return err
		}
		if s.Assets, err = assetRisks(ctx, q); err != nil {
			return err
		}
		return also(q)
	})
	if err != nil {
		return RiskState{}, fmt.Errorf("read account and limits: %w", err)
	}
	return s, nil
}

// SymbolRisks returns the money of all books by symbol.
func (db *DB) SymbolRisks(ctx context.Context) (map[string]*risk.Symbol, error) {
	return symbolRisks(ctx, db.file)
}

func symbolRisks(ctx context.Context, q sqlite.Querier) (map[string]*risk.Symbol, error) {
	symbols := make(map[string]*risk.Symbol)
	err := q.Each(ctx, func(row sqlite.Scanner) error {
		var name string
		var text []byte
		if err := row.Scan(&name, &text); err != nil {
			return err
		}
		symbols[name] = new(risk.Symbol)
		return decode(text, symbols[name])
	}, "SELECT symbol, risk FROM symbol_risks")
	if err != nil {
		return nil, fmt.Errorf("read the money of all symbols: %w", err)
	}
	return symbols, nil
}
