package simulation_test

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// besideOtherCoins runs a test on a cluster that has one position with a stop-loss, in an account with other coins of its asset.
// The symbol's owner is not the leader.
func besideOtherCoins(t *testing.T, test func(t *testing.T, m *stopMarket, f *faultInjector, owner *machine)) {
	if testing.Short() {
		t.Skip("runs a cluster for minutes of virtual time")
	}
	dir := t.TempDir()
	power := storagetest.NewDisk(t, dir)
	synctest.Test(t, func(t *testing.T) {
		m := newStopMarketOf(t, 2, dir, power, 1)
		defer m.end()
		m.buy(1)
		f := &faultInjector{w: m.world, random: rand.New(rand.NewPCG(m.seed, 1))}
		test(t, m, f, f.followingOwner())
		if violations := m.recorder.violations(); len(violations) > 0 {
			t.Error(violations)
		}
	})
}

// cancelByHand cancels the open orders at the exchange.
func (m *stopMarket) cancelByHand() {
	_, err := m.venue.engine.CancelAll(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: m.symbols[0]}, UserAgent: "browser"})
	m.must(err)
}

// wantIssue checks that a running node has a problem with a text.
func (m *stopMarket) wantIssue(text string) {
	m.tb.Helper()
	var o api.Overview
	m.must(m.callAPI(m.tb.Context(), m.runningMachines()[0], http.MethodGet, "/overview", nil, &o))
	if !slices.ContainsFunc(o.Issues, func(i api.Issue) bool { return strings.Contains(i.Text, text) }) {
		m.tb.Errorf("problems %+v, want one with %q", o.Issues, text)
	}
}

func TestOrderThatALivingNodeHasNeverSentCausesNoWait(t *testing.T) {
	besideOtherCoins(t, func(t *testing.T, m *stopMarket, f *faultInjector, owner *machine) {
		m.cancelByHand()
		time.Sleep(500 * time.Millisecond) // the next order follows a second after the cancellation
		release := f.intercept(owner, proposals, func(serve func()) {
			serve()
			time.Sleep(time.Minute)
		})
		defer release()
		defer f.loseRenewals(owner, 0)()
		time.Sleep(10 * time.Second)
		if next := m.recorder.ownerOf(m.symbols[0]); m.stops() != 1 || next == owner.name {
			t.Errorf("%d stops after ten seconds, and the owner is %s; want one from another node than %s", m.stops(), next, owner.name)
		}
	})
}

func TestOrderOfADeadNodeIsShownEverywhereUntilItIsGivenUp(t *testing.T) {
	besideOtherCoins(t, func(t *testing.T, m *stopMarket, f *faultInjector, owner *machine) {
		lost := make(chan time.Time, 1)
		defer f.intercept(owner, orders, func(func()) {
			lost <- m.venue.now()
			owner.crash(killed)
		})()
		m.cancelByHand()
		earliest := (<-lost).Add(time.Minute)
		time.Sleep(10 * time.Second)

		var positions []*api.Position
		m.must(m.callAPI(t.Context(), m.runningMachines()[0], http.MethodGet, "/positions?unanswered=true", nil, &positions))
		if len(positions) != 1 || len(positions[0].Unanswered) != 1 {
			t.Fatalf("positions with unanswered orders: %+v", positions)
		}
		shown := positions[0].Protection
		until := shown.Until.Time()
		if shown.State != strategy.Unprotected || until.Before(earliest) || until.After(earliest.Add(2*time.Second)) {
			t.Errorf("protection %+v, want none until a minute after the deadline", shown)
		}
		clock := until.Add(time.Second - 1).UTC().Format(time.TimeOnly)
		time.Sleep(10 * time.Second)
		m.wantIssue("is unprotected until " + clock)
		var differences []api.Difference
		m.must(m.callAPI(t.Context(), m.runningMachines()[0], http.MethodPost, "/reconcile", struct{}{}, &differences))
		if text := positions[0].Unanswered[0]; !strings.Contains(text, clock) || len(differences) != 1 || differences[0].Text != text {
			t.Errorf("the position has %q, and reconcile %+v; want the same text with %s", text, differences, clock)
		}

		if time.Sleep(earliest.Sub(m.venue.now())); m.stops() != 0 {
			t.Error("a second stop is placed while the first can still arrive")
		}
		if time.Sleep(5 * time.Second); m.stops() != 1 {
			t.Errorf("%d stops after the minute, want one", m.stops())
		}
	})
}

func TestOutsideSaleThatNoStreamHasDeliveredIsReported(t *testing.T) {
	besideOtherCoins(t, func(t *testing.T, m *stopMarket, _ *faultInjector, owner *machine) {
		quantity := m.venue.engine.OpenOrders(account, m.symbols[0])[0].OriginalQuantity
		m.breakStreams(orderStreams, true, m.names...)
		m.cancelByHand()
		m.recorder.checker.ExpectForeign("web1")
		_, err := m.venue.engine.Place(sim.PlaceRequest{Account: account, UserAgent: "browser",
			Order: exchange.OrderRequest{Symbol: m.symbols[0], ClientID: "web1", Side: exchange.Sell, Type: exchange.Market, Quantity: quantity}})
		m.must(err)
		time.Sleep(time.Second)
		owner.crash(killed)
		time.Sleep(40 * time.Second)
		m.wantIssue("coins were sold outside of Hedgehog")
	})
}
