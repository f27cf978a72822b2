// Package toptest has a fake node for tests of clients of the live stream (GET /live).
package toptest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// Noon is the time of everything in the answers: 2019-10-11 12:00:00 UTC.
const Noon = exchange.Micros(1570795200_000_000)

// Node is a fake node. Its methods are safe for concurrent use.
type Node struct {
	URL string

	mu       sync.Mutex
	sent     []api.LiveFrame  // for clients that connect later; guarded by mu
	clients  map[*client]bool // guarded by mu
	closed   bool             // guarded by mu
	requests []string         // method, path and body of the changes; guarded by mu
	problem  *api.StatusError // the answer to every request if not nil; guarded by mu
	watching chan []string    // topics of each subscription
	serving  sync.WaitGroup   // websockets
	server   *httptest.Server
}

// client is a connection to the live stream.
type client struct {
	mu     sync.Mutex // serializes writes
	socket *websocket.Conn
}

// New returns a node whose live stream is empty. It is closed when the test ends.
func New(tb testing.TB) *Node {
	n := &Node{clients: make(map[*client]bool), watching: make(chan []string, 100)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/live", n.live)
	mux.HandleFunc("GET /api/v1/profit", func(w http.ResponseWriter, _ *http.Request) { n.answer(w, Profits()) })
	mux.HandleFunc("GET /api/v1/overview", func(w http.ResponseWriter, _ *http.Request) { n.answer(w, Overview()) })
	mux.HandleFunc("GET /api/v1/positions", func(w http.ResponseWriter, _ *http.Request) { n.answer(w, Positions()) })
	mux.HandleFunc("GET /api/v1/symbols/{symbol}", n.symbol)
	mux.HandleFunc("PATCH /api/v1/symbols/{symbol}", n.change)
	mux.HandleFunc("POST /api/v1/halt", n.change)
	mux.HandleFunc("POST /api/v1/cluster/{what}", n.change)
	n.server = httptest.NewServer(mux)
	n.URL = n.server.URL
	tb.Cleanup(n.Close)
	return n
}

// Close closes the node and all connections.
func (n *Node) Close() {
	n.mu.Lock()
	n.closed = true
	for c := range n.clients {
		_ = c.socket.Close()
	}
	n.mu.Unlock()
	n.serving.Wait()
	n.server.Close()
}

// Send sends a frame to all clients, including those that connect later.
func (n *Node) Send(kind api.LiveKind, data any) {
	frame := api.LiveFrame{Kind: kind, Data: encode(data)}
	if kind == api.LiveHeartbeat {
		frame = api.LiveFrame{Kind: kind, TimeUS: Noon}
	}
	n.mu.Lock()
	n.sent = append(n.sent, frame)
	n.mu.Unlock()
	n.SendOnce(frame)
}

// SendOnce sends a frame to the clients that are connected now.
func (n *Node) SendOnce(frame api.LiveFrame) {
	n.mu.Lock()
	clients := make([]*client, 0, len(n.clients))
	for c := range n.clients {
		clients = append(clients, c)
	}
	n.mu.Unlock()
	for _, c := range clients {
		c.send(frame)
	}
}

// Trade sends a trade event to the clients that are connected now.
func (n *Node) Trade(symbol, price string) {
	n.SendOnce(api.LiveFrame{Kind: api.LiveMessage, Topic: "TRADE_EVENTS:" + symbol,
		Data: encode(exchange.TradeEvent{Symbol: symbol, Price: exchange.MustParseUnits(price), Source: exchange.Live})})
}

// Refuse makes the node answer every request with the error, and normally again for nil.
func (n *Node) Refuse(problem *api.StatusError) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.problem = problem
}

// Watching returns a channel that receives the topics of each subscription.
func (n *Node) Watching() <-chan []string { return n.watching }

// Requests returns the method, path and body of each change.
func (n *Node) Requests() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.requests)
}

func (n *Node) live(w http.ResponseWriter, r *http.Request) {
	if n.refuses(w) {
		return
	}
	socket, err := (&websocket.Upgrader{}).Upgrade(w, r, nil)
	if err != nil {
		return // Upgrade has answered
	}
	defer socket.Close()
	c := &client{socket: socket}
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return
	}
	n.clients[c] = true
	n.serving.Add(1)
	sent := slices.Clone(n.sent)
	n.mu.Unlock()
	defer n.serving.Done()
	ended := make(chan struct{})
	defer close(ended)
	go c.beat(ended)
	defer func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.clients, c)
	}()
	for _, frame := range sent {
		c.send(frame)
	}
	for {
		var request api.LiveRequest
		if socket.ReadJSON(&request) != nil {
			return
		}
		select {
		case n.watching <- request.Watch:
		default: // the test does not read them
		}
	}
}

// beat sends a heartbeat every second, as nodes do: clients leave a silent node.
func (c *client) beat(ended <-chan struct{}) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			c.send(api.LiveFrame{Kind: api.LiveHeartbeat, TimeUS: Noon})
		case <-ended:
			return
		}
	}
}

// send writes a frame. It ignores errors of closed connections.
func (c *client) send(frame api.LiveFrame) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.socket.WriteJSON(frame)
}

func (n *Node) refuses(w http.ResponseWriter) bool {
	n.mu.Lock()
	problem := n.problem
	n.mu.Unlock()
	if problem == nil {
		return false
	}
	w.WriteHeader(problem.Status)
	_, _ = w.Write(encode(api.Problem{Error: problem.Message}))
	return true
}

func (n *Node) answer(w http.ResponseWriter, body any) {
	if !n.refuses(w) {
		_, _ = w.Write(encode(body))
	}
}

// symbol answers with the settings in Status, or with those of a symbol that is off.
func (n *Node) symbol(w http.ResponseWriter, r *http.Request) {
	for _, s := range Status(0).Symbols {
		if s.Symbol == r.PathValue("symbol") {
			n.answer(w, s.Settings)
			return
		}
	}
	n.answer(w, api.Settings{Symbol: r.PathValue("symbol")})
}

// change records a change. It answers changes of the cluster with a plan of two moves.
func (n *Node) change(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	n.mu.Lock()
	n.requests = append(n.requests, r.Method+" "+strings.TrimPrefix(r.URL.Path, "/api/v1/")+" "+string(bytes.TrimSpace(body)))
	n.mu.Unlock()
	if r.Method == http.MethodPatch {
		n.answer(w, api.Settings{Symbol: r.PathValue("symbol")})
		return
	}
	n.answer(w, api.Plan{Symbols: []string{"XRPUSDT"}, Moves: []api.Move{{Symbol: "BNBUSDT", From: "n1", To: "n2"}, {Symbol: "XRPUSDT", To: "n3"}}})
}

// encode returns v as JSON.
func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

// Cluster is the status of three nodes, of which n1 is the leader.
func Cluster() api.ClusterStatus {
	node := func(name string, role api.RaftRole, symbols int) api.ClusterNode {
		return api.ClusterNode{Name: name, State: "alive", Role: role, Version: "1.2.3", Weight: 1, Zone: "west",
			SinceUS: Noon, UptimeSeconds: 3725, ActiveSymbols: symbols}
	}
	return api.ClusterStatus{Node: "n1", Leader: "n1", Term: 4, Quorum: true,
		Nodes: []api.ClusterNode{node("n1", "leader", 2), node("n2", "voter", 1), node("n3", "voter", 0)}}
}

// Symbols are three assigned symbols, one of which is moving.
func Symbols() []api.ClusterSymbol {
	return []api.ClusterSymbol{
		{Symbol: "BNBUSDT", Node: "n1", Epoch: 3, SinceUS: Noon, Weight: 1, Active: true},
		{Symbol: "BTCUSDT", Node: "n1", Epoch: 2, SinceUS: Noon, Weight: 1, Active: true},
		{Symbol: "XRPUSDT", Node: "n2", Epoch: 12, SinceUS: Noon, Weight: 5, Pin: "n2", Next: "n3", Active: true},
	}
}

// Status is a status in which BTCUSDT is trading, XRPUSDT is shutting down, and both have the
// given number of published trades. BNBUSDT is off.
func Status(trades int64) api.Status {
	on := func(symbol string, status strategy.Status) api.SymbolStatus {
		s := api.SymbolStatus{Node: "n1", TradesPublished: trades, OpenPositions: 2}
		book := strategy.DefaultSettings("naive")
		book.Status, book.StopLoss = status, decimal.New(5, -2)
		s.Settings = api.Settings{Symbol: symbol, Streaming: true, Books: []strategy.Settings{book}}
		return s
	}
	return api.Status{Node: "n1", Exchange: api.ExchangeStatus{Name: "sim", Ready: true}, ActiveSymbols: 2,
		Symbols: []api.SymbolStatus{on("BTCUSDT", strategy.On), on("XRPUSDT", strategy.Shutdown)}}
}

// Events are two events of the cluster.
func Events() []api.ClusterEvent {
	return []api.ClusterEvent{
		{TimeUS: Noon, Kind: "leader", Node: "n1", Text: "leads term 4"},
		{TimeUS: Noon + 1_250_000, Kind: "owner", Node: "n2", Symbol: "XRPUSDT", Text: "moved here from n1 (epoch 12)"},
	}
}

// Profits are the profits of the two books of XRPUSDT.
func Profits() []api.Profit {
	price := decimal.RequireFromString("0.5")
	book := func(name, profit, unrealized, day string) api.Profit {
		return api.Profit{Symbol: "XRPUSDT", Book: name, BaseAsset: "XRP", QuoteAsset: "USDT", Cycles: 7,
			Realized: decimal.RequireFromString(profit), ProfitDay: decimal.RequireFromString(day), OpenPositions: 1, LastPrice: &price,
			Unrealized: new(decimal.RequireFromString(unrealized))}
	}
	return []api.Profit{book("grid", "10.345678", "-50", "1"), book("naive", "2", "-0.07", "0.25")}
}

// Positions are two of XRPUSDT, one of which is unprotected since 40 seconds before Noon.
func Positions() []*api.Position {
	position := func(number int64, p strategy.Protection) *api.Position {
		return &api.Position{Position: strategy.Position{Symbol: "XRPUSDT", Book: "grid", Number: number, Held: decimal.New(100, 0)}, Protection: &p}
	}
	return []*api.Position{
		position(1, strategy.Protection{State: strategy.Unprotected, Reason: "no node", Since: Noon - 40_000_000}),
		position(2, strategy.Protection{State: strategy.ProtectedByExchange}),
	}
}

// Overview is that of paper trading with a refused order.
func Overview() api.Overview {
	return api.Overview{
		Account: api.Account{Exchange: "binance", Money: strategy.Paper},
		Assets: []api.AssetOverview{{Asset: "USDT", Realized: decimal.RequireFromString("12.345678"), Unrealized: decimal.RequireFromString("-50.07"),
			Today: decimal.RequireFromString("1.25"), Day: decimal.RequireFromString("1.25")}},
		Issues: []api.Issue{{Severity: api.Warning, Kind: "order refused", Symbol: "XRPUSDT", Text: "XRPUSDT is not traded as planned: the budget is used up."}},
	}
}

// SendAll sends everything that the live stream of this cluster has, with two statuses.
func (n *Node) SendAll() {
	n.Send(api.LiveHeartbeat, nil)
	n.Send(api.LiveCluster, Cluster())
	n.Send(api.LiveSymbols, Symbols())
	n.Send(api.LiveEvents, Events())
	n.Send(api.LiveStatus, Status(1000))
	n.Send(api.LiveStatus, Status(1100))
}
