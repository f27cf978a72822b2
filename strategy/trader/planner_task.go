package trader

import "hedgehog/strategy"

// takeTaskPrices gives a portfolio's position the prices of signals that it has not taken yet. They count as taken only once it holds
// something, since an entry that fails is repeated in a new position.
func (pl *planner) takeTaskPrices() {
	prices, progress := &pl.settings.Task.Prices, pl.ledger.state.Progress
	p := pl.ledger.positions.ofLot(0)
	holdsSide := p != nil && p.holding() && p.Short == prices.Short
	if prices.Number() <= progress.Prices || !holdsSide {
		return
	}
	if p.entryPrices < prices.Number() {
		taken := max(progress.Prices, p.entryPrices)
		pl.setUserExits(p, prices.Stop.After(taken), prices.Target.After(taken))
	}
	progress.Prices = prices.Number()
	pl.ledger.setProgress(progress)
	pl.checkExits()
}

// giveEntryPrices gives a portfolio's new position the prices of its task, except those that its origin has taken.
func (pl *planner) giveEntryPrices(p *position) {
	prices, taken := &pl.settings.Task.Prices, int64(0)
	if prices.Short != p.Short {
		return
	}
	if p.Origin != nil {
		taken = pl.ledger.state.Progress.Prices
	}
	if stop := prices.Stop.After(taken); stop != nil {
		p.UserExits = true
		pl.ledger.setStop(p, pl.roundUserStop(p, *stop))
	}
	if target := prices.Target.After(taken); target != nil {
		p.UserExits = true
		pl.ledger.setTarget(p, p.RoundTarget(&pl.market.Symbol, *target))
	}
	p.entryPrices = prices.Number()
}

// exitsBeforeEntry ends a new position without an order if one of its own prices or an exit of its Origin applies already, and reports
// whether it has. Its portfolio then withdraws the task, as after any exit. Until that news arrives, the task opens nothing.
func (pl *planner) exitsBeforeEntry(p *position) bool {
	var reason strategy.ExitReason
	switch {
	case pl.exitedTask == pl.settings.Task.Number:
		pl.ledger.discard(p)
		return true
	case p.Origin != nil:
		entered := position{Position: p.Position}
		entered.Inherit(p.Origin)
		if reason = pl.exits().due(&entered); reason != "" {
			p.Inherit(p.Origin)
		}
	case p.Stopped(pl.price, p.Stop):
		reason = strategy.ExitStopLoss
	case p.Target.Sign() > 0 && !p.Better(p.Target, pl.price):
		reason = strategy.ExitTakeProfit
	}
	if reason == "" {
		return false
	}
	pl.exitedTask = pl.settings.Task.Number
	pl.ledger.setExit(p, reason, nil)
	pl.ledger.end(p)
	pl.ledger.pause()
	return true
}
