package script

import (
	"fmt"
	"slices"

	"go.starlark.net/syntax"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script/habit"
	"hedgehog/strategy/script/output"
)

const lotAdvice = "write [sell(lot = n) for n in m.lots] for all lots, or sell(lot = 0) for that one"

// argsBeforeLot returns the number of parameters of buy or sell before lot.
func argsBeforeLot(function string) int {
	if function == "buy" {
		return 3
	}
	return 2
}

// ignoredLot returns a warning if a decision calls sell without a lot, and has no sell for another lot that holds coins.
func ignoredLot(orders []order, positions []*strategy.Position) error {
	if !slices.ContainsFunc(orders, func(o order) bool { return o.Side == exchange.Sell && !o.NamesLot }) {
		return nil
	}
	for _, p := range positions {
		if p.Held.Sign() > 0 && !slices.ContainsFunc(orders, func(o order) bool { return o.Side == exchange.Sell && o.Lot == p.Lot }) {
			return fmt.Errorf("sell without a lot applies only to lot 0, and leaves lot %d: %s", p.Lot, lotAdvice)
		}
	}
	return nil
}

// salesWithoutLot returns a warning for each call of sell without a lot, if the script may buy in other lots than 0.
func salesWithoutLot(tree *syntax.File) (warnings []output.Finding) {
	otherLots := false
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch call, ok := n.(*syntax.CallExpr); {
		case !ok:
		case isName(call.Fn, "buy"):
			if lot := lotArgument(call, "buy"); lot != nil {
				literal, ok := lot.(*syntax.Literal)
				otherLots = otherLots || !ok || literal.Raw != "0"
			}
		case isName(call.Fn, "sell") && lotArgument(call, "sell") == nil && len(warnings) < habit.MaxWarnings:
			warnings = append(warnings, output.Finding{Line: int(call.Lparen.Line), Severity: output.Warning,
				Message: "sell without a lot applies only to lot 0, but the script buys in other lots: " + lotAdvice})
		}
		return true
	})
	if !otherLots {
		return nil
	}
	return warnings
}

// lotArgument returns the lot in a call of buy or sell, or nil.
func lotArgument(call *syntax.CallExpr, function string) syntax.Expr {
	for i, arg := range call.Args {
		if named, ok := arg.(*syntax.BinaryExpr); ok && named.Op == syntax.EQ {
			if isName(named.X, "lot") {
				return named.Y
			}
		} else if i == argsBeforeLot(function) {
			return arg
		}
	}
	return nil
}
