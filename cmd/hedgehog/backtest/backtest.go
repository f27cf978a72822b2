package backtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/node/backtests/stored"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/script"
)

// Command returns "hedgehog backtest".
func Command() *cli.Command {
	return &cli.Command{
		Name:      "backtest",
		Usage:     "test a strategy on past trades",
		ArgsUsage: "[SYMBOL…]",
		Description: "It runs the trader and the simulated exchange on stored trades, or on dumps of the exchange\n" +
			"(--file). The same trades and settings always give the same result. It starts with the settings of\n" +
			"the symbol's book in the database, or with the defaults. With --file, settings and rules come from\n" +
			"the database only if --data-dir is set. Examples:\n\n" +
			"  hedgehog backtest XRPETH --from 2019-10-11 --to 2019-10-13 --html report.html\n" +
			"  hedgehog backtest XRPETH --strategy grid --set levels=20 --budget 10 --stop-loss 5%\n" +
			"  hedgehog backtest XRPETH --strategy cross.star --set fast=5\n" +
			"  hedgehog backtest BTCUSDT ETHUSDT --strategy grid,trend --budget 500 --wallet 1000\n" +
			"  hedgehog backtest --strategy trend --budget 1000 --top 20 --hold 5 --from 2025-01-01\n" +
			"  hedgehog backtest XRPETH --compare-live\n" +
			"  hedgehog backtest XRPETH --file XRPETH-trades-2019-10-11.zip --budget 10 --orders orders.csv\n\n" +
			"With several symbols, or several strategies separated by commas, each symbol is traded with each\n" +
			"strategy at the same time. Each has its own --budget, and all spend the same --wallet.\n\n" +
			"With --top or --hold instead of symbols, it tests a basket: each day it chooses the most active\n" +
			"symbols, which share --budget. That needs the daily candles of all symbols (hedgehog data download\n" +
			"--quote USDT). Members are traded on their stored trades, or else on their shortest candles.\n\n" +
			"A strategy buys with what its losses have left of the budget. With a larger --wallet it spends\n" +
			"the whole budget again, as in live trading on a larger account.\n\n" +
			"The result lists the latest closed positions with entry, exit, reason, duration and profit.\n" +
			"--json and --positions have all of them.\n" +
			"--orders writes a line side,price,quantity,status for each order, in order of creation, and\n" +
			"--fills a line time,side,price,quantity,commission,asset for each fill, without headers.\n" +
			"Existing files are overwritten, but only if the backtest succeeds.\n\n" +
			settings.Strategies(),
		Flags: slices.Concat(tradeFlags(), setupFlags(), basketFlags(), []cli.Flag{
			candlesFlag(),
			&cli.StringFlag{Name: "wallet", Usage: "initial `AMOUNT` of the quote asset for all symbols and strategies; a buy order that exceeds what is left is refused", DefaultText: "each has its budget"},
			&cli.StringFlag{Name: "positions", Usage: "write every closed position (trade) to `FILE`, as CSV"},
			&cli.StringFlag{Name: "orders", Usage: "write every order to `FILE`"},
			&cli.StringFlag{Name: "fills", Usage: "write every fill to `FILE`"},
			&cli.StringFlag{Name: "html", Usage: "write an HTML report with charts to `FILE`"},
			&cli.StringFlag{Name: "svg", Usage: "write a picture of the price and the first 1000 orders to `FILE`"},
			&cli.BoolFlag{Name: "csv", Usage: "print the result as CSV: a header and one line", DisableDefaultText: true},
			compareFlag(),
			command.TimezoneFlag(), command.JSONFlag(),
		}),
		Action: func(c *cli.Context) (err error) {
			out, err := outputsOf(c)
			if err != nil {
				return err
			}
			if isBasket(c) {
				return runBasket(c, out)
			}
			symbols, err := command.RequireSymbols(c)
			if err != nil {
				return err
			}
			if len(symbols) > 1 || strings.Contains(c.String("strategy"), ",") || c.IsSet("wallet") {
				return runPortfolio(c, symbols, out)
			}
			symbol := symbols[0]
			src, err := openTrades(c, symbol)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, src.Close()) }()
			t, err := setupOf(c, src, c.String("strategy"), 0, func(text string) { fmt.Fprintln(c.App.ErrWriter, text) })
			if err != nil {
				return err
			}
			if c.Bool("compare-live") {
				return compareLive(c, src, t)
			}
			t.config.KeepPositions = out.keepPositions(c)
			result, err := run(c, src, t, out)
			if err != nil {
				return err
			}
			return printResult(c, t, result)
		},
	}
}

// setup is the configuration of a backtest, with the sources of the settings and rules.
type setup struct {
	config                      backtest.Config
	settingsSource, rulesSource string
	aggregate                   bool   // the trades are aggregate trades of the database
	warning                     string // about trades that are estimated from candles
}

// setupFlags returns the flags that setupOf reads.
func setupFlags() []cli.Flag {
	return append(settings.Flags(),
		&cli.StringFlag{Name: "book", Usage: "start with the settings of the book `NAME` in the database"},
		&cli.StringFlag{Name: "commission", Usage: "charge a `SHARE` of each fill", DefaultText: "the symbol's in the database, otherwise 0.1%", Action: command.WarnOfHighFee},
		&cli.BoolFlag{Name: "partial-fills", Usage: "let all orders together get no more than the quantity of a trade", DisableDefaultText: true},
		&cli.DurationFlag{Name: "latency", Usage: "delay orders by `TIME`, up to 1m"},
		&cli.BoolFlag{Name: "allow-holes", Usage: "continue if trades are missing", DisableDefaultText: true},
		rulesFlag())
}

func candlesFlag() cli.Flag {
	return &cli.BoolFlag{Name: "candles", Usage: "estimate the trades from stored candles, for periods without stored trades; much less exact", DisableDefaultText: true}
}

// setupOf returns the configuration for the flags and the trades of src. name is one of the strategies or files of
// --strategy, or empty. memory is the size of the trades that are kept, in bytes. print is called with the lines that
// a script prints; it may be nil.
func setupOf(c *cli.Context, src *tradeSource, name string, memory int64, print func(text string)) (t setup, err error) {
	if t.aggregate = src.aggregate; t.aggregate {
		src.inform(c, "note: single trades of %s are not stored for this period, so aggregate trades are used; to get single trades: hedgehog data download %[1]s", src.symbol)
	}
	if src.minutes > 0 {
		t.warning = stored.CandleWarning(src.minutes)
		src.inform(c, "warning: %s", t.warning)
	}
	t.config = backtest.Config{
		CandleMinutes: src.minutes, PartialFills: c.Bool("partial-fills"), Latency: c.Duration("latency"), AllowHoles: c.Bool("allow-holes"),
		From: src.from, To: src.to,
	}
	if t.config.Commission, err = commissionOf(c, src); err != nil {
		return t, err
	}
	file := ""
	if script, isFile := command.ScriptName(name); isFile {
		if _, err := command.ReadScript(name); err != nil { // before its name is taken for that of a book
			return t, command.UsageErrorf(c, "%v", err)
		}
		file, name = name, script
	}
	if t.config.Settings, t.settingsSource, err = settingsOf(c, src, name); err != nil {
		return t, err
	}
	if t.config.Definition, err = src.strategy(c.Context, file, t.config.Settings.Strategy, memory, print); err != nil {
		return t, command.UsageErrorf(c, "%v", err)
	}
	t.config.Settings.Strategy = t.config.Definition.Name // for a script, this includes its current version
	limits := strategy.DefaultLimits()
	if src.db != nil {
		t.config.Candles = src.db.Market.ClosedCandles
		if limits, err = src.db.Replicated.Limits(c.Context); err != nil {
			return t, err
		}
	}
	t.config.Limits = &limits
	if t.config.Symbol, t.rulesSource, err = rulesOf(c, src); err != nil {
		return t, err
	}
	if err := t.config.Validate(); err != nil {
		return t, command.UsageErrorf(c, "%v", err)
	}
	t.config.Settings.Params, err = t.config.Definition.Complete(t.config.Settings.Params)
	return t, err
}

// strategy returns the strategy in a script's file, the database's script with the given name, if there is a
// database, or a strategy that Hedgehog ships. Scripts run in this process.
func (src *tradeSource) strategy(ctx context.Context, file, name string, memory int64, print func(text string)) (*strategy.Definition, error) {
	var s strategy.Script
	var err error
	isScript := true
	switch {
	case file != "":
		s, err = command.ReadScript(file)
	case src.db != nil:
		s, isScript, err = src.db.Replicated.Script(ctx, name)
	default:
		isScript = false
	}
	if err != nil {
		return nil, err
	}
	if !isScript {
		return builtin.Find(name)
	}
	if err := script.LimitMemory(uint64(maxMemory + memory)); err != nil {
		return nil, err
	}
	return script.Local(ctx, s, print)
}

// maxMemory is the maximum memory in bytes of a command that runs a script, apart from the trades that
// optimize keeps. Only a script can exceed it.
const maxMemory = 1 << 30

// run runs the backtest, shows its progress and writes its files.
func run(c *cli.Context, src *tradeSource, t setup, out outputs) (backtest.Result, error) {
	var trades atomic.Int64
	var at atomic.Int64 // µs
	t.config.Progress = func(n int64, time exchange.Micros) { trades.Store(n); at.Store(int64(time)) }
	began := time.Now()
	progress := func() string {
		n := trades.Load()
		if n == 0 {
			return ""
		}
		return fmt.Sprintf(" after %.1f million trades, at %s, %.1f million/s", float64(n)/1e6, formatISO(exchange.Micros(at.Load())),
			float64(n)/1e6/time.Since(began).Seconds())
	}
	stop := command.ShowProgress(c, func() string {
		return "backtest " + src.symbol + ": " + command.FormatProgress(began, src.done.Get()) + progress()
	})
	defer stop()
	result, err := out.write(c.Context, t, func(config backtest.Config) (backtest.Result, error) {
		return backtest.Run(c.Context, config, src.trades(c.Context))
	})
	stop()
	if err != nil && c.Context.Err() != nil {
		return result, fmt.Errorf("interrupted%s: nothing was written, start again", progress())
	}
	return result, src.withAdvice(c.Context, err)
}
