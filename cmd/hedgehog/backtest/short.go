package backtest

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange/human"
	"hedgehog/node/history/backtests/load"
)

// writeShort writes the report that fits a screen. It begins with what was tested, and ends with the verdict, which thus stays on the
// screen. Without notes and warnings, it fits 24 lines of 80 columns.
func writeShort(w io.Writer, b *load.Backtest, p *backtest.Portfolio, notes []string, zone *time.Location) {
	command.Sentence(w, "%s: %s with %s", report.PortfolioTitle(*p), strategiesOf(b), fundsOf(b, p))
	command.Sentence(w, "from %s to %s", command.FormatMinute(p.From, zone), command.FormatMinute(p.To, zone))
	writeSentences(w, slices.Concat(notes, report.Starts(p)))
	command.Sentence(w, "%s", heldNote(b, p))
	command.Sentence(w, "For all figures, months, settings and positions, add --full or --html FILE.")
	curve := p.Curve
	if first := &p.Results[0]; len(p.Results) == 1 && first.Settings.Budget.Equal(p.Wallet) && p.Followed == nil {
		curve = first.Curve // it also has the prices
	}
	_ = report.Plot(w, curve, p.To, command.Width(w)) // Flush returns the error
	writeSentences(w, slices.Concat(report.Caveats(p, zone), backtest.GroupedWarnings(p.Results), b.LimitNotes()))
	writeTable(w, report.Summary(p))
	if len(p.Flaws) > 0 { // many flaws push the table's profit off the screen
		command.Sentence(w, "This result is invalid, including its profit of %s %s:", human.Money(p.Profit), p.Asset)
	}
	for _, f := range p.Flaws {
		command.Sentence(w, "- %s", f.Message)
	}
}

func writeSentences(w io.Writer, sentences []string) {
	for _, sentence := range sentences {
		if strings.HasPrefix(sentence, " ") { // the screen folds it, and keeps its indent
			_, _ = fmt.Fprintln(w, sentence) // Flush returns the error
			continue
		}
		command.Sentence(w, "%s", sentence)
	}
}

// strategiesOf names the strategies of a backtest.
func strategiesOf(b *load.Backtest) string {
	if b.Weights != nil {
		return "a portfolio"
	}
	var names []string
	for i := range b.Parts {
		names = append(names, b.Parts[i].Settings.Strategy)
	}
	if slices.Min(names) == slices.Max(names) {
		return names[0]
	}
	hasOtherBudget := func(p load.Part) bool { return !p.Settings.Budget.Equal(b.Parts[0].Settings.Budget) }
	if !slices.ContainsFunc(b.Parts, hasOtherBudget) { // otherwise each name belongs to a budget of fundsOf
		slices.Sort(names)
		names = slices.Compact(names)
	}
	return strings.Join(names, ", ")
}

// fundsOf names the budgets of a backtest, and its wallet if it has one.
func fundsOf(b *load.Backtest, p *backtest.Portfolio) string {
	var budgets []string
	for i := range b.Parts {
		budgets = append(budgets, b.Parts[i].Settings.Budget.String())
	}
	asset := b.Parts[0].Symbol.QuoteAsset
	funds := fmt.Sprintf("a budget of %s %s", budgets[0], asset)
	switch {
	case b.Basket != nil:
		funds += " in " + human.Count(b.Basket.Hold, "slot")
	case b.Weights == nil && b.Parts[0].Own != nil: // that of a manual holding is the cost of its coins
		funds = fmt.Sprintf("a budget of %s %s", p.Wallet, asset)
	case b.Weights != nil, len(budgets) == 1:
	case slices.Min(budgets) == slices.Max(budgets):
		funds += " each"
	default:
		funds = fmt.Sprintf("budgets of %s %s", strings.Join(budgets, ", "), asset)
	}
	if !b.Wallet.IsZero() {
		funds += fmt.Sprintf(" and a wallet of %s %s", b.Wallet, asset)
	}
	return funds
}

// heldNote says what buy and hold invests.
func heldNote(b *load.Backtest, p *backtest.Portfolio) string {
	amount := p.Wallet.String() + " " + p.Asset
	when := "at the start"
	if b.Ranks() {
		when = "in the first day's members"
	}
	switch {
	case p.Followed != nil:
		return fmt.Sprintf("Buy and hold invests all money put in, %s, at the start, in the portfolio's proportions.", amount)
	case b.Parts[0].Own != nil:
		return "Buy and hold keeps the own coins, and invests any rest of the budget at the start."
	case !b.Wallet.IsZero():
		return fmt.Sprintf("Buy and hold invests the whole wallet of %s %s. All returns and drawdowns refer to the wallet.", amount, when)
	case b.Basket == nil && len(b.Parts) > 1:
		return fmt.Sprintf("Buy and hold invests all budgets, %s, %s.", amount, when)
	default:
		return fmt.Sprintf("Buy and hold invests the budget of %s %s.", amount, when)
	}
}
