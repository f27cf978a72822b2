package backtest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
)

// OptimizeCommand returns "hedgehog optimize".
func OptimizeCommand() *cli.Command {
	return &cli.Command{
		Name:      "optimize",
		Usage:     "find a strategy's best settings on historical market data",
		ArgsUsage: "SYMBOL…",
		Description: "It backtests combinations of settings. The period is split in two: settings are ranked by\n" +
			"their result in the first part (in sample), and the result in the second part (out of sample)\n" +
			"is shown next to it. Settings that are good only in sample are overfitted. With\n" +
			"--walk-forward 5 the period has five windows, each of which is split like that.\n\n" +
			"With several symbols, each trial trades all of them with the same settings and a budget for\n" +
			"each, in the period in which all have trades. With --hold they share one budget, as a basket.\n\n" +
			objectiveHelp() + "\n\n" +
			"Completed trials are saved in --data-dir, also with --node. If the command is interrupted,\n" +
			"run it again to continue. All trials of an optimization use the same trades, rules and costs.\n" +
			"Examples:\n\n" +
			"  hedgehog optimize XRPETH --param profit_target=0.0005:0.01:20 --param chunks=1,3,5\n" +
			"  hedgehog optimize XRPETH --strategy trend --param fast --param slow --param stop_loss --method tpe\n" +
			"  hedgehog optimize BTCUSDT ETHUSDT --from 365d --strategy trend --param slow --objective sharpe\n\n" +
			settings.Strategies(),
		Flags: slices.Concat([]cli.Flag{
			&cli.StringSliceFlag{Name: "param", Usage: "vary a parameter of the strategy, the budget or an exit: `NAME=LOW:HIGH:STEPS`, evenly spaced, " +
				"NAME=VALUE,VALUE, or NAME for its whole range; can be repeated"},
			&cli.StringFlag{Name: "method", Usage: "choose trials by `METHOD` grid (all combinations), random or tpe (Tree-structured Parzen Estimator)", Value: "grid"},
			&cli.IntFlag{Name: "trials", Usage: "with random and tpe, run `N` trials in each window", Value: 100},
			&cli.Uint64Flag{Name: "seed", Usage: "with random and tpe, use the random seed `N`", Value: 1},
			&cli.StringFlag{Name: "objective", Usage: objectiveUsage, Value: "profit"},
			&cli.StringFlag{Name: "split", Usage: "use a `SHARE` of the period as in sample", Value: "0.7"},
			&cli.IntFlag{Name: "walk-forward", Usage: "split the period into `K` windows", Value: 1},
			&cli.IntFlag{Name: "jobs", Usage: "run `N` backtests in parallel", DefaultText: "one per core"},
			&cli.StringFlag{Name: "memory", Usage: "use at most `SIZE` of memory for trades, 40 bytes each, and indicators", Value: "4GiB"},
			&cli.StringFlag{Name: "name", Usage: "save the optimization as `NAME`", DefaultText: "derived from symbol, trades, rules and costs"},
			&cli.IntFlag{Name: "top", Usage: "show the best `N` of each window", Value: 10},
			&cli.IntFlag{Name: "hold", Usage: "let `N` of the symbols be open at a time, each with an equal part of the budget", DefaultText: "each has the budget"},
			&cli.StringSliceFlag{Name: "symbols", Usage: "instead of arguments, let these `ASSETS` or symbols share the budget, such as BTC,ETH,SOL"},
			&cli.StringFlag{Name: "signals", Usage: "begin and end deals on the signals in `FILE`: JSON lines with a time, " +
				"or CSV with the header time,symbol,action"},
			maxDelayFlag(), candlesFlag(), walletFlag(),
		}, tradeFlags(), setupFlags(), []cli.Flag{
			allColumnsFlag(), csvFlag(), command.TokenFlag(), command.TimezoneFlag(), command.JSONFlag(),
		}),
		Action: runOptimize,
		Subcommands: []*cli.Command{
			listCommand(),
			showCommand(),
		},
	}
}

const objectiveUsage = "rank by `FIGURE`, such as profit, sharpe, sortino or calmar, or by an expression of figures"

// objectiveHelp describes what --objective can be.
func objectiveHelp() string {
	return ansi.Wordwrap("--objective is one of the figures "+strings.Join(optimize.FigureNames(), ", ")+
		`, or an expression of them such as "profit_share - 2*max_drawdown_share" or "sharpe * (cycles >= 30)". `+
		"The highest score ranks first, but the lowest for max_drawdown_share, fees or refused on its own.", 95, "")
}

// search is the configuration of an optimization.
type search struct {
	symbols []string
	config  optimize.Config // its Backtest is not set
	memory  int64           // bytes
	name    string
	top     int
}

// symbol returns the symbols, separated by commas.
func (s *search) symbol() string { return strings.Join(s.symbols, ",") }

// searchOf returns the search for the flags.
func searchOf(c *cli.Context) (search, error) {
	symbols, hold, err := symbolsOf(c)
	if err != nil {
		return search{}, err
	}
	s := search{symbols: symbols, config: optimize.DefaultConfig(backtest.Config{}), name: c.String("name"), top: c.Int("top")}
	s.config.Method, s.config.Objective = optimize.Method(c.String("method")), optimize.Objective(c.String("objective"))
	s.config.Hold = hold
	s.config.Trials, s.config.Seed, s.config.Windows = c.Int("trials"), c.Uint64("seed"), c.Int("walk-forward")
	if s.config.Split, err = command.Share(c, "split"); err != nil {
		return search{}, err
	}
	if c.IsSet("jobs") {
		s.config.Jobs = c.Int("jobs")
	}
	if len(c.StringSlice("param")) == 0 {
		return search{}, command.UsageErrorf(c, "no parameters given: use --param, such as --param profit_target=0.0005:0.01:20")
	}
	if s.memory, err = sizeOf(c, "memory"); err != nil {
		return search{}, err
	}
	switch {
	case s.name != "" && !validStudy(s.name):
		return search{}, wrongStudy(c, s.name)
	case s.top < 1:
		return search{}, command.UsageErrorf(c, "--top %d: want 1 or more", s.top)
	case s.config.Method == optimize.Grid && (c.IsSet("trials") || c.IsSet("seed")):
		return search{}, command.UsageErrorf(c, "--trials and --seed need --method random or tpe")
	}
	return s, nil
}

func runOptimize(c *cli.Context) (err error) {
	s, err := searchOf(c)
	if err != nil {
		return err
	}
	r, err := requestOf(c, s.symbols, []string{c.String("strategy")})
	if err != nil {
		return err
	}
	db, err := openDatabase(c, &r)
	if onlyStudies := len(r.Files) > 0 && errors.Is(err, local.ErrNoDatabase); err != nil && !onlyStudies {
		return err
	}
	defer func() { err = errors.Join(err, closeDatabase(db)) }()
	if err := addSymbols(c, db, &r); err != nil {
		return err
	}
	s.symbols, r.Hold = r.Symbols, s.config.Hold
	r.Varied = c.StringSlice("param")
	r.Minutes = formerMinutes(c, s.name)
	s.config.Wallet, s.config.Signals = r.Wallet, r.Signals
	var read command.Fraction
	b, err := start(c, db, &r, s.memory, load.Hooks{Progress: read.Set})
	if err != nil {
		return err
	}
	warnOfMarkets(c.App.ErrWriter, b.Parts)
	s.config.Backtest, s.config.Parameters, err = b.Vary()
	if err != nil {
		return withAdvice(c, &r, b.Parts, err)
	}
	s.config.Distance = b.DistanceLimit()
	if err := s.config.Validate(); err != nil {
		return command.UsageErrorf(c, "%v", err)
	}
	studies, err := local.OpenOrCreateFile(c, studiesFile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, studies.Close()) }()
	defer command.PaceCollector()()
	markets, size, err := readMarkets(c, s, b, &read)
	if err != nil {
		return withAdvice(c, &r, b.Parts, err)
	}
	s.config.Memory = min(s.config.Memory, s.memory-size)
	o, err := runStudy(c, s, markets, studies)
	if err != nil {
		return withAdvice(c, &r, b.Parts, err)
	}
	o.Source, o.Wallet = settingsSource(&b.Parts[0]), r.Wallet
	o.hold = r.Hold
	o.data, o.generated, o.Gaps = sourceOf(c), b.Generated, b.Gaps
	o.candles = b.Parts[0].Source.Minutes > 0
	return cmp.Or(o.print(c, s.top), invalid("the result of the best settings", o.Flaws))
}

// readMarkets reads all trades into memory, and shows its progress. size is theirs in bytes. read is the fraction of the
// trades that has been read.
func readMarkets(c *cli.Context, s search, b *load.Backtest, read *command.Fraction) (markets []optimize.Market, size int64, err error) {
	var count atomic.Int64
	began := time.Now()
	defer command.ShowProgress(c, func() string {
		return fmt.Sprintf("%s: %d trades read, %s", s.symbol(), count.Load(), command.FormatProgress(began, read.Get()))
	})()
	markets, err = b.Markets(c.Context, s.memory, func(trades, bytes int64) {
		count.Store(trades)
		size = bytes
	})
	return markets, size, err
}

func allColumnsFlag() cli.Flag { return command.FullFlag("show all columns on a narrow terminal too") }

// csvFlag returns the flag for output as CSV.
func csvFlag() cli.Flag {
	return &cli.BoolFlag{Name: "csv", Usage: "print all trials as CSV", DisableDefaultText: true}
}

// sizeOf returns the value of a flag with a size in MiB or GiB, in bytes.
func sizeOf(c *cli.Context, flag string) (int64, error) {
	text := c.String(flag)
	for unit, shift := range map[string]int{"MiB": 20, "GiB": 30} {
		digits, found := strings.CutSuffix(text, unit)
		if !found {
			continue
		}
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil && n > 0 && n <= math.MaxInt64>>shift {
			return n << shift, nil
		}
	}
	return 0, command.UsageErrorf(c, "--%s %q: want a size such as 500MiB or 4GiB", flag, text)
}

// runStudy runs the trials of the search that the study does not have yet.
func runStudy(c *cli.Context, s search, markets []optimize.Market, studies *storage.DB) (*outcome, error) {
	windows, err := optimize.Windows(markets, s.config.Windows, s.config.Split)
	if err != nil {
		return nil, fmt.Errorf("%w: choose a longer period, or fewer windows with --walk-forward", err)
	}
	definition, err := optimize.Define(c.Context, s.config, markets, windows)
	if err != nil {
		return nil, err
	}
	s.name, err = chooseStudy(c, studies, s.name, definition)
	if err != nil {
		return nil, err
	}
	store, err := openStudy(c, studies, s, definition, exchange.MicrosOf(time.Now()))
	if err != nil {
		return nil, err
	}
	study, err := optimize.New(s.config, markets, definition.Windows, store)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	line := func() string { return progressLine(s, study.Progress(), began) }
	stop := command.ShowProgress(c, line)
	defer stop()
	report, err := study.Run(c.Context)
	stop()
	if err := store.flush(c.Context); err != nil {
		return nil, err
	}
	if err != nil {
		if done := study.Progress().Done; c.Context.Err() != nil && done > 0 {
			fmt.Fprintf(c.App.ErrWriter, "%s; run the command again to continue, or use hedgehog optimize show %s to see them\n", line(), s.name)
		}
		return nil, err
	}
	report.Warnings = slices.Insert(report.Warnings, 0, append(definition.Warnings(), optimize.Shortened(markets)...)...)
	return &outcome{
		Study: s.name, Symbol: s.symbol(), Trades: definition.AllTrades(), Kept: study.Progress().Kept, Choices: definition.Choices,
		Own: definition.Own, OnSignal: definition.Signals != "", Report: report,
	}, nil
}

// progressLine returns the progress of a study.
func progressLine(s search, p optimize.Progress, began time.Time) string {
	text := fmt.Sprintf("%s: %d of %d trials", s.symbol(), p.Done, p.Trials)
	if toMake := p.Trials - p.Kept; toMake > 0 {
		text += command.TimeLeft(began, float64(p.Done-p.Kept)/float64(toMake))
	}
	if p.Best != nil {
		var values []string
		for _, parameter := range s.config.Parameters {
			values = append(values, parameter.Name+" "+choices(s.config.Backtest.Definition.Choices()).format(&p.Best.Settings, parameter.Name, optimize.Format))
		}
		text += fmt.Sprintf("; best %s so far %s, with %s", s.config.Objective, scoreText(s.config.Objective, p.Best), strings.Join(values, ", "))
	}
	return text
}
