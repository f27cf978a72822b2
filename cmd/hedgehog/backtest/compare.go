package backtest

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest/compare"
)

func compareFlag() cli.Flag {
	return &cli.BoolFlag{Name: "compare-live", Usage: "repeat the trading of the book, and name the first decision that differs", DisableDefaultText: true}
}

// compareLive repeats the live trading of the book in the period of src as a backtest, and prints the first
// decision that differs.
func compareLive(c *cli.Context, src *tradeSource, t setup) error {
	if src.db == nil || len(src.files) > 0 {
		return command.UsageErrorf(c, "--compare-live needs the database of the node, not --file")
	}
	positions, trades, err := src.stored().Live(c.Context, t.config, src.done.Set)
	if err != nil {
		return err
	}
	t.config.NoCurve = true
	result, err := compare.Run(c.Context, t.config, positions, trades)
	if err != nil {
		return src.withAdvice(c.Context, err)
	}
	return command.Print(c, result, func(w io.Writer) { writeComparison(w, result, command.Zone(c)) })
}

func writeComparison(w io.Writer, r compare.Result, zone *time.Location) {
	if r.Live == nil && r.Backtest == nil {
		fmt.Fprintf(w, "The backtest makes the same %d decisions, from %s to %s.\n", r.Same, command.FormatTime(r.From, zone), command.FormatTime(r.To, zone))
		return
	}
	fmt.Fprintf(w, "The backtest makes the same %d decisions from %s on. The next one differs:\n", r.Same, command.FormatTime(r.From, zone))
	fmt.Fprintf(w, "  live:     %s\n  backtest: %s\n", formatDecision(r.Live, zone), formatDecision(r.Backtest, zone))
}

// formatDecision describes a decision, which may be nil.
func formatDecision(d *compare.Decision, zone *time.Location) string {
	if d == nil {
		return "no such order"
	}
	price := "the market price"
	if !d.Price.IsZero() {
		price = d.Price.String()
	}
	return fmt.Sprintf("%s %s %s at %s for position %d", command.FormatTime(d.Time, zone), d.Side, d.Quantity, price, d.Position)
}
