package doctor

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/member"
)

// maxNearRoundTrip is the longest round trip between nodes for the profiles local and lan.
const maxNearRoundTrip = 50 * time.Millisecond

// link is the connection between two nodes, in both directions.
type link struct{ a, b string }

func linkOf(p api.PortCheck) link { return link{min(p.From, p.To), max(p.From, p.To)} }

// roundTrips are the round trips between nodes that have a profile.
type roundTrips struct {
	profile string
	times   map[link]time.Duration
}

func roundTripsOf(ports []api.PortCheck) roundTrips {
	r := roundTrips{times: make(map[link]time.Duration)}
	for _, p := range ports {
		if took := time.Duration(p.RoundTripUS) * time.Microsecond; took > 0 {
			r.profile, r.times[linkOf(p)] = p.Profile, min(took, cmp.Or(r.times[linkOf(p)], took))
		}
	}
	return r
}

// tooSlow reports whether answers over UDP may come too late, so that an open port looks closed.
func (r roundTrips) tooSlow(l link) bool {
	timings, known := member.Profiles()[r.profile]
	return known && r.times[l] > timings.Gossip.ProbeTimeout*3/4 // the times vary
}

// checkProfile checks whether the profile suits the longest round trip.
func (e *examination) checkProfile(r roundTrips) {
	if len(r.times) == 0 {
		return
	}
	l := slices.MaxFunc(slices.Collect(maps.Keys(r.times)), func(x, y link) int {
		return cmp.Or(cmp.Compare(r.times[x], r.times[y]), strings.Compare(y.a+" "+y.b, x.a+" "+x.b))
	})
	ms := r.times[l].Seconds() * 1000
	switch {
	case r.profile != "wan" && r.times[l] > maxNearRoundTrip:
		e.problem("profile", "a round trip between %s and %s takes %.0f ms, too long for the profile %s: stop all nodes, set 'profile: wan' on each, and start them",
			l.a, l.b, ms, r.profile)
	case r.tooSlow(l):
		e.problem("profile", "a round trip between %s and %s takes %.0f ms, too long for any profile: run the nodes closer to each other", l.a, l.b, ms)
	default:
		e.ok("profile", "%s suits round trips of up to %.1f ms", r.profile, ms)
	}
}
