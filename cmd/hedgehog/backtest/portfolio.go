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

// runPortfolio runs a backtest of every symbol with every strategy. All of them share one wallet.
func runPortfolio(c *cli.Context, symbols []string, out outputs) (err error) {
	wallet, err := portfolioFlags(c, out)
	if err != nil {
		return err
	}
	var parts []part
	defer func() {
		for _, p := range parts {
			err = errors.Join(err, p.src.Close())
		}
	}()
	strategies := strings.Split(c.String("strategy"), ",")
	for i, symbol := range symbols {
		if slices.Contains(symbols[:i], symbol) {
			return command.UsageErrorf(c, "%s is given twice", symbol)
		}
		files, err := filesOf(c, symbol)
		if err != nil {
			return err
		}
		for n, strategy := range strategies {
			src, err := openTradesOf(c, symbol, files)
			if err != nil {
				return err
			}
			src.quiet = n > 0 // the notes are the same for all strategies of a symbol
			p := part{src: src}
			parts = append(parts, p)
			if c.IsSet("strategy") {
				if err := c.Set("strategy", strings.TrimSpace(strategy)); err != nil {
					return err
				}
			}
			p.setup, err = setupOf(c, src, 0, func(text string) { fmt.Fprintln(c.App.ErrWriter, symbol+":", text) })
			if err != nil {
				return err
			}
			p.setup.config.KeepPositions = out.keepPositions(c)
			parts[len(parts)-1] = p
		}
	}
	var result backtest.Portfolio
	err = writeFiles([]string{out.positions, out.html}, func(w []io.Writer) error {
		positions, page := w[0], w[1]
		if result, err = testPortfolio(c, wallet, parts); err != nil {
			return err
		}
		if out.positions != "" {
			if err := report.PositionsCSV(positions, result.Results); err != nil {
				return err
			}
		}
		if out.html == "" {
			return nil
		}
		return report.PortfolioHTML(c.Context, page, result, portfolioNotes(parts))
	})
	if err != nil {
		return err
	}
	return command.Print(c, result, func(w io.Writer) { writePortfolio(w, result, portfolioNotes(parts), command.Zone(c)) })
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

func testPortfolio(c *cli.Context, wallet decimal.Decimal, parts []part) (backtest.Portfolio, error) {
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
	result, err := backtest.RunPortfolio(c.Context, wallet, tasks)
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
