package account_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/keycheck"
	"hedgehog/node/trading/account"
)

var errRejected = &wire.Error{Status: 401, Code: wire.CodeKeyRejected}

// fake is an exchange whose answers can change.
type fake struct {
	mu                    sync.Mutex
	accountErr, rightsErr error
	rights                exchange.KeyRights
	checks                []time.Duration // since the start
	start                 time.Time
}

func (f *fake) Account(context.Context) (exchange.Account, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.checks = append(f.checks, time.Since(f.start))
	if f.accountErr != nil {
		return exchange.Account{}, f.accountErr
	}
	return exchange.Account{ID: "7", CanTrade: true, Balances: []exchange.Balance{{Asset: "USDT", Free: decimal.New(5, 0)}}}, nil
}

func (f *fake) Traits() (t exchange.Traits) { return t }

func (f *fake) KeyRights(context.Context) (exchange.KeyRights, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.rightsErr != nil {
		return exchange.KeyRights{}, f.rightsErr
	}
	return f.rights, nil
}

func (f *fake) Clock() exchange.ClockEstimate { return exchange.ClockEstimate{} }

func (f *fake) change(change func(*fake)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f)
}

// watched is a running Watcher in virtual time.
type watched struct {
	*account.Watcher
	exchange *fake
	log      bytes.Buffer // read only while the Watcher waits
}

// watch runs test with a Watcher, in virtual time. At first the exchange answers with accountErr.
func watch(t *testing.T, accountErr error, test func(t *testing.T, w *watched)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &watched{exchange: &fake{
			accountErr: accountErr, rights: exchange.KeyRights{Read: true, Trade: true, IPRestricted: true}, start: time.Now(),
		}}
		w.Watcher = account.New(w.exchange, account.Config{Now: time.Now}, slog.New(slog.NewTextHandler(&w.log, nil)))
		stopped := errors.New("stopped")
		ctx, stop := context.WithCancelCause(t.Context())
		done := make(chan error, 1)
		go func() { done <- w.Run(ctx) }()
		synctest.Wait()
		test(t, w)
		stop(stopped)
		if err := <-done; !errors.Is(err, stopped) {
			t.Errorf("Run returned %v, want the cause of its context", err)
		}
	})
}

// after lets virtual time pass.
func after(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *watched) check(t *testing.T, when string, mayTrade, hasAccount bool, codes ...string) {
	t.Helper()
	var got []string
	for _, f := range w.Findings() {
		got = append(got, f.Code)
	}
	a, ok := w.Account()
	if w.MayTrade() != mayTrade || ok != hasAccount || ok != (a.ID == "7") || strings.Join(got, " ") != strings.Join(codes, " ") {
		t.Errorf("%s: may trade %t, account %+v, findings %q; want %t, %t, %q", when, w.MayTrade(), a, got, mayTrade, hasAccount, codes)
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestRejectedKeyIsCheckedEveryMinute(t *testing.T) {
	watch(t, errRejected, func(t *testing.T, w *watched) {
		w.check(t, "rejected", false, false, keycheck.KeyRejected)
		changed := w.Changed()
		after(5*time.Minute - time.Second)
		if n := len(w.exchange.checks); n != 5 || isClosed(changed) {
			t.Errorf("%d checks in 5 minutes, changed %t", n, isClosed(changed))
		}
		if n := strings.Count(w.log.String(), keycheck.KeyRejected); n != 1 {
			t.Errorf("the finding is logged %d times, want once: %s", n, &w.log)
		}
		w.exchange.change(func(f *fake) { f.accountErr = nil })
		after(time.Second)
		w.check(t, "accepted", true, true)
		if !isClosed(changed) || !strings.Contains(w.log.String(), "solved") {
			t.Errorf("changed %t, log %s", isClosed(changed), &w.log)
		}
	})
}

func TestAcceptedKeyIsCheckedEveryHour(t *testing.T) {
	watch(t, nil, func(t *testing.T, w *watched) {
		w.check(t, "accepted", true, true)
		w.exchange.change(func(f *fake) { f.accountErr = errRejected })
		after(time.Hour - time.Second)
		w.check(t, "before the next check", true, true)
		after(time.Second)
		w.check(t, "rejected", false, true, keycheck.KeyRejected)
	})
}

func TestUnavailableExchangeIsAskedWithBackoff(t *testing.T) {
	watch(t, exchange.ErrUnavailable, func(t *testing.T, w *watched) {
		w.check(t, "unavailable", false, false)
		changed := w.Changed()
		after(91 * time.Second)
		want := []time.Duration{0, 1, 3, 7, 15, 31, 61, 91}
		for i, at := range w.exchange.checks {
			if len(w.exchange.checks) != len(want) || at != want[i]*time.Second {
				t.Fatalf("checks at %s, want %d in seconds", w.exchange.checks, want)
			}
		}
		w.exchange.change(func(f *fake) { f.accountErr = nil })
		after(30 * time.Second)
		w.check(t, "available", true, true)
		if !isClosed(changed) {
			t.Error("no change after the first check")
		}
		w.exchange.change(func(f *fake) { f.accountErr = exchange.ErrUnavailable })
		after(time.Hour)
		w.check(t, "unavailable again", true, true)
	})
}

func TestFirstCheckFollowsAnAnswerToAnotherRequest(t *testing.T) {
	watch(t, exchange.ErrUnavailable, func(t *testing.T, w *watched) {
		after(32 * time.Second)
		w.exchange.change(func(f *fake) { f.accountErr = nil })
		w.Observe(false)
		after(time.Second)
		w.check(t, "available", true, true)
	})
}

func TestKeyThatMayWithdrawDoesNotTradeWhileItsRightsAreUnavailable(t *testing.T) {
	watch(t, nil, func(t *testing.T, w *watched) {
		w.exchange.change(func(f *fake) { f.rights.Withdraw = true })
		after(time.Hour)
		w.check(t, "withdrawals", false, true, keycheck.Withdrawals)
		w.exchange.change(func(f *fake) { f.rightsErr = exchange.ErrUnavailable })
		after(time.Minute)
		w.check(t, "rights unavailable", false, true, keycheck.Withdrawals)
		w.exchange.change(func(f *fake) { f.rightsErr, f.rights.Withdraw = nil, false })
		after(time.Minute)
		w.check(t, "no withdrawals", true, true)
	})
}

func TestRejectedOrderHasTheKeyChecked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{start: time.Now()}
		w := account.New(f, account.Config{Now: time.Now}, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = w.Run(ctx) })
		synctest.Wait()
		f.mu.Lock()
		f.accountErr = errRejected
		f.mu.Unlock()
		for range 100 {
			w.Recheck()
		}
		synctest.Wait()
		if w.MayTrade() || len(f.checks) != 2 {
			t.Errorf("after %d checks, the node may trade with a rejected key: %v", len(f.checks), w.MayTrade())
		}
		cancel()
		running.Wait()
	})
}

func TestLogHasEachNewReasonForARejectedKey(t *testing.T) {
	watch(t, errRejected, func(t *testing.T, w *watched) {
		w.exchange.change(func(f *fake) { f.accountErr = &wire.Error{Code: wire.CodeKeyRejected, Message: "Another reason."} })
		after(5 * time.Minute)
		if n := strings.Count(w.log.String(), "Another reason (code -2015"); n != 1 {
			t.Errorf("the reason is logged %d times: %s", n, &w.log)
		}
	})
}
