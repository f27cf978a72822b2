package node

import (
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/member"
)

// maxRoundTrip returns the longest round trip to the exchange that suits a receive window. An order needs half a round trip, and must
// arrive within the window. A fifth of the window is left for jitter.
//
// The lease is no tighter limit. It must outlast the window and the error of the exchange's clock, which is also half a round trip.
// In each profile, more than twice the window is left of it when the next renewal is due.
func maxRoundTrip(recvWindow time.Duration) time.Duration { return 2 * recvWindow * 4 / 5 }

// CheckRoundTrip returns an exchange.ErrTooSlow that says what to do if a round trip to the exchange is too long for the node's orders.
func (c Config) CheckRoundTrip(d time.Duration) error {
	most := maxRoundTrip(c.recvWindow())
	if d <= most {
		return nil
	}
	return fmt.Errorf("%w: a round trip takes %d ms, and orders with the profile %s need at most %d ms; %s",
		exchange.ErrTooSlow, d.Milliseconds(), c.Profile, most.Milliseconds(), c.slowExchangeAdvice(d))
}

// slowExchangeAdvice returns what users can do if orders reach the exchange too late. It names the next profile that suits the round trip.
func (c Config) slowExchangeAdvice(roundTrip time.Duration) string {
	for _, profile := range []string{"lan", "wan"} {
		if window := member.Profiles()[profile].Lease.RecvWindow; window > c.recvWindow() && roundTrip <= maxRoundTrip(window) {
			return "run all nodes with the profile " + profile
		}
	}
	return "run the nodes closer to the exchange"
}
