package exchange

import (
	"context"
	"time"
)

// maxDriftPerSecond is the assumed maximum drift between two clocks: 500 µs per second,
// the fastest rate at which time daemons slew a clock.
const maxDriftPerSecond = 500 * time.Microsecond

// ClockSample is one request for the exchange's time.
type ClockSample struct {
	Sent, Received time.Time     // local clock, with monotonic readings
	Server         time.Time     // the exchange's clock at a moment in between
	Resolution     time.Duration // Server is rounded down to a multiple of this
}

// ClockEstimate estimates the exchange's clock from the local clock, with a maximum
// error. It uses monotonic readings, so changes of the local wall clock do not affect it.
type ClockEstimate struct {
	local     time.Time // time of the measurement
	server    time.Time // the exchange's clock at that time
	maxError  time.Duration
	roundTrip time.Duration
	slowTrip  time.Duration // of a later measurement that was less precise; 0: none
}

// EstimateClock returns the estimate with the smallest error among the samples, or the
// zero estimate if there are none.
func EstimateClock(samples ...ClockSample) ClockEstimate {
	var best ClockEstimate
	for _, s := range samples {
		roundTrip := s.Received.Sub(s.Sent)
		maxError := roundTrip/2 + s.Resolution/2 + maxDrift(roundTrip)
		if best.IsZero() || maxError < best.maxError {
			best = ClockEstimate{local: s.Sent.Add(roundTrip / 2), server: s.Server.Add(s.Resolution / 2), maxError: maxError, roundTrip: roundTrip}
		}
	}
	return best
}

// clockTolerance is the difference between the errors of two estimates that the jitter of a line can explain.
const clockTolerance = 50 * time.Millisecond

// Update returns the estimate to use after a new measurement. That is the measured one, unless it is clearly less precise than e
// and does not contradict it, as during a slow period. Then it is e, with the age of the measurement.
func (e ClockEstimate) Update(measured ClockEstimate) ClockEstimate {
	now := measured.local
	kept := ClockEstimate{local: now, server: e.Exchange(now), maxError: e.MaxError(now), roundTrip: e.roundTrip}
	agree := kept.server.Sub(measured.server).Abs() <= kept.maxError+measured.maxError
	if !e.IsZero() && agree && measured.maxError > kept.maxError+clockTolerance {
		kept.slowTrip = measured.roundTrip
		return kept
	}
	return measured
}

// Improvable reports whether a measurement with a round-trip time would be clearly more precise than e is at the local time.
func (e ClockEstimate) Improvable(local time.Time, roundTrip time.Duration) bool {
	return !e.IsZero() && e.MaxError(local) > roundTrip/2+clockTolerance
}

// IsZero reports whether e is the zero estimate, which means that the clock has not been
// measured.
func (e ClockEstimate) IsZero() bool { return e.local.IsZero() }

// Exchange returns the time of the exchange's clock at the local time. The zero estimate returns the local time.
func (e ClockEstimate) Exchange(local time.Time) time.Time {
	if e.IsZero() {
		return local
	}
	return e.server.Add(local.Sub(e.local))
}

// MaxError returns the maximum error of Exchange at the local time. It grows with the age of
// the estimate, because the clocks drift.
func (e ClockEstimate) MaxError(local time.Time) time.Duration {
	return e.maxError + maxDrift(e.Age(local))
}

// RoundTrip returns the round-trip time of the request that produced the estimate.
func (e ClockEstimate) RoundTrip() time.Duration { return e.roundTrip }

// LatestRoundTrip returns the round-trip time of the latest measurement, even if Update has kept an earlier estimate.
func (e ClockEstimate) LatestRoundTrip() time.Duration { return max(e.roundTrip, e.slowTrip) }

// Age returns the time between the measurement and the local time.
func (e ClockEstimate) Age(local time.Time) time.Duration { return local.Sub(e.local) }

// maxDrift returns how far two clocks can drift apart in d.
func maxDrift(d time.Duration) time.Duration {
	return time.Duration(d.Abs().Seconds() * float64(maxDriftPerSecond))
}

// Sleep waits for d. It returns the cause of ctx if that has ended or ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}
