package backtest

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/data/optimize"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
)

// outcome is the output of optimize.
type outcome struct {
	Study  string `json:"study"`
	Symbol string `json:"symbol"`
	Trades int64  `json:"trades"`
	Kept   int    `json:"kept"`   // trials from earlier runs
	Source string `json:"source"` // of the settings that were varied
	// Choices has the names of the values of the parameters that are choices.
	Choices choices `json:"choices,omitempty"`
	// Wallet, if it is not 0, is the amount of which the shares are fractions.
	Wallet decimal.Decimal `json:"wallet,omitzero"`
	hold   int             // the slots of a basket, or 0
	// Own is the quantity of the own coins with which each part begins, and OnSignal reports whether signals begin the deals.
	Own      decimal.Decimal `json:"own,omitzero"`
	OnSignal bool            `json:"on_signal,omitempty"`
	optimize.Report
	incomplete
	data      string // where the market data is from; empty for a saved optimization
	generated bool   // the prices are generated
	candles   bool   // the trades are estimated from candles
}

// print prints the outcome in the format that the flags select. The text has the top trials.
func (o *outcome) print(c *cli.Context, top int) error {
	if c.Bool("json") || c.Bool("csv") {
		writeFlaws(c.App.ErrWriter, o.Flaws)
		o.writeDirection(c.App.ErrWriter)
	}
	if c.Bool("csv") {
		if o.generated {
			fmt.Fprintln(c.App.ErrWriter, load.GeneratedNote)
		}
		if note := backtest.FindPerpetualNote(o.Warnings); note != "" {
			fmt.Fprintln(c.App.ErrWriter, "note:", note)
		}
		for i, window := range o.Windows { // the columns do not show this
			for _, caveat := range window.Caveats() {
				fmt.Fprintf(c.App.ErrWriter, "warning: window %d: %s\n", i+1, caveat)
			}
		}
		command.Warn(c, slices.Concat(o.Cautions, o.LeftOut)...)
		return writeTrialsCSV(c.App.Writer, o.Report, o.Choices)
	}
	if o.generated {
		o.Warnings = slices.Insert(o.Warnings, 0, load.GeneratedNote)
	}
	return command.Print(c, o, o.text(top, command.Zone(c)))
}

// text returns a function that writes the top trials of each window as tables.
func (o *outcome) text(top int, zone *time.Location) func(io.Writer) {
	return func(w io.Writer) {
		writeFlaws(w, o.Flaws)
		if len(o.Flaws) == 0 {
			_, verdict := o.Verdict()
			_, _ = fmt.Fprintf(w, "%s\n\n", verdict)
		}
		trials := 0
		for _, window := range o.Windows {
			trials += len(window.Trials)
		}
		history := human.Count(o.Trades, "trade")
		if o.candles {
			history = "candles"
		}
		command.Sentence(w, "optimization %s: %s on %s of %s, %d of them from earlier runs",
			o.Study, human.Count(trials, "trial"), history, o.Symbol, o.Kept)
		if o.data != "" {
			_, _ = fmt.Fprintln(w, "data:", o.data)
		}
		fmt.Fprintf(w, "current settings, from %s: %s\n", o.Source, settingsText(&o.Base, o.Choices))
		if o.hold > 0 {
			command.Sentence(w, "basket: the symbols share the budget in %s", human.Count(o.hold, "slot"))
		}
		if o.OnSignal {
			command.Sentence(w, "signals: they begin and end the deals; 'hedgehog backtest' shows their effect")
		}
		if !o.Own.IsZero() {
			command.Sentence(w, "own coins: each part begins with %s, at its first price", o.Own)
		}
		if !o.Wallet.IsZero() {
			fmt.Fprintf(w, "wallet: %s, which counts as the budget in all percentages\n", o.Wallet)
		}
		if !slices.Contains(optimize.FigureNames(), string(o.Objective)) {
			fmt.Fprintf(w, "score: %s\n", o.Objective)
		}
		o.writeDirection(w)
		varied := o.Varied()
		for i := range o.Windows {
			writeWindow(w, o, i, varied, top, zone)
		}
		o.writeSum(w)
		for _, warning := range o.Warnings {
			fmt.Fprintf(w, "warning: %s\n", warning)
		}
	}
}

// writeDirection says if the lowest score ranks first.
func (o *outcome) writeDirection(w io.Writer) {
	if o.Objective.IsCost() {
		command.Sentence(w, "%s is a cost, so the lowest ranks first", o.Objective)
	}
}

// choices is the result of strategy.Definition.Choices.
type choices map[string][]string

// format returns the name of the choice that a setting has, or else what other makes of it.
func (c choices) format(s *strategy.Settings, name string, other func(*strategy.Settings, string) string) string {
	if c[name] == nil {
		return other(s, name)
	}
	return strategy.Param{Choices: c[name]}.Text(s.Params[name])
}

// settingsText lists the settings that can be varied.
func settingsText(s *strategy.Settings, named choices) string {
	text := "strategy " + s.Strategy
	if s.Leverage > 0 {
		text += fmt.Sprintf(" with %d× leverage", s.Leverage)
	}
	if s.Reinvest {
		text += ", reinvesting"
	}
	for _, name := range optimize.Names(s) {
		text += ", " + name + " " + named.format(s, name, optimize.Format)
	}
	return text
}

// scoreText returns the score of a trial with two places, or three digits if that is more. It returns "-" if the score has no value.
func scoreText(o optimize.Objective, t *optimize.Trial) string {
	score := o.Score(&t.In)
	if score == nil {
		return "-"
	}
	if score.IsZero() {
		return "0"
	}
	whole := int32(score.NumDigits()) + score.Exponent() // negative for zeros after the point
	return score.StringFixed(min(max(3-whole, 2), 8))
}

func textOr(d *decimal.Decimal, none string) string {
	if d == nil {
		return none
	}
	return d.String()
}

// writeSum writes the out-of-sample result of all windows.
func (o *outcome) writeSum(w io.Writer) {
	best, base, hold := o.OutOfSample()
	fmt.Fprintf(w, "\nout of sample, of the budget: best settings %s, current settings %s, buy and hold %s", percent(best), percent(base), percent(hold))
	if len(o.Windows) > 1 {
		fmt.Fprintf(w, " (the sum of %d windows)", len(o.Windows))
	}
	fmt.Fprintln(w)
	for i, window := range o.Windows {
		if text := window.LuckText(); text != "" {
			fmt.Fprintf(w, "window %d: %s\n", i+1, text)
		}
		if len(window.Trials) > 0 && window.Trials[0].Out.BreakEvenSlippage != nil {
			fmt.Fprintf(w, "window %d: out of sample, the best settings have a break-even slippage of %s\n", i+1, report.SlippageText(*window.Trials[0].Out.BreakEvenSlippage))
		}
	}
}

// percent formats a share as a percentage.
func percent(share decimal.Decimal) string { return share.Shift(2).StringFixed(2) + " %" }

// writeTrialsCSV writes all trials, ordered by window and rank, with a header.
func writeTrialsCSV(w io.Writer, r optimize.Report, named choices) error {
	out := human.NewCSVWriter(w)
	names := optimize.Names(&r.Base, r.Varied()...)
	head := append([]string{"window", "rank"}, names...)
	head = append(head, "score")
	for _, f := range figuresOf(&optimize.Trial{}) {
		head = append(head, f.name)
	}
	lines := [][]string{head}
	for n, window := range r.Windows {
		for rank := range window.Trials {
			t := &window.Trials[rank]
			line := []string{strconv.Itoa(n + 1), strconv.Itoa(rank + 1)}
			for _, name := range names {
				line = append(line, named.format(&t.Settings, name, optimize.Text))
			}
			line = append(line, textOr(r.Objective.Score(&t.In), ""))
			for _, f := range figuresOf(t) {
				line = append(line, f.value)
			}
			lines = append(lines, line)
		}
	}
	if err := out.WriteAll(lines); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// figure is a column of the CSV output.
type figure struct{ name, value string }

// figuresOf returns the columns of a trial.
func figuresOf(t *optimize.Trial) (all []figure) {
	for _, group := range []func(*optimize.Figures) []figure{sumsOf, ratiosOf, doubtsOf, perpetualFigures} {
		for _, f := range group(&t.In) {
			all = append(all, figure{"in_" + f.name, f.value})
		}
		for _, f := range group(&t.Out) {
			all = append(all, figure{"out_" + f.name, f.value})
		}
	}
	return all
}

func sumsOf(f *optimize.Figures) []figure {
	return []figure{
		{"trades", strconv.FormatInt(f.Trades, 10)}, {"cycles", strconv.Itoa(f.Cycles)}, {"refused", strconv.Itoa(f.Refused)},
		{"profit", f.Profit.String()}, {"profit_share", f.ProfitShare.String()}, {"realized", f.Realized.String()},
		{"fees", f.Fees.String()}, {"max_drawdown_share", f.MaxDrawdownShare.String()}, {"exposure", f.Exposure.String()},
		{"buy_and_hold_share", f.BuyAndHoldShare.String()},
	}
}

func perpetualFigures(f *optimize.Figures) []figure {
	return []figure{{"funding", f.Funding.String()}, {"assumed_fundings", strconv.Itoa(f.AssumedFundings)}, {"liquidations", strconv.Itoa(f.Liquidations)}}
}

func doubtsOf(f *optimize.Figures) []figure {
	return []figure{{"break_even_slippage", textOr(f.BreakEvenSlippage, "")}, {"flaws", backtest.FlawKinds(f.Flaws)}}
}

func ratiosOf(f *optimize.Figures) []figure {
	return []figure{
		{"win_rate", textOr(f.WinRate, "")}, {"profit_factor", textOr(f.ProfitFactor, "")}, {"cagr", textOr(f.CAGR, "")},
		{"sharpe", textOr(f.Sharpe, "")}, {"sortino", textOr(f.Sortino, "")}, {"calmar", textOr(f.Calmar, "")},
	}
}
