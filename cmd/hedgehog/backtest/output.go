package backtest

import (
	"bufio"
	"context"
	"io"
	"math"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/node/history/backtests/load"
)

// outputs are the paths of the files that a backtest writes, "" for none.
type outputs struct{ positions, orders, fills, html, svg, equity string }

func outputsOf(c *cli.Context) (outputs, error) {
	if c.Bool("json") && c.Bool("csv") {
		return outputs{}, command.UsageErrorf(c, "want --json or --csv, not both")
	}
	out := outputs{positions: c.String("positions"), orders: c.String("orders"), fills: c.String("fills"), html: c.String("html"), svg: c.String("svg")}
	out.equity = c.String("equity")
	named := make(map[string]string)
	for _, f := range []struct{ flag, path string }{
		{"positions", out.positions}, {"orders", out.orders}, {"fills", out.fills}, {"html", out.html}, {"svg", out.svg}, {"equity", out.equity},
	} {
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

// finished is a backtest that has ended.
type finished struct {
	backtest.Portfolio
	notes      []string // of the full reports, without the warnings
	passedOver []string // those of the notes that name unused candles
}

// write adds hooks for the files to the tasks of b, calls run, and returns its result. If anything fails or ctx is canceled,
// no file is created or changed. single selects the report of a single backtest.
func (o outputs) write(ctx context.Context, b *load.Backtest, single bool, run func() (finished, error)) (result finished, err error) {
	page, pictures := report.Page{Symbol: b.Tasks[0].Config.Symbol}, make([]report.Picture, len(b.Tasks))
	err = writeFiles([]string{o.orders, o.fills, o.positions, o.svg, o.html, o.equity}, func(w []io.Writer) error {
		orders, fills, positions, svg, html, equity := w[0], w[1], w[2], w[3], w[4], w[5]
		for i := range b.Tasks {
			c := &b.Tasks[i].Config
			var whose []string // columns that tell the tasks apart
			if len(b.Tasks) > 1 || b.Basket != nil {
				whose = []string{c.Symbol.Name, c.Settings.Strategy}
			}
			if o.orders != "" || o.svg != "" {
				c.Order = func(order exchange.Order) error {
					pictures[i].Add(order)
					return report.OrderLine(orders, order, whose...)
				}
			}
			if o.fills != "" {
				c.Fill = func(f exchange.Fill) error { return report.FillLine(fills, f, whose...) }
			}
		}
		if o.html != "" && single {
			c := &b.Tasks[0].Config
			c.Indicators = page.Indicators.Add
			c.Fill = func(f exchange.Fill) error {
				page.Marks.Add(f)
				return report.FillLine(fills, f)
			}
		}
		if result, err = run(); err != nil {
			return err
		}
		if o.positions != "" {
			if err := report.PositionsCSV(positions, result.Results); err != nil {
				return err
			}
		}
		if o.equity != "" {
			if err := report.EquityCSV(equity, result.DailyEquity()); err != nil {
				return err
			}
		}
		if o.svg != "" {
			for i := range pictures {
				pictures[i].Symbol, pictures[i].Result = b.Tasks[i].Config.Symbol, result.Results[i]
			}
			if err := report.StackSVG(svg, pictures); err != nil {
				return err
			}
		}
		notes := append(b.LimitNotes(), result.notes...)
		switch {
		case o.html == "":
			return nil
		case single:
			page.Result, page.Notes = result.Results[0], notes
			return report.HTML(ctx, html, page)
		default:
			return report.PortfolioHTML(ctx, html, result.Portfolio, append(notes, backtest.GroupedWarnings(result.Results)...))
		}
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
