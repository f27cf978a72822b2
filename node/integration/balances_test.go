package integration_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/storage/storagetest"
)

// balancesTest runs dca with a budget of 1000 and a stop-loss of 20 % in each symbol, from a price of 1. The exchange is 250 ms away.
type balancesTest struct {
	*testExchange
	t       *testing.T
	symbols []string
	dir     string
	route   *exchangeRoute
	node    *testNode
	trades  int64

	hidesBalances atomic.Bool
	reads, bids   atomic.Int64 // of the balances, and accepted buy orders
}

func startBalancesTest(t *testing.T, money int64, symbols ...string) *balancesTest {
	b := &balancesTest{t: t, symbols: symbols, dir: storagetest.Dir(t), route: newExchangeRoute(networkOf(t))}
	t.Cleanup(b.route.CloseIdleConnections)
	config := sim.DefaultConfig(exchangetest.RealMarket(t, append(symbols, "SOLUSDT")...))
	config.Balances = map[string]decimal.Decimal{"USDT": decimal.New(money, 0), "SOL": decimal.New(500, 0)}
	config.OnJournalEntry = func(e sim.JournalEntry) {
		if e.Event == sim.JournalOrder && e.Side == exchange.Buy {
			b.bids.Add(1)
		}
	}
	b.testExchange = serveExchange(t, config)
	b.trade(1, 1e8)
	b.start()
	for _, symbol := range symbols {
		b.node.mustChange(t, symbol, allPartsWith(`"strategy":"dca","budget":"1000","stop_loss":"0.2","pause":"3s"`))
	}
	b.trade(20, 1e8)
	if got, want := b.bids.Swap(0), int64(6*len(symbols)); got != want {
		t.Fatalf("%d buy orders, want %d", got, want)
	}
	return b
}

func (b *balancesTest) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(125 * time.Millisecond)
	defer time.Sleep(125 * time.Millisecond)
	if r.URL.Path == "/api/v3/account" {
		b.reads.Add(1)
		if b.hidesBalances.Load() {
			return nil, exchange.ErrUnavailable
		}
	}
	return b.route.RoundTrip(r)
}

func (b *balancesTest) start() {
	env := environment(b.t)
	env.Exchange = func(x *exchange.Config) { x.Transport, x.Dial = b, b.route.dialer(true) }
	b.node = startNodeIn(b.t, env, func(n *node.Config) { n.Exchange, n.DataDir = b.url, b.dir })
}

func (b *balancesTest) stop() {
	if err := b.node.stop(); err != nil {
		b.t.Fatal(err)
	}
}

// trade makes a trade of each symbol every second.
func (b *balancesTest) trade(seconds int, price exchange.Units) {
	for range seconds {
		b.trades++
		trade := exchange.Trade{ID: b.trades, Time: exchange.MicrosOf(b.engine.Now()), Price: price, Quantity: 1e13}
		for _, symbol := range append(b.symbols, "SOLUSDT") {
			if err := b.engine.Trade(trade.Event(symbol)); err != nil {
				b.t.Error(err)
			}
		}
		time.Sleep(time.Second)
	}
}

// cancelAll has the user cancel a coin's orders at the exchange.
func (b *balancesTest) cancelAll(coin string) {
	_, _ = b.engine.CancelAll(sim.CancelRequest{Account: "hedgehog", Ref: exchange.OrderRef{Symbol: coin + "USDT"}}) // there may be none
}

// sellAll has the user sell a coin at the exchange.
func (b *balancesTest) sellAll(coin string) {
	b.cancelAll(coin)
	b.sellFree(coin)
}

// sellFree is sellAll for the coins that no order locks.
func (b *balancesTest) sellFree(coin string) {
	sale := exchange.OrderRequest{Symbol: coin + "USDT", ClientID: "user", Side: exchange.Sell, Type: exchange.Market}
	sale.Quantity = b.engine.Free("hedgehog", coin).RoundFloor(0)
	if _, err := b.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: sale}); err != nil {
		b.t.Fatal(err)
	}
}

// locked returns what the open orders need of an asset.
func (b *balancesTest) locked(asset string) int64 {
	for _, balance := range b.engine.Account("hedgehog").Balances {
		if balance.Asset == asset {
			return balance.Locked.IntPart()
		}
	}
	return 0
}

func TestNothingIsBoughtForCoinsThatWereSoldUnseen(t *testing.T) {
	for name, gap := range map[string][2]func(*balancesTest){
		"restart": {(*balancesTest).stop, (*balancesTest).start},
		"outage":  {func(b *balancesTest) { b.route.set(routeRefused) }, func(b *balancesTest) { b.route.set(routeOpen) }},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				b := startBalancesTest(t, 5000, "XRPUSDT")
				gap[0](b)
				b.trade(5, 1e8)
				b.sellAll("XRP")
				b.trade(20, 0.86e8)
				gap[1](b)
				b.trade(60, 0.86e8)
				if n := b.bids.Load(); n > 0 {
					t.Errorf("%d buy orders after the user's sale", n)
				}
			})
		})
	}
}

func TestOnlyPurchasesWaitForTheBalances(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := startBalancesTest(t, 5000, "XRPUSDT")
		b.route.set(routeRefused)
		b.hidesBalances.Store(true)
		b.cancelAll("XRP")
		b.trade(20, 1e8)
		b.route.set(routeOpen)
		b.trade(40, 1e8)
		if b.bids.Load() > 0 || b.locked("XRP") != 70 {
			t.Errorf("without balances, there are %d buy orders, and sales of %d XRP; want 0 and 70", b.bids.Load(), b.locked("XRP"))
		}
		b.hidesBalances.Store(false)
		b.trade(6, 1e8)
		if n := b.bids.Load(); n != 5 {
			t.Errorf("with balances, there are %d buy orders, want 5", n)
		}
	})
}

func TestOneReadOfTheBalancesServesAllSymbols(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var symbols []string
		for n := range 6 {
			symbols = append(symbols, fmt.Sprintf("COIN%cUSDT", 'A'+n))
		}
		b := startBalancesTest(t, 10_000, symbols...)
		b.stop()
		b.start()
		time.Sleep(3 * time.Second)
		b.reads.Store(0)
		b.trade(4, 1e8)
		if b.bids.Load() != 30 || b.reads.Load() > 2 { // one can be that of the reconciliation
			t.Errorf("%d buy orders after %d reads, want 30 after at most 2", b.bids.Load(), b.reads.Load())
		}
	})
}

func TestBuyOrdersRegainTheirSizeAfterADeposit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := startBalancesTest(t, 1000, "XRPUSDT")
		b.node.mustChange(t, "XRPUSDT", book(`"budget":"1100"`)) // more than the account has
		b.trade(60, 0.7e8)                                       // the stop loses about 240
		if free := b.engine.Free("hedgehog", "USDT"); free.IntPart() > 0 || b.locked("USDT") > 700 {
			t.Fatalf("%d USDT are in orders, and %s free; want all that is left in orders", b.locked("USDT"), free)
		}
		b.sellAll("SOL")
		b.trade(25, 0.7e8)
		if got := b.locked("USDT"); got != 797 { // 858 are left, and the first purchase has 60.48
			t.Errorf("%d USDT are in orders after the deposit, want 797", got)
		}
	})
}
