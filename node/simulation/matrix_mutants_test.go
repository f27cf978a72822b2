package simulation_test

import (
	"strings"
	"testing"

	"hedgehog/strategy/mutanttest"
)

// matrixMutants each disable a protection. A name has the row that must notice it, up to a comma.
var matrixMutants = mutanttest.Mutants{
	"matrix: budget":            never("strategy/risk/rules.go", `at.exceeds(used.Add(o.value), limits.Budget)`),
	"matrix: symbol budget":     never("strategy/risk/rules.go", `at.exceeds(usedBySymbol.Add(o.value), limits.SymbolBudget)`),
	"matrix: daily loss":        never("strategy/risk/rules.go", `case lost == DailyLoss`),
	"matrix: drawdown":          never("strategy/risk/rules.go", `case lost == Drawdown`),
	"matrix: reserve":           never("strategy/risk/rules.go", `.LessThan(limits.Reserve)`),
	"matrix: positions":         never("strategy/risk/rules.go", `at.positions >= l.Positions`),
	"matrix: orders per minute": never("strategy/risk/rules.go", `at.orders > l.OrdersPerMinute`),
	"matrix: distance":          never("strategy/risk/rules.go", `l.Distance.Sign() > 0`),
	"matrix: price age":         never("strategy/risk/rules.go", `l.PriceAge > 0`),

	"matrix: stop-loss":   never("strategy/exits.go", `return e.HasStopLoss()`),
	"matrix: take-profit": {{"strategy/exits.go", `(e.TakeProfit.Sign() > 0 ||`, `(!MUTANT && e.TakeProfit.Sign() > 0 ||`}},
	"matrix: script stop": {{"strategy/series/rules.go", `Target: r.amount(r.Target, now)}`, `Target: r.amount(r.Target, now)}
	if MUTANT {
		t.Stop = decimal.Zero
	}`}},
	"matrix: trailing stop": append(never("strategy/trader/exitrules.go", `return e.restsTrail`), // or its order would sell
		never("strategy/trader/exitrules.go", `p.Stopped(e.price, l.trailingStop.price)`)...),
	"matrix: trailing stop alone": never("strategy/trader/exitrules.go", `return e.restsTrail`),
	"matrix: max age":             never("strategy/trader/exitrules.go", `e.now >= l.maxAge.deadline`),
	"matrix: halt --sell":         never("strategy/trader/exitrules.go", `case e.orderedExit() != ""`),
	"matrix: script trail":        never("strategy/series/rules.go", `r.signed(r.value(r.Trail, now)) > r.trailed`),
	"matrix: script exit":         never("strategy/series/rules.go", `r.values.holds(r.Exit, now)`),
	"matrix: flat signal":         never("strategy/portfolio/strategy.go", `f.symbol.Sellable(p.Held.Add(in.Remainder), in.Price)`),
	"matrix: halt": {{"storage/replicated/halt.go", `if h.Level == strategy.NotHalted {`, `if MUTANT {
		return Result{}, nil
	}
	if h.Level == strategy.NotHalted {`}},

	"matrix: take-profit table":  never("strategy/exits.go", `e.TakeProfitTable.Step(now-p.AgeFrom()) != nil`),
	"matrix: resting table step": {{"strategy/scriptexits.go", `case !x.Declarable():`, `case !x.Declarable(), MUTANT && x.Name == "take_profit":`}},
	"matrix: trailing from a profit": {{"strategy/exits.go", `p.Better(p.PriceAtProfit(e.TrailingFrom), high)`,
		`(MUTANT || p.Better(p.PriceAtProfit(e.TrailingFrom), high))`}},

	"matrix: short liquidation": never("node/trading/bills.go", `t.book.Bills.Needed()`),

	"matrix: drawdown, buy orders stay open": {{"node/trading/conditions.go",
		`if halt == strategy.NotHalted && limited &&`,
		`if halt == strategy.NotHalted && limited && !MUTANT &&`}, {"node/trading/standing.go",
		`if len(r.markets.Traded()) > 0 {`,
		`if len(r.markets.Traded()) > 0 && !MUTANT {`}},
}

// never returns the mutation that makes a condition false.
func never(file, condition string) []mutanttest.Mutation {
	return []mutanttest.Mutation{{file, condition, condition + " && !MUTANT"}}
}

// findInMatrix checks that the cell of a mutant passes without it, and that its protection fails with it.
func findInMatrix(t *testing.T, binary mutanttest.Binary, name string) {
	row, _, _ := strings.Cut(strings.TrimPrefix(name, "matrix: "), ",")
	args := []string{"-test.run", "^TestMatrix$", "-worker", "1/1", "-row", row, "-fault", "no fault"}
	if strings.HasPrefix(row, string(short)) {
		args = append(args, "-protocol", string(paperOKX))
	}
	if output, err := binary.Run(t.Context(), "", args...); err != nil {
		t.Fatalf("without the mutant: %v\n%s", err, ending(output))
	}
	output, _ := binary.Run(t.Context(), name, args...) // a failure alone could have any reason
	if text := string(output); !strings.Contains(text, "acts: ["+row) && !strings.Contains(text, "rests: ["+row) {
		t.Errorf("not detected:\n%s", ending(output))
	}
}
