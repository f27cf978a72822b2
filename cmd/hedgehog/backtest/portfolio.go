package backtest

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/shopspring/decimal"
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange"
)

// part is one of several backtests with the same wallet.
type part struct {
	src   *tradeSource
	setup setup
}

// openParts returns a part for each symbol with each strategy. The caller closes them, also after an error. s is the search
// that they are for, or nil.
func openParts(c *cli.Context, symbols, strategies []string, s *search) (parts []part, err error) {
	for i, symbol := range symbols {
		if slices.Contains(symbols[:i], symbol) {
			return parts, command.UsageErrorf(c, "%s is given twice", symbol)
		}
		files, memory, print := c.StringSlice("file"), int64(0), printFor(c, symbol)
		if s != nil {
			memory, print = s.memory, nil
		}
		if s == nil || len(symbols) > 1 {
			if files, err = filesOf(c, symbol); err != nil {
				return parts, err
			}
		}
		for n, name := range strategies {
			src, err := openTradesOf(c, symbol, files)
			if onlyStudies := s != nil && len(files) > 0 && errors.Is(err, command.ErrNoDatabase); err != nil && !onlyStudies {
				return parts, err
			}
			src.quiet = n > 0 // the notes are the same for all strategies of a symbol
			t, err := setupOf(c, src, strings.TrimSpace(name), memory, print)
			if parts = append(parts, part{src, t}); err != nil {
				return parts, err
			}
		}
	}
	return parts, nil
}

func closeParts(parts []part) (err error) {
	for _, p := range parts {
		err = errors.Join(err, p.src.Close())
	}
	return err
}

// printFor returns a function that prints the lines of a script that trades a symbol.
func printFor(c *cli.Context, symbol string) func(text string) {
	return func(text string) { fmt.Fprintln(c.App.ErrWriter, symbol+":", text) }
}

// runPortfolio runs a backtest of every symbol with every strategy. All of them share one wallet.
func runPortfolio(c *cli.Context, symbols []string, out outputs) (err error) {
	wallet, err := portfolioFlags(c, out)
	if err != nil {
		return err
	}
	parts, err := openParts(c, symbols, strings.Split(c.String("strategy"), ","), nil)
	defer func() { err = errors.Join(err, closeParts(parts)) }()
	if err != nil {
		return err
	}
	return reportPortfolio(c, out, parts, nil, func(tasks []backtest.Task) (backtest.Portfolio, error) {
		return backtest.RunPortfolio(c.Context, wallet, tasks)
	})
}

// reportPortfolio calls run with a task for each part, writes the files and prints the result. notes are added to those
// of the parts.
func reportPortfolio(c *cli.Context, out outputs, parts []part, notes []string, run func([]backtest.Task) (backtest.Portfolio, error)) error {
	var result backtest.Portfolio
	notes = append(portfolioNotes(parts), notes...)
	err := writeFiles([]string{out.positions, out.html}, func(w []io.Writer) (err error) {
		positions, page := w[0], w[1]
		if result, err = testPortfolio(c, parts, out.keepPositions(c), run); err != nil {
			return err
		}
		if i := slices.IndexFunc(result.Results, func(r backtest.Result) bool { return r.Warning != "" }); i >= 0 && result.Basket != nil {
			notes = append(notes, fmt.Sprintf("Warning for %s: %s.", result.Results[i].Symbol, result.Results[i].Warning))
		}
		if out.positions != "" {
			if err := report.PositionsCSV(positions, result.Results); err != nil {
				return err
			}
		}
		if out.html == "" {
			return nil
		}
		return report.PortfolioHTML(c.Context, page, result, notes)
	})
	if err != nil {
		return err
	}
	if c.Bool("json") && result.Basket != nil { // its parts print no notes of their own
		fmt.Fprintln(c.App.ErrWriter, strings.Join(notes, "\n"))
	}
	return command.Print(c, result, func(w io.Writer) { writePortfolio(w, result, notes, command.Zone(c)) })
}

// portfolioFlags returns the initial amount of the wallet, or 0 if it is unlimited. It returns an error if a
// flag works only with a single symbol and strategy.
func portfolioFlags(c *cli.Context, out outputs) (wallet decimal.Decimal, err error) {
	for _, f := range []struct {
		name string
		set  bool
	}{{"orders", out.orders != ""}, {"fills", out.fills != ""}, {"svg", out.svg != ""}, {"csv", c.Bool("csv")}, {"book", c.IsSet("book")}} {
		if f.set {
			return wallet, command.UsageErrorf(c, "--%s needs a single symbol and strategy, and no --wallet", f.name)
		}
	}
	if !c.IsSet("wallet") {
		return wallet, nil
	}
	if wallet, err = command.Decimal(c, "wallet", c.String("wallet")); err == nil && wallet.Sign() <= 0 {
		err = command.UsageErrorf(c, "--wallet %s: want an amount above 0", wallet)
	}
	return wallet, err
}

func testPortfolio(c *cli.Context, parts []part, keepPositions int, run func([]backtest.Task) (backtest.Portfolio, error)) (backtest.Portfolio, error) {
	began := time.Now()
	stop := command.ShowProgress(c, func() string {
		done := 0.0
		for _, p := range parts {
			done += p.src.done.Get() / float64(len(parts))
		}
		return "backtest: " + command.FormatProgress(began, done)
	})
	defer stop()
	tasks := make([]backtest.Task, len(parts))
	for i, p := range parts {
		p.setup.config.KeepPositions = keepPositions
		tasks[i] = backtest.Task{Config: p.setup.config, Trades: func(yield func([]exchange.Trade, error) bool) {
			for trades, err := range p.src.trades(c.Context) {
				if err != nil {
					err = p.src.withAdvice(c.Context, err)
				}
				if !yield(trades, err) {
					return
				}
			}
		}}
	}
	result, err := run(tasks)
	if err != nil && c.Context.Err() != nil {
		return result, errors.New("interrupted: nothing was written, start again")
	}
	return result, err
}

// portfolioNotes returns the notes on all parts, each once.
func portfolioNotes(parts []part) []string {
	var notes []string
	for _, p := range parts {
		for _, note := range p.setup.notes() {
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}

func writePortfolio(w io.Writer, p backtest.Portfolio, notes []string, zone *time.Location) {
	fmt.Fprintf(w, "%s from %s to %s\n\n", report.PortfolioTitle(p), command.FormatTime(p.From, zone), command.FormatTime(p.To, zone))
	_ = report.Plot(w, p.Curve, p.To) // Flush returns the error
	fmt.Fprintln(w)
	writeTable(w, report.PortfolioTable(p))
	fmt.Fprintln(w)
	writeFigures(w, report.PortfolioFigures(p, zone))
	writeMonths(w, p.Months, p.Asset)
	for _, note := range notes {
		fmt.Fprintln(w, note)
	}
	writePositions(w, report.Positions(p.Results, textPositions, p.Asset, zone), p.Cycles)
}
