package live_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/live"
)

// fakeSource is a live.Source whose data the test controls.
type fakeSource struct {
	bus         *bus.Bus
	queue       int           // capacity of subscriptions
	blockStatus chan struct{} // if not nil, Status blocks until it is closed
	watched     atomic.Int32  // number of open subscriptions

	mu      sync.Mutex // guards the fields below
	leader  string
	events  []api.ClusterEvent
	changed chan struct{}
}

func newSource() *fakeSource {
	return &fakeSource{bus: bus.New(), queue: 1000, leader: "n1", changed: make(chan struct{})}
}

func (s *fakeSource) Cluster() api.ClusterStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	return api.ClusterStatus{Node: "n1", Leader: s.leader}
}

func (s *fakeSource) Symbols() []api.ClusterSymbol { return []api.ClusterSymbol{{Symbol: "XRPUSDT"}} }

func (s *fakeSource) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

func (s *fakeSource) Events(after uint64) ([]api.ClusterEvent, uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.events[after:]), uint64(len(s.events))
}

func (s *fakeSource) Status(ctx context.Context, _ time.Duration) (api.Status, []string, error) {
	if s.blockStatus == nil {
		return api.Status{Node: "n1"}, nil, nil
	}
	select {
	case <-s.blockStatus:
	case <-ctx.Done():
	}
	return api.Status{Node: "n1"}, []string{"n2"}, nil
}

func (s *fakeSource) Watch(_ context.Context, topic string) (*bus.Subscription, func(), error) {
	parsed, err := bus.ParseTopic(topic)
	if err != nil {
		return nil, nil, err
	}
	s.watched.Add(1)
	sub := s.bus.Subscribe(bus.Options{Capacity: s.queue, Lossy: true}, parsed)
	return sub, func() {
		sub.Close()
		s.watched.Add(-1)
	}, nil
}

func (s *fakeSource) Now() exchange.Micros { return 42 }

// change changes the state of the cluster. If notify is false, Changed misses the change.
func (s *fakeSource) change(notify bool, do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
	if notify {
		close(s.changed)
		s.changed = make(chan struct{})
	}
}

func (s *fakeSource) publish(t *testing.T, symbol string, id int64, source exchange.Source) {
	t.Helper()
	if err := s.bus.Publish(t.Context(), bus.TradeEvents(symbol), &exchange.TradeEvent{Symbol: symbol, ID: id, Source: source}); err != nil {
		t.Fatal(err)
	}
}

// publishMany publishes that many trades of XRPUSDT.
func (s *fakeSource) publishMany(t *testing.T, trades int64) {
	t.Helper()
	for id := range trades {
		s.publish(t, "XRPUSDT", id+1, exchange.Live)
	}
}

// testServer is an HTTP server that serves live data to any number of clients.
type testServer struct {
	address string
	client  *api.Client
	cancel  context.CancelCauseFunc // cancels the contexts of all requests
	serving sync.WaitGroup          // calls of Serve
}

// noTimers returns a configuration whose timers never fire during a test.
func noTimers() live.Config {
	c := live.DefaultConfig()
	c.PollInterval, c.StatusInterval, c.PingInterval, c.WriteTimeout = time.Hour, time.Hour, time.Hour, time.Hour
	return c
}

func serve(t *testing.T, c live.Config, s *fakeSource) *testServer {
	t.Helper()
	server := live.New(c, s)
	ctx, cancel := context.WithCancelCause(context.Background())
	v := &testServer{cancel: cancel}
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v.serving.Add(1)
		defer v.serving.Done()
		err := server.Serve(w, r.WithContext(ctx))
		if refused := new(live.UpgradeError); errors.As(err, &refused) {
			http.Error(w, refused.Reason, refused.Status)
		}
	}))
	t.Cleanup(func() {
		cancel(nil)
		web.Close()
		v.serving.Wait()
		if n := s.watched.Load(); n != 0 {
			t.Errorf("%d subscriptions are open after all clients have disconnected", n)
		}
	})
	client, err := api.NewClient(web.URL)
	if err != nil {
		t.Fatal(err)
	}
	v.address, v.client = web.URL, client
	return v
}

func (v *testServer) connect(t *testing.T) *api.Live {
	t.Helper()
	l, err := v.client.Live(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// next returns the next frame of the given kind. It skips others.
func next(t *testing.T, l *api.Live, kind api.LiveKind) api.LiveFrame {
	t.Helper()
	for {
		f, err := l.Next()
		if err != nil {
			t.Fatalf("wait for %q: %v", kind, err)
		}
		if f.Kind == kind {
			return f
		}
	}
}

func watch(t *testing.T, l *api.Live, topics ...string) {
	t.Helper()
	if err := l.Watch(topics...); err != nil {
		t.Fatal(err)
	}
	var watched []string
	decode(t, next(t, l, api.LiveWatching), &watched)
	if slices.Sort(topics); !slices.Equal(watched, topics) {
		t.Fatalf("watching %v, want %v", watched, topics)
	}
}

func decode(t *testing.T, f api.LiveFrame, into any) {
	t.Helper()
	if err := json.Unmarshal(f.Data, into); err != nil {
		t.Fatalf("%s %s: %v", f.Kind, f.Data, err)
	}
}

func leader(t *testing.T, f api.LiveFrame) string {
	t.Helper()
	var s api.ClusterStatus
	decode(t, f, &s)
	return s.Leader
}

func nextTradeID(t *testing.T, l *api.Live) int64 {
	t.Helper()
	var e exchange.TradeEvent
	decode(t, next(t, l, api.LiveMessage), &e)
	return e.ID
}

func TestANewClientGetsTheWholeState(t *testing.T) {
	s := newSource()
	for i := range 150 {
		s.events = append(s.events, api.ClusterEvent{Text: fmt.Sprint(i)})
	}
	l := serve(t, noTimers(), s).connect(t)
	kinds := make(map[api.LiveKind]api.LiveFrame)
	for len(kinds) < 5 {
		f, err := l.Next()
		if err != nil {
			t.Fatal(err)
		}
		kinds[f.Kind] = f
	}
	if got := leader(t, kinds[api.LiveCluster]); got != "n1" {
		t.Errorf("leader %q", got)
	}
	var events []api.ClusterEvent
	decode(t, kinds[api.LiveEvents], &events)
	if len(events) != 100 || events[0].Text != "50" || events[99].Text != "149" {
		t.Errorf("%d events, want the newest 100, oldest first", len(events))
	}
	if f := kinds[api.LiveHeartbeat]; f.TimeUS != 42 {
		t.Errorf("beat %+v", f)
	}
	for _, kind := range []api.LiveKind{api.LiveSymbols, api.LiveStatus} {
		if len(kinds[kind].Data) == 0 {
			t.Errorf("the frame of kind %q has no data", kind)
		}
	}
}

func TestAChangeIsSentOnce(t *testing.T) {
	s := newSource()
	l := serve(t, noTimers(), s).connect(t)
	next(t, l, api.LiveEvents)
	s.change(true, func() { s.leader, s.events = "n2", append(s.events, api.ClusterEvent{Text: "n2 leads"}) })
	if got := leader(t, next(t, l, api.LiveCluster)); got != "n2" {
		t.Errorf("leader %q, want n2", got)
	}
	var events []api.ClusterEvent
	if decode(t, next(t, l, api.LiveEvents), &events); len(events) != 1 || events[0].Text != "n2 leads" {
		t.Errorf("events %+v", events)
	}
	// A notification without a change sends nothing, so the next frame is the next change.
	s.change(true, func() {})
	s.change(true, func() { s.leader = "n3" })
	for {
		f, err := l.Next()
		if err != nil {
			t.Fatal(err)
		}
		if f.Kind == api.LiveStatus {
			continue
		}
		if f.Kind != api.LiveCluster || leader(t, f) != "n3" {
			t.Errorf("got %s %s, want n3 as leader", f.Kind, f.Data)
		}
		return
	}
}

func TestAChangeWithoutANotificationIsFoundByPolling(t *testing.T) {
	s := newSource()
	c := noTimers()
	c.PollInterval = 10 * time.Millisecond
	l := serve(t, c, s).connect(t)
	next(t, l, api.LiveCluster)
	s.change(false, func() { s.leader = "n2" })
	if got := leader(t, next(t, l, api.LiveCluster)); got != "n2" {
		t.Errorf("leader %q, want n2", got)
	}
}

func TestANodeThatDoesNotRespondDelaysOnlyTheStatus(t *testing.T) {
	s := newSource()
	s.blockStatus = make(chan struct{})
	l := serve(t, noTimers(), s).connect(t)
	next(t, l, api.LiveEvents)
	for _, name := range []string{"n2", "n3", "n4"} {
		s.change(true, func() { s.leader = name })
		if got := leader(t, next(t, l, api.LiveCluster)); got != name {
			t.Errorf("leader %q, want %s", got, name)
		}
	}
	close(s.blockStatus)
	if f := next(t, l, api.LiveStatus); !slices.Equal(f.Missing, []string{"n2"}) {
		t.Errorf("missing %v, want n2", f.Missing)
	}
}

func TestARequestReplacesTheWatchedTopics(t *testing.T) {
	s := newSource()
	l := serve(t, noTimers(), s).connect(t)
	watch(t, l, "TRADE_EVENTS:XRPUSDT", "ORDERS:XRPUSDT")
	s.publish(t, "XRPUSDT", 1, exchange.Live)
	if f := next(t, l, api.LiveMessage); f.Topic != "TRADE_EVENTS:XRPUSDT" || !strings.Contains(string(f.Data), `"trade_id":1`) {
		t.Errorf("message %+v", f)
	}
	watch(t, l, "TRADE_EVENTS:XRPUSDT", "TRADE_EVENTS:BTCUSDT")
	s.publish(t, "XRPUSDT", 2, exchange.Live)
	if got := nextTradeID(t, l); got != 2 {
		t.Errorf("trade %d, want 2", got)
	}
	watch(t, l, "TRADE_EVENTS:BTCUSDT")
	s.publish(t, "XRPUSDT", 3, exchange.Live)
	s.publish(t, "BTCUSDT", 7, exchange.Live)
	if got := nextTradeID(t, l); got != 7 {
		t.Errorf("trade %d, want 7: XRPUSDT is no longer watched", got)
	}
	if n := s.watched.Load(); n != 1 {
		t.Errorf("%d topics watched, want 1", n)
	}
}

func TestTradesThatTwoNodesPublishAreSentOnce(t *testing.T) {
	s := newSource()
	l := serve(t, noTimers(), s).connect(t)
	watch(t, l, "TRADE_EVENTS:XRPUSDT")
	for _, id := range []int64{5, 6, 5, 6, 7} {
		s.publish(t, "XRPUSDT", id, exchange.Live)
	}
	s.publish(t, "XRPUSDT", 2, exchange.Replay)
	for _, want := range []int64{5, 6, 7, 2} {
		if got := nextTradeID(t, l); got != want {
			t.Fatalf("trade %d, want %d", got, want)
		}
	}
}

func TestAnInvalidRequestLeavesTheWatchedTopicsUnchanged(t *testing.T) {
	s := newSource()
	v := serve(t, noTimers(), s)
	many := make([]string, api.MaxLiveTopics+1)
	for i := range many {
		many[i] = fmt.Sprintf("ORDERS:A%dUSDT", i)
	}
	tooMany, err := json.Marshal(api.LiveRequest{Watch: many})
	if err != nil {
		t.Fatal(err)
	}
	socket, _, err := websocket.DefaultDialer.Dial("ws"+strings.TrimPrefix(v.address, "http"), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	ask := func(frame string, kind api.LiveKind) {
		t.Helper()
		if err := socket.WriteMessage(websocket.TextMessage, []byte(frame)); err != nil {
			t.Fatal(err)
		}
		for {
			var f api.LiveFrame
			if err := socket.ReadJSON(&f); err != nil {
				t.Fatalf("after %s: %v", frame, err)
			}
			if f.Kind == kind {
				return
			}
			if f.Kind == api.LiveError || f.Kind == api.LiveWatching {
				t.Fatalf("response to %s is %+v, want %q", frame, f, kind)
			}
		}
	}
	ask(`{"watch":["ORDERS:XRPUSDT"]}`, api.LiveWatching)
	for _, bad := range []string{"", "null", "null and void", `{}`, `{"watch":[]} {}`, `[]`, `{"watch":"ORDERS:XRPUSDT"}`, `{"follow":[]}`, `{"watch":["TRADE_EVENTS:BTCUSDT","NONSENSE"]}`, string(tooMany)} {
		ask(bad, api.LiveError)
	}
	if n := s.watched.Load(); n != 1 {
		t.Errorf("%d topics watched after invalid requests, want still 1", n)
	}
	ask(`{"watch":["ORDERS:XRPUSDT","ORDERS:XRPUSDT"]}`, api.LiveWatching)
	ask(`{"watch":[]}`, api.LiveWatching)
	if n := s.watched.Load(); n != 0 {
		t.Errorf("%d topics watched, want none", n)
	}
}

func TestASlowClientIsToldHowManyEventsWereDropped(t *testing.T) {
	s := newSource()
	s.queue = 4
	l := serve(t, noTimers(), s).connect(t)
	watch(t, l, "TRADE_EVENTS:XRPUSDT")
	// Unread trades fill the socket's buffers first and then the subscription's queue.
	const trades = 100_000
	s.publishMany(t, trades)
	var received, dropped int64
	for received+dropped < trades {
		f, err := l.Next()
		if err != nil {
			t.Fatalf("after %d received and %d dropped trades: %v", received, dropped, err)
		}
		switch f.Kind {
		case api.LiveMessage:
			received++
		case api.LiveDropped:
			dropped += int64(f.Count)
		}
	}
	if dropped == 0 || received+dropped != trades {
		t.Errorf("%d received and %d dropped of %d trades", received, dropped, trades)
	}
}

func TestAClientThatReadsNothingIsDisconnected(t *testing.T) {
	s := newSource()
	c := noTimers()
	c.WriteTimeout = 50 * time.Millisecond
	v := serve(t, c, s)
	if err := v.connect(t).Watch("TRADE_EVENTS:XRPUSDT"); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		v.serving.Wait()
		close(ended)
	}()
	for id := int64(1); ; id++ {
		s.publish(t, "XRPUSDT", id, exchange.Live)
		select {
		case <-ended:
			return
		default:
		}
	}
}

func TestAClientThatReadsNothingDoesNotDelayTheNodesShutdown(t *testing.T) {
	s := newSource()
	v := serve(t, noTimers(), s)
	l := v.connect(t)
	watch(t, l, "TRADE_EVENTS:XRPUSDT")
	s.publishMany(t, 100_000) // more than the socket's buffers hold
	v.cancel(nil)
	v.serving.Wait()
}

func TestAClientThatDoesNotRespondToPingsIsDisconnected(t *testing.T) {
	c := noTimers()
	c.PingInterval = 10 * time.Millisecond
	v := serve(t, c, newSource())
	socket, _, err := websocket.DefaultDialer.Dial("ws"+strings.TrimPrefix(v.address, "http"), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close() // pings are answered only while the client reads
	v.serving.Wait()
}

func TestAClientWhoseAccessEndsIsToldToLogInAgain(t *testing.T) {
	v := serve(t, noTimers(), newSource())
	l := v.connect(t)
	next(t, l, api.LiveHeartbeat)
	v.cancel(access.ErrEnded)
	for {
		_, err := l.Next()
		if err == nil {
			continue
		}
		var refused *api.StatusError
		if !errors.As(err, &refused) || refused.Status != http.StatusUnauthorized || !strings.Contains(err.Error(), "log in") {
			t.Errorf("ended with %v", err)
		}
		break
	}
	v.serving.Wait()
}

func TestAClientIsToldThatTheNodeIsStopping(t *testing.T) {
	v := serve(t, noTimers(), newSource())
	l := v.connect(t)
	watch(t, l, "TRADE_EVENTS:XRPUSDT")
	v.cancel(nil)
	for {
		_, err := l.Next()
		if err == nil {
			continue
		}
		if !errors.Is(err, io.EOF) || !strings.Contains(err.Error(), "stopping") {
			t.Errorf("ended with %v", err)
		}
		break
	}
	v.serving.Wait()
}

func TestPagesOfOtherOriginsAndPlainRequestsAreRefused(t *testing.T) {
	v := serve(t, noTimers(), newSource())
	address := "ws" + strings.TrimPrefix(v.address, "http")
	for _, tt := range []struct {
		name, origin string
		status       int
	}{
		{"a page of another origin", "https://evil.example", http.StatusForbidden},
		{"a page of the same host on another port", "http://127.0.0.1:1", http.StatusForbidden},
		{"a page with the origin null", "null", http.StatusForbidden},
	} {
		_, answer, err := websocket.DefaultDialer.Dial(address, http.Header{"Origin": {tt.origin}})
		if err == nil || answer == nil || answer.StatusCode != tt.status {
			t.Errorf("%s: %v, want status %d", tt.name, err, tt.status)
		}
	}
	answer, err := http.Get(v.address)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if answer.StatusCode != http.StatusBadRequest {
		t.Errorf("a plain HTTP request: status %d, want 400", answer.StatusCode)
	}
	socket, _, err := websocket.DefaultDialer.Dial(address, http.Header{"Origin": {v.address}})
	if err != nil {
		t.Fatalf("a page of this node: %v", err)
	}
	_ = socket.Close()
}
