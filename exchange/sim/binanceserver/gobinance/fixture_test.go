// Package gobinance tests the simulated exchange with go-binance, a client library. It is a module of its
// own, so that Hedgehog does not depend on that.
package gobinance

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/adshao/go-binance/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// patience is the timeout for events that must happen.
const patience = time.Minute

// fixture is a simulated exchange with XRPETH and BTCUSDT, and a client of it.
type fixture struct {
	*binance.Client
	engine *sim.Engine
	lastID int64
}

// open starts an exchange for a test. The library has the addresses of its websockets in package variables, so
// tests must not run in parallel.
func open(t *testing.T) *fixture {
	t.Helper()
	var symbols []exchange.Symbol
	for _, name := range []string{"XRPETH", "BTCUSDT"} {
		symbol, err := sim.SymbolFor(name)
		if err != nil {
			t.Fatal(err)
		}
		symbols = append(symbols, symbol)
	}
	config := sim.DefaultConfig(sim.InfoFor(symbols))
	config.Balances = map[string]decimal.Decimal{"ETH": decimal.New(100, 0), "XRP": decimal.New(10_000, 0)}
	engine, err := sim.New(config)
	if err != nil {
		t.Fatal(err)
	}
	front, err := binanceserver.New(binanceserver.DefaultConfig(), engine, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewServer(front.Handler())
	t.Cleanup(func() {
		front.Close()
		web.Close()
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})
	sockets := strings.Replace(web.URL, "http", "ws", 1)
	binance.BaseWsMainURL = sockets + "/ws"
	binance.BaseCombinedMainURL = sockets + "/stream?streams="
	binance.BaseWsApiMainURL = sockets + "/ws-api/v3"
	binance.WebsocketKeepalive = false // its goroutine outlives the connection by ten minutes
	f := &fixture{Client: binance.NewClient(binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret), engine: engine}
	f.BaseURL = web.URL
	return f
}

// trade makes a trade of XRPETH with the next id.
func (f *fixture) trade(t *testing.T, price string) {
	t.Helper()
	f.lastID++
	err := f.engine.Trade(exchange.TradeEvent{
		Symbol: "XRPETH", ID: f.lastID, Price: exchange.MustParseUnits(price), Quantity: 1000e8, TradeTime: exchange.MicrosOf(f.engine.Now()),
	})
	if err != nil {
		t.Fatal(err)
	}
}

// service is a request of the library.
type service[T any] interface {
	Do(context.Context, ...binance.RequestOption) (T, error)
}

// do sends a request that must succeed.
func do[T any](t *testing.T, s service[T]) T {
	t.Helper()
	result, err := s.Do(t.Context())
	if err != nil {
		t.Fatalf("%T: %v", s, err)
	}
	return result
}

// follow runs a stream of the library until the test ends, and returns its events.
func follow[E any](t *testing.T, serve func(handler func(E), failed binance.ErrHandler) (done, stop chan struct{}, err error)) <-chan E {
	t.Helper()
	events := make(chan E, 1000)
	_, stop, err := serve(func(e E) { events <- e }, func(error) {}) // it also reports the end of the exchange
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { close(stop) })
	return events
}

func await[E any](t *testing.T, events <-chan E) E {
	t.Helper()
	select {
	case e := <-events:
		return e
	case <-time.After(patience):
		t.Fatal("no event")
		panic("unreachable")
	}
}
