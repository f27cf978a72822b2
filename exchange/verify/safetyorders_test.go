package verify_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/verify"
)

var futuresProtocols = []string{"binance-futures", "okx-futures"}

// asksSafetyOrders reports whether all other questions have their result.
func (f *venue) asksSafetyOrders() bool { return strings.Contains(f.soFar(), "question 11") }

// afterEachRequest calls change after each request for the questions about safety orders.
func (f *venue) afterEachRequest(change func(*http.Response)) {
	var mu sync.Mutex
	f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
		response, err := send(r)
		if err == nil && f.asksSafetyOrders() {
			mu.Lock()
			defer mu.Unlock()
			change(response)
		}
		return response, err
	})
}

// stops returns the open ones, oldest first.
func (f *venue) stops() []sim.Order {
	return slices.DeleteFunc(f.engine.OpenOrders(account, f.symbol), func(o sim.Order) bool { return !o.Type.HasStopPrice() })
}

func (f *venue) cancel(o sim.Order) {
	_, _ = f.engine.Cancel(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: f.symbol, ID: o.ID}})
}

// enlarge makes a stop one for the whole position.
func (f *venue) enlarge(o sim.Order) {
	whole := f.engine.Position(account, f.symbol).Size.Abs()
	ref := exchange.OrderRef{Symbol: f.symbol, ID: o.ID}
	_, _ = f.engine.Amend(sim.AmendRequest{Account: account, Ref: ref, Quantity: whole, Filters: new(exchange.Filters)})
}

// withStops calls change whenever a number of stops is open.
func withStops(n int, change func(*venue, []sim.Order)) func(*venue) func(*http.Response) {
	return func(f *venue) func(*http.Response) {
		return func(*http.Response) {
			if stops := f.stops(); len(stops) == n {
				change(f, stops)
			}
		}
	}
}

// withTwins is withStops for two stops at the same price.
func withTwins(change func(*venue, []sim.Order)) func(*venue) func(*http.Response) {
	return withStops(2, func(f *venue, stops []sim.Order) {
		if strings.Contains(f.soFar(), "question 17") {
			change(f, stops)
		}
	})
}

// reports multiplies some fields of the exchange's answers by a factor.
func reports(fields, factor string) func(*venue) func(*http.Response) {
	pattern := regexp.MustCompile(`"(` + fields + `)":"([0-9.]+)"`)
	return func(*venue) func(*http.Response) {
		return func(response *http.Response) {
			if !regexp.MustCompile(`position|/account$`).MatchString(response.Request.URL.Path) {
				return
			}
			body, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()
			response.Body = io.NopCloser(bytes.NewReader(pattern.ReplaceAllFunc(body, func(field []byte) []byte {
				parts := pattern.FindSubmatch(field)
				value := decimal.RequireFromString(string(parts[2])).Mul(decimal.RequireFromString(factor))
				return []byte(`"` + string(parts[1]) + `":"` + value.Round(8).String() + `"`)
			})))
		}
	}
}

// leftoverSaleFills trades the quantity of each limit order that the engine has ended for lack of a position.
func leftoverSaleFills(f *venue) func(*http.Response) {
	return func(*http.Response) {
		for _, o := range f.engine.AllOrders(account, f.symbol, sim.OrderQuery{Limit: 2}) {
			flat := f.engine.Position(account, f.symbol).Size.IsZero()
			latest := f.engine.Now().Sub(o.UpdateTime.Time()) < 3*time.Second
			if o.Type != exchange.Limit || o.ExpiryReason != sim.NoPosition || !flat || !latest {
				continue
			}
			if o.Side == exchange.Sell {
				o.OriginalQuantity = o.OriginalQuantity.Neg()
			}
			_ = f.engine.TradeByHand(account, f.symbol, "", o.OriginalQuantity, 2)
		}
	}
}

func TestEachQuestionAboutSafetyOrdersFindsTheOtherBehaviour(t *testing.T) {
	const passed, blocked, different = exchange.SafetyOrdersPassed, exchange.SafetyOrdersBlocked, exchange.SafetyOrdersDifferent
	second := func(string) time.Duration { return time.Second }
	for name, c := range map[string]struct {
		faults fault.Set
		behave func(*venue) func(*http.Response)
		want   exchange.SafetyOrderCheck
		report string
	}{
		"as assumed":              {want: passed, report: "they have closed 0.001 and 0.001"},
		"slow reads":              {faults: fault.Set{AttachLate: second, Hide: second, PositionLag: time.Second}, want: passed},
		"a sale ends with a stop": {want: passed, report: "it ends with its position"},
		"a sale outlives a stop":  {faults: fault.Set{LimitExits: sim.LimitExitsStay}, want: passed, report: "leftover limit sale: it is "},
		"a sale blocks the stop": {
			faults: fault.Set{LimitExits: sim.LimitExitsBlock}, want: blocked, report: "DIFFERENT question 12",
		},
		"the later one is refused": {faults: fault.Set{LaterExitRefused: true}, want: blocked, report: "DIFFERENT question 12"},
		"a leftover sale opens": {
			faults: fault.Set{LimitExits: sim.LimitExitsStay}, behave: leftoverSaleFills, want: different, report: "DIFFERENT question 14",
		},
		"an addition ends the first stop": {
			behave: withStops(2, func(f *venue, stops []sim.Order) { f.cancel(stops[0]) }), want: different, report: "DIFFERENT question 15",
		},
		"an addition's stop covers all": {
			behave: withStops(2, func(f *venue, stops []sim.Order) { f.enlarge(stops[1]) }), want: different, report: "DIFFERENT question 15",
		},
		"the price is a tick off": {behave: reports("entryPrice|avgPx", "1.000001"), want: different, report: "want the position's price"},
		"the margin does not grow": {
			behave: reports("isolatedWallet|isolatedMargin|margin", "0.5"), want: different, report: "want the position's margin",
		},
		"only two stops rest": {
			behave: withStops(3, func(f *venue, stops []sim.Order) { f.cancel(stops[0]) }), want: different, report: "DIFFERENT question 17",
		},
		"only one of two stops closes": {
			behave: withTwins(func(f *venue, stops []sim.Order) { f.cancel(stops[1]) }), want: different, report: "DIFFERENT question 18",
		},
		"one of two stops closes all": {
			behave: withTwins(func(f *venue, stops []sim.Order) {
				f.enlarge(stops[0])
				f.enlarge(stops[1])
			}),
			want: different, report: "DIFFERENT question 18",
		},
	} {
		for _, protocol := range futuresProtocols {
			t.Run(name+"/"+protocol, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					a := serveBitcoinAt(t, protocol, 125, c.faults, quiet(1))
					if c.behave != nil {
						a.afterEachRequest(c.behave(a.venue))
					}
					report := a.check(t)
					// At Binance, such a stop already fails question 8, which forbids all real money.
					if protocol == "binance-futures" && c.faults.LimitExits == sim.LimitExitsBlock {
						if !strings.Contains(report, "DIFFERENT question 8") || verify.SafetyOrderResult(a.results) != blocked {
							t.Error(report)
						}
						return
					}
					got := verify.SafetyOrderResult(a.results)
					if got != c.want || len(a.failed) > 0 || !strings.Contains(report, c.report) {
						t.Errorf("%s, and %q have failed; want %s, none, and %q:\n%s", got, a.failed, c.want, c.report, report)
					}
				})
			})
		}
	}
}

func TestMarginThatAStrategyTakesMeanwhileIsNoVerdictOnSafetyOrders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoinAt(t, "binance-futures", 125, fault.Set{}, quiet(1))
		a.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			isOrder := r.Method == http.MethodPost && r.URL.Path == "/fapi/v1/order"
			if !isOrder || !a.asksSafetyOrders() || !a.engine.Position(account, a.symbol).Size.IsZero() {
				return send(r)
			}
			body := io.NopCloser(strings.NewReader(`{"code":-2019,"msg":"Margin is insufficient."}`))
			return &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{}, Body: body, Request: r}, nil
		})
		report := a.check(t)
		if got := verify.SafetyOrderResult(a.results); got != exchange.SafetyOrdersIncomplete || !strings.Contains(report, "free margin") {
			t.Errorf("%s, want incomplete for lack of margin:\n%s", got, report)
		}
	})
}

// With play money, the run continues after question 12.
func TestAStopThatIsBlockedByALaterSaleIsFound(t *testing.T) {
	for _, protocol := range futuresProtocols {
		for _, faults := range []fault.Set{{LimitExits: sim.LimitExitsBlock}, {LaterExitRefused: true}} {
			synctest.Test(t, func(t *testing.T) {
				f := serve(t, protocol, 0, faults, 1)
				report, err := f.run(t.Context())
				if err != nil || !strings.Contains(report, "DIFFERENT question 12") || !strings.Contains(report, "DIFFERENT question 13") {
					t.Errorf("%s: error %v after\n%s", protocol, err, report)
				}
				if faults.LaterExitRefused && !strings.Contains(report, "a limit sale is accepted beside a stop") {
					t.Errorf("%s: the report does not name the refused sale:\n%s", protocol, report)
				}
				f.wantPosition(t, "0")
			})
		}
	}
}

// lively is a random walk with a volatility of about 50 % a year.
func lively(seed uint64) func(int64) int64 {
	random := rand.New(rand.NewPCG(seed, 1))
	return func(int64) int64 { return int64(random.NormFloat64() * 50) }
}

// A run fails to pass if it reaches the limit of positions.
func TestQuestionsAboutSafetyOrdersUsuallyPassFarFromTheExchange(t *testing.T) {
	t.Parallel()
	passed := 0
	for _, protocol := range futuresProtocols {
		for seed := range uint64(5) {
			for _, market := range []func(int64) int64{quiet(seed), lively(seed)} {
				synctest.Test(t, func(t *testing.T) {
					a := serveBitcoinOver(t, protocol, 250*time.Millisecond, 125, fault.Set{}, market)
					if report := a.check(t); strings.Contains(report, "DIFFERENT") || len(a.failed) > 0 {
						t.Errorf("%s, seed %d:\n%s", protocol, seed, report)
					}
					if a.passesForGrids() {
						passed++
					}
				})
			}
		}
	}
	if passed < 17 {
		t.Errorf("%d of 20 runs pass, want 17", passed)
	}
}

func TestQuestionsAboutSafetyOrdersLeaveNothingAfterAnInterrupt(t *testing.T) {
	for _, protocol := range futuresProtocols {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			for nth, interrupted := 1, true; interrupted; nth++ { // after each order of these questions
				synctest.Test(t, func(t *testing.T) {
					faults := fault.Set{PositionLag: time.Second, AttachLate: func(string) time.Duration { return time.Second }}
					f := serveBitcoinOver(t, protocol, 250*time.Millisecond, 125, faults, quiet(6))
					ctx, interrupt := context.WithCancel(t.Context())
					defer interrupt()
					orders := 0
					f.afterEachRequest(func(response *http.Response) {
						r := response.Request
						if r.Method != http.MethodPost || !regexp.MustCompile(`/(order|algoOrder|order-algo)$`).MatchString(r.URL.Path) {
							return
						}
						orders++
						if orders == nth {
							interrupt()
						}
					})
					report, err := f.run(ctx)
					interrupted = ctx.Err() != nil
					time.Sleep(time.Minute)
					f.wantPosition(t, "0")
					incomplete := verify.PartialSaleResult(f.results) == exchange.PartialSalesIncomplete
					cutShort := interrupted && !f.asksPartialSales()
					lacksSafetyOrders := verify.SafetyOrderResult(f.results) == exchange.SafetyOrdersIncomplete
					asExpected := incomplete == interrupted && lacksSafetyOrders == cutShort
					if errors.Is(err, context.Canceled) != interrupted || !asExpected || len(f.failed) > 0 {
						t.Errorf("order %d: error %v after\n%s", nth, err, report)
					}
					if !interrupted && nth < 15 {
						t.Errorf("only %d orders", orders)
					}
				})
			}
		})
	}
}

// With steps this small, the smallest order is hardly above the minimum value.
func TestAFallBelowTheMinimumValueIsNoDifference(t *testing.T) {
	for price, want := range map[string]exchange.SafetyOrderCheck{"49": exchange.SafetyOrdersPassed, "45": exchange.SafetyOrdersIncomplete} {
		synctest.Test(t, func(t *testing.T) {
			var fallen atomic.Bool
			f := serveMarket(t, "binance-futures", 0, fault.Set{}, market{
				idStep: 1, configure: func(*sim.Config) {},
				price: func(id int64) string {
					level := decimal.New(50, 0)
					if fallen.Load() {
						level = decimal.RequireFromString(price)
					}
					return level.Add(decimal.New(id%5*5, -2)).String()
				},
				filters: &exchange.Filters{
					TickSize: decimal.New(1, -2), StepSize: decimal.New(1, -5), MinQuantity: decimal.New(1, -5),
					NotionalFilter: "NOTIONAL", MinNotional: decimal.New(5, 0), ApplyMinToMarket: true,
				},
			})
			f.onResult = func(r verify.Result) { fallen.Store(fallen.Load() || r.SafetyOrders) }
			report, err := f.wantNoDifference(t)
			if got := verify.SafetyOrderResult(f.results); err != nil || got != want {
				t.Errorf("at %s: %s with the error %v, want %s:\n%s", price, got, err, want, report)
			}
		})
	}
}
