package optimize

import (
	"cmp"
	"fmt"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// Report is the result of a study.
type Report struct {
	// Flaws are those of the best settings, in or out of sample: the first of each kind.
	Flaws []backtest.Flaw `json:"flaws,omitempty"`

	Objective Objective `json:"objective"`
	// Base has the base settings, including the parameters that were left at their defaults.
	Base    strategy.Settings `json:"base"`
	Windows []WindowReport    `json:"windows"`
	// Warnings are reasons to distrust the best settings.
	Warnings []string `json:"warnings"`
	// Cautions are those of Warnings that follow from the settings instead of the figures.
	Cautions []string `json:"-"`
	// LeftOut are those of Warnings that name combinations without a trial.
	LeftOut []string `json:"-"`
}

// WindowReport is the result of a study in one window.
type WindowReport struct {
	Window
	// Base is the trial of the base settings; nil if it is not among Trials.
	Base *Trial `json:"base"`
	// Trials are sorted by their in-sample score, best first. Those that never trade or have flaws are last. They include Base.
	Trials []Trial `json:"trials"`
	// Tried is the number of combinations that the study has tried so far, including earlier runs.
	Tried int `json:"tried"`
	// Luck is the probability that the best of Tried combinations would perform as well in sample as the best
	// of Trials if none of them had any merit; nil if the best one has not traded.
	Luck *float64 `json:"luck"`
}

// LuckText explains Luck in a sentence without a full stop. It returns "" if Luck is nil.
func (w *WindowReport) LuckText() string {
	if w.Luck == nil {
		return ""
	}
	return fmt.Sprintf("%d variants tried; if none of them had any merit, the best would still do this well in sample with a probability of %s %%",
		w.Tried, luckPercent(*w.Luck))
}

// NewReport returns a report that ranks the trials of each window by the objective. tried must contain all
// trials of the study, including those of earlier runs with other parameters.
func NewReport(objective Objective, base strategy.Settings, windows []Window, trials, tried []Trial) Report {
	r := Report{Objective: objective, Base: base, Warnings: []string{}}
	for i, w := range windows {
		report := WindowReport{Window: w, Trials: []Trial{}}
		for _, t := range trials {
			if t.Window == i {
				report.Trials = append(report.Trials, t)
			}
		}
		objective.rank(report.Trials)
		for j := range report.Trials {
			if compareSettings(&report.Trials[j].Settings, &base) == 0 {
				report.Base = &report.Trials[j]
			}
		}
		all := slices.DeleteFunc(slices.Clone(tried), func(t Trial) bool { return t.Window != i })
		objective.rank(all) // luck adds floats, whose sum depends on the order
		if report.Tried = len(all); len(report.Trials) > 0 {
			report.Luck = luck(report.Trials[0].In.Returns, all)
		}
		r.Windows = append(r.Windows, report)
		r.warn(i)
	}
	return r
}

// minCycles is the number of in-sample cycles below which the report warns that a result may be luck.
const minCycles = 10

// warn adds the flaws and the warnings about the best settings of a window.
func (r *Report) warn(window int) {
	w := r.Windows[window]
	if len(w.Trials) == 0 {
		return
	}
	warn := func(format string, args ...any) {
		r.Warnings = append(r.Warnings, fmt.Sprintf("window %d: ", window+1)+fmt.Sprintf(format, args...))
	}
	best := w.Trials[0]
	for _, f := range slices.Concat(best.In.Flaws, best.Out.Flaws) {
		if !slices.ContainsFunc(r.Flaws, func(first backtest.Flaw) bool { return first.Kind == f.Kind }) {
			r.Flaws = append(r.Flaws, f)
		}
	}
	if i := slices.IndexFunc(w.Trials, func(t Trial) bool { return len(t.In.Flaws) > 0 }); i > 0 {
		warn("the results of %d of %d trials are invalid, and rank last; in the first, %s", len(w.Trials)-i, len(w.Trials), w.Trials[i].In.Flaws[0].Message)
	}
	if r.Objective.Score(&best.In) == nil {
		warn("the objective has no value for any trial, so their order means nothing: cagr, sharpe, sortino and calmar need 30 days in sample")
	}
	in, out := perDay(&best.In, w.Window.Split-w.Window.From), perDay(&best.Out, w.Window.To-w.Window.Split)
	if in.Sign() > 0 && out.LessThan(in.Div(decimal.New(2, 0))) {
		warn("the best settings made %s %% of the budget a day in sample and %s %% out of sample: they may be overfitted",
			in.Shift(2).Round(4), out.Shift(2).Round(4))
	}
	if w.Base != nil && len(w.Base.Out.Flaws) == 0 && best.Out.ProfitShare.LessThan(w.Base.Out.ProfitShare) {
		warn("out of sample the best settings performed worse than the current ones")
	}
	for _, caveat := range w.Caveats() {
		warn("%s", caveat)
	}
	if n := best.In.Liquidations + best.Out.Liquidations; n > 0 {
		warn("the best settings led to %s", human.Count(n, "liquidation"))
	}
	if n := best.In.MarginStops + best.Out.MarginStops; n > 0 {
		warn("with the best settings, the margin stop replaced a wider stop in %s", human.Count(n, "position"))
	}
	if n := best.In.AssumedFundings + best.Out.AssumedFundings; n > 0 {
		warn("the best result assumes %s: %s", human.Count(n, "funding payment"), backtest.MissingRates)
	}
	if best.In.Cycles < minCycles {
		warn("the best settings closed only %s in sample: too few to rule out luck", human.Count(best.In.Cycles, "position"))
	}
}

// perDay returns the profit per day as a fraction of the budget. span is the length of the backtest.
func perDay(f *Figures, span exchange.Micros) decimal.Decimal {
	return f.ProfitShare.Mul(decimal.NewFromInt(int64(exchange.Day))).DivRound(decimal.NewFromInt(int64(span)), 16)
}

// Varied returns the names of the settings that differ between trials.
func (r *Report) Varied() []string {
	var names []string
	for _, name := range allNames(&r.Base) {
		if r.varies(name) {
			names = append(names, name)
		}
	}
	return names
}

func (r *Report) varies(name string) bool {
	base := value(&r.Base, name)
	for _, w := range r.Windows {
		for i := range w.Trials {
			if !value(&w.Trials[i].Settings, name).Equal(base) {
				return true
			}
		}
	}
	return false
}

// OutOfSample returns the sums of the out-of-sample profits of all windows as fractions of the budget: for
// the best settings in sample, for the base settings, and for buy and hold.
func (r *Report) OutOfSample() (best, base, hold decimal.Decimal) {
	for _, w := range r.Windows {
		if len(w.Trials) > 0 {
			best = best.Add(w.Trials[0].Out.ProfitShare)
			hold = hold.Add(w.Trials[0].Out.BuyAndHoldShare)
		}
		if w.Base != nil {
			base = base.Add(w.Base.Out.ProfitShare)
		}
	}
	return best, base, hold
}

// Caveats returns the warnings about the best trial that its figures do not show: a tight exit, a late first decision, or a
// long time without purchases.
func (w *WindowReport) Caveats() (all []string) {
	if len(w.Trials) == 0 {
		return nil
	}
	add := func(where, warning string) {
		if warning != "" {
			all = append(all, where+", "+warning)
		}
	}
	best := &w.Trials[0]
	add("in the best settings", cmp.Or(best.In.TightExit, best.Out.TightExit))
	add("in sample", best.In.LateStart)
	add("out of sample", best.Out.LateStart)
	add("in sample", best.In.Stalled)
	add("out of sample", best.Out.Stalled)
	return all
}
