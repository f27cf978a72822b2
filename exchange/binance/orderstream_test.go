package binance_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange/binance"
	"hedgehog/exchange/sim/binanceserver"
)

// accounts is a server of the WebSocket API. The test sends the events on its
// connections.
type accounts struct {
	t         *testing.T
	sockets   chan *websocket.Conn // subscribed connections
	rejection string               // error response to the next subscription; empty: none
}

func (a *accounts) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/api/v3/time" {
		fmt.Fprintf(w, `{"serverTime":%d}`, time.Now().UnixMilli())
		return
	}
	var upgrader websocket.Upgrader
	ws, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		a.t.Errorf("upgrade: %v", err)
		return
	}
	defer ws.Close()
	var request struct {
		ID     string `json:"id"`
		Method string `json:"method"`
		Params struct {
			APIKey     string      `json:"apiKey"`
			RecvWindow json.Number `json:"recvWindow"`
			Timestamp  json.Number `json:"timestamp"`
			Signature  string      `json:"signature"`
		} `json:"params"`
	}
	if err := ws.ReadJSON(&request); err != nil {
		a.t.Errorf("request: %v", err)
		return
	}
	p := request.Params
	mac := hmac.New(sha256.New, []byte(binanceserver.DefaultAPISecret))
	fmt.Fprintf(mac, "apiKey=%s&recvWindow=%s&timestamp=%s", p.APIKey, p.RecvWindow, p.Timestamp)
	if want := hex.EncodeToString(mac.Sum(nil)); request.Method != "userDataStream.subscribe.signature" || p.Signature != want {
		a.t.Errorf("request %+v, want the signature %s", request, want)
	}
	if rejection := a.rejection; rejection != "" {
		a.rejection = ""
		_ = ws.WriteMessage(websocket.TextMessage, []byte(strings.Replace(rejection, "ID", request.ID, 1)))
		return
	}
	// Events can arrive before the response.
	_ = ws.WriteMessage(websocket.TextMessage, []byte(report))
	_ = ws.WriteMessage(websocket.TextMessage, []byte(fmt.Sprintf(`{"id":%q,"status":200,"result":{"subscriptionId":0}}`, request.ID)))
	a.sockets <- ws
	for {
		if _, _, err := ws.NextReader(); err != nil {
			return
		}
	}
}

// withAccount runs test in virtual time with an active order stream. first is its first
// connection.
func withAccount(t *testing.T, a *accounts, test func(t *testing.T, client *binance.Client, sink *transcript, first *websocket.Conn)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a.t, a.sockets = t, make(chan *websocket.Conn, 10)
		cfg, stop := serve(t, a)
		defer stop()
		cfg.MaxConnectionAge = 30 * time.Second
		client := newClient(t, cfg)
		defer client.Close()
		ctx, cancel := context.WithCancelCause(context.Background())
		over := errors.New("test over")
		sink := &transcript{}
		done := make(chan error, 1)
		go func() { done <- client.StreamOrders(ctx, sink) }()
		defer func() {
			cancel(over)
			if err := <-done; !errors.Is(err, over) {
				t.Errorf("the stream ended with %v, want the cause", err)
			}
		}()
		test(t, client, sink, <-a.sockets)
	})
}

// send sends a message and waits until the client has processed it.
func send(tb testing.TB, ws *websocket.Conn, message string) {
	tb.Helper()
	if err := ws.WriteMessage(websocket.TextMessage, []byte(message)); err != nil {
		tb.Errorf("send: %v", err)
	}
	synctest.Wait()
}

func reportOf(id int) string { return strings.Replace(report, `"i":28`, fmt.Sprintf(`"i":%d`, id), 1) }

func want(tb testing.TB, sink fmt.Stringer, transcript string) {
	tb.Helper()
	if got := sink.String(); got != transcript {
		tb.Errorf("got  %s\nwant %s", got, transcript)
	}
}

func TestUpdatesOnTheReplacedConnectionAreDelivered(t *testing.T) {
	a := &accounts{}
	withAccount(t, a, func(t *testing.T, client *binance.Client, sink *transcript, old *websocket.Conn) {
		send(t, old, reportOf(1))
		replacement := <-a.sockets
		send(t, replacement, reportOf(3))
		send(t, old, reportOf(2))
		send(t, old, reportOf(3)) // sent on both connections
		want(t, sink, "connected 1 3 2 3")
		time.Sleep(15 * time.Second)
		if err := old.WriteMessage(websocket.TextMessage, []byte(reportOf(4))); err == nil {
			t.Error("the old connection is still open")
		}
		send(t, replacement, reportOf(4))
		want(t, sink, "connected 1 3 2 3 4")
	})
}

func TestOrderStreamReconnectsAfterErrors(t *testing.T) {
	for name, message := range map[string]string{
		"an ended subscription":     `{"subscriptionId":0,"event":{"e":"eventStreamTerminated","E":1728973001334}}`,
		"a report without a symbol": strings.Replace(report, `"s":"XRPUSDT",`, "", 1),
		"an invalid report":         strings.Replace(report, `"S":"BUY"`, `"S":"HOLD"`, 1),
		"an invalid message":        `{"event":7}`,
	} {
		t.Run(name, func(t *testing.T) {
			a := &accounts{}
			withAccount(t, a, func(t *testing.T, client *binance.Client, sink *transcript, ws *websocket.Conn) {
				send(t, ws, reportOf(1))
				start := time.Now()
				send(t, ws, message)
				next := <-a.sockets
				if took := time.Since(start); took > time.Second {
					t.Errorf("subscribed again after %s", took)
				}
				send(t, next, reportOf(2))
				want(t, sink, "connected 1 connected 2")
			})
		})
	}
}

func TestUpdateWithAnInvalidSymbolIsSkipped(t *testing.T) {
	a := &accounts{}
	withAccount(t, a, func(t *testing.T, client *binance.Client, sink *transcript, ws *websocket.Conn) {
		for i, symbol := range []string{"币安人生USDT", "a b", `\u001b[31m`, strings.Repeat("X", 1000)} {
			send(t, ws, strings.Replace(reportOf(i+1), `"s":"XRPUSDT"`, `"s":"`+symbol+`"`, 1))
		}
		send(t, ws, reportOf(6))
		want(t, sink, "connected 1 6")
	})
}

func TestRejectedTimestampOfASubscriptionIsRetried(t *testing.T) {
	a := &accounts{rejection: `{"id":"ID","status":400,"error":{"code":-1021,"msg":"Timestamp for this request is outside of the recvWindow."}}`}
	withAccount(t, a, func(t *testing.T, client *binance.Client, sink *transcript, ws *websocket.Conn) {
		send(t, ws, reportOf(1))
		want(t, sink, "connected 1")
	})
}

func TestRequestsPauseWhenASubscriptionIsRejectedByALimit(t *testing.T) {
	const data = `,"data":{"serverTime":1659142907531,"retryAfter":1659142937031}`
	for _, c := range []struct {
		name, rejection string
		want            time.Duration
	}{
		{"429 with a time", `{"id":"ID","status":429,"error":{"code":-1003,"msg":"Too much request weight used."` + data + `}}`, 30 * time.Second},
		{"429 without a time", `{"id":"ID","status":429,"error":{"code":-1003,"msg":"Too much request weight used."}}`, time.Minute},
		{"418", `{"id":"ID","status":418,"error":{"code":-1003,"msg":"IP banned."}}`, 2 * time.Minute},
		{"403", `{"id":"ID","status":403}`, time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := &accounts{rejection: c.rejection}
			withAccount(t, a, func(t *testing.T, _ *binance.Client, _ *transcript, _ *websocket.Conn) {
				start := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // of all tests with synctest
				if took := time.Since(start); took < c.want || took > c.want+15*time.Second {
					t.Errorf("subscribed again after %s, want %s", took, c.want)
				}
			})
		})
	}
}
