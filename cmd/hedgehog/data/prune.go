package data

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

func pruneCommand() *cli.Command {
	return &cli.Command{
		Name:      "prune",
		Usage:     "delete old history",
		ArgsUsage: "[SYMBOL]",
		Description: "It deletes trades and aggregate trades older than --keep or --before, of a symbol or of all\n" +
			"symbols, without asking; try --dry-run first. The newest trade and candles are always kept, so\n" +
			"that collecting can continue from it. The database file does not shrink, but its free space\n" +
			"is used again. Other nodes of a cluster keep their copies, and an export or backtest of the\n" +
			"period fetches them again. Examples:\n\n" +
			"  hedgehog data prune --keep 90d --dry-run\n" +
			"  hedgehog data prune XRPETH --before 2019-10-01",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "delete data older than `TIME`, such as 90d or 12h"},
			&cli.StringFlag{Name: "before", Usage: "delete data from before `TIME`: a date, a time such as 2019-10-11T08:30, or an age such as 7d"},
			&cli.BoolFlag{Name: "candles", Usage: "delete candles and funding rates too", DisableDefaultText: true},
			&cli.BoolFlag{Name: "dry-run", Usage: "show what would be deleted, and delete nothing", DisableDefaultText: true},
			local.WritableDataDirFlag(), command.TimezoneFlag(), command.JSONFlag(),
		},
		Action: func(c *cli.Context) (err error) {
			symbol, err := command.OptionalSymbol(c)
			if err != nil {
				return err
			}
			options := market.PruneOptions{Candles: c.Bool("candles"), DryRun: c.Bool("dry-run")}
			if options.Before, err = before(c, time.Now()); err != nil {
				return err
			}
			db, err := local.OpenDatabase(c)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, db.Close()) }()
			return prune(c, db, symbol, options)
		},
	}
}

// before returns the time before which history is deleted.
func before(c *cli.Context, now time.Time) (exchange.Micros, error) {
	switch keep, before := c.IsSet("keep"), c.IsSet("before"); {
	case keep == before:
		return 0, command.UsageErrorf(c, "want either --keep or --before")
	case before:
		return command.Time(c, "before")
	}
	age, ok := command.ParseAge(c.String("keep"))
	if !ok {
		return 0, command.UsageErrorf(c, "--keep %q: want a time such as 90d or 12h, more than 0", c.String("keep"))
	}
	return exchange.MicrosOf(now.Add(-age)), nil
}

func prune(c *cli.Context, db *storage.DB, symbol string, options market.PruneOptions) error {
	symbols := []string{symbol}
	if symbol == "" {
		var err error
		if symbols, err = db.Market.HistorySymbols(c.Context); err != nil {
			return err
		}
	}
	var deleted atomic.Int64
	options.Deleted = func(rows int64) { deleted.Add(rows) }
	line := func() string { return fmt.Sprintf("%d rows deleted", deleted.Load()) }
	stop := command.ShowProgress(c, line)
	defer stop()
	all := []market.Pruned{}
	for _, symbol := range symbols {
		pruned, err := db.Market.Prune(c.Context, symbol, options)
		if err != nil && c.Context.Err() != nil {
			stop()
			fmt.Fprintf(c.App.ErrWriter, "%s, oldest first; run the command again to continue\n", line())
		}
		if err != nil {
			return err
		}
		all = append(all, pruned...)
	}
	stop()
	return command.Print(c, all, func(w io.Writer) { writePruned(w, all, options, command.Zone(c)) })
}

func writePruned(w io.Writer, all []market.Pruned, options market.PruneOptions, zone *time.Location) {
	done := "deleted rows"
	if options.DryRun {
		done = "dry run, would delete rows"
	}
	if len(all) == 0 {
		fmt.Fprintf(w, "nothing is older than %s\n", command.FormatTime(options.Before, zone))
		return
	}
	fmt.Fprintf(w, "%s older than %s:\n", done, command.FormatTime(options.Before, zone))
	command.Row(w, "SYMBOL", "KIND", "ROWS", "FROM")
	for _, r := range all {
		command.Row(w, r.Symbol, kindText(r.Kind, r.Minutes), r.Rows, command.FormatTime(r.From, zone))
	}
}
