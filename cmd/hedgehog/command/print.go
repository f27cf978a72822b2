package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// Print prints the document as JSON if --json is set. Otherwise it prints what text
// writes, with the cells of tables aligned; see Row. On a terminal, tables are fitted to its width; see Layout and FullFlag.
func Print(c *cli.Context, document any, text func(io.Writer)) error {
	hasFull := c.Command != nil && slices.ContainsFunc(c.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == "full" })
	if hasFull {
		return write(c.App.Writer, c.Bool("json"), document, text, hiding{off: c.Bool("full"), remedy: "--full"})
	}
	return Write(c.App.Writer, c.Bool("json"), document, text)
}

// FullFlag returns the flag with which Print hides no column on a terminal.
func FullFlag(usage string) cli.Flag {
	return &cli.BoolFlag{Name: "full", Usage: usage, DisableDefaultText: true}
}

// Write is Print with the output and the format as arguments.
func Write(out io.Writer, asJSON bool, document any, text func(io.Writer)) error {
	return write(out, asJSON, document, text, hiding{remedy: "| cat"})
}

func write(out io.Writer, asJSON bool, document any, text func(io.Writer), h hiding) error {
	if asJSON {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		if err := encoder.Encode(document); err != nil {
			return fmt.Errorf("print JSON: %w", err)
		}
		return nil
	}
	w := tabwriter.NewWriter(unfilled{out}, 0, 0, columnGap, ' ', 0)
	if width := Width(out); width > 0 {
		_, _ = io.WriteString(filled{w}, fitted(text, width, h)) // Flush fails, too
	} else {
		text(filled{w})
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// cellSeparators are what tabwriter takes for the end of a cell or row.
var cellSeparators = strings.NewReplacer("\t", " ", "\v", " ", "\n", " ", "\f", " ")

// Row writes one row of a table.
func Row(w io.Writer, cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = cellSeparators.Replace(fmt.Sprint(cell))
	}
	fmt.Fprintln(w, strings.Join(texts, "\t"))
}

// FormatStatus formats PARTIALLY_FILLED as "partially filled".
func FormatStatus(s exchange.Status) string {
	return strings.ToLower(strings.ReplaceAll(string(s), "_", " "))
}

// FormatHalt says why the exchange accepts no new orders of a symbol, and since when if that is
// known: "trading halted by the exchange since 2026-01-02 15:04:05.000 UTC".
func FormatHalt(s api.SymbolStatus, zone *time.Location) string {
	if s.HaltedSinceUS == 0 {
		return s.Halted
	}
	return s.Halted + " since " + FormatTime(s.HaltedSinceUS, zone)
}

// FormatIssue formats an issue with the symbol or node that it is about.
func FormatIssue(i api.Issue) string {
	if about := cmp.Or(i.Symbol, i.Node); about != "" && !strings.Contains(i.Text, about) {
		return about + ": " + i.Text
	}
	return i.Text
}

// FormatMoves describes how many symbols move.
func FormatMoves(moves []api.Move) string {
	switch len(moves) {
	case 0:
		return "no symbol moves"
	case 1:
		return "one symbol moves"
	default:
		return fmt.Sprintf("%d symbols move", len(moves))
	}
}
