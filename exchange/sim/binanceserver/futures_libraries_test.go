package binanceserver_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"reflect"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/npmtest"
)

// sdkRequests has the parameters that Binance's SDK sends, by client order id. The client's tests compare its own with them.
const sdkRequests = "testdata/futures-sdk-requests.json"

func TestBinancesFuturesSDKWorksUnchanged(t *testing.T) {
	t.Parallel()
	sent := runFuturesScript(t, "testdata/futures-sdk.mjs", npmtest.Install(t, "@binance/derivatives-trading-usds-futures", "38.1.1", "dist/index.mjs"))
	recorded, err := os.ReadFile(sdkRequests)
	if err != nil {
		t.Fatal(err)
	}
	var want map[string]map[string]string
	if err := json.Unmarshal(recorded, &want); err != nil {
		t.Fatal(err)
	}
	for id, parameters := range want {
		if !reflect.DeepEqual(sent[id], parameters) {
			t.Errorf("the SDK sent %v for %s, but %s has %v", sent[id], id, sdkRequests, parameters)
		}
	}
}

func TestCCXTTradesFuturesUnchanged(t *testing.T) {
	t.Parallel()
	runFuturesScript(t, "testdata/futures-ccxt.mjs", npmtest.CCXT(t))
}

// runFuturesScript lets a script use a library, and move the market with requests to /test. It returns the requests for new
// orders by client id, without timestamp and signature.
func runFuturesScript(t *testing.T, script, library string) map[string]map[string]string {
	f := openFutures(t, func(c *sim.Config) { c.Now = time.Now })
	var mu sync.Mutex
	sent := make(map[string]map[string]string)
	mux, api := http.NewServeMux(), f.server.Handler()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if id := query.Get("newClientOrderId") + query.Get("clientAlgoId"); id != "" && r.Method == http.MethodPost {
			mu.Lock()
			sent[id] = parametersOf(r.URL.Path, query)
			mu.Unlock()
		}
		api.ServeHTTP(w, r)
	})
	mux.HandleFunc("/test/{action}/{value}", func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		var err error
		switch value := decimal.RequireFromString(r.PathValue("value")); r.PathValue("action") {
		case "trade":
			err = f.tradePerpetual(value.String())
		case "mark":
			err = f.engine.ShiftMark(perpetual, value)
		case "deleverage":
			err = f.engine.Deleverage(holder, perpetual, value)
		case "fund":
			time.Sleep(2 * time.Millisecond) // only positions of an earlier millisecond pay
			err = f.server.Fund(perpetual, value)
		case "expire":
			f.server.ExpireListenKeys()
		}
		if err != nil {
			t.Errorf("%s: %v", r.URL.Path, err)
		}
	})
	web := httptest.NewServer(mux)
	defer web.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if output, err := exec.CommandContext(ctx, "node", script, web.URL, library).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return sent
}

func parametersOf(path string, query url.Values) map[string]string {
	parameters := map[string]string{"path": path}
	for name := range query {
		if name != "timestamp" && name != "signature" {
			parameters[name] = query.Get(name)
		}
	}
	return parameters
}
