package grid

import (
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// PlannedLoss returns what a grid on a perpetual has lost, with its fees, when the price has passed its whole range and reaches the
// last level. d is Long or Short.
func PlannedLoss(d *strategy.Definition, m strategy.Market, s *strategy.Settings) (loss decimal.Decimal, _ error) {
	params, err := d.Complete(s.Params)
	if err != nil {
		return loss, err
	}
	m.Budget, m.Leverage = s.Budget, s.Leverage
	g, err := newContracts(m, params, d.Direction())
	if err != nil {
		return loss, err
	}
	last := g.lines[len(g.lines)-1]
	for _, line := range g.lines[1:] {
		loss = loss.Add(line.Sub(last).Abs()).Add(line.Mul(m.Fee))
	}
	return loss.Mul(g.lot), nil
}
