package okxserver_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
)

// fixture is an exchange with BTC-USDT, whose last price is 100, and an account with 100,000 USDT. Its clock stands still.
type fixture struct {
	testing.TB
	engine  *sim.Engine
	server  *okxserver.Server
	handler http.Handler
	clock   atomic.Int64 // in nanoseconds
	trades  int64
}

func open(tb testing.TB, changes ...func(*okxserver.Config, *sim.Config)) *fixture {
	tb.Helper()
	f := &fixture{TB: tb}
	f.clock.Store(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC).UnixNano())
	symbol, err := sim.SymbolFor("BTCUSDT")
	f.must(err)
	front, back := okxserver.DefaultConfig(), sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{symbol}))
	back.Now = func() time.Time { return time.Unix(0, f.clock.Load()) }
	for _, change := range changes {
		change(&front, &back)
	}
	f.engine, err = sim.New(back)
	f.must(err)
	f.server, err = okxserver.New(front, f.engine, slog.New(slog.DiscardHandler))
	f.must(err)
	f.handler = f.server.Handler(http.NotFoundHandler())
	tb.Cleanup(func() {
		f.server.Close()
		f.must(f.engine.Close())
	})
	if last, _ := f.engine.Trades(symbol.Name, 0, 1); len(last) > 0 {
		f.trades = last[0].ID
	}
	f.trade("100")
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) pass(d time.Duration) { f.clock.Add(int64(d)) }

func (f *fixture) trade(price string) {
	f.Helper()
	f.trades++
	t := exchange.Trade{ID: f.trades, Time: exchange.MicrosOf(f.engine.Now()), Price: exchange.MustParseUnits(price), Quantity: 1e8}
	f.must(f.engine.Trade(t.Event("BTCUSDT")))
	for _, symbol := range f.engine.Info().Symbols {
		if symbol.Perpetual() {
			f.must(f.engine.Trade(t.Event(symbol.Name)))
		}
	}
}

// row is an item of an answer.
type row map[string]any

// answer has the code that counts: that of the first item, if it has one.
type answer struct {
	status int
	code   string
	rows   []row
	text   string
}

// call sends a signed request. header has names and values that replace those of the request.
func (f *fixture) call(method, path, body string, header ...string) answer {
	f.Helper()
	r := httptest.NewRequest(method, "/api/v5/"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(wire.HeaderKey, okxserver.DefaultAPIKey)
	r.Header.Set(wire.HeaderPassphrase, okxserver.DefaultPassphrase)
	r.Header.Set(wire.HeaderTimestamp, f.stamp(0))
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	if r.Header.Get(wire.HeaderSign) == "" {
		r.Header.Set(wire.HeaderSign, wire.Sign(okxserver.DefaultAPISecret, r.Header.Get(wire.HeaderTimestamp), method, r.URL.RequestURI(), body))
	}
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	var e wire.Envelope
	f.must(json.Unmarshal(w.Body.Bytes(), &e))
	a := answer{status: w.Code, code: e.Code, text: string(e.Data)}
	if json.Unmarshal(e.Data, &a.rows) == nil && len(a.rows) > 0 && a.rows[0]["sCode"] != nil {
		a.code = a.rows[0].get("sCode")
	}
	return a
}

func (f *fixture) stamp(age time.Duration) string {
	return f.engine.Now().Add(-age).UTC().Format(wire.TimeFormat)
}

func (r row) get(name string) string { return fmt.Sprint(r[name]) }

// object returns the body for BTC-USDT with fields such as "sz=1 px=2". Later fields replace earlier ones.
func object(fields string) string {
	values := map[string]string{"instId": "BTC-USDT", "tdMode": "cash"}
	for field := range strings.FieldsSeq(fields) {
		name, value, _ := strings.Cut(field, "=")
		values[name] = value
	}
	text, _ := json.Marshal(values)
	return string(text)
}

// post returns the result of a request that must have the code.
func (f *fixture) post(path, fields, code string) row {
	f.Helper()
	body := object(fields)
	if path == "cancel-algos" {
		body = "[" + body + "]"
	}
	a := f.call("POST", "trade/"+path, body)
	if a.code != code {
		f.Fatalf("%s %s: code %s, want %s: %s", path, fields, a.code, code, a.text)
	}
	return append(a.rows, nil)[0]
}

// get checks that the answer has one row for each element of want, and returns the rows.
func (f *fixture) get(path string, want ...string) []row {
	f.Helper()
	a := f.call("GET", path, "")
	if a.code != "0" || len(a.rows) != len(want) {
		f.Fatalf("%s: code %s with %s, want %d rows", path, a.code, a.text, len(want))
	}
	for i := range want {
		f.want(a.rows[i], want[i])
	}
	return a.rows
}

// want checks fields such as "sz=1 px=2".
func (f *fixture) want(r row, fields string) {
	f.Helper()
	for field := range strings.FieldsSeq(fields) {
		if name, value, _ := strings.Cut(field, "="); r.get(name) != value {
			f.Errorf("%s is %s, want %s, in %v", name, r.get(name), value, r)
		}
	}
}

func (f *fixture) refuses(path, code string) {
	f.Helper()
	if a := f.call("GET", path, ""); a.code != code {
		f.Errorf("%s: code %s with %s, want %s", path, a.code, a.text, code)
	}
}

// buy buys 1.998 BTC, after the fee.
func (f *fixture) buy() {
	f.Helper()
	f.post("order", "side=buy ordType=market sz=200", "0")
}

// stream is a websocket.
type stream struct {
	*websocket.Conn
	f *fixture
}

func (f *fixture) dial(path string) stream {
	f.Helper()
	web := httptest.NewServer(f.handler)
	f.Cleanup(web.Close)
	conn, _, err := websocket.DefaultDialer.Dial("ws"+strings.TrimPrefix(web.URL, "http")+"/ws/v5/"+path, nil)
	f.must(err)
	f.Cleanup(func() { conn.Close() })
	f.must(conn.SetReadDeadline(time.Now().Add(time.Minute)))
	return stream{conn, f}
}

// ask sends a request and checks the next frame.
func (s stream) ask(op string, arg wire.Arg, want string) {
	s.f.Helper()
	s.f.must(s.WriteJSON(wire.Request{Op: op, Args: []wire.Arg{arg}}))
	s.next(want)
}

func (f *fixture) credentials() wire.Arg {
	now := fmt.Sprint(f.engine.Now().Unix())
	return wire.Arg{APIKey: okxserver.DefaultAPIKey, Passphrase: okxserver.DefaultPassphrase, Timestamp: now, Sign: wire.SignLogin(okxserver.DefaultAPISecret, now)}
}

// follow subscribes to a channel of the account.
func (f *fixture) follow(path, channel string) stream {
	f.Helper()
	s := f.dial(path)
	s.ask("login", f.credentials(), "event=login code=0")
	s.ask("subscribe", wire.Arg{Channel: channel, InstType: wire.Spot}, "event=subscribe")
	return s
}

// next checks the next frames, or their items.
func (s stream) next(want ...string) {
	s.f.Helper()
	for _, fields := range want {
		var frame row
		s.f.must(s.ReadJSON(&frame))
		if data, ok := frame["data"].([]any); ok {
			frame = data[0].(map[string]any)
		}
		s.f.want(frame, fields)
	}
}

// idle checks that there are no more frames.
func (s stream) idle() {
	s.f.Helper()
	s.f.must(s.WriteMessage(websocket.TextMessage, []byte("ping")))
	if _, text, err := s.ReadMessage(); string(text) != "pong" {
		s.f.Errorf("got %s, %v, want pong", text, err)
	}
}
