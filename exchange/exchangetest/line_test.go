package exchangetest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	simfault "hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/protocol"
)

const (
	recvWindow = 500 * time.Millisecond
	// latency is how long a request takes to the exchange. Answers take no time, so clients take the exchange's clock for later than
	// it is. Their requests then stay valid for longer than the receive window.
	latency = 40 * time.Millisecond
)

var errNoLease = errors.New("no lease")

// fault is what happens to one request.
type fault struct {
	name string
	// hit handles the request. deliver passes it to the exchange, and returns the answer.
	hit func(l *line, w http.ResponseWriter, deliver func() *httptest.ResponseRecorder)
	// findable says that the request is executed at once and queries work, so the client must find out that it has had an effect.
	findable bool
	// known says that the exchange's answer arrives, so the outcome of a placement must not be unknown. A client need not wait
	// that long for a cancellation, which can be repeated.
	known bool
	// err is what the call must return without hit. The guard returns it.
	err error
}

type delivery = func() *httptest.ResponseRecorder

var noFault, noLease = fault{name: "no fault"}, fault{name: "no lease", err: errNoLease}

// stall is longer than a client waits before it suspects that a request is lost.
var stall = link.ResponseTimeout(recvWindow) + 500*time.Millisecond

var faults = []fault{
	wrongAnswer("answer of a proxy", http.StatusBadGateway, func(*line) string { return "<html>Bad Gateway</html>" }),
	wrongAnswer("timeout in the exchange", http.StatusBadRequest, func(l *line) string { return l.timeout }),
	wrongAnswer("truncated answer", http.StatusOK, func(*line) string { return `{"co` }),
	wrongAnswer("empty answer", http.StatusOK, func(*line) string { return `{}` }),
	{name: "request lost", hit: func(*line, http.ResponseWriter, delivery) { cut() }},
	{name: "answer lost", findable: true, hit: func(_ *line, _ http.ResponseWriter, deliver delivery) {
		deliver()
		cut()
	}},
	{name: "outage after the request", hit: func(l *line, _ http.ResponseWriter, deliver delivery) {
		deliver()
		l.with(func() { l.down = true })
		cut()
	}},
	{name: "denied by queries", hit: func(l *line, _ http.ResponseWriter, deliver delivery) {
		l.server.ChangeFaults(func(f *simfault.Set) { f.Hide = func(string) time.Duration { return 15 * time.Second } })
		deliver()
		cut()
	}},
	{name: "accepted after the answer", hit: func(l *line, w http.ResponseWriter, deliver delivery) {
		l.server.ChangeFaults(func(f *simfault.Set) { f.AcceptLate = func(string) time.Duration { return 30 * time.Second } })
		answer(w, deliver())
	}},
	{name: "overtaken by later requests", hit: func(_ *line, _ http.ResponseWriter, deliver delivery) {
		time.AfterFunc(recvWindow/2, func() { deliver() })
		cut()
	}},
	{name: "delivered after the lease", hit: func(l *line, _ http.ResponseWriter, deliver delivery) {
		l.with(func() { time.AfterFunc(time.Until(l.allowed)+time.Millisecond, func() { deliver() }) })
		cut()
	}},
	{name: "lease and request lost", hit: func(l *line, _ http.ResponseWriter, _ delivery) {
		l.with(func() { l.refusal = errNoLease })
		cut()
	}},
	{name: "lease lost", findable: true, known: true, hit: func(l *line, w http.ResponseWriter, deliver delivery) {
		l.with(func() { l.refusal = errNoLease })
		answer(w, deliver())
	}},
	{name: "call cancelled", hit: func(l *line, _ http.ResponseWriter, deliver delivery) {
		deliver()
		l.with(l.cancel)
		time.Sleep(stall)
		cut()
	}},
	{name: "late answer", known: true, hit: func(l *line, w http.ResponseWriter, deliver delivery) {
		answered := deliver()
		l.stall()
		answer(w, answered)
	}},
	{name: "late refusal", known: true, hit: func(l *line, w http.ResponseWriter, deliver delivery) {
		l.stall()
		answer(w, deliver())
	}},
}

// wrongAnswer returns a fault that executes the request, and replaces its answer.
func wrongAnswer(name string, status int, body func(*line) string) fault {
	return fault{name: name, findable: true, hit: func(l *line, w http.ResponseWriter, deliver delivery) {
		deliver()
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body(l))
	}}
}

// cut closes the connection without an answer.
func cut() { panic(http.ErrAbortHandler) }

func answer(w http.ResponseWriter, from *httptest.ResponseRecorder) {
	maps.Copy(w.Header(), from.Header())
	w.WriteHeader(from.Code)
	_, _ = w.Write(from.Body.Bytes())
}

// line is the way to a venue, on which one request fails. It is also the guard of the venue's clients, and fails the test if a
// request changes something that it has not allowed. It tells such requests by their effect, since some exchanges read with POST.
type line struct {
	*venue
	serving sync.Mutex // held during a request, so that a change can be attributed to it

	mu      sync.Mutex
	fault   fault
	failing string   // the name of the request that fails
	seen    []string // the names of the requests: method, path, and a number that counts their repetitions
	cancel  func()   // cancels the call
	down    bool
	stalled time.Time // requests wait until then
	refusal error     // of the guard
	grants  int       // how many changes the guard has allowed, less those that have happened
	allowed time.Time // the end of the latest window that it has allowed
}

func openLine(t *testing.T, p protocol.Protocol) *line {
	l := new(line)
	l.venue = openVenue(t, p, options{behind: 7 * time.Second, line: l, configure: func(_ *protocol.Config, c *exchange.Config) {
		c.Guard, c.RecvWindow, c.OwnsOrder = l.guard, recvWindow, func(string) bool { return true }
	}})
	l.trade("10", "1000")
	return l
}

func (l *line) with(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

func (l *line) guard(_ context.Context, symbol string, timestamp time.Time, window time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if symbol != l.symbol.Name {
		l.t.Errorf("the guard is asked about %q", symbol)
	}
	if l.refusal == nil {
		l.grants, l.allowed = l.grants+1, timestamp.Add(window)
	}
	return l.refusal
}

// fail lets a request of the next call fail, and returns the context for that call.
func (l *line) fail(request string, f fault) context.Context {
	ctx, cancel := context.WithCancel(l.t.Context())
	l.with(func() { l.fault, l.failing, l.seen, l.cancel, l.refusal, l.grants = f, request, nil, cancel, f.err, 0 })
	return ctx
}

// repair ends all faults, and returns the sorted names of the requests since fail.
func (l *line) repair() []string {
	l.server.ChangeFaults(func(f *simfault.Set) { *f = simfault.Set{} })
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failing, l.down, l.refusal = "", false, nil
	return slices.Sorted(slices.Values(l.seen))
}

// stall holds up the caller and all further requests. Everything arrives afterwards, in its order.
func (l *line) stall() {
	l.with(func() { l.stalled = time.Now().Add(stall) })
	time.Sleep(stall)
}

// state returns what requests can change.
func (l *line) state() string {
	if l.settings == nil {
		return describe(l.orders())
	}
	leverage, isolated := l.settings(l.server, l.listed)
	return fmt.Sprint(describe(l.orders()), leverage, isolated)
}

func (l *line) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r = r.Clone(context.WithoutCancel(r.Context()))
	r.Body = io.NopCloser(bytes.NewReader(body))

	l.mu.Lock()
	var name string
	for n := 1; name == "" || slices.Contains(l.seen, name); n++ {
		name = fmt.Sprint(r.Method, " ", r.URL.Path, " ", n)
	}
	l.seen = append(l.seen, name)
	f, fails, down, allowed, stalled := l.fault, name == l.failing, l.down, l.allowed, l.stalled
	l.mu.Unlock()

	deliver := func() *httptest.ResponseRecorder {
		l.serving.Lock()
		defer l.serving.Unlock()
		before, answered := l.state(), httptest.NewRecorder()
		l.server.ServeHTTP(answered, r)
		if l.state() != before {
			l.with(func() { l.spend(name, allowed) })
		}
		return answered
	}
	time.Sleep(max(time.Until(stalled), 0) + latency)
	switch {
	case down:
		cut()
	case fails:
		f.hit(l, w, deliver)
	default:
		answer(w, deliver())
	}
}

// spend notes that a request has changed something. allowed is the end of the guard's latest window when it was sent.
func (l *line) spend(name string, allowed time.Time) {
	l.grants--
	if l.grants < 0 {
		l.t.Errorf("%s has changed something without asking the guard", name)
	} else if late := time.Since(allowed); late > 0 {
		l.t.Errorf("%s has changed something %s after the window that the guard has allowed", name, late)
	}
}
