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
	notes []string
}

// write adds hooks for the files to the tasks, calls run, and returns its result. If anything fails or ctx is canceled, no
// file is created or changed.
func (o outputs) write(ctx context.Context, tasks []backtest.Task, single bool, run func() (finished, error)) (result finished, err error) {
	first := &tasks[0].Config
	page, picture := report.Page{Symbol: first.Symbol}, report.Picture{Symbol: first.Symbol}
	err = writeFiles([]string{o.orders, o.fills, o.positions, o.svg, o.html}, func(w []io.Writer) error {
		orders, fills, positions, svg, html := w[0], w[1], w[2], w[3], w[4]
		if o.orders != "" || o.svg != "" {
			first.Order = func(order exchange.Order) error {
				picture.Add(order)
				return report.OrderLine(orders, order)
			}
		}
		if o.fills != "" || o.html != "" && single {
			first.Fill = func(f exchange.Fill) error {
				page.Marks.Add(f)
				return report.FillLine(fills, f)
			}
		}
		if o.html != "" && single {
			first.Indicators = page.Indicators.Add
		}
		if result, err = run(); err != nil {
			return err
		}
		if o.positions != "" {
			if err := report.PositionsCSV(positions, result.Results); err != nil {
				return err
			}
		}
		if picture.Result = result.Results[0]; o.svg != "" {
			if err := picture.SVG(svg); err != nil {
				return err
			}
		}
		switch {
		case o.html == "":
			return nil
		case single:
			page.Result, page.Notes = result.Results[0], result.notes
			return report.HTML(ctx, html, page)
		default:
			return report.PortfolioHTML(ctx, html, result.Portfolio, result.notes)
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
