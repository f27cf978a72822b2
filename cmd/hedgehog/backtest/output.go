package backtest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/data/export"
	"hedgehog/exchange"
)

// outputs are the paths of the files that a backtest writes, "" for none.
type outputs struct{ positions, orders, fills, html, svg string }

func outputsOf(c *cli.Context) (outputs, error) {
	if c.Bool("json") && c.Bool("csv") {
		return outputs{}, command.UsageErrorf(c, "want --json or --csv, not both")
	}
	out := outputs{positions: c.String("positions"), orders: c.String("orders"), fills: c.String("fills"), html: c.String("html"), svg: c.String("svg")}
	named := make(map[string]string)
	for _, f := range []struct{ flag, path string }{{"positions", out.positions}, {"orders", out.orders}, {"fills", out.fills}, {"html", out.html}, {"svg", out.svg}} {
		if c.IsSet(f.flag) && f.path == "" {
			return outputs{}, command.UsageErrorf(c, "--%s %q: want a file", f.flag, "")
		}
		if other, twice := named[f.path]; twice && f.path != "" {
			return outputs{}, command.UsageErrorf(c, "--%s and --%s: want two files, not %s for both", other, f.flag, f.path)
		}
		named[f.path] = f.flag
	}
	return out, nil
}

// textPositions is the number of closed positions that the text lists.
const textPositions = 10

// keepPositions returns how many closed positions the files and the printed result need.
func (o outputs) keepPositions(c *cli.Context) int {
	switch {
	case o.positions != "" || c.Bool("json"):
		return math.MaxInt
	case o.html != "":
		return report.MaxPositions
	default:
		return textPositions
	}
}

// write calls run with a configuration that writes the files, and returns its result. If
// anything fails or ctx is canceled, no file is created or changed.
func (o outputs) write(ctx context.Context, t setup, run func(backtest.Config) (backtest.Result, error)) (result backtest.Result, err error) {
	var marks report.Marks
	var indicators report.Indicators
	picture := report.Picture{Symbol: t.config.Symbol}
	err = writeFiles([]string{o.orders, o.fills, o.positions, o.svg, o.html}, func(w []io.Writer) error {
		orders, fills, positions, svg, page := w[0], w[1], w[2], w[3], w[4]
		if o.orders != "" || o.svg != "" {
			t.config.Order = func(order exchange.Order) error {
				picture.Add(order)
				return report.OrderLine(orders, order)
			}
		}
		if o.fills != "" || o.html != "" {
			t.config.Fill = func(f exchange.Fill) error {
				marks.Add(f)
				return report.FillLine(fills, f)
			}
		}
		if o.html != "" {
			t.config.Indicators = indicators.Add
		}
		if result, err = run(t.config); err != nil {
			return err
		}
		if o.positions != "" {
			if err := report.PositionsCSV(positions, []backtest.Result{result}); err != nil {
				return err
			}
		}
		if picture.Result = result; o.svg != "" {
			if err := picture.SVG(svg); err != nil {
				return err
			}
		}
		if o.html == "" {
			return nil
		}
		return report.HTML(ctx, page, report.Page{Result: result, Symbol: t.config.Symbol, Marks: marks, Indicators: indicators, Notes: t.notes()})
	})
	return result, err
}

// writeFiles is writeFile for several files. write gets a writer for each path.
func writeFiles(paths []string, write func([]io.Writer) error) error {
	if len(paths) == 0 {
		return write(nil)
	}
	return writeFile(paths[0], func(first io.Writer) error {
		return writeFiles(paths[1:], func(others []io.Writer) error { return write(append([]io.Writer{first}, others...)) })
	})
}

// writeFile creates the file at path with what write writes, atomically. Without a path it
// discards the output.
func writeFile(path string, write func(io.Writer) error) error {
	if path == "" {
		return write(io.Discard)
	}
	return export.ToFile(path, true, func(w io.Writer) error {
		b := bufio.NewWriter(w)
		if err := write(b); err != nil {
			return err
		}
		return b.Flush()
	})
}

// notes describes the configuration in sentences for the reader of the result.
func (t setup) notes() []string {
	c := t.config
	notes := []string{"Settings: " + t.settingsSource + "."}
	if t.rulesSource != "" {
		notes = append(notes, fmt.Sprintf("Rules of %s: %s; tick %s, step %s.", c.Symbol.Name, t.rulesSource, c.Symbol.Filters.TickSize, c.Symbol.Filters.StepSize))
	}
	if t.aggregate {
		notes = append(notes, "The trades are aggregate trades: what one order took at one price counts as one.")
	}
	if t.warning != "" {
		notes = append(notes, t.warning)
	}
	if c.PartialFills {
		notes = append(notes, "The fills that a trade causes are together no larger than it.")
	}
	if c.Latency > 0 {
		notes = append(notes, fmt.Sprintf("An order reaches the exchange after %s.", c.Latency))
	}
	return notes
}

// printResult prints the result in the format that the flags select.
func printResult(c *cli.Context, t setup, r backtest.Result) error {
	if c.Bool("csv") {
		return report.CSV(c.App.Writer, r)
	}
	return command.Print(c, r, func(w io.Writer) { writeResult(w, t, r, command.Zone(c)) })
}

func writeResult(w io.Writer, t setup, r backtest.Result, zone *time.Location) {
	fmt.Fprintf(w, "%s from %s to %s\n\n", r.Symbol, command.FormatTime(r.From, zone), command.FormatTime(r.To, zone))
	_ = report.Plot(w, r.Curve, r.To) // Flush returns the error
	fmt.Fprintln(w)
	quote := t.config.Symbol.QuoteAsset
	writeFigures(w, report.Figures(r, t.config.Symbol, zone))
	writeMonths(w, r.Months, quote)
	writeFigures(w, report.Settings(r, t.config.Symbol))
	for _, note := range t.notes() {
		fmt.Fprintln(w, note)
	}
	writePositions(w, report.Positions([]backtest.Result{r}, textPositions, quote, zone), r.Cycles)
	if len(r.Open) == 0 {
		return
	}
	fmt.Fprintln(w)
	command.Row(w, "OPEN SINCE", "HELD", "BOUGHT AT", "SELL AT", "COST", "WORTH", "PROFIT "+quote)
	for _, o := range r.Open {
		sell := "-"
		if o.SellPrice != nil {
			sell = o.SellPrice.String()
		}
		command.Row(w, command.FormatTime(o.Since, zone), o.Quantity, o.BuyPrice.Round(exchange.UnitPlaces), sell, o.Cost.Round(exchange.UnitPlaces), o.Value.Round(exchange.UnitPlaces), o.Profit.Round(exchange.UnitPlaces))
	}
}

// writePositions writes the table of the latest closed positions, of which there are cycles in all.
func writePositions(w io.Writer, t report.Table, cycles int) {
	switch {
	case cycles == 0:
		return
	case len(t.Rows) < cycles:
		fmt.Fprintf(w, "\nThe latest %d of %d closed positions; --positions FILE writes all:\n", len(t.Rows), cycles)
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
func writeMonths(w io.Writer, months []backtest.Month, quote string) {
	if len(months) < 2 {
		return
	}
	command.Row(w, "MONTH", "CYCLES", "PROFIT "+quote)
	for _, m := range months {
		command.Row(w, m.Month, m.Cycles, m.Profit.Round(exchange.UnitPlaces))
	}
	fmt.Fprintln(w)
}
