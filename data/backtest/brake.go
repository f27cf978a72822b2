package backtest

import (
	"cmp"
	"fmt"

	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// WithoutLimits returns the configuration without its risk limits, except for the brake.
func (c Config) WithoutLimits() Config {
	c.Limits, c.brake = nil, new(c.brakeAt())
	return c
}

// brakeAt returns the number of losing round trips that engage the brake, or 0.
func (c *Config) brakeAt() int {
	limits := strategy.Limits{Brake: c.brake}
	if c.Limits != nil {
		limits.Brake = cmp.Or(c.Limits.Brake, c.brake)
	}
	return limits.BrakeAt()
}

// applyBrake counts the round trips of a commit, before its orders are sent. It needs no other part of package risk, which
// would slow down searches. Nobody resumes trading in a backtest, so the brake lasts to the end.
func (r *run) applyBrake() {
	trips := r.book.TakeRoundTrips()
	if trips.IsZero() || r.halt != strategy.NotHalted || !r.window.Count(&trips, r.now, r.config.brakeAt()) {
		return
	}
	r.incidents.brake = fmt.Sprintf("the brake engaged at %s, after %s within an hour had cost about %s %s, and nothing was bought from then on: "+
		"let the strategy trade less often, or change the limit with 'hedgehog limits set --brake'",
		minute(r.now), human.Count(r.window.Lost, "losing round trip"), human.Money(r.window.Profit.Neg()), r.config.Symbol.QuoteAsset)
	r.halt = strategy.HaltBuying
	r.book.SetConditions(r.now, strategy.Conditions{Halt: r.halt})
}
