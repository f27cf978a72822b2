package optimize

import (
	"fmt"
	"slices"

	"hedgehog/exchange/decimal"
)

// Comparison says how the profit of the best settings out of sample compares with that of the base settings.
type Comparison string

// The comparisons.
const (
	Better  Comparison = "better"
	Worse   Comparison = "worse"
	Same    Comparison = "same"
	Unknown Comparison = "unknown" // one of the two has no valid result, or their budgets differ too much
)

// Verdict compares the best settings with the base settings out of sample, in all windows together. text is one sentence, which
// also says how likely luck is.
func (r *Report) Verdict() (c Comparison, text string) {
	if len(r.Flaws) > 0 {
		return Unknown, "The best settings have an invalid result, so they cannot be compared with the current ones."
	}
	c, text = r.compare()
	if c == Worse { // a small chance of luck must not reassure
		return c, text + ", so keep the current ones; " + r.luckClause() + "."
	}
	return c, text + ", and " + r.luckClause() + "."
}

func (r *Report) compare() (Comparison, string) {
	lacksBase := func(w WindowReport) bool { return w.Base == nil || len(w.Base.Out.Flaws) > 0 }
	if slices.ContainsFunc(r.Windows, lacksBase) {
		return Unknown, "On unseen data, the current settings have no valid result to compare the best ones with"
	}
	if !slices.ContainsFunc(r.Windows, func(w WindowReport) bool { return w.Base != &w.Trials[0] }) {
		return Same, "No settings ranked above the current ones"
	}
	best, base, _ := r.OutOfSample()
	lead := best.Sub(base).Shift(2).Round(2)
	disagree := r.profitLead().Sign()*lead.Sign() < 0
	if disagree && r.variesBudget() {
		return Unknown, "The best settings have another budget, so on unseen data their return and their profit disagree on which are better"
	}
	const differs = "On unseen data, the best settings did %s than the current ones by %s %% of the budget"
	switch lead.Sign() {
	case 1:
		return Better, fmt.Sprintf(differs, Better, lead.StringFixed(2))
	case -1:
		return Worse, fmt.Sprintf(differs, Worse, lead.Abs().StringFixed(2))
	default:
		return Same, "On unseen data, the best settings did no better than the current ones"
	}
}

// profitLead returns how much more than the base settings the best ones have earned out of sample.
func (r *Report) profitLead() (lead decimal.Decimal) {
	for _, w := range r.Windows {
		lead = lead.Add(w.Trials[0].Out.Profit).Sub(w.Base.Out.Profit)
	}
	return lead
}

func (r *Report) variesBudget() bool {
	return slices.ContainsFunc(r.Windows, func(w WindowReport) bool { return !w.Trials[0].Settings.Budget.Equal(r.Base.Budget) })
}

// luckClause gives the Luck of the window, or the range of that of several.
func (r *Report) luckClause() string {
	var chances []float64
	for _, w := range r.Windows {
		if w.Luck != nil {
			chances = append(chances, *w.Luck)
		}
	}
	if len(chances) == 0 {
		return "the best did not trade in sample"
	}
	chance := luckPercent(slices.Min(chances))
	if highest := luckPercent(slices.Max(chances)); highest != chance {
		chance += " to " + highest
	}
	return "the chance that the best result in sample is luck is " + chance + " %"
}

func luckPercent(probability float64) string {
	return decimal.NewFromFloat(100 * probability).StringFixed(1)
}
