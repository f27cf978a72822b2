package verify

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"
)

// maxBody is how much of a response Traffic keeps, in bytes.
const maxBody = 600

// slowAnswer is the round trip from which a delay can change the result of a check.
const slowAnswer = time.Second

// Traffic is an http.RoundTripper that remembers the last request and its response, without
// keys, signatures and balances. It is safe for concurrent use.
type Traffic struct {
	// Transport sends the requests.
	Transport http.RoundTripper

	mu      sync.Mutex
	request string
	status  int
	header  http.Header
	body    []byte // the first maxBody bytes
	trouble string // describes the first request since reset that was limited, late or unanswered
}

// RoundTrip implements http.RoundTripper.
func (t *Traffic) RoundTrip(r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	query.Del("signature")
	request := strings.TrimSuffix(r.Method+" "+r.URL.Path+"?"+query.Encode(), "?")
	t.mu.Lock()
	t.request, t.status, t.header, t.body = request, 0, nil, nil
	t.mu.Unlock()

	sent := time.Now()
	response, err := t.Transport.RoundTrip(r)
	switch took := time.Since(sent); {
	case err == nil && busy(response.StatusCode):
		t.disturb("%s %s got status %d", r.Method, r.URL.Path, response.StatusCode)
	case err == nil && took >= slowAnswer:
		t.disturb("%s %s took %s", r.Method, r.URL.Path, took.Round(100*time.Millisecond))
	case err != nil && (took >= slowAnswer || r.Context().Err() == nil): // otherwise the check no longer needs the answer
		t.disturb("%s %s got no answer", r.Method, r.URL.Path)
	}
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.request, t.status, t.header, t.body = request, response.StatusCode, response.Header, nil
	// OKX's errors about a key can quote it.
	private := privatePath.MatchString(r.URL.Path) && response.StatusCode == http.StatusOK ||
		strings.HasPrefix(r.URL.Path, "/api/v5/account/") || strings.HasPrefix(r.URL.Path, "/api/v5/") && response.StatusCode == http.StatusUnauthorized
	response.Body = &recordedBody{response.Body, t, request, private}
	return response, nil
}

// busy reports whether a status comes from a rate limit, a firewall or an overloaded server.
func busy(status int) bool {
	return status == http.StatusTooManyRequests || status == http.StatusTeapot || status == http.StatusForbidden || status >= 500
}

// privatePath matches the paths at which Binance sends balances, or the key of the order stream.
var privatePath = regexp.MustCompile(`^/api/v3/account$|^/fapi/v\d/(account|balance|income|listenKey)$`)

// recordedBody passes what is read from a response to a Traffic.
type recordedBody struct {
	io.ReadCloser
	traffic *Traffic
	request string
	private bool // nothing is passed
}

func (b *recordedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	t := b.traffic
	if err != nil && !errors.Is(err, io.EOF) {
		t.disturb("an answer broke off")
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.request == b.request && !b.private {
		t.body = append(t.body, p[:min(n, maxBody-len(t.body))]...)
	}
	return n, err
}

// clientAddress is the part of an error message that contains the address of the client.
var clientAddress = regexp.MustCompile(`(?i)(\bip[ :(]+)[0-9a-f.:]{3,}`)

// disturb notes that a request was limited, late or unanswered. t can be nil.
func (t *Traffic) disturb(format string, args ...any) {
	if t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.trouble = cmp.Or(t.trouble, fmt.Sprintf(format, args...))
	}
}

// disturbance returns the first text that disturb has got, or "" if there is none or t is nil.
func (t *Traffic) disturbance() string {
	if t == nil {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.trouble
}

// reset forgets all requests. t can be nil.
func (t *Traffic) reset() {
	if t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.request, t.status, t.header, t.body, t.trouble = "", 0, nil, nil, ""
	}
}

// last returns the last request and its response, or nothing if t is nil.
func (t *Traffic) last() (request, response string) {
	if t == nil {
		return "", ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.request == "":
		return "", ""
	case t.status == 0:
		return t.request, "none"
	}
	body := string(t.body)
	if len(body) == maxBody {
		body += "…"
	}
	return t.request, clientAddress.ReplaceAllString(fmt.Sprintf("%d %s", t.status, body), "${1}…")
}

// lastResponse returns the header of the last response and the beginning of its body.
func (t *Traffic) lastResponse() (http.Header, []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.header, t.body
}
