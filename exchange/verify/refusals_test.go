package verify_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/line"
)

func answer(status int, body string) (*http.Response, error) {
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// newOrder returns the parameters of a request that places an order, or else "".
func newOrder(r *http.Request) string {
	isOrder := strings.Contains(strings.ToLower(r.URL.Path), "order") && !strings.Contains(r.URL.Path, "cancel")
	if r.Method != http.MethodPost || !isOrder {
		return ""
	}
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	return r.URL.RawQuery + string(body)
}

func TestPassedAttachedStopIsTriedAgain(t *testing.T) {
	for code, ticks := range map[string]int64{"51051": -3, "51053": 3} { // at this speed, the price passes the first stop on its way
		t.Run(code, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := serveBitcoinAt(t, "okx-futures", 125, fault.Set{}, steady(ticks))
				refused := 0
				a.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
					if !strings.Contains(newOrder(r), "attachAlgoOrds") {
						return send(r)
					}
					a.line.Stall(400*time.Millisecond, line.Up)
					response, err := send(r)
					if err != nil {
						return nil, err
					}
					body, _ := io.ReadAll(response.Body)
					_ = response.Body.Close()
					refused += bytes.Count(body, []byte(`"sCode":"`+code+`"`))
					return answer(response.StatusCode, string(body))
				})
				if report := a.check(t); len(a.failed) > 0 || refused == 0 {
					t.Errorf("%q have failed after %d refusals:\n%s", a.failed, refused, report)
				}
			})
		})
	}
}

func TestSettlementOfFundingIsNoAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoinAt(t, "okx-futures", 125, fault.Set{}, steady(-1))
		refused := false
		a.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			due := !refused && strings.Contains(a.soFar(), "question 3")
			if !due || newOrder(r) == "" {
				return send(r)
			}
			refused = true
			return answer(http.StatusOK, `{"code":"1","data":[{"sCode":"51030","sMsg":"Funding fee is being settled."}]}`)
		})
		if report := a.check(t); len(a.failed) > 0 || !refused {
			t.Errorf("%q have failed; refused: %t\n%s", a.failed, refused, report)
		}
	})
}

// wantAdvice checks that a run ends with an advice, without a difference, and leaves nothing open.
func (f *venue) wantAdvice(t *testing.T, advice string) {
	t.Helper()
	report, err := f.wantNoDifference(t)
	if err == nil || !strings.Contains(err.Error(), advice) || strings.Contains(err.Error(), "look for open orders") {
		t.Errorf("error %v, want only the advice %q, after\n%s", err, advice, report)
	}
}

func TestRefusedKeyOrSettingEndsTheRunWithItsAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		protocol string
		faults   fault.Set
		advice   string
	}{
		"old key":            {"okx-futures", fault.Set{MarketForbidden: true}, "(code 50124): the API key may not trade this market"},
		"old key on spot":    {"okx", fault.Set{MarketForbidden: true}, "create a new key"},
		"no isolated margin": {"okx-futures", fault.Set{IsolatedRefused: true}, "margin mode Isolated"},
		"added margin":       {"binance-futures", fault.Set{AutoAddMargin: true}, "turn off auto-add margin"},
		"deleted key":        {"binance-futures", fault.Set{KeysRejected: true}, "needs Enable Futures"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { serve(t, c.protocol, 2*time.Millisecond, c.faults, 1).wantAdvice(t, c.advice) })
		})
	}
}

func TestRefusedAccountAtBinanceIsNoDifference(t *testing.T) {
	const entry, leverage, spot = "/fapi/v1/order", "/fapi/v1/leverage", "/api/v3/order"
	for _, c := range []struct {
		path            string
		code            int
		message, advice string
	}{
		{entry, -4402, "Not available.", "in the account's region"},
		{entry, -4192, "Forbidden.", "cooling-off period"},
		{entry, -4411, "Please sign.", "has not signed the agreement"},
		{entry, -4109, "Inactive.", "transfer any amount"},
		{entry, -4087, "Only reduce.", "may only reduce"},
		{entry, -4189, "Only reduce.", "may only reduce"},
		{entry, -4088, "No orders.", "log in at Binance"},
		{entry, -4400, "Rules violated.", "wait until it may open positions"},
		{entry, -4401, "Rules violated.", "position too large"},
		{entry, -4105, "Only reduce.", "choose another symbol"},
		{entry, -4061, "Wrong side.", "one-way"},
		{leverage, -4403, "Too high.", "choose a lower one"},
		{spot, -2010, "This action is disabled on this account.", "log in at Binance"},
		{spot, -2010, "This symbol is not permitted for this account.", "choose another one"},
		{spot, -2010, "Symbol not whitelisted for API key.", "limited to other symbols"},
	} {
		t.Run(fmt.Sprint(c.code, " ", c.advice), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				protocol := "binance-futures"
				if c.path == spot {
					protocol = "binance"
				}
				f := serve(t, protocol, 2*time.Millisecond, fault.Set{}, 1)
				f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
					isRefused := r.Method == http.MethodPost && r.URL.Path == c.path && !r.URL.Query().Has("reduceOnly")
					if !isRefused {
						return send(r)
					}
					return answer(http.StatusBadRequest, fmt.Sprintf(`{"code":%d,"msg":%q}`, c.code, c.message))
				})
				f.wantAdvice(t, c.advice)
			})
		})
	}
}

// Market exits still pass, so that the run can close its position.
func TestRefusalDuringARunLeavesNothingOpen(t *testing.T) {
	const (
		coolOff     = `{"code":"1","data":[{"sCode":"54094","sMsg":"Cool-off period."}]}`
		mayNotTrade = `{"code":-2010,"msg":"This account may not place or cancel orders."}`
		noRight     = `{"code":-2015,"msg":"Invalid API-key, IP, or permissions for action."}`
	)
	for _, c := range []struct {
		protocol, after string
		status          int
		body, advice    string
	}{
		{"okx-futures", "question 3", http.StatusOK, coolOff, "cool-off period"},
		{"okx-futures", "question 9", http.StatusOK, coolOff, "cool-off period"},
		{"okx-futures", "question 3", http.StatusOK, `{"code":"51010","msg":"Not in this mode."}`, "account mode is Futures"},
		{"okx", "question 7", http.StatusOK, coolOff, "cool-off period"},
		{"binance", "commission", http.StatusUnauthorized, noRight, "check-key"},
		{"binance", "limit order", http.StatusBadRequest, mayNotTrade, "log in at Binance"},
		{"binance-futures", "question 3", http.StatusUnauthorized, noRight, "needs Enable Futures"},
		{"binance-futures", "question 9", http.StatusBadRequest, mayNotTrade, "log in at Binance"},
		{"binance-futures", "question 3", http.StatusBadRequest, `{"code":-4400,"msg":"Rules violated."}`, "wait until it may open"},
	} {
		t.Run(c.protocol+" after "+c.after, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := serve(t, c.protocol, 2*time.Millisecond, fault.Set{}, 1)
				if c.protocol == "okx" { // its next question needs a maximum
					rules, err := f.engine.Symbol(f.symbol)
					must(t, err)
					rules.Filters.MarketMaxNotional = decimal.New(1, 6)
					must(t, f.engine.SetSymbol(rules))
				}
				f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
					order := newOrder(r)
					isExit := strings.Contains(order, "reduceOnly") && !strings.Contains(strings.ToLower(order), "trigger")
					if order == "" || isExit || !strings.Contains(f.soFar(), c.after) {
						return send(r)
					}
					return answer(c.status, c.body)
				})
				f.wantAdvice(t, c.advice)
				if last := f.soFar(); strings.Contains(last, "it is refused when it is placed") {
					t.Errorf("the refusal counts as an answer:\n%s", last)
				}
			})
		})
	}
}
