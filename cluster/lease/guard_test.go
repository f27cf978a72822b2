package lease_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/lease"
)

const (
	length = time.Second // of leases
	window = 400 * time.Millisecond
)

func TestLeaseCountsFromSendingTheRenewal(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	sent := c.Now()
	c.advance(700 * time.Millisecond) // until the answer arrives
	g.Renewed(sent, length, epochs{"XRPETH": 3})
	until, epoch, ok := g.Until("XRPETH")
	if want := sent.Add(length); !ok || epoch != 3 || !until.Equal(want) {
		t.Errorf("got %v, epoch %d, %t; want %v, epoch 3", until, epoch, ok, want)
	}
}

func TestLateAnswerGivesNoLease(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	sent := c.Now()
	c.advance(length)
	g.Renewed(sent, length, epochs{"XRPETH": 3})
	if _, _, ok := g.Until("XRPETH"); ok {
		t.Error("the lease is valid after it has expired")
	}
}

func TestLeft(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	if left := g.Remaining(); left != 0 {
		t.Errorf("%v left before the first renewal, want 0", left)
	}
	g.Renewed(c.Now(), length, nil)
	for _, want := range []time.Duration{length, 300 * time.Millisecond, 0} {
		if left := g.Remaining(); left != want {
			t.Errorf("%v left, want %v", left, want)
		}
		c.advance(700 * time.Millisecond)
	}
}

func TestCheckRequiresTheWholeWindowWithinTheLease(t *testing.T) {
	tests := []struct {
		name   string
		symbol string
		at     time.Duration // the request's timestamp, after the renewal was sent
		now    time.Duration // when it is checked
		want   string        // in the error; empty: allowed
	}{
		{"immediately", "XRPETH", 0, 0, ""},
		{"the window ends before the lease", "XRPETH", 599 * time.Millisecond, 599 * time.Millisecond, ""},
		{"the window ends with the lease", "XRPETH", 600 * time.Millisecond, 600 * time.Millisecond, "400ms are left, and an order needs 400ms"},
		{"the window ends after the lease", "XRPETH", 750 * time.Millisecond, 750 * time.Millisecond, "250ms are left, and an order needs 400ms"},
		{"checked late in the lease", "XRPETH", 0, 999 * time.Millisecond, ""},
		{"checked when the lease has ended", "XRPETH", 0, 1500 * time.Millisecond, "expired 500ms ago"},
		{"another symbol", "XRPBTC", 0, 0, "no lease for XRPBTC"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newClock()
			g := lease.NewGuard(c.Now)
			sent := c.Now()
			g.Renewed(sent, length, epochs{"XRPETH": 1})
			c.advance(tt.now)
			err := g.Check(tt.symbol, sent.Add(tt.at), window)
			if tt.want == "" {
				if err != nil {
					t.Errorf("got %v, want it allowed", err)
				}
				return
			}
			if !errors.Is(err, lease.ErrNoLease) || !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), tt.symbol) {
				t.Errorf("got %v, want ErrNoLease with %q", err, tt.want)
			}
		})
	}
}

func TestAnswerToAnEarlierRenewalIsIgnored(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	first := c.Now()
	second := first.Add(250 * time.Millisecond)
	c.advance(300 * time.Millisecond)
	g.Renewed(second, length, epochs{"XRPETH": 1})
	g.Renewed(first, length, epochs{"XRPBTC": 1})
	if until, _, ok := g.Until("XRPETH"); !ok || !until.Equal(second.Add(length)) {
		t.Errorf("XRPETH: got %v, %t; want the newer answer's %v", until, ok, second.Add(length))
	}
	if _, _, ok := g.Until("XRPBTC"); ok {
		t.Error("XRPBTC is covered by the older answer")
	}
}

func TestLeaseEndsForSymbolsThatAreNoLongerCovered(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	g.Renewed(c.Now(), length, epochs{"XRPETH": 1, "XRPBTC": 1})
	c.advance(time.Millisecond)
	g.Renewed(c.Now(), length, epochs{"XRPBTC": 1})
	if err := g.Check("XRPETH", c.Now(), window); !errors.Is(err, lease.ErrNoLease) {
		t.Errorf("XRPETH: got %v, want ErrNoLease", err)
	}
	if err := g.Check("XRPBTC", c.Now(), window); err != nil {
		t.Errorf("XRPBTC: %v", err)
	}
}

func TestDroppedEpochIsNotCoveredAgain(t *testing.T) {
	tests := []struct {
		name     string
		before   epochs // covered before epoch 4 is dropped
		after    epochs // covered by the next answer
		wantNow  bool   // whether there is a lease after the drop
		wantThen bool   // and after the next answer
	}{
		{"the same epoch", epochs{"XRPETH": 4}, epochs{"XRPETH": 4}, false, false},
		{"an older epoch", epochs{"XRPETH": 3}, epochs{"XRPETH": 3}, false, false},
		{"not yet covered", nil, epochs{"XRPETH": 4}, false, false},
		{"a newer epoch", epochs{"XRPETH": 4}, epochs{"XRPETH": 5}, false, true},
		{"a newer epoch was covered before", epochs{"XRPETH": 5}, epochs{"XRPETH": 5}, true, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newClock()
			g := lease.NewGuard(c.Now)
			g.Renewed(c.Now(), length, tt.before)
			g.Drop("XRPETH", 4)
			if _, _, ok := g.Until("XRPETH"); ok != tt.wantNow {
				t.Errorf("after the drop: lease %t, want %t", ok, tt.wantNow)
			}
			c.advance(time.Millisecond)
			g.Renewed(c.Now(), length, tt.after)
			if _, _, ok := g.Until("XRPETH"); ok != tt.wantThen {
				t.Errorf("after the next answer: lease %t, want %t", ok, tt.wantThen)
			}
		})
	}
}

func TestLowerEpochIsIgnored(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	g.Renewed(c.Now(), length, epochs{"XRPETH": 5})
	c.advance(time.Millisecond)
	g.Renewed(c.Now(), length, epochs{"XRPETH": 4})
	if _, epoch, ok := g.Until("XRPETH"); ok {
		t.Errorf("the lease covers epoch %d after epoch 5", epoch)
	}
}

func TestGuardCopiesTheCallersMap(t *testing.T) {
	c := newClock()
	g := lease.NewGuard(c.Now)
	covered := epochs{"XRPETH": 1}
	g.Renewed(c.Now(), length, covered)
	covered["XRPBTC"] = 1
	if _, _, ok := g.Until("XRPBTC"); ok {
		t.Error("changing the map after the call changed the lease")
	}
}
