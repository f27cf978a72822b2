package trader_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const separateID = "0-0-s2t-2"

func attachedStops(c *trader.LiveConfig) { c.SharedPosition, c.EntryStop = true, trader.StopAttached }

// driveAttached returns a book that has sent an entry for 500 at 1 with leverage 5, which carries its stop.
func driveAttached(t *testing.T) *driver {
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{}, attachedStops)
	d.BillsRead(d.now, d.now-exchange.Minute)
	d.trade(1, "1")
	d.want("commit", "send "+entryID)
	return d
}

// failsToAttach reports that the entry has filled, and that the exchange could not create its stop.
func (d *driver) failsToAttach() {
	u := d.execution(d.orders[entryID], "1")
	d.Update(d.now, &u)
	d.drain()
	u.StopFailed = true
	d.Update(d.now, &u)
}

// deniesFor answers all queries and cancellations with ErrUnknownOrder for a time, and returns the actions.
func (d *driver) deniesFor(duration exchange.Micros) (all string) {
	for end := d.now + duration; d.now < end; d.wait(second / 2) {
		actions := d.drain()
		all += actions + ", "
		for action := range strings.SplitSeq(actions, ", ") {
			switch kind, id, _ := strings.Cut(action, " "); kind {
			case "query":
				d.QueryFailed(d.now, d.id(id), exchange.ErrUnknownOrder)
			case "cancel":
				d.CancelFailed(d.now, d.id(id), exchange.ErrUnknownOrder)
			}
		}
	}
	return all
}

func TestEntryCarriesItsStop(t *testing.T) {
	d := driveAttached(t)
	entry := d.orders[entryID]
	if s := entry.Stop; short(s.ClientID) != stopID || !s.StopPrice.Equal(amount("0.9")) || !s.Entry.MaxPrice.Equal(amount("1.01")) {
		t.Errorf("the entry carries %+v, want a stop at 0.9, and a price of at most 1.01", s)
	}
	if err := entry.Validate(); err != nil || entry.Prepared {
		t.Errorf("the client would skip its checks: %t, or refuse the entry: %v", entry.Prepared, err)
	}
	d.executes(entryID, "1.005")
	d.want("commit", "query "+stopID)
	d.accepted(stopID)
	d.want("commit", "send "+separateID)
	d.wantExit(separateID, exchange.Sell, "500", "0.9045")
	d.accepted(separateID)
	d.want("cancel " + stopID)
}

func TestAttachedStopGetsTheNewDeadlineOfItsEntry(t *testing.T) {
	d := driveAttached(t)
	d.now += second
	d.SendFailed(d.now, d.id(entryID), exchange.ErrMissedDeadline)
	d.want("commit", "send "+entryID)
	if d.orders[entryID].Stop == nil || d.orders[stopID].Deadline != d.now+second {
		t.Errorf("the entry %+v has the stop %+v", d.orders[entryID], d.orders[stopID])
	}
}

func TestAttachedStopEndsWithAnUnfilledEntry(t *testing.T) {
	for name, ends := range map[string]func(*driver){
		"refused":   func(d *driver) { d.SendFailed(d.now, d.id(entryID), exchange.ErrOrderRejected) },
		"cancelled": func(d *driver) { d.canceled(entryID, "0") },
	} {
		d := driveAttached(t)
		ends(d)
		if got := d.drain(); got != "commit" || len(d.Positions()) > 0 {
			t.Errorf("%s: actions %q and %d positions, want only a commit", name, got, len(d.Positions()))
		}
	}
}

func TestOverdueAttachedStopIsReplacedAndCancelledIfItAppears(t *testing.T) {
	d := driveAttached(t)
	d.executes(entryID, "1")
	if _, _, until := d.SkipRange(); until != d.now+2*second {
		t.Errorf("the next timer is in %d µs, want two seconds", until-d.now)
	}
	if got := d.deniesFor(2 * second); strings.Contains(got, "send") {
		t.Fatalf("actions %q, want to wait for the attached stop", got)
	}
	d.wantSent(separateID + " 500")
	d.accepted(separateID)
	d.accepted(stopID)
	d.want("cancel " + stopID)
}

func TestPositionIsClosedIfItsSeparateStopIsRefused(t *testing.T) {
	d := driveAttached(t)
	d.failsToAttach()
	d.wantSent(separateID + " 500")
	d.SendFailed(d.now, d.id(separateID), fmt.Errorf("%w: too many stops", exchange.ErrOrderRejected))
	d.drain()
	d.readsBills()
	d.wantSent(exitID + " 500")
	if p := d.Position(0); !p.ClosedWithoutStop() || !strings.Contains(p.ExitDecision.Note, "too many stops") {
		t.Errorf("exit %q because %+v, want the refusal", p.Exit, p.ExitDecision)
	}
	d.executes(exitID, "1")
	d.wait(59 * exchange.Minute)
	d.wantSent()
	d.wait(exchange.Minute)
	d.wantSent("1-0-b0-1 500", "1-0-s2t-1 500")
}

func TestGivenPauseCutTheOneAfterARefusedStop(t *testing.T) {
	givePause := func(s *strategy.Settings) { s.Pause, s.PauseGiven = 0, true }
	d := driveAttached(t)
	d.failsToAttach()
	d.wantSent(separateID + " 500")
	d.SendFailed(d.now, d.id(separateID), exchange.ErrOrderRejected)
	d.drain()
	d.readsBills()
	d.wantSent(exitID + " 500")
	d.executes(exitID, "1")
	d.drain()
	want := d.now + exchange.Hour
	d.set(givePause)
	if got := d.PausedUntil(); got != want {
		t.Errorf("after a change, it pauses until %d, want %d", got, want)
	}

	for lacked, pause := range map[bool]exchange.Micros{true: exchange.Hour, false: 0} {
		next := startAveraging(t, false, func(c *trader.LiveConfig) {
			givePause(&c.Settings)
			c.State.PausedUntil, c.LastLackedStop = want, lacked
		})
		if got := next.PausedUntil() - next.now; got != pause {
			t.Errorf("after a restart with LastLackedStop %t, it pauses for %d, want %d", lacked, got, pause)
		}
	}
}

func TestPositionStaysIfItHasOrCanGetAStop(t *testing.T) {
	for err, before := range map[error]func(*driver){
		exchange.ErrRateLimited: (*driver).failsToAttach,
		exchange.ErrOrderRejected: func(d *driver) {
			d.executes(entryID, "1.005")
			d.accepted(stopID)
		},
	} {
		d := driveAttached(t)
		before(d)
		d.drain()
		d.SendFailed(d.now, d.id(separateID), err)
		d.wait(second)
		d.wantSent("0-0-s2t-3 500")
		if exit := d.Position(0).Exit; exit != "" {
			t.Errorf("%v: exit %q, want none", err, exit)
		}
	}
}

func TestAttachedStopOfALostEntryIsNeverCancelled(t *testing.T) {
	d := driveAttached(t)
	d.halt(strategy.HaltBuying)
	d.unanswered(entryID)
	if got := d.deniesFor(70 * second); strings.Contains(got, "cancel "+stopID) || len(d.Positions()) > 0 {
		t.Fatalf("actions %q and %d positions, want the entry to be given up", got, len(d.Positions()))
	}
	d.accepted(stopID)
	d.want("query " + entryID)
	d.executes(entryID, "1")
	if got := d.drain(); strings.Contains(got, "cancel") || !strings.Contains(got, "query "+stopID) {
		t.Errorf("actions %q, want the stop to be queried", got)
	}
}

func TestSuccessorFindsTheAttachedStop(t *testing.T) {
	former := driveAttached(t)
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{}, attachedStops, func(c *trader.LiveConfig) {
		c.State.NextNumber = 1
		c.Positions = []*strategy.Position{former.Position(0).Clone()}
	})
	d.orders = former.orders
	d.trade(2, "1")
	d.executes(entryID, "1")
	d.wantSent()
	d.accepted(stopID)
	d.wait(10 * second)
	d.wantSent()
}
