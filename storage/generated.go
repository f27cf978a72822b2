package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// ErrUnknownOrigin is returned when an import would join prices that may be generated, but may also be real.
var ErrUnknownOrigin = errors.New("it is not known whether they are generated or real")

// generatedOf recognizes the prices of a symbol that the nodes of an account generate themselves. An exchange at a URL can also replay
// real trades, so none of its prices count.
func generatedOf(symbol string, a replicated.Account) market.Generated {
	prices, err := sim.ParsePrices(a.ID)
	if err != nil || a.Wallet == nil {
		return nothingGenerated{}
	}
	recognizer, err := sim.NewRecognizer(symbol, prices)
	if err != nil {
		return nothingGenerated{}
	}
	return recognizer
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

// HasRealTrades reports whether trades of a symbol were imported or downloaded.
func (db *DB) HasRealTrades(ctx context.Context, symbol string) (bool, error) {
	imported, err := db.Market.HasImported(ctx, symbol, 0)
	if err != nil || imported {
		return imported, err
	}
	downloaded, err := db.Market.ImportedTrades(ctx, symbol) // those of the last days come without a file
	return len(downloaded) > 0, err
}

// ReplaceGenerated prepares an import of a symbol's trades or candles that end at a time. It deletes the generated rows that these
// could be joined with, raises Market.ImportedUntil, and returns the number of deleted rows. Generated trades stay while the symbol
// has no real ones, since comparisons with live trading need them.
//
// It deletes only rows that the node's prices reproduce. If a simulated exchange may have generated others, it deletes nothing, and
// returns ErrUnknownOrigin.
func (db *DB) ReplaceGenerated(ctx context.Context, symbol string, end exchange.Micros, trades bool) (rows int64, _ error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Money != strategy.Simulated {
		return 0, err
	}
	generated := generatedOf(symbol, state.Account)
	if rows, err = db.separate(ctx, symbol, generated); err != nil {
		return rows, err
	}
	until, err := db.Market.ImportedUntil(ctx, symbol)
	hadTrades, errTrades := db.HasRealTrades(ctx, symbol)
	if err != nil || errTrades != nil {
		return rows, errors.Join(err, errTrades)
	}
	replaced := []market.Rows{{Symbol: symbol, Trades: hadTrades, Candles: true, From: until, To: max(end, until, 1)}}
	checked := slices.Clone(replaced)
	checked[0].Trades = true
	if trades { // their ids could collide with those of any other time
		all := market.Rows{Symbol: symbol, Trades: true}
		if hadTrades {
			all.From = until
		}
		replaced, checked = append(replaced, all), append(checked, all)
	}
	for _, r := range checked {
		others, err := db.Market.OthersUntil(ctx, r, generated)
		if others > 0 {
			err = fmt.Errorf("this data directory has other prices of %s, and %w: import into another --data-dir", symbol, ErrUnknownOrigin)
		}
		if err != nil {
			return rows, err
		}
	}
	for _, r := range replaced {
		n, err := db.Market.DeleteGenerated(ctx, r, generated)
		if rows += n; err != nil {
			return rows, err
		}
	}
	return rows, db.Market.SetImportedUntil(ctx, symbol, replaced[0].To)
}

// SeparateImports does what ReplaceGenerated would have done for the files that were imported before the node had a simulated
// exchange, or by release 0.15 and earlier. A node calls it when it starts, and so does a backtest without a node.
func (db *DB) SeparateImports(ctx context.Context) error {
	symbols, account, err := db.unseparated(ctx)
	for _, symbol := range symbols {
		if _, err := db.separate(ctx, symbol, generatedOf(symbol, account)); err != nil {
			return err
		}
	}
	return err
}

// separate is SeparateImports for one symbol. It returns the number of deleted rows.
func (db *DB) separate(ctx context.Context, symbol string, generated market.Generated) (int64, error) {
	until, err := db.Market.ImportedUntil(ctx, symbol)
	if err != nil || until > 0 {
		return 0, err
	}
	files, err := db.Market.ImportedFiles(ctx, symbol)
	if err != nil || len(files) == 0 {
		return 0, err
	}
	imports := market.Rows{Symbol: symbol, Trades: true, Candles: true}
	imports.To, err = db.Market.OthersUntil(ctx, imports, generated)
	if err != nil {
		return 0, err
	}
	if imports.To == 0 { // generated candles have overwritten all of them
		return 0, db.Market.ForgetImports(ctx, symbol)
	}
	rows, err := db.Market.DeleteGenerated(ctx, imports, generated)
	if err != nil {
		return rows, err
	}
	return rows, db.Market.SetImportedUntil(ctx, symbol, imports.To)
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

// nothingGenerated is the market.Generated of a symbol that the node does not generate itself.
type nothingGenerated struct{}

func (nothingGenerated) IsTrade(exchange.Trade) bool             { return false }
func (nothingGenerated) IsCandle(int, *exchange.UnitCandle) bool { return false }
func (nothingGenerated) IsFundingRate(exchange.FundingRate) bool { return false }
