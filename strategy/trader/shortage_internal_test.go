package trader

import (
	"testing"

	"hedgehog/exchange"
)

func TestBalanceIsReadWhileCoinsAreLacking(t *testing.T) {
	var r balanceReads
	want := func(now exchange.Micros, wantRead bool, wantNext exchange.Micros) {
		t.Helper()
		read := false
		if next := r.start(now, func() { read = true }); read != wantRead || next != wantNext {
			t.Fatalf("at %d: read %t and next at %d, want %t and %d", now, read, next, wantRead, wantNext)
		}
	}
	want(0, false, Never)
	r.request(0, true)
	want(0, true, Never)
	want(0, false, Never)
	r.done(0, true)
	want(0, false, firstBalanceDelay)
	want(firstBalanceDelay, true, Never)
	r.retry(firstBalanceDelay)
	r.request(firstBalanceDelay, false)
	want(firstBalanceDelay, false, 3*firstBalanceDelay)
	r.request(firstBalanceDelay, true)
	want(2*firstBalanceDelay, true, Never)
	r.done(2*firstBalanceDelay, false)
	want(exchange.Minute, false, Never)
}
