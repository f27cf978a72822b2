package backtest

import (
	"fmt"
	"io"
	"strings"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange"
)

// textPositions is the number of closed positions that the text lists.
const textPositions = 10

// writeFlaws writes what makes a result meaningless. It comes before everything else.
func writeFlaws(w io.Writer, flaws []backtest.Flaw) {
	if len(flaws) == 0 {
		return
	}
	fmt.Fprintln(w, "This result is invalid:")
	for _, f := range flaws {
		fmt.Fprintf(w, "- %s\n", f.Message)
	}
	fmt.Fprintln(w)
}

func writePortfolio(w io.Writer, p backtest.Portfolio, notes []string, zone *time.Location) {
	writeFlaws(w, p.Flaws)
	fmt.Fprintf(w, "%s from %s to %s\n\n", report.PortfolioTitle(p), command.FormatTime(p.From, zone), command.FormatTime(p.To, zone))
	_ = report.Plot(w, p.Curve, p.To, command.Width(w)) // Flush returns the error
	fmt.Fprintln(w)
	writeTable(w, report.PortfolioTable(p))
	fmt.Fprintln(w)
	writeFigures(w, report.PortfolioFigures(p, zone))
	writeMonths(w, p.MonthlyProfits, p.Asset)
	for _, note := range notes {
		fmt.Fprintln(w, note)
	}
	writePositions(w, report.Positions(p.Results, textPositions, p.Asset, zone), p.Cycles)
}

func writeResult(w io.Writer, r backtest.Result, symbol exchange.Symbol, notes []string, zone *time.Location) {
	writeFlaws(w, r.Flaws)
	fmt.Fprintf(w, "%s from %s to %s\n\n", r.Symbol, command.FormatTime(r.From, zone), command.FormatTime(r.To, zone))
	_ = report.Plot(w, r.Curve, r.To, command.Width(w)) // Flush returns the error
	fmt.Fprintln(w)
	quote := symbol.QuoteAsset
	writeFigures(w, report.Figures(r, symbol, zone))
	writeMonths(w, r.MonthlyProfits, quote)
	writeFigures(w, report.Settings(r, symbol))
	for _, note := range notes {
		fmt.Fprintln(w, note)
	}
	writePositions(w, report.Positions([]backtest.Result{r}, textPositions, quote, zone), r.Cycles)
	if len(r.Open) == 0 {
		return
	}
	fmt.Fprintln(w)
	writeTable(w, report.OpenPositions(&r, quote, zone))
}

// writePositions writes the table of the latest closed positions, and how many there are in all.
func writePositions(w io.Writer, t report.Table, all int) {
	switch {
	case all == 0:
		return
	case len(t.Rows) < all:
		fmt.Fprintf(w, "\nThe latest %d of %d closed positions; --positions FILE writes all:\n", len(t.Rows), all)
	default:
		fmt.Fprint(w, "\nClosed positions:\n")
	}
	writeTable(w, t)
}

func writeTable(w io.Writer, t report.Table) {
	fmt.Fprintln(w, strings.ToUpper(strings.Join(t.Columns, "\t")))
	for _, row := range t.Rows {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
}

func writeFigures(w io.Writer, figures []report.Figure) {
	for _, f := range figures {
		fmt.Fprintln(w, strings.TrimRight(strings.Join([]string{f.Name, f.Value, f.Share, f.Note}, "\t"), "\t"))
	}
	fmt.Fprintln(w)
}

// writeMonths writes the profit of each month, if there are several.
func writeMonths(w io.Writer, months []backtest.MonthlyProfit, quote string) {
	if len(months) < 2 {
		return
	}
	writeTable(w, report.Months(months, quote))
	fmt.Fprintln(w)
}
