package backtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/node/backtests/stored"
	"hedgehog/storage"
)

// tradeSource reads the past trades of a symbol, from files or from the database.
type tradeSource struct {
	symbol    string
	from, to  exchange.Micros // as command.Period returns them
	files     []string        // in the order of their trades; empty for the database
	options   dump.Options    // for reading the files
	db        *storage.DB     // nil for files without --data-dir
	aggregate bool            // read the database's aggregate trades
	dir       string          // data directory, for messages
	quiet     bool            // inform prints nothing
	// member is set if the symbol is in a basket, to its rules. They have no tick size if they are not known.
	member *exchange.Symbol

	minutes int // length of the candles that the trades are estimated from; 0: use trades

	done command.Fraction // of the trades that trades returns; safe for concurrent use
}

// tradeFlags returns the flags that openTrades reads.
func tradeFlags() []cli.Flag {
	return slices.Concat(command.PeriodFlags(), []cli.Flag{
		&cli.StringSliceFlag{Name: "file", Usage: "use the trades or candles of `FILE`, in any form that hedgehog data import reads; can be repeated",
			DefaultText: "the trades in the database"},
	}, command.TableFlags(), []cli.Flag{command.DataDirFlag()})
}

// openTrades opens the files of --file, or the database. With files it opens the database only
// if --data-dir is set, for settings and rules. The caller closes the source.
func openTrades(c *cli.Context, symbol string) (*tradeSource, error) {
	return openTradesOf(c, symbol, c.StringSlice("file"))
}

// openTradesOf is openTrades with the files that have the symbol.
func openTradesOf(c *cli.Context, symbol string, files []string) (*tradeSource, error) {
	src := &tradeSource{symbol: symbol, dir: c.String("data-dir")}
	var err error
	if src.from, src.to, err = command.Period(c); err != nil {
		return nil, err
	}
	if len(files) > 0 {
		if err := src.openFiles(c, files); err != nil || !c.IsSet("data-dir") {
			return src, err
		}
	}
	if src.db, err = command.OpenDatabaseToRead(c); err != nil || len(src.files) > 0 {
		return src, err
	}
	if err := src.choose(c.Context, c.Bool("candles")); err != nil {
		return nil, errors.Join(err, src.Close())
	}
	return src, nil
}

// inform prints a line about the trades or the symbol for the user.
func (src *tradeSource) inform(c *cli.Context, format string, args ...any) {
	if !src.quiet {
		fmt.Fprintf(c.App.ErrWriter, format+"\n", args...)
	}
}

// stored returns the selection of the database's trades.
func (src *tradeSource) stored() stored.Source {
	return stored.Source{DB: src.db, Symbol: src.symbol, From: src.from, To: src.to, Aggregate: src.aggregate, Minutes: src.minutes}
}

// choose selects the kind of the database's trades, or the length of its candles.
func (src *tradeSource) choose(ctx context.Context, candles bool) error {
	s := src.stored()
	choose := s.ChooseTrades
	if candles {
		choose = s.ChooseCandles
	}
	found, err := choose(ctx)
	if err == nil && candles && !found {
		return fmt.Errorf("there are no candles of %s in this period: fetch them with hedgehog data download %[1]s --kind klines --from DATE --to DATE", src.symbol)
	}
	src.aggregate, src.minutes = s.Aggregate, s.Minutes
	return err
}

// Close closes the database.
func (src *tradeSource) Close() error {
	if src.db == nil {
		return nil
	}
	return src.db.Close()
}

// trades returns the trades. A second goroutine reads ahead.
func (src *tradeSource) trades(ctx context.Context) backtest.Trades {
	if len(src.files) > 0 {
		return src.fileTrades(ctx, src.from, src.to)
	}
	return readAhead(func(yield func([]exchange.Trade, error) bool) {
		var own buffers // the database reuses the page
		for page, err := range src.stored().Trades(ctx, src.done.Set) {
			if err != nil {
				yield(nil, err)
				return
			}
			for part := range slices.Chunk(page, tradesPerBatch) {
				space := own.take()
				if !yield(space[:copy(space, part)], nil) {
					return
				}
			}
		}
	})
}

// withAdvice adds to an error of a backtest what the user can do about it.
func (src *tradeSource) withAdvice(ctx context.Context, err error) error {
	var hole *backtest.HoleError
	switch {
	case errors.As(err, &hole) && len(src.files) > 0:
		return fmt.Errorf("%w: give the dump that has them with --file too, or continue with --allow-holes", err)
	case errors.As(err, &hole) && src.aggregate:
		return fmt.Errorf("%w, which are ids of aggregate trades: fetch them with hedgehog data download %s --kind aggTrades --from DATE --to DATE, or continue with --allow-holes", err, src.symbol)
	case errors.As(err, &hole):
		return fmt.Errorf("%w: fetch them with hedgehog data fill %s, or continue with --allow-holes", err, src.symbol)
	case errors.Is(err, backtest.ErrNoTrades):
		return src.noTradesError(ctx)
	default:
		return err
	}
}

// noTradesError returns the error for a period without trades. It says which trades there are.
func (src *tradeSource) noTradesError(ctx context.Context) error {
	where, fetch := "in the dumps", "name further ones with --file"
	if len(src.files) == 0 {
		where = "in the database of " + src.dir
		fetch = fmt.Sprintf("fetch them with hedgehog data download %s --from DATE --to DATE, or name dumps with --file", src.symbol)
	}
	first, last, err := src.extent(ctx)
	switch {
	case err != nil:
		return err
	case first == 0:
		return fmt.Errorf("%w of %s %s: %s", backtest.ErrNoTrades, src.symbol, where, fetch)
	default:
		return fmt.Errorf("%w of %s in this period; those %s are from %s to %s: choose another with --from and --to, or %s", backtest.ErrNoTrades,
			src.symbol, where, formatISO(first), formatISO(last), fetch)
	}
}

// extent returns the times of the first and the last trade regardless of the period, and 0 if
// there are none.
func (src *tradeSource) extent(ctx context.Context) (first, last exchange.Micros, err error) {
	if len(src.files) == 0 {
		return src.db.Market.TradePeriod(ctx, src.symbol)
	}
	for trades, err := range src.fileTrades(ctx, 0, 0) {
		if err = cmp.Or(err, context.Cause(ctx)); err != nil {
			return 0, 0, err
		}
		first, last = cmp.Or(first, trades[0].Time), trades[len(trades)-1].Time
	}
	return first, last, nil
}

// formatISO formats a time for --from and --to.
func formatISO(t exchange.Micros) string { return t.Time().Format("2006-01-02T15:04:05Z") }
