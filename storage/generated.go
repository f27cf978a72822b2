package storage

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// ErrUnknownOrigin is returned when an import would join prices that may be generated, but may also be real.
var ErrUnknownOrigin = errors.New("it is not known whether they are generated or real")

// generatedPrices returns the prices of an account at the exchange sim, which nodes generate themselves.
func generatedPrices(a replicated.Account) (prices sim.Prices, ok bool) {
	prices, err := sim.ParsePrices(a.ID)
	return prices, a.Money == strategy.Simulated && a.Wallet != nil && err == nil
}

// ImportedUntil returns the time after which a symbol with imports has generated prices. It returns 0 if the symbol has no
// imports, or if the node's exchange is not simulated.
func (db *DB) ImportedUntil(ctx context.Context, symbol string) (exchange.Micros, error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Money != strategy.Simulated {
		return 0, err
	}
	return db.Market.ImportedUntil(ctx, symbol)
}

// ReplaceGenerated prepares an import of a symbol: it deletes its generated history, and returns the number of deleted rows. If
// Market.ImportedUntil is not 0 afterwards, the import must raise that.
//
// It deletes only rows that the node's prices reproduce. If a simulated exchange may have generated others, it deletes nothing, and
// returns ErrUnknownOrigin.
func (db *DB) ReplaceGenerated(ctx context.Context, symbol string) (rows int64, _ error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Money != strategy.Simulated {
		return 0, err
	}
	files, err := db.Market.ImportedFiles(ctx, symbol)
	if err != nil {
		return 0, err
	}
	h, err := db.surveyHistory(ctx, symbol, state.Account)
	if err != nil {
		return 0, err
	}
	othersAreImported := h.importedUntil == 0 && len(files) > 0
	if h.othersUntil > 0 && !othersAreImported {
		return 0, fmt.Errorf("this data directory has other prices of %s, and %w: import into another --data-dir", symbol, ErrUnknownOrigin)
	}
	return h.separate(ctx)
}

// SeparateImports does what ReplaceGenerated would have done for the files that were imported before the node had a simulated
// exchange, or by release 0.15 and earlier. A node calls it when it starts, and so does a backtest without a node.
func (db *DB) SeparateImports(ctx context.Context) error {
	symbols, account, err := db.unseparated(ctx)
	for _, symbol := range symbols {
		h, err := db.surveyHistory(ctx, symbol, account)
		if err == nil && h.othersUntil > 0 {
			_, err = h.separate(ctx)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// AwaitsSeparation reports whether SeparateImports has work to do.
func (db *DB) AwaitsSeparation(ctx context.Context) (bool, error) {
	symbols, _, err := db.unseparated(ctx)
	return len(symbols) > 0, err
}

// unseparated returns the symbols whose imports may be mixed with the prices of a simulated exchange, and the account there.
func (db *DB) unseparated(ctx context.Context) (symbols []string, _ replicated.Account, _ error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Money != strategy.Simulated {
		return nil, state.Account, err
	}
	imported, err := db.Market.ImportedSymbols(ctx)
	for _, symbol := range imported {
		until, err := db.Market.ImportedUntil(ctx, symbol)
		if err != nil {
			return nil, state.Account, err
		}
		if until == 0 {
			symbols = append(symbols, symbol)
		}
	}
	return symbols, state.Account, err
}

// mixedHistory is the history of a symbol on a node with a simulated exchange.
type mixedHistory struct {
	db            *market.DB
	symbol        string
	generated     market.Generated
	importedUntil exchange.Micros
	othersUntil   exchange.Micros // the end of the later rows that are not generated; 0: there are none
}

func (db *DB) surveyHistory(ctx context.Context, symbol string, a replicated.Account) (h mixedHistory, err error) {
	h = mixedHistory{db: db.Market, symbol: symbol, generated: nothingGenerated{}}
	prices, generates := generatedPrices(a) // an exchange at a URL can also replay real trades
	if recognizer, err := sim.NewRecognizer(symbol, prices); err == nil && generates {
		h.generated = recognizer
	}
	h.importedUntil, err = db.Market.ImportedUntil(ctx, symbol)
	if err != nil {
		return h, err
	}
	h.othersUntil, err = db.Market.OthersUntil(ctx, symbol, h.importedUntil, h.generated)
	return h, err
}

// separate deletes the generated rows, and records that all others are imported.
func (h mixedHistory) separate(ctx context.Context) (rows int64, err error) {
	rows, err = h.db.DeleteGenerated(ctx, h.symbol, h.importedUntil, h.generated)
	if err != nil {
		return rows, err
	}
	return rows, h.db.SetImportedUntil(ctx, h.symbol, max(h.othersUntil, 1))
}

// nothingGenerated is the market.Generated of a symbol that the node does not generate itself.
type nothingGenerated struct{}

func (nothingGenerated) IsTrade(exchange.Trade) bool             { return false }
func (nothingGenerated) IsCandle(int, *exchange.UnitCandle) bool { return false }
func (nothingGenerated) IsFundingRate(exchange.FundingRate) bool { return false }
