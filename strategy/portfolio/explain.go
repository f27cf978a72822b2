package portfolio

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Explain implements strategy.Explainer.
func (f *follower) Explain(in *strategy.Input, plan strategy.Plan) (e strategy.Explanation) {
	switch {
	case len(plan.Orders) == 0 || plan.Orders[0].Keep:
	case in.Task.Side == exchange.Buy:
		e.Entry = []strategy.Term{strategy.AmountTerm(f.symbol.QuoteAsset+" to spend for the target weight", in.Cash.Sub(in.Task.Cash))}
	case in.Task.Part:
		e.Exit = []strategy.Term{strategy.AmountTerm(f.symbol.BaseAsset+" to keep after selling a part", in.Task.Held)}
	default:
		e.Exit = []strategy.Term{strategy.AmountTerm(f.symbol.BaseAsset+" to keep for the target weight", in.Task.Held)}
	}
	return e
}

// Waiting completes "waits for" for a member that is carrying out a signal. Otherwise it returns "".
func (m *Member) Waiting(symbol string) string {
	step, sale, purchase := "", "sale", "purchase"
	if exchange.IsPerpetual(symbol) {
		sale, purchase = "exit", "entry"
	}
	switch m.Stage {
	case idle:
		return ""
	case settling, ending:
		step = "the outcome of its previous order"
	case due:
		step = "current prices of all symbols in the portfolio"
	case selling, reducing:
		step = "its " + sale
	case wanting:
		step = "cash from the portfolio's " + sale + "s"
	case buying:
		step = "its " + purchase
	}
	return fmt.Sprintf("%s (signal %d)", step, m.Signal)
}
