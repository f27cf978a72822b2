package data

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/imports"
	"hedgehog/storage"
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
			"data fill downloads. A gap between candles can be a period without trades.\n\n" +
			"For a running node of a cluster, a second table shows which nodes have a copy of each range.\n" +
			"--copies shows only that, also as JSON. Examples:\n\n" +
			"  hedgehog data list XRPETH\n" +
			"  hedgehog data list --copies --json",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "copies", Usage: "show only which nodes have which ranges; needs a running node", DisableDefaultText: true},
			sourceNodeFlag(), command.TokenFlag(), local.DataDirFlag(), command.TimezoneFlag(), command.JSONFlag(),
		},
		Action: func(c *cli.Context) error {
			symbol, err := command.OptionalSymbol(c)
			if err != nil {
				return err
			}
			if !local.UsesNode(c) {
				return listDirectory(c, symbol)
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			if c.Bool("copies") {
				return listCopies(c, node, symbol, "")
			}
			return listNode(c, node, symbol)
		},
	}
}

// copiesTitle precedes the copies if they follow the stored history.
const copiesTitle = "\ncopies in the cluster:\n"

// listNode prints the history that a running node has stored, and the copies in its cluster.
func listNode(c *cli.Context, node *api.Client, symbol string) error {
	stored, err := node.StoredRanges(c.Context, symbol)
	if err != nil {
		return err
	}
	coverage, err := askCopies(c, node, symbol)
	if err != nil {
		return err
	}
	document := struct {
		api.ClusterCoverage
		Stored []api.StoredRange `json:"stored"`
	}{coverage, stored}
	err = command.Print(c, document, func(w io.Writer) { writeRanges(w, stored, command.Zone(c)) })
	if err != nil || c.Bool("json") || len(coverage.Ranges) == 0 {
		return err
	}
	return printCopies(c, coverage, copiesTitle)
}

// listDirectory prints the history in the data directory, and the copies in its cluster.
func listDirectory(c *cli.Context, symbol string) (err error) {
	db, err := local.OpenDatabaseToRead(c)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	cluster, err := local.OpenCluster(c, db)
	switch {
	case err != nil:
		return err
	case c.Bool("copies") && cluster.Offline != nil:
		return fmt.Errorf("--copies: %w", cluster.Offline)
	case c.Bool("copies"):
		return listCopies(c, cluster.Node, symbol, "")
	}
	ranges, err := ranges(c, db, cluster.Node, symbol)
	if err != nil {
		return err
	}
	if err := command.Print(c, ranges, func(w io.Writer) { writeRanges(w, ranges, command.Zone(c)) }); err != nil || len(cluster.Others) == 0 {
		return err
	}
	if cluster.Offline == nil && !c.Bool("json") {
		cluster.Offline = listCopies(c, cluster.Node, symbol, copiesTitle)
	}
	if cluster.Offline != nil {
		command.Warn(c, cluster.Unasked())
	}
	return nil
}

// listCopies prints which nodes have which ranges, after a title.
func listCopies(c *cli.Context, node *api.Client, symbol, title string) error {
	coverage, err := askCopies(c, node, symbol)
	if err != nil {
		return err
	}
	return printCopies(c, coverage, title)
}

// askCopies returns which nodes have which ranges, and warns of nodes that do not say.
func askCopies(c *cli.Context, node *api.Client, symbol string) (api.ClusterCoverage, error) {
	coverage, err := node.Coverage(c.Context, symbol)
	if len(coverage.Silent) > 0 {
		silent := strings.Join(coverage.Silent, ", ")
		command.Warn(c, fmt.Sprintf("the copies on %s are not listed: a node must be running to report them", silent))
	}
	return coverage, err
}

func printCopies(c *cli.Context, coverage api.ClusterCoverage, title string) error {
	bound := func(t exchange.Micros) string {
		if t == 0 {
			return "-"
		}
		return command.FormatTime(t, command.Zone(c))
	}
	return command.Print(c, coverage, func(w io.Writer) {
		_, _ = fmt.Fprint(w, title)
		command.UseLayout(w, command.Layout{Minor: []string{"IDS", "COPIES"}, Text: []string{"FROM", "TO", "NODES"}})
		command.Row(w, "SYMBOL", "KIND", "COUNT", "FROM", "TO", "IDS", "COPIES", "NODES")
		for _, r := range coverage.Ranges {
			command.Row(w, r.Symbol, kindText(r.Kind, r.Minutes), r.Count, bound(r.FromUS), bound(r.ToUS), idsText(r.FirstID, r.LastID),
				len(r.Nodes), cmp.Or(strings.Join(r.Nodes, ", "), "missing"))
		}
	})
}

// ranges returns the stored history of the symbol, or of all symbols if it is empty.
func ranges(c *cli.Context, db *storage.DB, node *api.Client, symbol string) ([]api.StoredRange, error) {
	began, done := time.Now(), new(command.Fraction)
	stop := command.ShowProgress(c, func() string { return "reading the stored history: " + command.FormatProgress(began, done.Get()) })
	defer stop()
	return imports.Store{DB: db.Market}.StoredRanges(c.Context, symbol, func(next string, fraction float64) {
		done.Set(fraction)
		if node != nil { // the query makes a running node write its buffered trades
			if _, err := node.History(c.Context, next); err != nil {
				node = nil // the file is at most five seconds behind
			}
		}
	})
}

func writeRanges(w io.Writer, ranges []api.StoredRange, zone *time.Location) {
	if len(ranges) == 0 {
		fmt.Fprintln(w, "no history stored; to get some: hedgehog data download SYMBOL --from DATE")
		return
	}
	command.UseLayout(w, command.Layout{Minor: []string{"IDS"}, Text: []string{"KIND", "FROM", "TO"}})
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
