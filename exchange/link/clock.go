package link

import (
	"context"
	"sync"
	"time"

	"hedgehog/exchange"
)

// Clock holds the latest estimate of the exchange's clock and renews it when it is
// too old.
type Clock struct {
	sample func(context.Context) (exchange.ClockSample, error)
	banned func() bool // can be nil
	now    func() time.Time
	maxAge time.Duration

	measuring chan struct{} // semaphore: one measurement at a time

	mu       sync.Mutex
	estimate exchange.ClockEstimate
}

// clockError is returned when the exchange's clock could not be measured. The request that
// needed the time was not sent.
type clockError struct{ err error }

func (e *clockError) Error() string { return "measure the exchange's clock: " + e.err.Error() }
func (e *clockError) Unwrap() error { return e.err }

// Last returns the latest estimate, or the zero estimate if there is none.
func (c *Clock) Last() exchange.ClockEstimate {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.estimate
}

// Current returns an estimate that is not older than two Config.ClockRefresh. It measures the clock if
// necessary. During a ban any estimate will do: an exit must not depend on a read, and the Guard counts the growing error.
func (c *Clock) Current(ctx context.Context) (exchange.ClockEstimate, error) {
	e := c.Last()
	if c.fresh(e) || !e.IsZero() && c.banned != nil && c.banned() {
		return e, nil
	}
	return c.Replace(ctx, e)
}

func (c *Clock) fresh(e exchange.ClockEstimate) bool {
	now := c.now()
	return EstimateHolds(e, now) && e.Age(now) <= c.maxAge
}

// EstimateHolds reports whether e has been measured, and the local wall clock has not jumped since. A jump can mean that the machine
// was suspended, which stops the monotonic clock on which estimates rely.
func EstimateHolds(e exchange.ClockEstimate, now time.Time) bool {
	jump := e.Age(now.Round(0)) - e.Age(now)
	return !e.IsZero() && jump.Abs() < time.Second
}

// Replace measures the clock, unless another goroutine has already replaced old. A poor measurement only confirms a precise
// estimate; see exchange.ClockEstimate.Update.
func (c *Clock) Replace(ctx context.Context, old exchange.ClockEstimate) (exchange.ClockEstimate, error) {
	select {
	case c.measuring <- struct{}{}:
		defer func() { <-c.measuring }()
	case <-ctx.Done():
		return exchange.ClockEstimate{}, context.Cause(ctx)
	}
	if e := c.Last(); e != old {
		return e, nil
	}
	e, err := c.measure(ctx)
	if err != nil {
		return exchange.ClockEstimate{}, &clockError{err}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.estimate = old.Update(e)
	return c.estimate, nil
}

// Now returns the estimated time of the exchange's clock, or the local time if
// there is no estimate yet.
func (c *Clock) Now() time.Time { return c.Last().Exchange(c.now()) }

// measure requests the time three times and uses the most accurate response. All signed requests wait for that, whichever has
// asked first.
func (c *Clock) measure(ctx context.Context) (exchange.ClockEstimate, error) {
	ctx = exchange.WithFullPriority(ctx)
	samples := make([]exchange.ClockSample, 3)
	for i := range samples {
		var err error
		if samples[i], err = c.sample(ctx); err != nil {
			return exchange.ClockEstimate{}, err
		}
	}
	return exchange.EstimateClock(samples...), nil
}
