package integration_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
)

// refusingLocation is a transport for an exchange that does not serve the node's location.
type refusingLocation struct{ requests atomic.Int64 }

func (r *refusingLocation) RoundTrip(request *http.Request) (*http.Response, error) {
	r.requests.Add(1)
	body := `{"code":0,"msg":"Service unavailable from a restricted location."}`
	return &http.Response{StatusCode: http.StatusUnavailableForLegalReasons, Body: io.NopCloser(strings.NewReader(body)), Request: request}, nil
}

func TestStatusSaysThatTheExchangeDoesNotServeTheLocation(t *testing.T) {
	inVirtualTime(t, statusSaysThatTheExchangeDoesNotServeTheLocation) // the node asks again after two seconds
}

func statusSaysThatTheExchangeDoesNotServeTheLocation(t *testing.T) {
	x := new(refusingLocation)
	env := environment(t)
	env.Exchange = func(c *exchange.Config) { c.Transport = x }
	n := openNode(t, "", env, func(c *node.Config) { c.Exchange = "http://127.0.0.1:1" })
	overview := waitFor(t, "the issue", func() (api.Overview, bool) {
		o, err := n.Overview(t.Context())
		return o, err == nil && slices.ContainsFunc(o.Issues, func(i api.Issue) bool { return i.Kind == "exchange" })
	})
	var texts []string
	for _, issue := range overview.Issues {
		if issue.Kind == "exchange" || issue.Kind == "api key" {
			texts = append(texts, issue.Text)
		}
	}
	if len(texts) != 1 || !strings.Contains(texts[0], "run the node in a country that it serves") || !strings.Contains(texts[0], "restricted location.") {
		t.Errorf("issues %q, want one with the exchange's words and what to do", texts)
	}
	if got := x.requests.Load(); got > 3 { // those that were on their way together
		t.Errorf("%d requests, want no more after the first answer", got)
	}
}
