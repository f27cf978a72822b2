package integration_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/node"
	"hedgehog/node/member"
)

func TestOnlyARoundTripThatEndangersOrdersComesWithAdvice(t *testing.T) {
	for _, c := range []struct {
		profile string
		ms      time.Duration
		want    string
	}{
		{"local", 350, "<nil>"},
		{"local", 700, "run all nodes with the profile lan"},
		{"lan", 800, "<nil>"},
		{"lan", 1100, "a round trip takes 1100 ms, and orders with the profile lan need at most 800 ms; run all nodes with the profile wan"},
		{"lan", 5000, "closer to the exchange"},
		{"wan", 4800, "<nil>"},
		{"wan", 5000, "closer to the exchange"},
	} {
		if got := fmt.Sprint(node.Config{Profile: c.profile}.CheckRoundTrip(c.ms * time.Millisecond)); !strings.HasSuffix(got, c.want) {
			t.Errorf("%s at %d ms: %s, want %q at the end", c.profile, c.ms, got, c.want)
		}
	}
}

func TestLeaseOutlastsOrdersAtEachRoundTripWithoutAdvice(t *testing.T) {
	for profile, timings := range member.Profiles() {
		l := timings.Lease
		if tooLong := 2 * (l.Lease - l.Renew - l.RecvWindow); (node.Config{Profile: profile}).CheckRoundTrip(tooLong) == nil {
			t.Errorf("%s: no advice at %s, where the clock's error takes the rest of the lease", profile, tooLong)
		}
	}
}
