package access

import (
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// FailureInterval is the time after which an address that has reached its limit may send
	// one more invalid token. Until then it gets ErrTooManyTries.
	FailureInterval = 10 * time.Second
	// failureBurst is the number of invalid tokens that an address may send in a row.
	failureBurst = 5
	// maxSources is the maximum number of addresses with a limit of their own. All others
	// share one.
	maxSources = 1024
)

// failureLimiter limits the rate of invalid tokens by source address.
type failureLimiter struct {
	now func() time.Time

	mu       sync.Mutex // guards what follows
	limits   map[netip.Prefix]*rate.Limiter
	overflow *rate.Limiter // shared by the addresses beyond maxSources
}

func newFailureLimiter(now func() time.Time) *failureLimiter {
	return &failureLimiter{now: now, limits: make(map[netip.Prefix]*rate.Limiter), overflow: newLimit()}
}

func newLimit() *rate.Limiter { return rate.NewLimiter(rate.Every(FailureInterval), failureBurst) }

// allow counts an invalid token from the address, and reports whether it is within the limit.
func (l *failureLimiter) allow(remote string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, from := l.now(), source(remote)
	limit, ok := l.limits[from]
	if !ok {
		limit = newLimit()
		l.removeIdleLocked(now)
		if len(l.limits) >= maxSources {
			limit = l.overflow
		} else {
			l.limits[from] = limit
		}
	}
	return limit.AllowN(now, 1)
}

// removeIdleLocked removes the limits that have recovered fully, if there are maxSources. The
// caller holds mu.
func (l *failureLimiter) removeIdleLocked(now time.Time) {
	if len(l.limits) < maxSources {
		return
	}
	for from, limit := range l.limits {
		if limit.TokensAt(now) >= failureBurst {
			delete(l.limits, from)
		}
	}
}

// source returns the address range that counts as one source: an IPv4 address, or the /64
// network of an IPv6 address. All invalid addresses are one source.
func source(remote string) netip.Prefix {
	address, err := netip.ParseAddrPort(remote)
	if err != nil {
		return netip.Prefix{}
	}
	ip, bits := address.Addr().Unmap().WithZone(""), 64
	if ip.Is4() {
		bits = 32
	}
	prefix, _ := ip.Prefix(bits) // bits fits
	return prefix
}
