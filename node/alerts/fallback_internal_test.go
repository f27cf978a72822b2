package alerts

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
)

const followerHead = "REAL MONEY, node n2\n"

// follow runs the fallback of node n2, which the returned function stops.
func (w *world) follow() (stop func()) {
	config := w.config
	config.Node = "n2"
	a := New(config, w.cluster, w.log)
	a.client.Transport = inMemory{w.handler}
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = a.RunFallback(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

func TestCriticalAlertArrivesWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.noQuorum = true
		defer w.follow()()
		w.cluster.setIssues(issue(api.Critical, "no leader", ""))
		time.Sleep(11 * time.Second)
		w.cluster.setIssues()
		time.Sleep(time.Minute)
		w.check("") // only an election

		w.cluster.setIssues(issue(api.Critical, "no leader", ""), issue(api.Warning, "node down", ""))
		time.Sleep(30 * time.Second)
		w.check(followerHead + "CRITICAL: no leader: check it")
		time.Sleep(time.Hour)
		w.cluster.setIssues()
		time.Sleep(time.Minute)
		w.check(followerHead + "Solved: no leader (00:01 to 01:01 UTC)")
		w.check("")
	})
}

func TestFollowerIsSilentWhileTheLeaderDelivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.setIssues(issue(api.Critical, "halted", ""))
		defer w.follow()()
		defer w.lead()()
		time.Sleep(time.Hour)
		w.check(head + "CRITICAL: halted: check it")
		w.check("")
	})
}

func TestFollowerSendsWhatTheLeaderCannotDeliver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.setIssues(issue(api.Critical, "not sold", "XRPUSDT"))
		w.telegram.Fail("sendMessage", telegramtest.Failure{Status: http.StatusBadGateway})
		defer w.follow()()
		w.handler = http.NotFoundHandler()
		stop := w.lead()
		time.Sleep(2 * time.Minute)
		w.telegram.Fail("sendMessage", telegramtest.Failure{})
		time.Sleep(30 * time.Second)
		w.check(followerHead + "CRITICAL: not sold XRPUSDT: check it")

		stop()
		w.handler = w.telegram
		defer w.lead()()
		time.Sleep(time.Hour)
		w.check(head + "CRITICAL: not sold XRPUSDT: check it")
		w.check("") // and no "Solved" from the follower
	})
}

func TestFollowerPausesAsLongAsTelegramAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.setIssues(issue(api.Critical, "no leader", ""))
		w.telegram.Fail("sendMessage", telegramtest.Failure{Status: http.StatusTooManyRequests, RetryAfter: 300})
		defer w.follow()()
		time.Sleep(5 * time.Minute)
		if calls := w.telegram.Calls("sendMessage"); calls != 1 {
			t.Errorf("%d attempts, want 1", calls)
		}
		w.telegram.Fail("sendMessage", telegramtest.Failure{})
		time.Sleep(31 * time.Second)
		w.check(followerHead + "CRITICAL: no leader: check it")
	})
}

func TestLeaderSharesItsOverviewWithTheFallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.Transport = inMemory{w.handler}
		a := New(w.config, w.cluster, w.log)
		ctx, cancel := context.WithTimeout(t.Context(), 59*time.Second)
		defer cancel()
		var running sync.WaitGroup
		running.Go(func() { _ = a.RunFallback(ctx) })
		time.Sleep(time.Second)
		running.Go(func() { _ = a.Run(ctx) })
		if running.Wait(); w.cluster.overviews != 12 {
			t.Errorf("%d overviews in a minute, want 12", w.cluster.overviews)
		}
	})
}
