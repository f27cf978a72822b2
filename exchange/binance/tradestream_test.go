package binance_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

const (
	rotation = time.Hour
	overlap  = 5 * time.Second // of a replaced connection with the next one
)

var errOffline = errors.New("exchange offline")

// socket is the server's end of a connection. Messages are queued until the client reads
// them, as in the buffers of a real network.
type socket struct {
	ws    *websocket.Conn
	queue chan func(*websocket.Conn) error
	pongs chan string
	gone  chan struct{} // closed when the connection has ended
}

func (s *socket) send(frame string) {
	s.queue <- func(ws *websocket.Conn) error { return ws.WriteMessage(websocket.TextMessage, []byte(frame)) }
}

// trade sends the trade with the given id. The trade's time depends only on its id.
func (s *socket) trade(id int64) {
	s.tradeAt(id, time.Date(2000, 1, 1, 0, 0, 0, int(id)*1_000_000, time.UTC))
}

func (s *socket) tradeAt(id int64, at time.Time) {
	s.send(fmt.Sprintf(`{"e":"trade","E":%[2]d,"s":"XRPUSDT","t":%[1]d,"p":"0.5","q":"10","T":%[2]d,"m":true,"M":true}`, id, at.UnixMilli()))
}

func (s *socket) ping(payload string) {
	s.queue <- func(ws *websocket.Conn) error {
		return ws.WriteControl(websocket.PingMessage, []byte(payload), time.Now().Add(time.Minute))
	}
}

// close closes the connection after all queued messages have been sent.
func (s *socket) close() {
	s.queue <- func(ws *websocket.Conn) error { return ws.Close() }
	<-s.gone
}

func (s *socket) live() bool {
	select {
	case <-s.gone:
		return false
	default:
		return true
	}
}

// streams is a server of market streams. The test sends the trades on its connections.
type streams struct {
	t       *testing.T
	sockets chan *socket // subscribed connections in order of time
	writers sync.WaitGroup
	// early is the id of a trade that is sent before the response to each subscription;
	// 0: none.
	early int64
	// rejected is the number of subscriptions that are rejected.
	rejected int
}

func (s *streams) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/api/v3/exchangeInfo" {
		document, err := wire.MarshalExchangeInfo(sim.InfoFor([]exchange.Symbol{rules()}))
		if err != nil {
			s.t.Error(err)
		}
		_, _ = w.Write(document)
		return
	}
	var upgrader websocket.Upgrader
	ws, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		s.t.Errorf("upgrade: %v", err)
		return
	}
	defer ws.Close()
	var request struct {
		ID     int      `json:"id"`
		Method string   `json:"method"`
		Params []string `json:"params"`
	}
	if err := ws.ReadJSON(&request); err != nil {
		return
	}
	if request.Method != "SUBSCRIBE" || len(request.Params) != 1 || request.Params[0] != "xrpusdt@trade" {
		s.t.Errorf("request %+v", request)
	}
	sk := &socket{ws: ws, queue: make(chan func(*websocket.Conn) error, 1000), pongs: make(chan string, 1000), gone: make(chan struct{})}
	ws.SetPongHandler(func(payload string) error {
		sk.pongs <- payload
		return nil
	})
	if s.early != 0 {
		sk.trade(s.early)
		sk.ping("after the early trade")
	}
	response := `{"result":null,"id":%d}`
	if s.rejected > 0 {
		s.rejected--
		response = `{"error":{"code":2,"msg":"Invalid request"},"id":%d}`
	}
	sk.send(fmt.Sprintf(response, request.ID))
	s.writers.Go(func() { sk.write() })
	s.sockets <- sk
	for {
		if _, _, err := ws.NextReader(); err != nil {
			close(sk.gone)
			return
		}
	}
}

func (s *socket) write() {
	for {
		select {
		case send := <-s.queue:
			if err := send(s.ws); err != nil {
				return
			}
		case <-s.gone:
			return
		}
	}
}

// transcript is a sink for trades and orders that records "connected" and the ids.
type transcript struct {
	mu    sync.Mutex
	lines []string
	// If blocking is true, Trade waits for a value from block, which withStream creates.
	blocking bool
	block    chan struct{}
}

func (r *transcript) add(line string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, line)
}

func (r *transcript) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.lines, " ")
}

func (r *transcript) Connected(context.Context) error {
	r.add("connected")
	return nil
}

func (r *transcript) OrderUpdate(_ context.Context, u *exchange.OrderUpdate) error {
	r.add(strconv.FormatInt(u.ID, 10))
	return nil
}

func (r *transcript) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	if r.blocking {
		select {
		case <-r.block:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	r.add(strconv.FormatInt(t.ID, 10))
	return nil
}

// streamSetup is the configuration of a test with a trade stream.
type streamSetup struct {
	sink        *transcript
	early       int64         // see streams
	rejected    int           // see streams
	readTimeout time.Duration // of the client; 0: no timeout during the test
}

// withStream runs test in virtual time with an active trade stream. first is its first
// connection.
func withStream(t *testing.T, with streamSetup, test func(t *testing.T, s *streams, client *binance.Client, first *socket)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		with.sink.block = make(chan struct{}) // created here because it must belong to the synctest bubble
		s := &streams{t: t, sockets: make(chan *socket, 100), early: with.early, rejected: with.rejected}
		cfg, stop := serve(t, s)
		defer s.writers.Wait()
		defer stop()
		cfg.MaxConnectionAge = rotation
		cfg.ReadTimeout = cmp.Or(with.readTimeout, 10*rotation)
		client := newClient(t, cfg)
		defer client.Close()
		ctx, cancel := context.WithCancelCause(context.Background())
		over := errors.New("test over")
		done := make(chan error, 1)
		go func() { done <- client.StreamTrades(ctx, symbol, with.sink) }()
		defer func() {
			cancel(over)
			if err := <-done; !errors.Is(err, over) {
				t.Errorf("the stream ended with %v, want the cause", err)
			}
		}()
		test(t, s, client, <-s.sockets)
	})
}

// TestTradesAreDeliveredOnceAndInOrder runs scripts. The connections are a, b and c in
// the order in which they are opened. "a1" sends trade 1 on a, "a~" announces the end of
// a, "a!" closes a, "next" waits for the next connection, and "wait" until the one before
// it has been closed.
func TestTradesAreDeliveredOnceAndInOrder(t *testing.T) {
	for _, c := range []struct{ name, script, want string }{
		{"one connection", "a1 a2 a3", "connected 1 2 3"},
		{"repeated and late trades", "a2 a1 a2 a3", "connected 2 3"},
		{"a lost connection", "a1 a! next b3", "connected 1 connected 3"},
		{"ids restart after a reconnect", "a100 a! next b1", "connected 100 connected 1"},
		{"replaced, both have the same ids", "a1 a2 next a3 b3 a4 b4 wait b5", "connected 1 2 3 4 5"},
		{"replaced, the new one is ahead", "a1 next b4 a2 a3 a4 wait b5", "connected 1 2 3 4 5"},
		{"replaced, the new one follows on", "a1 a2 next b3 wait b4", "connected 1 2 3 4"},
		{"replaced, the new one is behind", "a1 a2 a3 next b2 wait b3 b4", "connected 1 2 3 4"},
		{"replaced before the first trade", "next b7 a7 wait b8", "connected 7 8"},
		{"replaced, the old one ends before it is caught up", "a1 next b4 a! b5", "connected 1 connected 4 5"},
		{"replaced, the old one ends before the first trade", "next a! b3", "connected connected 3"},
		{"replaced twice without a trade between", "a1 next next a2 b2 c2 wait c3", "connected 1 2 3"},
		{"replaced, then lost", "a1 next b2 wait b! next c3", "connected 1 2 connected 3"},
		{"replaced, then lost at once", "a1 next b2 b! next c3", "connected 1 connected 3"},
		{"an announced end", "a1 a~ next b2 b3 wait", "connected 1 2 3"},
		{"an announced end that comes early", "a1 a~ next a2 a! b3", "connected 1 2 connected 3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			sink := &transcript{}
			withStream(t, streamSetup{sink: sink}, func(t *testing.T, s *streams, _ *binance.Client, first *socket) {
				time.Sleep(time.Minute) // more than the minimum age for a replacement
				sockets := []*socket{first}
				for _, step := range strings.Fields(c.script) {
					switch step {
					case "next":
						sockets = append(sockets, <-s.sockets)
						continue
					case "wait":
						time.Sleep(overlap)
						synctest.Wait()
						continue
					}
					sk := sockets[step[0]-'a']
					switch step[1:] {
					case "!":
						sk.close()
					case "~":
						sk.send(`{"e":"serverShutdown","E":1770123456789}`)
					default:
						id, err := strconv.ParseInt(step[1:], 10, 64)
						if err != nil {
							t.Fatal(err)
						}
						sk.trade(id)
					}
					synctest.Wait()
				}
				if got := sink.String(); got != c.want {
					t.Errorf("got  %s\nwant %s", got, c.want)
				}
				for i, sk := range sockets {
					if last := i == len(sockets)-1; sk.live() != last {
						t.Errorf("connection %c is open: %t", 'a'+i, sk.live())
					}
				}
			})
		})
	}
}

// TestNoTradeIsLostWhenConnectionsLag replaces connections at random. Each one carries
// all trades since it was opened, with random delays.
func TestNoTradeIsLostWhenConnectionsLag(t *testing.T) {
	for seed := range uint64(30) {
		sink := &transcript{}
		withStream(t, streamSetup{sink: sink}, func(t *testing.T, s *streams, _ *binance.Client, first *socket) {
			random := rand.New(rand.NewPCG(seed, 0))
			type lagging struct {
				*socket
				next int64 // id of the next trade to send
			}
			var published int64
			connections := []*lagging{{first, 1}}
			deliver := func(l *lagging) {
				if l.next <= published && l.live() {
					l.trade(l.next)
					l.next++
					synctest.Wait()
				}
			}
			deliverAll := func() {
				for _, l := range connections {
					for l.next <= published && l.live() {
						deliver(l)
					}
				}
			}
			for range 300 {
				switch n := random.IntN(10); {
				case n < 3:
					published++
				case n == 3 && random.IntN(4) == 0:
					deliverAll() // none lags for longer than the overlap
					connections = append(connections, &lagging{<-s.sockets, published + 1})
				default:
					deliver(connections[random.IntN(len(connections))])
				}
			}
			deliverAll()
			time.Sleep(overlap)
			synctest.Wait()
			want := "connected"
			for id := range published {
				want += " " + strconv.FormatInt(id+1, 10)
			}
			if got := sink.String(); got != want {
				t.Errorf("seed %d: got  %s\nwant %s", seed, got, want)
			}
		})
	}
}

func TestPongIsSentAfterEarlierTradesAreProcessed(t *testing.T) {
	sink := &transcript{blocking: true}
	withStream(t, streamSetup{sink: sink}, func(t *testing.T, s *streams, _ *binance.Client, sk *socket) {
		sk.trade(1)
		sk.trade(2)
		sk.ping("")
		for range 2 {
			synctest.Wait()
			if len(sk.pongs) > 0 {
				t.Fatalf("pong after %q", sink.String())
			}
			sink.block <- struct{}{}
		}
		synctest.Wait()
		if got := sink.String(); got != "connected 1 2" || len(sk.pongs) != 1 {
			t.Errorf("got %q and %d pongs, want both trades and one pong", got, len(sk.pongs))
		}
	})
}

func TestTradeBeforeTheSubscriptionResponseIsDelivered(t *testing.T) {
	sink := &transcript{blocking: true}
	withStream(t, streamSetup{sink: sink, early: 1}, func(t *testing.T, s *streams, _ *binance.Client, sk *socket) {
		synctest.Wait()
		if got := sink.String(); got != "connected" || len(sk.pongs) != 0 {
			t.Errorf("got %q and %d pongs while the sink blocks", got, len(sk.pongs))
		}
		sink.block <- struct{}{}
		sk.trade(2)
		sink.block <- struct{}{}
		synctest.Wait()
		if got := sink.String(); got != "connected 1 2" || len(sk.pongs) != 1 {
			t.Errorf("got %q and %d pongs, want both trades and one pong", got, len(sk.pongs))
		}
	})
}

func TestStableConnectionResetsTheBackOff(t *testing.T) {
	withStream(t, streamSetup{sink: &transcript{}}, func(t *testing.T, s *streams, _ *binance.Client, sk *socket) {
		start := time.Now()
		for range 12 {
			sk.close()
			sk = <-s.sockets
		}
		if took := time.Since(start); took < 10*time.Second {
			t.Errorf("12 connections within %s", took)
		}
		time.Sleep(time.Minute)
		start = time.Now()
		sk.close()
		<-s.sockets
		if took := time.Since(start); took > time.Second {
			t.Errorf("reconnected %s after a stable connection was lost", took)
		}
	})
}

func TestSilentConnectionIsClosed(t *testing.T) {
	sink := &transcript{}
	withStream(t, streamSetup{sink: sink, readTimeout: time.Minute}, func(t *testing.T, s *streams, _ *binance.Client, sk *socket) {
		for range 9 { // pings keep it alive
			time.Sleep(20 * time.Second)
			sk.ping("")
			<-sk.pongs
		}
		start := time.Now()
		next := <-s.sockets
		if took := time.Since(start); took < time.Minute || took > 62*time.Second {
			t.Errorf("replaced after %s of silence, want a minute", took)
		}
		next.trade(5)
		<-s.sockets // no ping this time
		synctest.Wait()
		if got := sink.String(); got != "connected connected 5 connected" {
			t.Errorf("got %s", got)
		}
	})
}

func TestStreamReconnectsAfterAnInvalidMessage(t *testing.T) {
	for name, send := range map[string]func(*socket){
		"an oversized frame": func(s *socket) {
			frame, err := json.Marshal(strings.Repeat("x", 2<<20))
			if err != nil {
				panic(err)
			}
			s.send(string(frame))
		},
		"a binary frame": func(s *socket) {
			s.queue <- func(ws *websocket.Conn) error { return ws.WriteMessage(websocket.BinaryMessage, []byte(tradeFrame)) }
		},
		"an invalid response": func(s *socket) { s.send(`{"result":null,"id":"one"}`) },
	} {
		t.Run(name, func(t *testing.T) {
			sink := &transcript{}
			withStream(t, streamSetup{sink: sink}, func(t *testing.T, s *streams, client *binance.Client, sk *socket) {
				sk.trade(1)
				send(sk)
				next := <-s.sockets
				next.trade(2)
				synctest.Wait()
				if got := sink.String(); got != "connected 1 connected 2" {
					t.Errorf("got %s", got)
				}
				if stats := client.Stats(); stats.Connections != 2 || stats.BadFrames != 1 {
					t.Errorf("stats %+v, want 2 connections and 1 bad frame", stats)
				}
			})
		})
	}
}

func TestInvalidTradesAreSkipped(t *testing.T) {
	sink := &transcript{}
	withStream(t, streamSetup{sink: sink}, func(t *testing.T, s *streams, client *binance.Client, sk *socket) {
		sk.trade(1)
		sk.send("trade!")
		sk.send(strings.Replace(tradeFrame, "0.00100000", "cheap", 1))
		sk.send(`{"e":"trade","s":"XRPUSDT","t":2,"p":"0.5","q":"100000000000.000001","T":946684800000,"m":true}`) // does not fit into Units
		sk.send(tradeFrame)                                                                                        // another symbol
		sk.trade(3)
		synctest.Wait()
		if got := sink.String(); got != "connected 1 3" {
			t.Errorf("got %s", got)
		}
		if stats := client.Stats(); stats.Connections != 1 || stats.BadFrames != 3 {
			t.Errorf("stats %+v, want 1 connection and 3 bad frames", stats)
		}
	})
}

func TestRejectedSubscriptionIsRepeated(t *testing.T) {
	sink := &transcript{}
	withStream(t, streamSetup{sink: sink, rejected: 1}, func(t *testing.T, s *streams, _ *binance.Client, _ *socket) {
		(<-s.sockets).trade(1)
		synctest.Wait()
		if got := sink.String(); got != "connected 1" {
			t.Errorf("got %s", got)
		}
	})
}

func TestWrongAndRestartedIDsAreDelivered(t *testing.T) {
	sink := &transcript{}
	withStream(t, streamSetup{sink: sink}, func(t *testing.T, _ *streams, _ *binance.Client, sk *socket) {
		now := time.Now()
		for i, id := range []int64{100, 1 << 60, 101, 0, 1} {
			sk.tradeAt(id, now.Add(time.Duration(i)*time.Millisecond))
		}
		synctest.Wait()
		if got, want := sink.String(), "connected 100 1152921504606846976 101 0 1"; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

func TestTradeFarInTheFutureIsRejected(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		s.setClock(48 * time.Hour) // a wrong local clock must not matter
		ctx, cancel := context.WithCancelCause(ctx)
		over, sink, done := errors.New("over"), &transcript{}, make(chan error, 1)
		go func() { done <- s.client.StreamTrades(ctx, symbol, sink) }()
		time.Sleep(time.Second)
		s.trade(t, "0.5")
		synctest.Wait()
		future := exchange.MicrosOf(time.Date(2255, 1, 1, 0, 0, 0, 0, time.UTC))
		s.last++
		if err := s.engine.Trade(exchange.TradeEvent{Symbol: symbol, ID: s.last, Price: 5e7, Quantity: 1e8, TradeTime: future}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		s.trade(t, "0.5")
		synctest.Wait()
		if got, want := sink.String(), "connected 1 3"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		trades, err := s.client.TradesFrom(ctx, symbol, 1, 10)
		if err != nil || len(trades) != 2 || trades[0].ID != 1 || trades[1].ID != 3 {
			t.Errorf("trades %+v, %v; want 1 and 3", trades, err)
		}
		cancel(over)
		if err := <-done; !errors.Is(err, over) {
			t.Errorf("the stream ended with %v", err)
		}
	})
}

func TestReconnectsBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls []time.Time
		cfg := binance.At("http://127.0.0.1:1")
		cfg.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			calls = append(calls, time.Now())
			return nil, errors.New("connection refused")
		}
		client := newClient(t, cfg)
		defer client.Close()
		ctx, cancel := context.WithTimeoutCause(t.Context(), 10*time.Minute, errOffline)
		defer cancel()
		if err := client.StreamTrades(ctx, symbol, &transcript{}); !errors.Is(err, errOffline) {
			t.Errorf("error %v, want the cause", err)
		}
		if n := len(calls); n < 50 || n > 600 {
			t.Errorf("%d connection attempts in 10 minutes", n)
		}
		if gap := calls[1].Sub(calls[0]); gap > time.Second {
			t.Errorf("the second attempt came after %s", gap)
		}
	})
}
