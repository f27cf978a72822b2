// Package exports selects the rows of an export in a node's database, for the command and for the API alike.
package exports

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/reports"
	"hedgehog/node/history/copies"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// Kinds are the kinds of rows that can be exported.
var Kinds = []string{"trades", "aggtrades", "orders", "fills", "candles", "equity", "funding"}

// Check returns an error if a query is invalid. The error begins with the name of the parameter.
func Check(q api.ExportQuery) error {
	switch {
	case !slices.Contains(Kinds, q.Kind):
		return fmt.Errorf("kind %.50q: want one of %s", q.Kind, strings.Join(Kinds, ", "))
	case q.Symbol != "" && !exchange.ValidSymbolName(q.Symbol):
		return fmt.Errorf("symbol %.50q: want a name such as XRPUSDT", q.Symbol)
	case q.ToUS != 0 && q.ToUS <= q.FromUS:
		return fmt.Errorf("to_us %d: want a time after from_us %d", q.ToUS, q.FromUS)
	case export.Format(q.Format).IsTax() && q.Kind != "fills":
		return fmt.Errorf("format %s is only for the kind fills", q.Format)
	case q.Minutes != 0 && (q.Kind != "candles" || !slices.Contains(exchange.CandleMinutes[:], q.Minutes)):
		return fmt.Errorf("minutes %d: want 1, 5, 15, 60, 240 or 1440, with the kind candles", q.Minutes)
	}
	_, err := export.ParseFormat(q.Format)
	return err
}

// Needs returns the history to fetch before an export. There is none for aggregate trades, which nodes do not share, for
// funding rates, which every node copies in the background, and for positions, which are replicated.
func Needs(q api.ExportQuery) (r api.FetchRequest, ok bool) {
	r = api.FetchRequest{Minutes: q.Minutes, FromUS: q.FromUS, ToUS: q.ToUS}
	switch base, quote, isSymbol := exchange.SplitSymbol(q.Symbol); {
	case q.Symbol == "":
	case !export.Format(q.Format).IsTax():
		r.Symbols = []string{q.Symbol}
	case isSymbol && exchange.IsPerpetual(q.Symbol):
		r.Symbols = []string{base + quote + exchange.PerpetualSuffix, base + "-" + quote + exchange.PerpetualSuffix}
	case isSymbol: // a tax export has both spellings, or else all symbols of an asset
		r.Symbols = []string{base + quote, base + "-" + quote}
	}
	r.Kind, ok = map[string]string{"trades": copies.Trades, "candles": copies.Candles, "orders": copies.Orders, "fills": copies.Orders}[q.Kind]
	return r, ok
}

// Table returns the rows of a valid query, and warnings for the user. The rows are read from the database while they are written.
func Table(ctx context.Context, db *storage.DB, q api.ExportQuery) (_ export.Table, warnings []string, _ error) {
	table, warnings, err := selectRows(ctx, db, q)
	if err != nil {
		return export.Table{}, nil, err
	}
	unstored, err := reports.CheckStored(ctx, db, q)
	if err != nil {
		return export.Table{}, nil, err
	}
	archived, err := reports.CheckArchives(ctx, db, q)
	return table, slices.Concat(warnings, unstored, archived), err
}

func selectRows(ctx context.Context, db *storage.DB, q api.ExportQuery) (_ export.Table, warnings []string, _ error) {
	rows := sqlite.Selection{Symbol: q.Symbol, From: q.FromUS, To: q.ToUS}
	switch q.Kind {
	case "trades":
		return export.Trades(db.Market.SelectTrades(ctx, rows)), nil, nil
	case "aggtrades":
		return export.AggTrades(converted(db.Market.SelectAggTrades(ctx, rows), func(t market.AggTrade) export.AggTrade { return export.AggTrade(t) })), nil, nil
	case "orders":
		return export.Orders(db.Market.SelectOrders(ctx, rows)), nil, nil
	case "fills":
		if format := export.Format(q.Format); format.IsTax() {
			return reports.TaxTable(ctx, db, rows, format)
		}
		return export.Fills(db.Market.SelectFills(ctx, rows)), nil, nil
	case "candles":
		return export.Candles(db.Market.SelectCandles(ctx, rows, q.Minutes)), nil, nil
	case "funding":
		return export.FundingRates(converted(db.Market.SelectFundingRates(ctx, rows), func(r market.FundingRate) export.FundingRate { return export.FundingRate(r) })), nil, nil
	case "equity":
		books, err := db.Replicated.Earnings(ctx, q.Symbol)
		perpetuals := slices.ContainsFunc(books, func(b replicated.Earnings) bool { return exchange.IsPerpetual(b.Symbol) })
		return export.Equity(perpetuals, db.Replicated.SelectFinishedPositions(ctx, rows)), nil, err
	default:
		return export.Table{}, nil, Check(q)
	}
}

func converted[A, B any](rows iter.Seq2[A, error], convert func(A) B) iter.Seq2[B, error] {
	return func(yield func(B, error) bool) {
		for row, err := range rows {
			if !yield(convert(row), err) {
				return
			}
		}
	}
}
