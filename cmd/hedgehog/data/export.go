package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/export"
	"hedgehog/node/api"
	"hedgehog/node/exports"
	"hedgehog/storage"
)

func exportCommand() *cli.Command {
	return &cli.Command{
		Name:      "export",
		Usage:     "export history as CSV or Parquet",
		ArgsUsage: "KIND [SYMBOL]",
		Description: "The kinds are " + strings.Join(exports.Kinds, ", ") + "; equity has the finished positions\n" +
			"with their cumulative profit. Without a symbol all symbols are exported. The file is created\n" +
			"only when it is complete. Parquet files have exact DECIMAL columns and times in microseconds\n" +
			"UTC.\n\n" +
			"The formats koinly and cointracking are for these tax programs, and name each fill's strategy. No file\n" +
			"has been imported into either program yet, so check the balances that they show. Examples:\n\n" +
			"  hedgehog data export fills --format koinly --from 2026-01-01 --to 2027-01-01 --output koinly.csv\n" +
			"  hedgehog data export trades XRPUSDT --from 2026-01-01 --output trades.parquet\n" +
			"  hedgehog data export equity --output - | head",
		Flags: slices.Concat(command.PeriodFlags(), []cli.Flag{
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write to `FILE`, or - for standard output (CSV only)"},
			&cli.StringFlag{Name: "format", Usage: "write as `FORMAT` csv or parquet; fills also as koinly or cointracking", DefaultText: "by the extension of FILE, otherwise csv"},
			&cli.BoolFlag{Name: "force", Usage: "overwrite FILE if it exists", DisableDefaultText: true},
			&cli.IntFlag{Name: "minutes", Usage: "only candles of `LENGTH` 1, 5, 15, 60, 240 or 1440 minutes", DefaultText: "all lengths"},
			local.DataDirFlag(), command.TimezoneFlag(), command.JSONFlag(),
		}),
		Action: func(c *cli.Context) error {
			order, err := exportOf(c)
			if err != nil {
				return err
			}
			db, err := local.OpenDatabaseToRead(c)
			if err != nil {
				return err
			}
			return errors.Join(writeExport(c, db, order), db.Close())
		},
	}
}

// exportRequest is the export that a command line asks for, and its output with --json.
type exportRequest struct {
	Kind   string        `json:"kind"`
	Symbol string        `json:"symbol,omitempty"` // empty for all
	Format export.Format `json:"format"`
	File   string        `json:"file"` // - for the standard output
	Rows   int64         `json:"rows"` // exported ones

	query   api.ExportQuery
	replace bool
}

func exportOf(c *cli.Context) (exportRequest, error) {
	order := exportRequest{Kind: strings.ToLower(c.Args().First()), File: c.String("output"), replace: c.Bool("force")}
	switch {
	case !slices.Contains(exports.Kinds, order.Kind):
		return order, command.UsageErrorf(c, "%q: want one of the kinds %s", c.Args().First(), strings.Join(exports.Kinds, ", "))
	case c.NArg() > 2:
		return order, command.UsageErrorf(c, "want a kind and at most one symbol, not %d arguments", c.NArg())
	case c.NArg() == 2:
		var err error
		if order.Symbol, err = command.Symbol(c, c.Args().Get(1)); err != nil {
			return order, err
		}
	}
	if order.File == "" {
		return order, command.UsageErrorf(c, "no output given: use --output FILE, or --output - for standard output")
	}
	var err error
	if order.Format, err = formatOf(c, order.File); err != nil {
		return order, err
	}
	if order.File == "-" && (order.Format == export.Parquet || c.Bool("json")) {
		return order, command.UsageErrorf(c, "--output - is for CSV without --json: write to a file instead")
	}
	from, to, err := command.Period(c)
	if err != nil {
		return order, err
	}
	order.query = api.ExportQuery{Kind: order.Kind, Symbol: order.Symbol, FromUS: from, ToUS: to, Minutes: c.Int("minutes"), Format: string(order.Format)}
	if err := exports.Check(order.query); err != nil {
		return order, command.UsageErrorf(c, "--%v", err)
	}
	return order, nil
}

func formatOf(c *cli.Context, file string) (export.Format, error) {
	name := c.String("format")
	if name == "" && strings.EqualFold(filepath.Ext(file), ".parquet") {
		return export.Parquet, nil
	}
	f, err := export.ParseFormat(cmp.Or(name, string(export.CSV)))
	if err != nil {
		return "", command.UsageErrorf(c, "--%v", err)
	}
	return f, nil
}

// writeExport exports the rows and prints how many there were.
func writeExport(c *cli.Context, db *storage.DB, order exportRequest) error {
	table, warnings, err := exports.Table(c.Context, db, order.query)
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		fmt.Fprintln(c.App.ErrWriter, "warning:", warning)
	}
	var rows atomic.Int64
	stop := command.ShowProgress(c, func() string { return fmt.Sprintf("%d %s exported", rows.Load(), rowsName(order.Kind)) })
	if order.File == "-" {
		_, err = table.Write(c.Context, c.App.Writer, order.Format, rows.Store)
	} else {
		err = table.WriteFile(c.Context, order.File, order.replace, order.Format, rows.Store)
	}
	stop()
	order.Rows = rows.Load()
	switch {
	case errors.Is(err, context.Canceled) && c.Context.Err() != nil:
		return fmt.Errorf("interrupted after %d %s: the output is incomplete, start again", order.Rows, rowsName(order.Kind))
	case errors.Is(err, export.ErrExists):
		return fmt.Errorf("%w: choose another with --output, or overwrite it with --force", err)
	case err != nil:
		return err
	}
	if order.Rows == 0 {
		fmt.Fprintf(c.App.ErrWriter, "warning: there are no such %s; hedgehog data list shows what is stored\n", rowsName(order.Kind))
	}
	if order.File == "-" {
		return nil
	}
	return command.Print(c, order, func(w io.Writer) {
		fmt.Fprintf(w, "%d %s exported to %s\n", order.Rows, rowsName(order.Kind), order.File)
	})
}

// rowsName returns the name of the rows of a kind.
func rowsName(kind string) string {
	switch kind {
	case "equity":
		return "finished positions"
	case "aggtrades":
		return "aggregate trades"
	default:
		return kind
	}
}
