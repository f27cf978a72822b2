package verify_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/line"
)

var protocols = []string{"binance", "okx", "binance-futures"}

var positions = flag.Int("requests", 10, "TestDisturbedRequestsAreNoDifference disturbs each of this many first requests of all checks")

// wantNoDifference runs all checks, and returns the report.
func (f *venue) wantNoDifference(t *testing.T) (report string, err error) {
	t.Helper()
	report, err = f.run(t.Context())
	if strings.Contains(report, "DIFFERENT") {
		t.Errorf("error %v after\n%s", err, report)
	}
	f.wantPosition(t, "0")
	return report, err
}

func TestFarExchangeHasNoDifference(t *testing.T) {
	for _, protocol := range protocols {
		t.Run(protocol, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := serve(t, protocol, 350*time.Millisecond, binanceserver.Faults{}, 1)
				f.target.Rounds = 20
				limited := 0
				f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
					response, err := send(r)
					if err == nil && response.StatusCode == http.StatusTooManyRequests && !strings.Contains(f.soFar(), "question 4") {
						limited++
					}
					return response, err
				})
				if report, err := f.wantNoDifference(t); err != nil || strings.Contains(report, "UNANSWERED") || limited > 0 {
					t.Errorf("error %v and %d limited requests after\n%s", err, limited, report)
				}
			})
		})
	}
}

// Far from the exchange, the price can pass a near stop while that is on its way.
func TestFastMarketIsNoDifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, refused := serve(t, "okx", 250*time.Millisecond, binanceserver.Faults{}, 1), 0
		rules, err := f.engine.Symbol(f.symbol)
		must(t, err)
		rules.Filters.TickSize = decimal.New(1, -7) // as small a share of the price as Bitcoin's
		must(t, f.engine.SetSymbol(rules))
		f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			if r.Method != http.MethodPost {
				return send(r)
			}
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			var oco struct {
				Target float64 `json:"tpTriggerPx,string"`
				Stop   float64 `json:"slTriggerPx,string"`
			}
			if json.Unmarshal(body, &oco) != nil || oco.Target <= oco.Stop || oco.Target > oco.Stop*1.01 {
				return send(r)
			}
			refused++
			const answer = `{"code":"1","data":[{"sCode":"51280","sMsg":"SL trigger price cannot be higher than the last price"}]}`
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(answer))}, nil
		})
		if report, err := f.wantNoDifference(t); err != nil || refused == 0 {
			t.Errorf("error %v and %d refusals after\n%s", err, refused, report)
		}
	})
}

// A burst of trades drives the OCO far from the price, and the calm market after it would never trigger that one.
func TestCalmAfterAFastMarketStillTriggersTheOCO(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, calm := serve(t, "okx", 250*time.Millisecond, binanceserver.Faults{}, 1), false
		rules, err := f.engine.Symbol(f.symbol)
		must(t, err)
		rules.Filters.TickSize = decimal.New(1, -7)
		must(t, f.engine.SetSymbol(rules))
		f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			var oco struct {
				Target float64 `json:"tpTriggerPx,string"`
				Stop   float64 `json:"slTriggerPx,string"`
			}
			isOCO := json.Unmarshal([]byte(newOrder(r)), &oco) == nil && oco.Target > oco.Stop
			if calm || !isOCO || !strings.Contains(f.soFar(), "question 2") {
				return send(r)
			}
			if calm = oco.Target > oco.Stop*1.01; calm {
				return send(r)
			}
			return answer(http.StatusOK, `{"code":"1","data":[{"sCode":"51280","sMsg":"The price has passed the stop."}]}`)
		})
		report, err := f.wantNoDifference(t)
		if err != nil || !calm || strings.Contains(report, "has not moved") {
			t.Errorf("error %v; an OCO was far from the price: %t\n%s", err, calm, report)
		}
	})
}

type sendFunc func(*http.Request) (*http.Response, error)

func (f sendFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// disturb passes all requests through handle.
func (f *venue) disturb(handle func(*http.Request, sendFunc) (*http.Response, error)) {
	send := f.target.Traffic.Transport.RoundTrip
	f.target.Traffic.Transport = sendFunc(func(r *http.Request) (*http.Response, error) { return handle(r, send) })
}

func limit(r *http.Request) *http.Response {
	body := `{"code":-1003,"msg":"Too many requests."}`
	if strings.HasPrefix(r.URL.Path, "/api/v5/") {
		body = `{"code":"50011","msg":"Too Many Requests"}`
	}
	header := http.Header{"Retry-After": {"3"}}
	return &http.Response{StatusCode: http.StatusTooManyRequests, Header: header, Body: io.NopCloser(strings.NewReader(body))}
}

func TestDisturbedRequestsAreNoDifference(t *testing.T) {
	errLost := errors.New("connection reset")
	for name, disturb := range map[string]func(*venue, *http.Request, sendFunc) (*http.Response, error){
		"limited": func(_ *venue, r *http.Request, _ sendFunc) (*http.Response, error) { return limit(r), nil },
		"late": func(f *venue, r *http.Request, send sendFunc) (*http.Response, error) {
			f.line.Stall(6*time.Second, line.Up)
			return send(r)
		},
		"answer lost": func(_ *venue, r *http.Request, send sendFunc) (*http.Response, error) {
			if response, err := send(r); err == nil {
				_ = response.Body.Close()
			}
			return nil, errLost
		},
	} {
		for _, protocol := range protocols {
			t.Run(name+"/"+protocol, func(t *testing.T) {
				t.Parallel()
				for nth := 1; nth <= *positions; nth++ { // the request of each check that is disturbed
					synctest.Test(t, func(t *testing.T) {
						f := serve(t, protocol, 2*time.Millisecond, binanceserver.Faults{}, 1)
						var mu sync.Mutex
						requests := map[string]int{} // by the report so far
						f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
							mu.Lock()
							report := f.soFar()
							requests[report]++
							hit := requests[report] == nth
							mu.Unlock()
							if hit {
								return disturb(f, r, send)
							}
							return send(r)
						})
						report, err := f.wantNoDifference(t)
						// The second attempt is not disturbed. Only an order with an unknown outcome prevents it.
						if (err != nil || strings.Contains(report, "UNANSWERED")) &&
							(name == "limited" || err == nil || !strings.Contains(err.Error(), "outcome of an order is unknown")) {
							t.Errorf("request %d: error %v after\n%s", nth, err, report)
						}
					})
				}
			})
		}
	}
}

func TestCheckThatIsAlwaysLimitedStaysUnanswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serve(t, "binance", 0, binanceserver.Faults{}, 1)
		f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			if r.URL.Path == "/api/v3/allOrders" {
				return limit(r), nil
			}
			return send(r)
		})
		report, err := f.wantNoDifference(t)
		if err != nil || !strings.Contains(report, "UNANSWERED limit order: GET /api/v3/allOrders got status 429") {
			t.Errorf("error %v after\n%s", err, report)
		}
	})
}
