package binanceserver_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

const tradeOne = `{"e":"trade","E":1748779200000,"s":"XRPETH","t":1,"p":"0.00140000","q":"100.00000000","T":1748779201000,"m":true,"M":true}`

func TestTradeIsSentOnEveryKindOfStream(t *testing.T) {
	f := open(t, options{})
	inMicros := strings.NewReplacer("1748779200000", "1748779200000000", "1748779201000", "1748779201000000").Replace(tradeOne)
	clients := map[string]*client{
		tradeOne: f.dial(t, "/ws/xrpeth@trade"),
		`{"stream":"xrpeth@trade","data":` + tradeOne + `}`: f.dial(t, "/stream?streams=btcusdt@trade/xrpeth@trade"),
		inMicros: f.dial(t, "/ws/xrpeth@trade?timeUnit=MICROSECOND"),
		`{"stream":"xrpeth@trade","data":` + inMicros + `}`: f.dial(t, "/stream?streams=xrpeth@trade&timeUnit=microsecond"),
	}
	f.trade(t, 1, "0.0014", "100", true)
	for want, c := range clients {
		if got := c.next(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestSubscribeListAndUnsubscribeStreams(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws")
	for i, step := range []struct{ message, want string }{
		{`{"method":"SUBSCRIBE","params":["xrpeth@trade","btcusdt@trade"],"id":1}`, `{"result":null,"id":1}`},
		{`{"method":"LIST_SUBSCRIPTIONS","id":"a-1"}`, `{"result":["btcusdt@trade","xrpeth@trade"],"id":"a-1"}`},
		{`{"method":"SUBSCRIBE","params":["xrpeth@trade"],"id":null}`, `{"result":null,"id":null}`},
		{`{"method":"GET_PROPERTY","params":["combined"],"id":-4}`, `{"result":false,"id":-4}`},
	} {
		c.write(step.message)
		if got := c.next(); got != step.want {
			t.Fatalf("step %d: got %s, want %s", i+1, got, step.want)
		}
	}
	f.trade(t, 1, "0.0014", "100", true)
	if got := c.next(); got != tradeOne {
		t.Errorf("after subscribing twice: got %s", got)
	}

	other := f.dial(t, "/ws/xrpeth@trade")
	for i, step := range []struct{ message, want string }{
		{`{"method":"SET_PROPERTY","params":["combined",true],"id":5}`, `{"result":null,"id":5}`},
		{`{"method":"UNSUBSCRIBE","params":["xrpeth@trade","never@trade"],"id":6}`, `{"result":null,"id":6}`},
		{`{"method":"LIST_SUBSCRIPTIONS","id":7}`, `{"result":[],"id":7}`},
	} {
		other.write(step.message)
		if got := other.next(); got != step.want {
			t.Fatalf("step %d: got %s, want %s", i+1, got, step.want)
		}
	}
	f.trade(t, 2, "0.0014", "100", true)
	if got := c.next(); !strings.Contains(got, `"t":2,`) {
		t.Errorf("the first client got %s", got)
	}
	other.write(`{"method":"GET_PROPERTY","params":["combined"],"id":8}`)
	if got := other.next(); got != `{"result":true,"id":8}` {
		t.Errorf("the client without streams got %s", got)
	}
}

func TestInvalidStreamRequestsGetErrors(t *testing.T) {
	f := open(t, options{config: func(c *binanceserver.Config) { c.MessagesPerSecond = 1000 }})
	c := f.dial(t, "/ws")
	for _, step := range []struct{ message, want string }{
		{`{"method":"SUBSCRIBE","params":["xrpeth@trade"]}`, `{"error":{"code":2,"msg":"Invalid request: request ID must be an unsigned integer"},"id":null}`},
		{`{"method":"SUBSCRIBE","params":["xrpeth@trade"],"id":1.5}`, `{"error":{"code":2,"msg":"Invalid request: request ID must be an unsigned integer"},"id":null}`},
		{`{"method":"SUBSCRIBE","params":["xrpeth@trade"],"id":{}}`, `{"error":{"code":2,"msg":"Invalid request: request ID must be an unsigned integer"},"id":null}`},
		{`{"params":["xrpeth@trade"],"id":1}`, "{\"error\":{\"code\":2,\"msg\":\"Invalid request: missing field `method`\"},\"id\":1}"},
		{`{"method":"SUBSCRIBE","params":[7],"id":1}`, `{"error":{"code":2,"msg":"Invalid request: stream names must be strings"},"id":1}`},
		{`{"method":"SUBSCRIBE","params":[],"id":1}`, `{"error":{"code":2,"msg":"Invalid request: no stream is named"},"id":1}`},
		{`{"method":"SUBSCRIBE","params":"xrpeth@trade","id":1}`, `{"error":{"code":2,"msg":"Invalid request: params must be a list"},"id":1}`},
		{`{"method":"LIST_SUBSCRIPTIONS","params":[1],"id":1}`, `{"error":{"code":2,"msg":"Invalid request: too many parameters"},"id":1}`},
		{`{"method":"GET_PROPERTY","id":1}`, `{"error":{"code":2,"msg":"Invalid request: property name must be a string"},"id":1}`},
		{`{"method":"GET_PROPERTY","params":["speed"],"id":1}`, `{"error":{"code":0,"msg":"Unknown property"},"id":1}`},
		{`{"method":"SET_PROPERTY","params":["combined","yes"],"id":1}`, `{"error":{"code":1,"msg":"Invalid value type: expected Boolean"},"id":1}`},
		{`{"method":"SHOUT","id":1}`, "{\"error\":{\"code\":2,\"msg\":\"Invalid request: unknown variant \\\"SHOUT\\\", expected one of `SUBSCRIBE`, `UNSUBSCRIBE`, `LIST_SUBSCRIPTIONS`, `SET_PROPERTY`, `GET_PROPERTY`\"},\"id\":1}"},
		{`{"method":`, `{"error":{"code":3,"msg":"Invalid JSON: expected value at line 1 column 10"},"id":null}`},
		{`[]`, `{"error":{"code":2,"msg":"Invalid request: a field has the wrong type"},"id":null}`},
		{`{"method":"LIST_SUBSCRIPTIONS","id":9}`, `{"result":[],"id":9}`},
	} {
		c.write(step.message)
		if got := c.next(); got != step.want {
			t.Errorf("%s:\ngot  %s\nwant %s", step.message, got, step.want)
		}
	}
}

func TestConnectionHasAtMost1024Streams(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws")
	c.write(`{"method":"SUBSCRIBE","params":["xrpeth@trade"` + strings.Repeat(`,"xrpeth@trade"`, 1024) + `],"id":1}`)
	if got := c.next(); got != `{"error":{"code":2,"msg":"Invalid request: too many streams; at most 1024 are allowed"},"id":1}` {
		t.Errorf("got %s", got)
	}
}

func TestUnknownStreamsAreAcceptedAndSilent(t *testing.T) {
	f := open(t, options{})
	for _, path := range []string{"/ws/0", "/ws/any/path", "/ws/nosuch@trade", "/ws/XRPETH@trade", "/ws/xrpeth@nothing", "/ws/xrpeth@kline_7m", "/stream?streams=nosuch@trade"} {
		c := f.dial(t, path)
		c.write(`{"method":"SUBSCRIBE","params":["other@trade","xrpeth@trade"],"id":1}`)
		if got := c.next(); got != `{"result":null,"id":1}` {
			t.Errorf("%s: got %s", path, got)
		}
	}
	c := f.dial(t, "/ws/0")
	c.write(`{"method":"SUBSCRIBE","params":["nosuch@trade","xrpeth@trade"],"id":1}`)
	c.next()
	f.trade(t, 1, "0.0014", "100", true)
	if got := c.next(); got != tradeOne {
		t.Errorf("got %s", got)
	}
}

func TestProtocolViolationClosesOnlyItsConnection(t *testing.T) {
	f := open(t, options{config: func(c *binanceserver.Config) { c.MaxFrame = 1000 }})
	innocent := f.dial(t, "/ws/xrpeth@trade")
	for _, c := range []struct {
		name   string
		breach func(*client) error
		code   int
	}{
		{"a binary frame", func(c *client) error { return c.WriteMessage(websocket.BinaryMessage, []byte("{}")) }, websocket.CloseUnsupportedData},
		{"an oversized frame", func(c *client) error { return c.WriteMessage(websocket.TextMessage, make([]byte, 100_000)) }, websocket.CloseMessageTooBig},
		{"text that is not UTF-8", func(c *client) error { return c.WriteMessage(websocket.TextMessage, []byte{0xff, 0xfe}) }, websocket.CloseInvalidFramePayloadData},
		{"an unmasked frame", func(c *client) error { _, err := c.NetConn().Write([]byte{0x81, 0x02, '{', '}'}); return err }, websocket.CloseProtocolError},
		{"a frame with reserved bits", func(c *client) error { _, err := c.NetConn().Write([]byte{0xf1, 0x80, 0, 0, 0, 0}); return err }, websocket.CloseProtocolError},
		{"six messages in a second", func(c *client) error {
			for range 6 {
				if err := c.WriteMessage(websocket.TextMessage, []byte(`{"method":"LIST_SUBSCRIPTIONS","id":1}`)); err != nil {
					return err
				}
			}
			return nil
		}, websocket.ClosePolicyViolation},
		{"six pings in a second", func(c *client) error {
			for range 6 {
				if err := c.WriteControl(websocket.PingMessage, nil, time.Now().Add(time.Second)); err != nil {
					return err
				}
			}
			return nil
		}, websocket.ClosePolicyViolation},
		{"six pongs that nobody asked for", func(c *client) error {
			for range 6 {
				if err := c.WriteControl(websocket.PongMessage, []byte("1"), time.Now().Add(time.Second)); err != nil {
					return err
				}
			}
			return nil
		}, websocket.ClosePolicyViolation},
	} {
		t.Run(c.name, func(t *testing.T) {
			offender := f.dial(t, "/ws/xrpeth@trade")
			if err := c.breach(offender); err != nil {
				t.Fatal(err)
			}
			if got := offender.closeCode(); got != c.code {
				t.Errorf("close code %d, want %d", got, c.code)
			}
		})
	}
	f.trade(t, 1, "0.0014", "100", true)
	if got := innocent.next(); got != tradeOne {
		t.Errorf("the other client got %s", got)
	}
}

// settle waits until the server has answered a request on the connection.
func (c *client) settle() {
	c.tb.Helper()
	c.write(`{"method":"LIST_SUBSCRIPTIONS","id":1}`)
	c.next()
}

// replay replays a dump of n trades at full speed once there is a subscriber. The returned function waits for
// its end.
func (f *fixture) replay(tb testing.TB, n int) (wait func() error) {
	tb.Helper()
	return f.replayTrades(tb, func(yield func(exchange.TradeEvent, error) bool) {
		for id := range int64(n) {
			t := exchange.Trade{ID: id + 1, Price: 140_000, Quantity: 1e8, Time: 1748779200e6, BuyerIsMaker: true}
			if !yield(t.Event("XRPETH"), nil) {
				return
			}
		}
	})
}

func (f *fixture) replayTrades(tb testing.TB, trades iter.Seq2[exchange.TradeEvent, error]) (wait func() error) {
	tb.Helper()
	replay, err := sim.NewReplay(sim.DefaultReplay("XRPETH"), f.engine, slog.New(slog.DiscardHandler))
	if err != nil {
		tb.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	ended := make(chan error, 1)
	go func() { ended <- replay.Run(ctx, trades) }()
	wait = sync.OnceValue(func() error { return <-ended })
	tb.Cleanup(func() {
		cancel()
		wait()
	})
	return wait
}

// drain reads, and answers pings, until the connection ends.
func (c *client) drain() {
	go func() {
		for {
			if _, _, err := c.ReadMessage(); err != nil {
				return
			}
		}
	}()
}

func TestPongsDoNotCountAsMessages(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws/xrpeth@trade")
	replay := f.replay(t, 400) // 50 pings
	for id := 1; id <= 400; id++ {
		if got := c.next(); !strings.Contains(got, fmt.Sprintf(`"t":%d,`, id)) {
			t.Fatalf("trade %d is %s", id, got)
		}
	}
	c.drain()
	if err := replay(); err != nil {
		t.Fatal(err)
	}
}

func TestReplayAtFullSpeedWaitsForClient(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws/xrpeth@trade")
	replay := f.replay(t, 100)
	// The client answers pings only while it reads. Until then the replay waits.
	eventually(t, "the replay waits", func() bool { return f.engine.Counts().Trades == 8 })
	for id := 1; id <= 100; id++ {
		if got := c.next(); !strings.Contains(got, fmt.Sprintf(`"t":%d,`, id)) {
			t.Fatalf("trade %d is %s", id, got)
		}
		if ahead := f.engine.Counts().Trades - int64(id); ahead > 8 {
			t.Fatalf("%d trades ahead of trade %d", ahead, id)
		}
	}
	c.drain()
	if err := replay(); err != nil {
		t.Fatal(err)
	}
}

func TestReplayContinuesWhenClientDisconnects(t *testing.T) {
	f := open(t, options{})
	first := f.dial(t, "/ws/xrpeth@trade")
	replay := f.replay(t, 50)
	eventually(t, "the replay waits for the client", func() bool { return f.engine.Counts().Trades == 8 })
	first.NetConn().Close()
	second := f.dial(t, "/ws/xrpeth@trade")
	second.drain()
	if err := replay(); err != nil {
		t.Fatal(err)
	}
	if passed := f.engine.Counts().Trades; passed != 50 {
		t.Errorf("%d trades made", passed)
	}
}

func TestSlowClientIsDisconnectedAlone(t *testing.T) {
	const burst, trades = 500, 60_000 // more than fits into the socket buffers
	f := open(t, options{config: func(c *binanceserver.Config) { c.QueueLimit = 2 * burst }})
	slow, quick := f.dial(t, "/ws/xrpeth@trade"), f.dial(t, "/ws/xrpeth@trade")
	if err := slow.NetConn().(*net.TCPConn).SetReadBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	for id := int64(1); id <= trades; id++ {
		f.tradeAt(t, id, 0, "0.0014", "100", true)
		if id%burst != 0 {
			continue
		}
		for range burst {
			quick.next()
		}
	}
	got := 0
	var err error
	for ; err == nil; got++ {
		_, _, err = slow.ReadMessage()
	}
	if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
		t.Fatalf("the slow client is still connected after %d trades", got)
	}
	if got >= trades {
		t.Errorf("the slow client got all %d trades", got)
	}
}

func TestClientWithoutPongsIsDisconnected(t *testing.T) {
	f := open(t, options{config: func(c *binanceserver.Config) { c.PingInterval, c.PongWait = 10*time.Millisecond, 30*time.Millisecond }})
	c := f.dial(t, "/ws/xrpeth@trade")
	c.SetPingHandler(func(string) error { return nil })
	if _, _, err := c.ReadMessage(); err == nil {
		t.Error("got a message, want a closed connection")
	} else if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
		t.Error("the connection is still open")
	}
}

func TestClientWithPongsStaysConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := open(t, options{pipes: newPipes(), config: func(c *binanceserver.Config) { c.PingInterval, c.PongWait = time.Second, 3*time.Second }})
		c := f.dial(t, "/ws/xrpeth@trade")
		pings := 0
		answer := c.PingHandler()
		c.SetPingHandler(func(payload string) error {
			if pings++; pings == 10 {
				f.trade(t, 1, "0.0014", "100", true)
			}
			return answer(payload)
		})
		if got := c.next(); got != tradeOne {
			t.Errorf("after 10 pings: %s", got)
		}
	})
}

func TestConnectionEndsWithNoticeAtMaximumAge(t *testing.T) {
	f := open(t, options{config: func(c *binanceserver.Config) {
		c.MaxConnectionAge, c.ShutdownNotice = 100*time.Millisecond, 50*time.Millisecond
	}})
	for path, want := range map[string]string{
		"/ws/xrpeth@trade":             `{"e":"serverShutdown","E":1748779200000}`,
		"/stream?streams=xrpeth@trade": `{"stream":"!serverShutdown","data":{"e":"serverShutdown","E":1748779200000}}`,
		"/ws-api/v3":                   `{"event":{"e":"serverShutdown","E":1748779200000}}`,
	} {
		c := f.dial(t, path)
		if got := c.next(); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
		if code := c.closeCode(); code != websocket.CloseNormalClosure {
			t.Errorf("%s: close code %d", path, code)
		}
	}
}

func TestCloseEndsAllConnections(t *testing.T) {
	f := open(t, options{})
	reading, silent := f.dial(t, "/ws/xrpeth@trade"), f.dial(t, "/ws-api/v3")
	reading.settle()
	silent.write(`{"id":1,"method":"ping"}`)
	silent.next() // the client reads nothing after this, so it does not answer the close frame
	f.trade(t, 1, "0.0014", "100", true)
	ended := make(chan error, 1)
	go func() { ended <- f.stop() }()
	if got := reading.next(); got != tradeOne {
		t.Errorf("got %s", got)
	}
	if got := reading.next(); !strings.Contains(got, "serverShutdown") {
		t.Errorf("got %s", got)
	}
	if code := reading.closeCode(); code != websocket.CloseGoingAway {
		t.Errorf("close code %d", code)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if _, _, err := websocket.DefaultDialer.Dial("ws://"+f.address+"/ws", nil); err == nil {
		t.Error("got a connection after Close")
	}
}

// A client may hold a connection on which it has not sent a request yet.
func TestIdleConnectionDelaysTheEndByTwoSecondsAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipes()
		f := open(t, options{pipes: p})
		c, err := p.dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		synctest.Wait()
		began := time.Now()
		if err := f.stop(); err != nil || time.Since(began) > 2*time.Second {
			t.Errorf("stopped after %s, %v", time.Since(began), err)
		}
	})
}

func TestDayIsStreamedCompletely(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws/xrpeth@trade")
	replay := f.replayTrades(t, exchangetest.FirstDay.Events())
	for id := exchangetest.FirstID; id <= exchangetest.FirstDayLastID; id++ {
		if got := c.next(); !strings.Contains(got, fmt.Sprintf(`"t":%d,`, id)) {
			t.Fatalf("trade %d is %s", id, got)
		}
	}
	c.drain()
	if err := replay(); err != nil {
		t.Fatal(err)
	}
}
