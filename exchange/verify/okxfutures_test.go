package verify_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
)

func TestAnswersOfOKXsFutures(t *testing.T) {
	second := func(string) time.Duration { return time.Second }
	for name, c := range map[string]struct {
		faults fault.Set
		move   func(int64) int64
		failed string // the first check that does not pass
		note   string
	}{
		"quiet":                 {move: quiet(1), note: "for twice the position, it is refused (51169"},
		"rising":                {move: steady(1), note: "attached stop beyond the position: it ends as EFFECTIVE, and the position is 0"},
		"still":                 {move: steady(0), failed: "question 7", note: "has not reached a stop"},
		"slow":                  {faults: fault.Set{AttachLate: second, Hide: second, PositionLag: time.Second}, note: "created 1s after its entry"},
		"stops need a position": {faults: fault.Set{StopsNeedPosition: true}},
		"no attached stop":      {faults: fault.Set{AttachedStopsFail: true}, failed: "question 3", note: "there is none"},
		"no exit beside a stop": {faults: fault.Set{ExitsBlocked: true}, failed: "question 5", note: "51206"},
		"oversized stops fail":  {faults: fault.Set{OversizedStopsFail: true}, failed: "question 9", note: "ORDER_FAILED"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if c.move == nil {
					c.move = steady(-1)
				}
				a := serveBitcoinAt(t, "okx-futures", 125, c.faults, c.move)
				report := a.check(t)
				t.Logf("%d positions:\n%s", a.positions, report)
				failed := strings.Join(a.failed, "; ")
				asExpected := strings.HasPrefix(failed, c.failed) && (failed == "") == (c.failed == "")
				if !asExpected || !strings.Contains(report, c.note) {
					t.Errorf("%q have failed, want %q and the note %q", failed, c.failed, c.note)
				}
			})
		})
	}
}

func TestLeftoverAttachedStopThatOpensAPositionIsADifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoinAt(t, "okx-futures", 125, fault.Set{}, steady(-1))
		a.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			latest := a.engine.AllOrders(account, a.symbol, sim.OrderQuery{Limit: 2})
			if strings.Contains(a.soFar(), "question 9") && latest[0].ExpiryReason == sim.NoPosition {
				must(t, a.server.TradeByHand(account, a.symbol, decimal.New(-2, -3)))
			}
			return send(r)
		})
		if report := a.check(t); !strings.Contains(report, "DIFFERENT question 10") {
			t.Error(report)
		}
	})
}

func TestOKXsFuturesAreFlatAfterAnInterruptOrALostAnswer(t *testing.T) {
	for _, lost := range []bool{false, true} {
		for _, after := range []string{"commission", "question 2", "question 5", "question 9"} { // the next order is an entry
			synctest.Test(t, func(t *testing.T) {
				faults := fault.Set{PositionLag: 3 * time.Second, AttachLate: func(string) time.Duration { return 3 * time.Second }}
				f := serve(t, "okx-futures", 0, faults, 1)
				ctx, interrupt := context.WithCancel(t.Context())
				defer interrupt()
				f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
					answer, err := send(r)
					isOrder := r.Method == http.MethodPost && r.URL.Path == "/api/v5/trade/order"
					due := ctx.Err() == nil && strings.Contains(f.soFar(), after)
					if isOrder && due {
						interrupt()
						if lost {
							return nil, errors.Join(errors.New("connection reset"), answer.Body.Close())
						}
					}
					return answer, err
				})
				if report, err := f.run(ctx); !errors.Is(err, context.Canceled) {
					t.Errorf("error %v after\n%s", err, report)
				}
				time.Sleep(time.Minute)
				f.wantPosition(t, "0")
			})
		}
	}
}
