package binance_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

const perpetual, holder = "LTCUSDT.P", "hedgehog"

var amountOf = decimal.RequireFromString

// futures is a simulated futures exchange with a client. All client order ids are the cluster's, except those that the
// exchange makes.
type futures struct {
	*simulated
	*testing.T
	ctx    context.Context
	config exchange.Config
	symbol string
	client *binance.Futures
}

// openFutures starts the exchange. It stops when the test ends.
func openFutures(t *testing.T, rules exchange.Symbol) *futures {
	f := &futures{simulated: &simulated{seen: map[string]int{}}, T: t, ctx: t.Context(), symbol: rules.Name}
	back := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{rules}))
	back.Netting, back.Commission, back.Balances, back.Now = true, exchangetest.Commission(), exchangetest.Balances(), time.Now
	var err error
	f.engine, err = sim.New(back)
	f.must(err)
	f.front, err = binanceserver.New(binanceserver.DefaultConfig(), f.engine, slog.New(slog.DiscardHandler))
	f.must(err)
	spot, stop := serve(t, f.simulated)
	t.Cleanup(func() {
		f.front.Close()
		stop()
		f.must(f.engine.Close())
	})
	f.config = binance.FuturesAt(spot.RESTURL)
	f.config.Dial, f.config.APIKey, f.config.Secret = spot.Dial, spot.APIKey, spot.Secret
	f.config.OwnsOrder = func(id string) bool {
		return strings.HasPrefix(id, "entry") || strings.HasPrefix(id, "exit") || strings.HasPrefix(id, "stop")
	}
	f.restart()
	return f
}

// withFutures runs a test in virtual time, with a perpetual at a price of 100.
func withFutures(t *testing.T, test func(f *futures)) {
	synctest.Test(t, func(t *testing.T) {
		rules, err := sim.SymbolFor(perpetual)
		if err != nil {
			t.Fatal(err)
		}
		f := openFutures(t, rules)
		time.Sleep(10 * time.Minute) // away from the funding at midnight
		f.tradeAt("100", "1000")
		test(f)
	})
}

// restart replaces the client by one that knows nothing.
func (f *futures) restart() {
	var err error
	f.client, err = binance.NewFutures(f.config, slog.New(slog.DiscardHandler))
	f.must(err)
	f.Cleanup(f.client.Close)
}

func (f *futures) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *futures) faults(set binanceserver.Faults) {
	f.front.ChangeFaults(func(old *binanceserver.Faults) { *old = set })
}

func (f *futures) tradeAt(price, quantity string) int64 {
	f.last++
	f.must(f.engine.Trade(exchange.TradeEvent{
		Symbol: f.symbol, ID: f.last, Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits(quantity), TradeTime: exchange.MicrosOf(f.engine.Now()),
	}))
	return f.last
}

func entryOf(quantity string) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: perpetual, ClientID: "entry", Side: exchange.Buy, Type: exchange.Market, Quantity: amountOf(quantity), Leverage: 5}
}

func exitOf(quantity string) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: perpetual, ClientID: "exit", Side: exchange.Sell, Type: exchange.Market, Quantity: amountOf(quantity), ReduceOnly: true}
}

func stopOf(quantity, price string) exchange.OrderRequest {
	o := exitOf(quantity)
	o.ClientID, o.Type, o.StopPrice = "stop", exchange.StopLoss, amountOf(price)
	return o
}

func (f *futures) place(o exchange.OrderRequest) exchange.OrderUpdate {
	f.Helper()
	u, err := f.client.PlaceOrder(f.ctx, o)
	f.must(err)
	return u
}

// refused checks that an order fails with an error and a text, and that the exchange has accepted none.
func (f *futures) refused(o exchange.OrderRequest, want error, text string) {
	f.Helper()
	before := len(f.engine.AllOrders(holder, perpetual, sim.OrderQuery{Limit: 1000}))
	if _, err := f.client.PlaceOrder(f.ctx, o); !errors.Is(err, want) || errors.Is(err, exchange.ErrUnknownOutcome) || !strings.Contains(err.Error(), text) {
		f.Errorf("%s: error %v, want %q with %q", o.ClientID, err, want, text)
	}
	if len(f.engine.AllOrders(holder, perpetual, sim.OrderQuery{Limit: 1000})) != before {
		f.Errorf("the exchange has accepted %s", o.ClientID)
	}
}

func (f *futures) bills(after exchange.BillCursor) []exchange.Bill {
	f.Helper()
	bills, _, err := f.client.Bills(f.ctx, perpetual, after)
	f.must(err)
	return bills
}

// streamed is a sink of orders.
type streamed struct {
	mu        sync.Mutex
	connected int
	updates   []exchange.OrderUpdate
}

func (s *streamed) Connected(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.connected++
	return nil
}

func (s *streamed) OrderUpdate(_ context.Context, u *exchange.OrderUpdate) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.updates = append(s.updates, *u)
	return nil
}

// after returns what has arrived within a second.
func (s *streamed) after() (connected int, updates []exchange.OrderUpdate) {
	time.Sleep(time.Second)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.connected, slices.Clone(s.updates)
}

// stream streams the orders until the test ends.
func (f *futures) stream() *streamed {
	sink, client := new(streamed), f.client
	var running sync.WaitGroup
	running.Go(func() { _ = client.StreamOrders(f.ctx, sink) })
	f.Cleanup(running.Wait)
	sink.after()
	return sink
}
