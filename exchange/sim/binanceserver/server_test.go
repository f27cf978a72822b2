package binanceserver_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// patience is the timeout for events that must happen. For those of a client, it begins with the connection.
const patience = time.Minute

// noon is the initial time of the clock.
var noon = time.Date(2025, 6, 1, 12, 0, 0, 0, time.UTC)

// clock is a clock that only Set and Advance move.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) Set(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = t
}

func (c *clock) Advance(d time.Duration) { c.Set(c.Now().Add(d)) }

// fixture is a simulated exchange on a loopback port.
type fixture struct {
	clock   *clock
	engine  *sim.Engine
	server  *binanceserver.Server
	address string // host:port
	dialer  websocket.Dialer
	journal string
	stop    func() error // ends Run and returns its error
}

type options struct {
	config func(*binanceserver.Config)
	engine func(*sim.Config)
	pipes  *pipes // nil: a loopback port
}

// pipes is a listener for connections within the process, which tests with virtual time need.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newPipes() *pipes { return &pipes{conns: make(chan net.Conn), closed: make(chan struct{})} }

func (p *pipes) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case p.conns <- theirs:
		return ours, nil
	case <-p.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *pipes) Addr() net.Addr { return &net.UnixAddr{Name: "pipes"} }

// open starts an exchange with XRPETH and BTCUSDT whose clock shows noon. It is stopped at the end of the
// test, which fails if that returns an error.
func open(tb testing.TB, o options) *fixture {
	tb.Helper()
	f := &fixture{clock: &clock{now: noon}, journal: filepath.Join(tb.TempDir(), "journal.jsonl")}
	var symbols []exchange.Symbol
	for _, name := range []string{"XRPETH", "BTCUSDT"} {
		symbol, err := sim.SymbolFor(name)
		if err != nil {
			tb.Fatal(err)
		}
		symbols = append(symbols, symbol)
	}
	engineConfig := sim.DefaultConfig(sim.InfoFor(symbols))
	engineConfig.Now = f.clock.Now
	engineConfig.Journal = f.journal
	engineConfig.Balances = map[string]decimal.Decimal{"ETH": decimal.New(100, 0), "XRP": decimal.New(10_000, 0), "USDT": decimal.New(1000, 0)}
	if o.engine != nil {
		o.engine(&engineConfig)
	}
	engine, err := sim.New(engineConfig)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := engine.Close(); err != nil {
			tb.Error(err)
		}
	})
	f.engine = engine

	config := binanceserver.DefaultConfig()
	if o.config != nil {
		o.config(&config)
	}
	if f.server, err = binanceserver.New(config, engine, slog.New(slog.DiscardHandler)); err != nil {
		tb.Fatal(err)
	}
	var listener net.Listener
	if o.pipes != nil {
		listener, f.dialer.NetDialContext = o.pipes, o.pipes.dial
	} else if listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		tb.Fatal(err)
	}
	f.address = listener.Addr().String()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- f.server.Run(ctx, listener) }()
	f.stop = sync.OnceValue(func() error {
		cancel()
		select {
		case err := <-ended:
			return err
		case <-time.After(2 * patience):
			return fmt.Errorf("the server is still running %s after its context ended", 2*patience)
		}
	})
	tb.Cleanup(func() {
		if err := f.stop(); err != nil {
			tb.Error(err)
		}
	})
	return f
}

// trade makes a trade of XRPETH, id seconds after noon.
func (f *fixture) trade(tb testing.TB, id int64, price, quantity string, buyerIsMaker bool) {
	tb.Helper()
	f.tradeAt(tb, id, id, price, quantity, buyerIsMaker)
}

// tradeAt makes a trade of XRPETH, second seconds after noon.
func (f *fixture) tradeAt(tb testing.TB, id, second int64, price, quantity string, buyerIsMaker bool) {
	tb.Helper()
	err := f.engine.Trade(exchange.TradeEvent{
		Symbol: "XRPETH", ID: id, Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits(quantity),
		TradeTime: exchange.MicrosOf(noon) + exchange.Micros(second)*1_000_000, BuyerIsMaker: buyerIsMaker,
	})
	if err != nil {
		tb.Fatal(err)
	}
}

// answer is the answer to a REST request.
type answer struct {
	status int
	header http.Header
	body   string
}

// request sends an unsigned request with the API key.
func (f *fixture) request(tb testing.TB, method, path, query, body string, header ...string) answer {
	tb.Helper()
	request, err := http.NewRequest(method, "http://"+f.address+path, strings.NewReader(body))
	if err != nil {
		tb.Fatal(err)
	}
	request.URL.RawQuery = query
	request.Header.Set("User-Agent", "test/1 (one)")
	request.Header.Set("X-MBX-APIKEY", binanceserver.DefaultAPIKey)
	if body != "" {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i+1 < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		tb.Fatal(err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		tb.Fatal(err)
	}
	return answer{response.StatusCode, response.Header, string(content)}
}

// signed sends a request with a timestamp and a valid signature in the query.
func (f *fixture) signed(tb testing.TB, method, path, query string) answer {
	tb.Helper()
	if query != "" {
		query += "&"
	}
	query += fmt.Sprintf("timestamp=%d", f.clock.Now().UnixMilli())
	return f.request(tb, method, path, query+"&signature="+sign(query), "")
}

// sign returns the signature of the default key.
func sign(payload string) string {
	mac := hmac.New(sha256.New, []byte(binanceserver.DefaultAPISecret))
	mac.Write([]byte(payload))
	return hex.EncodeToString(mac.Sum(nil))
}

const goodOrder = "symbol=XRPETH&side=BUY&type=LIMIT&timeInForce=GTC&quantity=100&price=0.00140000"

// place places an order of 100 XRP and returns its id.
func (f *fixture) place(tb testing.TB, side, price, clientID string) int64 {
	tb.Helper()
	query := url.Values{
		"symbol": {"XRPETH"}, "side": {side}, "type": {"LIMIT"}, "timeInForce": {"GTC"},
		"quantity": {"100"}, "price": {price}, "newClientOrderId": {clientID},
	}.Encode()
	got := f.signed(tb, "POST", "/api/v3/order", query)
	if got.status != http.StatusOK {
		tb.Fatalf("place order: status %d: %s", got.status, got.body)
	}
	var order struct {
		OrderID int64 `json:"orderId"`
	}
	decode(tb, got.body, &order)
	return order.OrderID
}

func decode(tb testing.TB, document string, into any) {
	tb.Helper()
	if err := json.Unmarshal([]byte(document), into); err != nil {
		tb.Fatalf("%v in %s", err, document)
	}
}

// sameJSON fails the test if two JSON documents differ.
func sameJSON(tb testing.TB, got, want string) {
	tb.Helper()
	var a, b any
	decode(tb, got, &a)
	decode(tb, want, &b)
	left, _ := json.Marshal(a)
	right, _ := json.Marshal(b)
	if string(left) != string(right) {
		tb.Errorf("got  %s\nwant %s", left, right)
	}
}

// client is a websocket client.
type client struct {
	*websocket.Conn
	tb testing.TB
}

// dial opens a websocket connection to a path.
func (f *fixture) dial(tb testing.TB, path string) *client {
	tb.Helper()
	conn, response, err := f.dialer.Dial("ws://"+f.address+path, http.Header{"User-Agent": {"test/1 (one)"}})
	if err != nil {
		status := ""
		if response != nil {
			status = response.Status
		}
		tb.Fatalf("dial %s: %v %s", path, err, status)
	}
	tb.Cleanup(func() { conn.Close() })
	if err := conn.SetReadDeadline(time.Now().Add(patience)); err != nil {
		tb.Fatal(err)
	}
	return &client{conn, tb}
}

// next returns the next message.
func (c *client) next() string {
	c.tb.Helper()
	_, message, err := c.ReadMessage()
	if err != nil {
		c.tb.Fatalf("read: %v", err)
	}
	return string(message)
}

func (c *client) write(message string) {
	c.tb.Helper()
	if err := c.WriteMessage(websocket.TextMessage, []byte(message)); err != nil {
		c.tb.Fatal(err)
	}
}

// closeCode reads until the connection ends and returns the code of the close frame.
func (c *client) closeCode() int {
	c.tb.Helper()
	for {
		_, _, err := c.ReadMessage()
		if err == nil {
			continue
		}
		closed, isClose := err.(*websocket.CloseError)
		if !isClose {
			c.tb.Fatalf("connection ended without a close frame: %v", err)
		}
		return closed.Code
	}
}

// journalLines returns the lines of the journal with the event.
func (f *fixture) journalLines(tb testing.TB, event string) []map[string]any {
	tb.Helper()
	content, err := os.ReadFile(f.journal)
	if err != nil {
		tb.Fatal(err)
	}
	var lines []map[string]any
	for line := range strings.Lines(string(content)) {
		var entry map[string]any
		decode(tb, line, &entry)
		if entry["event"] == event {
			lines = append(lines, entry)
		}
	}
	return lines
}

// eventually waits until holds returns true.
func eventually(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-deadline.C:
			tb.Fatalf("not within %s: %s", patience, what)
		}
	}
}
