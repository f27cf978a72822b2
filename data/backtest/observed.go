package backtest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// observed returns the definition of the strategy. If Indicators, Decided or Skipped is set, the definition's
// strategies call them.
func (c *Config) observed() *strategy.Definition {
	if c.Indicators == nil && c.Decided == nil && c.Skipped == nil {
		return c.Definition
	}
	d := *c.Definition
	d.New = func(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
		s, err := c.Definition.New(m, p)
		if err != nil {
			return nil, err
		}
		if skipper, ok := s.(strategy.Skipper); ok {
			skipper.SetSkipped(c.skipped)
		}
		return observed{s, c.Indicators, c.Decided}, nil
	}
	return &d
}

// skipped passes on the indicators of a candle without a decision.
func (c *Config) skipped(closed exchange.Micros, all []strategy.Indicator) {
	for _, hook := range [...]func(exchange.Micros, []strategy.Indicator){c.Indicators, c.Skipped} {
		if hook != nil && len(all) > 0 {
			hook(closed, all)
		}
	}
}

// observed is a strategy that reports its decisions. It implements strategy.Batcher.
type observed struct {
	strategy.Strategy
	report  func(at exchange.Micros, all []strategy.Indicator) // may be nil, like decided
	decided func(in *strategy.Input, indicators []strategy.Indicator, err error)
}

// Decide implements strategy.Strategy.
func (o observed) Decide(in *strategy.Input) (strategy.Plan, error) {
	plan, err := o.Strategy.Decide(in)
	if o.decided != nil {
		o.decided(in, plan.Indicators, err)
	}
	if o.report != nil && len(plan.Indicators) > 0 {
		o.report(in.Time, plan.Indicators)
	}
	return plan, err
}

// SetUpcoming implements strategy.Batcher.
func (o observed) SetUpcoming(next func(n int) []strategy.Input) {
	if b, ok := o.Strategy.(strategy.Batcher); ok {
		b.SetUpcoming(next)
	}
}

// SetBudget implements strategy.Resizer.
func (o observed) SetBudget(budget decimal.Decimal) { strategy.SetBudget(o.Strategy, budget) }

// observePositions calls Position, if it is set.
func (c *Config) observePositions(now exchange.Micros, changed []*strategy.Position) {
	if c.Position == nil {
		return
	}
	for _, p := range changed {
		c.Position(now, p)
	}
}
