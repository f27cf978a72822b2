package verify

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
)

// maxBody is how much of a response Traffic keeps, in bytes.
const maxBody = 600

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
}

// RoundTrip implements http.RoundTripper.
func (t *Traffic) RoundTrip(r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	query.Del("signature")
	request := strings.TrimSuffix(r.Method+" "+r.URL.Path+"?"+query.Encode(), "?")
	t.mu.Lock()
	t.request, t.status, t.header, t.body = request, 0, nil, nil
	t.mu.Unlock()

	response, err := t.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.request, t.status, t.header, t.body = request, response.StatusCode, response.Header, nil
	// OKX's errors about a key can quote it.
	private := privatePath.MatchString(r.URL.Path) && response.StatusCode == http.StatusOK ||
		strings.HasPrefix(r.URL.Path, "/api/v5/account/") || strings.HasPrefix(r.URL.Path, "/api/v5/") && response.StatusCode == http.StatusUnauthorized
	if !private {
		response.Body = &recordedBody{response.Body, t, request}
	}
	return response, nil
}

// privatePath matches the paths at which Binance sends balances, or the key of the order stream.
var privatePath = regexp.MustCompile(`^/api/v3/account$|^/fapi/v\d/(account|balance|income|listenKey)$`)

// recordedBody passes what is read from a response to a Traffic.
type recordedBody struct {
	io.ReadCloser
	traffic *Traffic
	request string
}

func (b *recordedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	t := b.traffic
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.request == b.request {
		t.body = append(t.body, p[:min(n, maxBody-len(t.body))]...)
	}
	return n, err
}

// clientAddress is the part of an error message that contains the address of the client.
var clientAddress = regexp.MustCompile(`(?i)(\bip[ :(]+)[0-9a-f.:]{3,}`)

// reset forgets the last request. t can be nil.
func (t *Traffic) reset() {
	if t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.request, t.status, t.header, t.body = "", 0, nil, nil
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
