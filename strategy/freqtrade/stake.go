package freqtrade

import (
	"slices"

	"hedgehog/strategy/freqtrade/formula"
)

// stakes are the amounts that custom_stake_amount gets. A script has none of them.
var stakes = []string{"proposed_stake", "min_stake", "max_stake"}

// size returns the share of the proposed stake that an entry spends. A position cannot exceed its budget, so the share is at most 1.
func (t *translation) size(s *side) *formula.Expr {
	const method = "custom_stake_amount"
	if !t.has(method) {
		return t.Number(1)
	}
	args := arguments{"side": s.name, "current_rate": t.Close(), "leverage": t.leverage, "entry_tag": t.strategy.Opaque(method, "the tag")}
	for _, name := range stakes {
		args[name] = t.Make(formula.Expr{Kind: formula.Atom, Text: name, Series: true, Positive: true})
	}
	if stake := t.Numeral(t.strategy.Callback(method, args)); stake.Cause == nil && stake.Gaps != formula.Often {
		share := t.share(stake)
		if most := formula.Ranges(share)[share].High; !t.hasStake(share) && most > 0 && most <= 1 {
			return share
		}
	}
	t.block(method, method+" is not translated.", "Set size, the share of the budget that an entry spends.")
	return t.Number(1)
}

func (t *translation) hasStake(e *formula.Expr) bool {
	return t.Contains(e, func(part *formula.Expr) bool { return slices.Contains(stakes, part.Text) })
}

// share divides an amount by the proposed stake. If the amount is no multiple of that stake, the result still contains a stake.
func (t *translation) share(amount *formula.Expr) *formula.Expr {
	switch op, args := amount.Text, amount.Args; {
	case op == "proposed_stake":
		return t.Number(1)
	case amount == t.Number(0):
		return amount
	case op == "where":
		return t.Where(args[0], t.share(args[1]), t.share(args[2]))
	case op == "*" && t.hasStake(args[1]):
		return t.Arithmetic(op, args[0], t.share(args[1]))
	case op == "*", op == "/":
		return t.Arithmetic(op, t.share(args[0]), args[1])
	case op == "min", op == "max":
		limit := map[string]string{"min": "max_stake", "max": "min_stake"}[op]
		if at := slices.IndexFunc(args, func(e *formula.Expr) bool { return e.Text == limit }); at >= 0 {
			t.note("custom_stake_amount", "min_stake and max_stake are left out: an entry below the exchange's minimum is refused.", "")
			return t.share(args[1-at])
		}
		return t.Arithmetic(op, t.share(args[0]), t.share(args[1]))
	}
	return t.Arithmetic("/", amount, t.Make(formula.Expr{Kind: formula.Atom, Text: "proposed_stake"}))
}
