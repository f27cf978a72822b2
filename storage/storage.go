// Package storage opens a node's database: one SQLite file, whose parts share only that file.
//
// The parts are safe for concurrent use. Each of their methods is one transaction unless its comment
// says otherwise: its changes are stored completely or not at all. Package sqlite describes what they survive.
package storage

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/convert"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/studies"
	"hedgehog/strategy"
)

// DB is an open database. Code that needs only one of its parts takes that part.
type DB struct {
	File       *sqlite.File
	Market     *market.DB     // this node's trades, candles, orders and fills
	Replicated *replicated.DB // the state that is the same on every node
	Studies    *studies.DB    // searches for settings
}

// Open opens the database at path for reading and writing, as sqlite.Open does, and converts one of
// an earlier release.
func Open(ctx context.Context, path string) (*DB, error) {
	return OpenWithProgress(ctx, path, func(float64) {})
}

// OpenWithProgress is Open. If it has to convert a database, which can take minutes, it calls progress
// regularly with the fraction that is done.
func OpenWithProgress(ctx context.Context, path string, progress func(done float64)) (*DB, error) {
	db, err := partsOf(sqlite.Open(ctx, path, func(f *sqlite.File) error { return convert.Run(ctx, f, progress) }))
	if err != nil {
		return nil, err
	}
	if err := db.Replicated.CompleteSums(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("open database %s: %w", path, err), db.Close())
	}
	return db, nil
}

// OpenReadOnly opens an existing database for queries only, as sqlite.OpenReadOnly does.
func OpenReadOnly(ctx context.Context, path string) (*DB, error) {
	return partsOf(sqlite.OpenReadOnly(ctx, path))
}

func partsOf(f *sqlite.File, err error) (*DB, error) {
	if err != nil {
		return nil, err
	}
	return &DB{File: f, Market: market.New(f), Replicated: replicated.New(f), Studies: studies.New(f)}, nil
}

// Close closes the file. It must not be called before all other methods have returned.
func (db *DB) Close() error { return db.File.Close() }

// Holdings returns the coins that all books hold, by base asset. Perpetual contracts are not coins.
func (db *DB) Holdings(ctx context.Context) (map[string]decimal.Decimal, error) {
	symbols, err := db.Replicated.SymbolRisks(ctx)
	if err != nil {
		return nil, err
	}
	held := make(map[string]decimal.Decimal)
	for name, s := range symbols {
		rules, known, err := db.Market.Rules(ctx, name)
		if err != nil {
			return nil, err
		}
		if known && !rules.Perpetual() {
			held[rules.BaseAsset] = held[rules.BaseAsset].Add(s.Held)
		}
	}
	return held, nil
}

// Selling returns the coins that the sell orders of all books can lock, by base asset. unlockedStops is the exchange's trait.
func (db *DB) Selling(ctx context.Context, unlockedStops bool) (map[string]decimal.Decimal, error) {
	open, err := db.Replicated.OpenPositions(ctx, "")
	if err != nil {
		return nil, err
	}
	selling := make(map[string]decimal.Decimal)
	for _, p := range open {
		rules, known, err := db.Market.Rules(ctx, p.Symbol)
		if err != nil {
			return nil, err
		}
		for i := range p.Orders {
			o := &p.Orders[i]
			unlocked := unlockedStops && (o.Type.HasStopPrice() || o.Pair != "")
			if known && !p.Perpetual() && !unlocked && o.Role() != strategy.RolePairedStop {
				selling[rules.BaseAsset] = selling[rules.BaseAsset].Add(o.Unsold())
			}
		}
	}
	return selling, nil
}

// Collection returns the cluster's record of a symbol's collected trades. If the exchange has restarted its ids since this
// node stored its trades, Collection deletes them first.
func (db *DB) Collection(ctx context.Context, symbol string) (replicated.Collection, error) {
	c, err := db.Replicated.Collection(ctx, symbol)
	if err == nil && c.Restarts > 0 {
		err = db.Market.SetIDRestarts(ctx, symbol, c.Restarts)
	}
	return c, err
}
