package backtest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
)

// withAdvice adds to an error what the user can do about it. parts are those of the request, if they are known yet.
func withAdvice(c *cli.Context, r *load.Request, parts []load.Part, err error) error {
	var (
		book    *load.BookError
		file    *load.FileError
		rules   *load.RulesError
		missing *load.NoTradesError
		hole    *backtest.HoleError
	)
	switch {
	case errors.As(err, new(*load.InvalidError)):
		return command.UsageErrorf(c, "%v", err)
	case errors.As(err, &book) && book.Book == "":
		return command.UsageErrorf(c, "%v: choose one with --book: %s", err, command.FormatBooks(api.Settings{Books: book.Books}, nil))
	case errors.As(err, &book):
		return command.UsageErrorf(c, "--book %.50q: %v", book.Book, err)
	case errors.Is(err, load.ErrNotCandles):
		return command.UsageErrorf(c, "--file %v: leave out --candles", err)
	case errors.As(err, &file) && file.Path == "":
		return command.UsageErrorf(c, "--file: %v", err)
	case errors.As(err, &file):
		return command.UsageErrorf(c, "--file %v", err)
	case errors.As(err, &rules) && r.Rules != nil:
		return fmt.Errorf("--exchange-info %s: %w", c.String("exchange-info"), rules.Err)
	case errors.As(err, &rules) && errors.Is(err, load.ErrNoPair):
		return fmt.Errorf("%s is not known: check the symbol, which needs a coin and its quote asset, as in BTCUSDT", rules.Symbol)
	case errors.As(err, &rules):
		return fmt.Errorf("the rules of %s are not known: give them with --exchange-info FILE: %w", rules.Symbol, rules.Err)
	case errors.As(err, new(*backtest.NoChoiceError)):
		return fmt.Errorf("%w: choose another period, or fetch them with %s", err, downloadAdvice(r, r.Basket.Minutes))
	case errors.As(err, new(*load.NoMembersError)):
		return fmt.Errorf("%w: fetch more with %s", err, downloadAdvice(r, r.Basket.Minutes))
	case errors.As(err, &missing):
		return noTradesAdvice(c, r, missing)
	case errors.As(err, &hole):
		aggregate := slices.ContainsFunc(parts, func(p load.Part) bool { return p.Symbol.Name == hole.Symbol && p.Source.Aggregate })
		return fmt.Errorf("%w%s, or continue with --allow-holes", err, holeAdvice(r, hole.Symbol, aggregate))
	case errors.Is(err, optimize.ErrMemory):
		return fmt.Errorf("%w: choose a shorter period with --from and --to, or allow more with --memory", err)
	default:
		return err
	}
}

// holeAdvice says how to get trades that are missing between others. It follows the error.
func holeAdvice(r *load.Request, symbol string, aggregate bool) string {
	switch {
	case len(r.Files) > 0:
		return ": add the dump that contains them with --file"
	case aggregate:
		return ", which are ids of aggregate trades: fetch them with hedgehog data download " + symbol + " --kind aggTrades --from DATE --to DATE"
	case exchange.IsPerpetual(symbol):
		return ": fetch them with hedgehog data download " + symbol + " --from DATE --to DATE"
	default:
		return ": fetch them with hedgehog data fill " + symbol
	}
}

// noTradesAdvice returns the error for a period without trades. It says which trades there are.
func noTradesAdvice(c *cli.Context, r *load.Request, e *load.NoTradesError) error {
	where, fetch := "in the dumps", "name further ones with --file"
	if len(r.Files) == 0 {
		dir, _ := local.Directory(c) // it has been read
		where = "in the database of " + dir
		fetch = fmt.Sprintf("fetch them with hedgehog data download %s --from DATE --to DATE, or name dumps with --file", e.Symbol)
	}
	switch {
	case e.Candles && e.First == 0:
		return fmt.Errorf("%w: fetch them with hedgehog data download %s --timeframe 1m --from DATE --to DATE", e, e.Symbol)
	case e.First == 0:
		return fmt.Errorf("%w of %s %s: %s", backtest.ErrNoTrades, e.Symbol, where, fetch)
	default:
		return fmt.Errorf("%w; those %s are from %s to %s: choose another with --from and --to, or %s", e, where, formatISO(e.First), formatISO(e.Last), fetch)
	}
}

// downloadAdvice returns the command that fetches the candles of all symbols for the request of a basket.
func downloadAdvice(r *load.Request, minutes int) string {
	advice := fmt.Sprintf("hedgehog data download --quote %s --timeframe %s --from %s", r.Basket.Quote, strategy.TimeframeName(minutes), r.From.Time().Format(time.DateOnly))
	if r.To > 0 {
		advice += " --to " + (exchange.CandleStart(r.To-1, 24*60)).Time().AddDate(0, 0, 1).Format(time.DateOnly)
	}
	return advice
}

// formatISO formats a time for --from and --to.
func formatISO(t exchange.Micros) string { return t.Time().Format("2006-01-02T15:04:05Z") }
