package exchange_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// startBusy starts a simulated exchange with many trades and returns its URL.
func startBusy(t *testing.T) string {
	t.Helper()
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--rate", "50")
	url := x.Await("simulated exchange listening")["url"].(string)
	awaitTrade(t, url, "ETHUSDT")
	awaitTrade(t, url, "BTCUSDT")
	return url
}

// awaitTrade waits until the symbol has a trade.
func awaitTrade(t *testing.T, address, symbol string) {
	t.Helper()
	pause := time.NewTicker(20 * time.Millisecond)
	defer pause.Stop()
	for {
		response, err := http.Get(address + "/api/v3/trades?symbol=" + symbol)
		if err != nil {
			t.Fatal(err)
		}
		trades, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		if string(trades) != "[]" {
			return
		}
		select {
		case <-pause.C:
		case <-t.Context().Done():
			t.Fatal("no trade")
		}
	}
}

// replaceText starts a proxy for an exchange that replaces text in its responses, and returns the
// URL of the proxy.
func replaceText(t *testing.T, address, text, replacement string) string {
	t.Helper()
	target, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Header.Del("Accept-Encoding")
		},
		ModifyResponse: func(r *http.Response) error {
			if r.StatusCode == http.StatusSwitchingProtocols {
				return nil
			}
			body, err := io.ReadAll(r.Body)
			body = bytes.ReplaceAll(body, []byte(text), []byte(replacement))
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
			r.Header.Del("Content-Length")
			return err
		},
	})
	t.Cleanup(proxy.Close)
	return proxy.URL
}

func TestVerifyListsDifferences(t *testing.T) {
	address := replaceText(t, startBusy(t), "Duplicate order sent.", "Order sent twice.")
	r := programtest.Run(t.Context(), "exchange", "verify", "--exchange", address, "--orders")
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "differences between "+address+" and what Hedgehog expects: 2\n") {
		t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
	}
	for _, want := range []string{
		"ok         OCO\n",
		"DIFFERENT  duplicate client order id: ",
		"  expected:", "  request:  POST /api/v3/order?", `  response: 400 {"code":-2010,"msg":"Order sent twice."}`,
		"Result: different.", "open an issue",
	} {
		if !strings.Contains(r.Stdout, want) {
			t.Errorf("no %q in the output", want)
		}
	}
	if strings.Contains(r.Stdout, "signature") {
		t.Error("the output has signatures")
	}
	if t.Failed() {
		t.Log(r.Stdout)
	}
}

func TestVerifyWritesAReport(t *testing.T) {
	if testing.Short() {
		t.Skip("takes 20 seconds, and the test above does the same")
	}
	address := startBusy(t)
	r := programtest.Run(t.Context(), "exchange", "verify", "ethusdt", "--exchange", address, "--json")
	var report struct {
		Exchange, Symbol, Result string
		Results                  []struct {
			Check, Skipped string
			Differences    []any
		}
	}
	if err := json.Unmarshal([]byte(r.Stdout), &report); err != nil || r.Code != program.ExitOK {
		t.Fatalf("exit code %d, %v, errors %s", r.Code, err, r.Stderr)
	}
	if report.Exchange != address || report.Symbol != "ETHUSDT" || len(report.Results) < 7 {
		t.Errorf("report %+v", report)
	}
	if report.Result != "passed" {
		t.Errorf("result %q", report.Result)
	}
	for _, result := range report.Results {
		if len(result.Differences) > 0 || result.Skipped != "" || !strings.Contains(r.Stderr, "ok         "+result.Check) {
			t.Errorf("result %+v", result)
		}
	}
}

func TestVerifyNeedsWhatItChecks(t *testing.T) {
	for _, test := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"orders without a key", []string{"--exchange", "binance", "--orders"}, program.ExitUsage, "set HEDGEHOG_API_KEY"},
		{"the exchange in a node", []string{"--exchange", "sim"}, program.ExitUsage, "start 'hedgehog exchange'"},
		{"no exchange", []string{"--exchange", "nowhere"}, program.ExitUsage, `exchange "nowhere"`},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := programtest.Run(t.Context(), append([]string{"exchange", "verify"}, test.args...)...)
			programtest.CheckFailureContains(t, r, test.code, test.want)
		})
	}
}

func TestVerifyAsksBeforeItTradesRealFutures(t *testing.T) {
	answers := map[string]string{
		"/fapi/v1/time": fmt.Sprintf(`{"serverTime":%d}`, time.Now().UnixMilli()),
		"/fapi/v1/exchangeInfo": `{"symbols":[{"symbol":"BTCUSDT","contractType":"PERPETUAL","status":"TRADING","baseAsset":"BTC",
			"quoteAsset":"USDT","marginAsset":"USDT","filters":[{"filterType":"MIN_NOTIONAL","notional":"50"},
			{"filterType":"PRICE_FILTER","minPrice":"0.1","maxPrice":"1000000","tickSize":"0.1"},
			{"filterType":"LOT_SIZE","minQty":"0.001","maxQty":"1000","stepSize":"0.001"}]}]}`,
		"/fapi/v1/aggTrades":      `[{"a":1,"p":"100000","q":"1","T":1700000000000,"m":true}]`,
		"/fapi/v1/commissionRate": `{"symbol":"BTCUSDT","makerCommissionRate":"0.0002","takerCommissionRate":"0.0005"}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("request %s %s", r.Method, r.URL.Path)
		}
		_, _ = io.WriteString(w, cmp.Or(answers[r.URL.Path], "[]"))
	}))
	defer server.Close()
	t.Setenv("HEDGEHOG_API_KEY", "key")
	t.Setenv("HEDGEHOG_API_SECRET", "secret")
	socket := "ws" + strings.TrimPrefix(server.URL, "http")
	r := programtest.Run(t.Context(), "exchange", "verify", "--exchange", "binance-futures", "--orders",
		"--rest-url", server.URL, "--stream-url", socket, "--ws-api-url", socket+"/private/ws")
	for _, want := range []string{"REAL MONEY", "at most 20 positions of 0.002 BTC", "at most 4.4 USDT", "needs a confirmation"} {
		if r.Code != program.ExitUsage || !strings.Contains(r.Stderr, want) {
			t.Errorf("want %q: %+v", want, r)
		}
	}
}

// Before the appropriateness test, an account in the EEA is offered no perpetual.
func TestAccountInTheEEAWithoutPerpetuals(t *testing.T) {
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "BTCUSDT.P,BTCUSDC.P", "--okx-quotes", "EUR")
	address := x.Await("simulated exchange listening")["url"].(string)
	socket := "ws" + strings.TrimPrefix(address, "http")
	t.Setenv("HEDGEHOG_API_KEY", "hedgehog-sim")
	t.Setenv("HEDGEHOG_API_SECRET", "hedgehog-sim-secret")
	t.Setenv("HEDGEHOG_API_PASSPHRASE", "hedgehog-sim-passphrase")
	at := []string{"--exchange", "okx-eea-futures", "--rest-url", address, "--stream-url", socket, "--ws-api-url", socket + "/ws/v5/private"}
	r := programtest.Run(t.Context(), append([]string{"exchange", "check-key"}, at...)...)
	if r.Code != program.ExitOK || !strings.Contains(r.Stdout, "no perpetuals") {
		t.Errorf("check-key: %+v", r)
	}
	r = programtest.Run(t.Context(), append([]string{"exchange", "verify", "--orders"}, at...)...) // it ends at the confirmation
	if !strings.Contains(r.Stdout, "with BTC-USDC.P") {
		t.Errorf("verify: %+v", r)
	}
}
