package integration_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/node"
	"hedgehog/node/api"
)

// serveSpecialFee returns the URL of a proxy of an exchange, at which one symbol has a special fee of 2 %.
func serveSpecialFee(t *testing.T, exchangeURL, symbol string) string {
	target, err := url.Parse(exchangeURL)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := networkOf(t).Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{DialContext: networkOf(t).Dial, DisableKeepAlives: true}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = transport
	proxy.ModifyResponse = func(r *http.Response) error {
		if u := r.Request.URL; !strings.HasSuffix(u.Path, "/account/commission") || u.Query().Get("symbol") != symbol {
			return nil
		}
		defer func(body io.Closer) { _ = body.Close() }(r.Body)
		var rates map[string]any
		if err := json.NewDecoder(r.Body).Decode(&rates); err != nil {
			return err
		}
		rates["specialCommission"] = map[string]string{"maker": "0.02", "taker": "0.02", "buyer": "0", "seller": "0"}
		body, err := json.Marshal(rates)
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		r.Header.Del("Content-Length")
		return err
	}
	server := &http.Server{Handler: proxy}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() {
		_ = server.Close()
		serving.Wait()
	})
	return "http://" + listener.Addr().String()
}

func TestSettingsThatDoNotFitASpecialFeeWereNeverReported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var symbols []string
		for i := range 24 {
			symbols = append(symbols, fmt.Sprintf("C%cXUSDT", 'A'+i))
		}
		var proxy string
		r := startProblemRun(t, problemCase{nodes: 3, others: symbols, configure: func(_ *problemRun, c *node.Config) {
			if proxy == "" {
				proxy = serveSpecialFee(t, c.Exchange, "CBXUSDT")
			}
			c.Exchange = proxy
		}})
		start := func(width string, symbols ...string) string {
			body := `{"symbols":["%s"],"trading":{"strategy":"grid","budget":"100","params":{"width":"%s","levels":"2"}}}`
			return string(r.request("POST /symbols/start", fmt.Sprintf(body, strings.Join(symbols, `","`), width), http.StatusOK))
		}
		if answer := start("0.02", symbols...); !strings.Contains(answer, "Not checked: whether the settings fit the special fees") {
			t.Fatalf("the command has checked the fees itself: %.500s", answer)
		}
		r.await("WARNING: order refused CBXUSDT", time.Now().Add(2*time.Minute))
		overview, err := r.nodes["n1"].Overview(t.Context())
		r.must(err)
		issues := slices.DeleteFunc(overview.Issues, func(i api.Issue) bool { return !strings.Contains(i.Text, "does not cover the fees") })
		if len(issues) != 1 || issues[0].Symbol != "CBXUSDT" || !strings.Contains(issues[0].Text, "2.1 %") {
			t.Errorf("problems %+v, want one for CBXUSDT with its fee of 2.1 %%", issues)
		}
		start("0.1", "CBXUSDT")
		r.await("Solved: order refused CBXUSDT", time.Now().Add(5*time.Minute))
	})
}
