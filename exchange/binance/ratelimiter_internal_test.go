package binance

import (
	"context"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// The default limits can be lower than the real ones, which are known only after the
// exchange info has been read.
func TestWaitingRequestIsSentWhenTheLimitIsRaised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		first, err := l.acquire(t.Context(), cost{weight: 20})
		if err != nil {
			t.Fatal(err)
		}
		l.release(first, first.cost, http.Header{"X-Mbx-Used-Weight-1m": {"6000"}})

		start := time.Now()
		granted := make(chan error, 1)
		go func() {
			_, err := l.acquire(t.Context(), cost{weight: 1, highPriority: true})
			granted <- err
		}()
		synctest.Wait()
		select {
		case err := <-granted:
			t.Fatalf("the request did not wait: %v", err)
		default:
		}
		l.setLimits([]exchange.RateLimit{{Type: "REQUEST_WEIGHT", Interval: "MINUTE", IntervalNum: 1, Limit: 100_000}})
		if err := <-granted; err != nil || time.Since(start) > 0 {
			t.Errorf("the request was sent after %s, %v", time.Since(start), err)
		}
	})
}

func TestLimitsReportTheCurrentUsage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		wantUse := func(when string, weight, orders int, silence time.Duration) {
			t.Helper()
			limits, paused := l.usage()
			if len(limits) != 3 || limits[0].Limit != 6000 || limits[0].Used != weight || limits[1].Used != orders || paused != silence {
				t.Errorf("%s: %+v, pause %s, want weight %d of 6000, %d orders in 10 s, pause %s", when, limits, paused, weight, orders, silence)
			}
		}
		time.Sleep(windowSlack)
		wantUse("at the start", 0, 0, 0)
		g, err := l.acquire(t.Context(), cost{weight: 20, orders: 1, highPriority: true})
		if err != nil {
			t.Fatal(err)
		}
		wantUse("during a request", 20, 1, 0)
		l.release(g, g.cost, http.Header{"X-Mbx-Used-Weight-1m": {"300"}})
		wantUse("after the exchange has reported a higher count", 300, 1, 0)
		l.pause(time.Minute)
		wantUse("during a pause", 300, 1, time.Minute)
		time.Sleep(time.Minute)
		wantUse("a minute later", 0, 0, 0)
	})
}

// use sends a request of the given weight, without a response that has the exchange's count.
// It returns how long the request has waited.
func (l *limiter) use(tb testing.TB, weight int) time.Duration {
	tb.Helper()
	start := time.Now()
	r, err := l.acquire(tb.Context(), cost{weight: weight, highPriority: true})
	if err != nil {
		tb.Fatal(err)
	}
	l.release(r, r.cost, nil)
	return time.Since(start)
}

// What a failed client has used in the interval still counts.
func TestShareOfALimitGrowsWithTheNextInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		l.setSharing(sharing{address: 3})
		time.Sleep(time.Minute + time.Second)
		l.setSharing(sharing{address: 1})
		if waited := l.use(t, 3000); waited > 0 {
			t.Errorf("the first request waited %s, although half of the limit is for all", waited)
		}
		if waited := l.use(t, 1000); waited < 59*time.Second {
			t.Errorf("the second request was sent after %s, want the next interval", waited)
		}
		if waited := l.use(t, 2500); waited > 0 {
			t.Errorf("the third request waited %s: its share did not grow", waited)
		}
		l.setSharing(sharing{address: 3})
		if waited := l.use(t, 1); waited == 0 {
			t.Error("the fourth request did not wait: its share did not shrink")
		}
	})
}

func TestRequestsBetweenTwoIntervalsCountInBoth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		l.setSharing(sharing{address: 2})
		time.Sleep(time.Minute + windowSlack/2)
		l.use(t, 3000)
		time.Sleep(windowSlack)
		if waited := l.use(t, 2000); waited < 50*time.Second {
			t.Errorf("the second request was sent after %s, want the next interval", waited)
		}
	})
}

func TestFilledOrdersDoNotDelayThoseOfTheNextInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		l.setSharing(sharing{account: 4})
		order := cost{weight: 1, orders: 1, highPriority: true}
		time.Sleep(10 * time.Second) // the exchange's next interval begins
		for range 25 {
			r, err := l.acquire(t.Context(), order)
			if err != nil {
				t.Fatal(err)
			}
			l.release(r, order, http.Header{"X-Mbx-Order-Count-10s": {"1"}})
		}
		time.Sleep(windowSlack)
		start := time.Now()
		if _, err := l.acquire(t.Context(), order); err != nil || time.Since(start) > 0 {
			t.Errorf("the next order waited %s, %v", time.Since(start), err)
		}
	})
}

func TestExitsDoNotWaitForTheShareOfTheRequestWeight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		l.setSharing(sharing{15, 15})
		time.Sleep(time.Second) // into the minute
		r, _ := l.tryAcquire(cost{weight: 500})
		for _, byAll := range []string{"3500", "5990"} {
			l.release(r, r.cost, http.Header{"X-Mbx-Used-Weight-1m": {byAll}})
			for c, exits := range map[cost]bool{
				{weight: 1, orders: 1, highPriority: true}:             true,
				{weight: 1, highPriority: true, protects: true}:        true,
				{weight: 1, orders: 1, highPriority: true, buys: true}: false,
				{weight: 20, highPriority: true}:                       false,
			} {
				if sent := l.delay(c) == 0; sent != (exits && byAll == "3500") {
					t.Errorf("%+v after a weight of %s: sent is %t", c, byAll, sent)
				}
			}
		}
	})
}

// Market sales fill at once, and the exchange's count stays at 0. Sales that rest use up the limit.
func TestSalesWereRefusedAlthoughThoseBeforeThemMadeRoom(t *testing.T) {
	for count, wantSent := range map[string]int{"0": 300, "100": 100} {
		synctest.Test(t, func(t *testing.T) {
			l := newLimiter(time.Now, time.Now)
			time.Sleep(time.Second)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			var sent atomic.Int32
			var selling sync.WaitGroup
			for range 300 {
				selling.Go(func() {
					r, err := l.acquire(ctx, cost{weight: 1, orders: 1, highPriority: true})
					if err != nil {
						if !errors.Is(err, exchange.ErrRateLimited) || !strings.Contains(err.Error(), link.OrderLimitUsedUp) {
							t.Errorf("%v, want the limit on orders as the cause", err)
						}
						return
					}
					time.Sleep(250*time.Millisecond + time.Duration(sent.Add(1))*time.Microsecond)
					l.release(r, cost{orders: 1}, http.Header{"X-Mbx-Order-Count-10s": {count}})
				})
			}
			selling.Wait()
			if int(sent.Load()) != wantSent {
				t.Errorf("with a count of %s, %d of 300 sales were sent, want %d", count, sent.Load(), wantSent)
			}
		})
	}
}

// deadlineHook is a context that calls a function whenever its deadline is read.
type deadlineHook struct {
	context.Context
	call func()
}

func (h deadlineHook) Deadline() (time.Time, bool) {
	h.call()
	return h.Context.Deadline()
}

// The answer arrives after the sale has found the limit used up, and before the limiter decides whether it may wait.
func TestSaleIsSentIfAnAnswerHasJustMadeRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(time.Now, time.Now)
		time.Sleep(time.Second)
		sale := cost{weight: 1, orders: 1, highPriority: true}
		earlier, _ := l.tryAcquire(cost{weight: 1, orders: 100, highPriority: true})
		var answering sync.WaitGroup
		defer answering.Wait()
		answer := sync.OnceFunc(func() {
			answering.Go(func() { l.release(earlier, cost{orders: 100}, http.Header{"X-Mbx-Order-Count-10s": {"0"}}) })
			for l.delay(sale) > 0 { // the release cannot end, since it needs the queue
				runtime.Gosched()
			}
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		if _, err := l.acquire(deadlineHook{ctx, answer}, sale); err != nil || time.Since(began) > 0 {
			t.Errorf("%v after %v, want the sale sent at once", err, time.Since(began))
		}
	})
}
