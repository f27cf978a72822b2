package backtest

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest/compare"
	"hedgehog/node/backtests/load"
)

func compareFlag() cli.Flag {
	return &cli.BoolFlag{Name: "compare-live", Usage: "replay each strategy's live trading, and show the first decision that differs", DisableDefaultText: true}
}

// comparison is the result for one book. It names the book only if there are several.
type comparison struct {
	Symbol string `json:"symbol,omitempty"`
	Book   string `json:"book,omitempty"`
	compare.Result
	incomplete
}

// compareLive repeats the live trading of each book as a backtest, and prints the first decision that differs.
func compareLive(c *cli.Context, r *load.Request, b *load.Backtest) error {
	if c.IsSet("wallet") {
		fmt.Fprintln(c.App.ErrWriter, "warning: --wallet has no effect, since --compare-live repeats each strategy on its own, with enough money")
	}
	for _, name := range []string{"positions", "orders", "fills", "html", "svg", "csv"} {
		if c.IsSet(name) {
			fmt.Fprintf(c.App.ErrWriter, "warning: --%s has no effect, since --compare-live only prints the first decision that differs\n", name)
		}
	}
	for i := range b.Tasks {
		b.Tasks[i].Config.NoCurve = true
	}
	results, err := b.Compare(c.Context)
	if err != nil {
		return withAdvice(c, r, b.Parts, err)
	}
	if len(results) == 1 {
		only := comparison{Result: results[0], incomplete: incomplete{b.Gaps}}
		return command.Print(c, only, func(w io.Writer) { writeComparison(w, results[0], command.Zone(c)) })
	}
	all := make([]comparison, len(results))
	for i, result := range results {
		all[i] = comparison{b.Parts[i].Symbol.Name, b.Parts[i].Settings.Book, result, incomplete{b.Gaps}}
	}
	return command.Print(c, all, func(w io.Writer) {
		for _, one := range all {
			fmt.Fprintf(w, "%s, strategy %s: ", one.Symbol, one.Book)
			writeComparison(w, one.Result, command.Zone(c))
		}
	})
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
	if !d.StopPrice.IsZero() {
		price += " with a stop at " + d.StopPrice.String()
	}
	return fmt.Sprintf("%s %s %s at %s for position %d", command.FormatTime(d.Time, zone), d.Side, d.Quantity, price, d.Position)
}
