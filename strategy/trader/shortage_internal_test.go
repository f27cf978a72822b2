package trader

import (
	"testing"

	"hedgehog/exchange"
)

func TestBalanceIsReadWhileCoinsAreLacking(t *testing.T) {
	var r balance
	want := func(now exchange.Micros, wantRead bool, wantNext exchange.Micros) {
		t.Helper()
		read := false
		if next := r.start(now, func() { read = true }); read != wantRead || next != wantNext {
			t.Fatalf("at %d: read %t and next at %d, want %t and %d", now, read, next, wantRead, wantNext)
		}
	}
	want(0, false, Never)
	r.refused(0, true)
	want(0, true, Never)
	want(0, false, Never)
	r.done(0, true)
	want(0, false, firstBalancePause)
	want(firstBalancePause, true, Never)
	r.retry(firstBalancePause)
	r.refused(firstBalancePause, false)
	want(firstBalancePause, false, 3*firstBalancePause)
	r.refused(firstBalancePause, true)
	want(2*firstBalancePause, true, Never)
	r.done(2*firstBalancePause, false)
	want(exchange.Minute, false, Never)
}
