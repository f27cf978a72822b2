package data

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

// maxHoles is the number of gaps that the text output lists. JSON has more.
const maxHoles = 10

func listCommand() *cli.Command {
	return &cli.Command{
		Name:      "list",
		Usage:     "show the stored history",
		ArgsUsage: "[SYMBOL]",
		Description: "The trades, aggregate trades and candles of a symbol, or of all symbols: how many, the\n" +
			"period, and gaps. A gap in the ids of trades means that trades are missing, which hedgehog\n" +
			"data fill downloads. A gap between candles can be a period without trades. Example:\n\n" +
			"  hedgehog data list XRPETH",
		Flags: []cli.Flag{local.DataDirFlag(), command.TimezoneFlag(), command.JSONFlag()},
		Action: func(c *cli.Context) (err error) {
			symbol, err := command.OptionalSymbol(c)
			if err != nil {
				return err
			}
			db, err := local.OpenDatabaseToRead(c)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, db.Close()) }()
			ranges, err := ranges(c, db, symbol)
			if err != nil {
				return err
			}
			return command.Print(c, ranges, func(w io.Writer) { writeRanges(w, ranges, command.Zone(c)) })
		},
	}
}

// ranges returns the stored history of the symbol, or of all symbols if it is empty.
func ranges(c *cli.Context, db *storage.DB, symbol string) ([]market.Range, error) {
	symbols := []string{symbol}
	if symbol == "" {
		var err error
		if symbols, err = db.Market.HistorySymbols(c.Context); err != nil {
			return nil, err
		}
	}
	began, done := time.Now(), new(command.Fraction)
	stop := command.ShowProgress(c, func() string { return "reading the stored history: " + command.FormatProgress(began, done.Get()) })
	defer stop()
	all := []market.Range{}
	for i, symbol := range symbols {
		done.Set(float64(i) / float64(len(symbols)))
		ranges, err := db.Market.Ranges(c.Context, symbol)
		if err != nil {
			return nil, err
		}
		all = append(all, ranges...)
	}
	return all, nil
}

func writeRanges(w io.Writer, ranges []market.Range, zone *time.Location) {
	if len(ranges) == 0 {
		fmt.Fprintln(w, "no history stored; to get some: hedgehog data download SYMBOL --from DATE")
		return
	}
	command.Row(w, "SYMBOL", "KIND", "COUNT", "FROM", "TO", "IDS", "MISSING", "GAPS")
	for _, r := range ranges {
		command.Row(w, r.Symbol, kindText(r.Kind, r.Minutes), r.Count, command.FormatTime(r.FirstTime, zone), command.FormatTime(r.LastTime, zone), idsText(r.FirstID, r.LastID), r.Missing, r.HoleCount)
	}
	for _, r := range ranges {
		if r.HoleCount == 0 {
			continue
		}
		fmt.Fprintf(w, "\ngaps in the %s of %s:\n", kindText(r.Kind, r.Minutes), r.Symbol)
		command.Row(w, "MISSING", "BETWEEN", "AND", "IDS")
		for _, h := range r.Holes[:min(maxHoles, len(r.Holes))] {
			command.Row(w, h.Missing, command.FormatTime(h.After, zone), command.FormatTime(h.Before, zone), idsText(h.FirstID, h.LastID))
		}
		if more := r.HoleCount - maxHoles; more > 0 {
			fmt.Fprintf(w, "and %d more\n", more)
		}
	}
}

// kindText formats a kind of history.
func kindText(kind string, minutes int) string {
	if minutes == 0 {
		return kind
	}
	return fmt.Sprintf("%s %dm", kind, minutes)
}

func idsText(first, last int64) string {
	switch {
	case first == 0 && last == 0:
		return "-"
	case first == last:
		return fmt.Sprint(first)
	default:
		return fmt.Sprintf("%d-%d", first, last)
	}
}
