package exchange_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/exchange"
)

// TestClockEstimateIsWithinItsMaximumError uses two clocks that drift apart and samples
// with random delays in both directions.
func TestClockEstimateIsWithinItsMaximumError(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := time.Unix(1_700_000_000, 0)
		ahead := time.Duration(rapid.Int64Range(-int64(time.Hour), int64(time.Hour)).Draw(t, "ahead"))
		rate := rapid.Float64Range(-450e-6, 450e-6).Draw(t, "drift")
		exchangeClock := func(ours time.Time) time.Time {
			return ours.Add(ahead + time.Duration(float64(ours.Sub(start))*rate))
		}
		resolution := rapid.SampledFrom([]time.Duration{time.Microsecond, time.Millisecond}).Draw(t, "resolution")
		var samples []exchange.ClockSample
		sent := start
		for range rapid.IntRange(1, 5).Draw(t, "samples") {
			there := time.Duration(rapid.Int64Range(0, int64(time.Second)).Draw(t, "there"))
			back := time.Duration(rapid.Int64Range(0, int64(time.Second)).Draw(t, "back"))
			samples = append(samples, exchange.ClockSample{
				Sent: sent, Received: sent.Add(there + back),
				Server: exchangeClock(sent.Add(there)).Truncate(resolution), Resolution: resolution,
			})
			sent = sent.Add(there + back)
		}
		estimate := exchange.EstimateClock(samples...)
		at := sent.Add(time.Duration(rapid.Int64Range(0, int64(10*time.Minute)).Draw(t, "later")))
		got := estimate.Exchange(at).Sub(exchangeClock(at)).Abs()
		// Allow a microsecond for rounding.
		if limit := estimate.MaxError(at) + time.Microsecond; got > limit {
			t.Fatalf("the estimate is off by %s, the maximum error is %s", got, limit)
		}
	})
}

func TestEstimateClockUsesTheShortestRoundTrip(t *testing.T) {
	at := time.Unix(1_700_000_000, 0)
	sample := func(trip, ahead time.Duration) exchange.ClockSample {
		return exchange.ClockSample{Sent: at, Received: at.Add(trip), Server: at.Add(trip/2 + ahead), Resolution: time.Microsecond}
	}
	e := exchange.EstimateClock(sample(time.Second, time.Hour), sample(10*time.Millisecond, time.Minute), sample(time.Second, time.Hour))
	if got := e.Exchange(at).Sub(at).Round(time.Millisecond); got != time.Minute {
		t.Errorf("the exchange's clock is %s ahead, want 1m", got)
	}
	if !exchange.EstimateClock().IsZero() {
		t.Error("the estimate without samples is not zero")
	}
}

func TestClockThatWasNotMeasuredHasTheLocalTime(t *testing.T) {
	local := time.Unix(1_700_000_000, 0)
	if got := exchange.EstimateClock().Exchange(local); !got.Equal(local) {
		t.Errorf("the exchange's time is %s, want %s", got, local)
	}
}

func TestPoorMeasurementReplacesOnlyAnEstimateThatItContradicts(t *testing.T) {
	start := time.Unix(1_600_000_000, 0)
	measure := func(at, roundTrip, lead time.Duration) exchange.ClockEstimate {
		sent := start.Add(at)
		return exchange.EstimateClock(exchange.ClockSample{Sent: sent, Received: sent.Add(roundTrip), Server: sent.Add(roundTrip/2 + lead)})
	}
	const ms = time.Millisecond
	for name, tt := range map[string]struct{ roundTrip, lead, wantLead time.Duration }{
		"slow in one direction": {2200 * ms, 900 * ms, 0},
		"the clock has jumped":  {2200 * ms, 3000 * ms, 3000 * ms},
		"jitter":                {300 * ms, 200 * ms, 200 * ms},
	} {
		e := measure(0, 250*ms, 0).Update(measure(30*time.Second, tt.roundTrip, tt.lead))
		now := start.Add(33 * time.Second)
		if got := e.LatestRoundTrip(); got != tt.roundTrip {
			t.Errorf("%s: the latest round trip is %s, want %s", name, got, tt.roundTrip)
		}
		if lead := e.Exchange(now).Sub(now); lead != tt.wantLead || e.Age(now) > 3*time.Second {
			t.Errorf("%s: the exchange leads by %s at an age of %s, want %s and a new estimate", name, lead, e.Age(now), tt.wantLead)
		}
	}
}
