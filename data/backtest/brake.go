package backtest

import (
	"cmp"
	"fmt"

	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// WithoutLimits returns the configuration without its risk limits, except for the brake.
func (c Config) WithoutLimits() Config {
	c.Limits, c.Brake = nil, new(c.BrakeAt())
	return c
}

// BrakeAt returns the number of losing round trips that engage the brake, or 0.
func (c *Config) BrakeAt() int {
	limits := strategy.Limits{Brake: c.Brake}
	if c.Limits != nil {
		limits.Brake = cmp.Or(c.Brake, c.Limits.Brake)
	}
	return limits.BrakeAt()
}

// applyBrake counts the round trips of a commit, before its orders are sent. It needs no other part of package risk, which
// would slow down searches. Nobody resumes trading in a backtest, so the brake lasts to the end.
func (r *run) applyBrake() {
	trips := r.book.TakeRoundTrips()
	if trips.IsZero() || r.halt != strategy.NotHalted || !r.window.Count(&trips, r.now, r.config.BrakeAt()) {
		return
	}
	r.incidents.brake = fmt.Sprintf("the brake engaged at %s, after %s within an hour had cost about %s %s, and nothing was bought from then on: "+
		"let the strategy trade less often, or see the whole period with --brake 0",
		minute(r.now), human.Count(r.window.Lost, "losing round trip"), human.Money(r.window.Profit.Neg()), r.config.Symbol.QuoteAsset)
	r.halt = strategy.HaltBuying
	r.book.SetConditions(r.now, strategy.Conditions{Halt: r.halt})
}
