package integration_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
)

// slotFill is a fill at the exchange.
type slotFill struct {
	time     exchange.Micros
	symbol   string
	quantity decimal.Decimal // negative for a sale
	price    decimal.Decimal
}

func slotFillOf(at exchange.Micros, symbol string, side exchange.Side, quantity, price decimal.Decimal) slotFill {
	if side == exchange.Sell {
		quantity = quantity.Neg()
	}
	return slotFill{at, symbol, quantity, price}
}

// mostHeld returns the largest number of symbols that were held at once, apart from dust, and how many times one was opened.
func mostHeld(fills []slotFill) (most, opened int) {
	held, open := make(map[string]decimal.Decimal), make(map[string]bool)
	for _, f := range fills {
		held[f.symbol] = held[f.symbol].Add(f.quantity)
		if held[f.symbol].Abs().Mul(f.price).LessThan(decimal.New(20, 0)) {
			delete(open, f.symbol)
		} else if !open[f.symbol] {
			open[f.symbol], opened = true, opened+1
		}
		most = max(most, len(open))
	}
	return most, opened
}

func TestGivenSymbolsKeepToTheirSlotsThroughAFailover(t *testing.T) {
	spot := []string{"BTCUSDT", "ETHUSDT", "SOLUSDT", "XRPUSDT"}
	t.Run("spot", func(t *testing.T) {
		inVirtualTime(t, func(t *testing.T) {
			var mu sync.Mutex
			var journal []slotFill
			config := sim.DefaultConfig(exchangetest.RealMarket(t, spot...))
			config.OnJournalEntry = func(e sim.JournalEntry) {
				mu.Lock()
				defer mu.Unlock()
				if e.Event == sim.JournalFill {
					journal = append(journal, slotFillOf(e.Time, e.Symbol, e.Side, e.Quantity, e.Price))
				}
			}
			m, walk := serveExchange(t, config), sim.DefaultWalk(spot)
			walk.Past = true
			m.walkWith(t, walk)
			shareSlotsWithFailover(t, startCluster(t, m), spot, "", func() []slotFill {
				mu.Lock()
				defer mu.Unlock()
				return slices.Clone(journal)
			})
		})
	})
	// Only the paper exchange has perpetuals. It has no journal, so this takes the orders that it has reported.
	t.Run("perpetuals", func(t *testing.T) {
		inVirtualTime(t, func(t *testing.T) {
			symbols := []string{"BTCUSDT.P", "ETHUSDT.P", "SOLUSDT.P", "XRPUSDT.P"}
			c := startClusterWith(t, &testExchange{url: "sim"}, func(c *node.Config) { c.SimSymbols = spot })
			shareSlotsWithFailover(t, c, symbols, `,"leverage":3`, func() (fills []slotFill) {
				positions, err := c.any().Positions(t.Context(), "", true)
				if err != nil {
					t.Fatal(err)
				}
				for _, p := range positions {
					for _, o := range p.Orders {
						if o.ExecutedQuantity.IsPositive() {
							fills = append(fills, slotFillOf(o.UpdateTime, p.Symbol, o.Side, o.ExecutedQuantity, o.QuoteQuantity.Div(o.ExecutedQuantity)))
						}
					}
				}
				// At the same time, sales come first.
				slices.SortFunc(fills, func(a, b slotFill) int { return cmp.Or(cmp.Compare(a.time, b.time), a.quantity.Cmp(b.quantity)) })
				return fills
			})
		})
	})
}

// shareSlotsWithFailover lets symbols that all want to buy take turns in two slots, and crashes a node that has a position.
func shareSlotsWithFailover(t *testing.T, c *testCluster, symbols []string, settings string, fills func() []slotFill) {
	crash := c.withCrashes()
	c.startAll("n1", "n2", "n3")
	if _, err := c.nodes["n1"].AddScript(t.Context(), api.NewScript{Name: "always", Source: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = close < 0\n"}); err != nil {
		t.Fatal(err)
	}
	trading := `{"strategy":"always","budget":"1000","stop_loss":"0.15","max_age":"3s"` + settings + `}`
	start := func(change api.BasketChange) {
		if _, err := c.nodes["n1"].StartBasket(t.Context(), "pairs", change); err != nil {
			t.Fatal(err)
		}
	}
	awaitEntries := func(count int) {
		waitFor(t, "entries", func() (string, bool) {
			time.Sleep(500 * time.Millisecond)
			w, _ := c.any().Why(t.Context(), "pairs")
			_, opened := mostHeld(fills())
			return w.Text(time.UTC), opened >= count
		})
	}
	// One begins earlier. In virtual time, two nodes could otherwise give their paper orders the same id, which is the time.
	start(api.BasketChange{Symbols: symbols[:1], Hold: new(2), Trading: []byte(trading)})
	awaitEntries(1)
	start(api.BasketChange{Symbols: symbols})
	awaitEntries(2)
	b := c.any().waitForBasket(t, api.MemberOpen, api.MemberOpen, api.MemberWaiting, api.MemberWaiting)
	crash(c.owners()[membersIn(b, api.MemberOpen)[0]])
	c.waitForNodes(2)
	awaitEntries(len(symbols))
	if most, _ := mostHeld(fills()); most != 2 {
		t.Errorf("%d symbols were held at once, want 2: %v", most, fills())
	}
}

func membersIn(b api.Basket, state api.MemberState) (symbols []string) {
	for _, m := range b.Members {
		if m.State == state {
			symbols = append(symbols, m.Symbol)
		}
	}
	return symbols
}

func TestSymbolThatLeavesTheListKeepsItsStopAndItsSlot(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchangeWithPast(t, "BTCUSDT", "ETHUSDT", "SOLUSDT")
		n := startCluster(t, m, "n1").any()
		start := func(c api.BasketChange) api.Basket {
			t.Helper()
			b, err := n.StartBasket(t.Context(), "pairs", c)
			if err != nil {
				t.Fatal(err)
			}
			return b
		}
		hasStop := func() ([]sim.Order, bool) {
			open := m.engine.OpenOrders("hedgehog", "BTCUSDT")
			return open, slices.ContainsFunc(open, func(o sim.Order) bool { return o.StopPrice.Sign() > 0 })
		}
		if _, err := n.AddScript(t.Context(), api.NewScript{Name: "always", Source: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = close < 0\n"}); err != nil {
			t.Fatal(err)
		}
		start(api.BasketChange{Symbols: []string{"btc"}, Trading: []byte(`{"strategy":"always","budget":"1000","stop_loss":"0.2"}`)})
		waitFor(t, "the stop", hasStop)

		// With two slots, there is still no budget for another symbol.
		for hold := 1; hold <= 2; hold++ {
			b := start(api.BasketChange{Symbols: []string{"SOL", "ETH"}, Hold: &hold})
			if warned := strings.Contains(fmt.Sprint(b.Effects.Lines()), "is no member any more, and keeps its exits"); warned != (hold == 1) {
				t.Errorf("effects %q", b.Effects.Lines())
			}
			waitFor(t, "the explanation", func() (string, bool) {
				w, _ := n.Why(t.Context(), "SOLUSDT")
				return w.Text(time.UTC), strings.Contains(w.Text(time.UTC), "its basket has its maximum of positions")
			})
			time.Sleep(5 * time.Second)
			n.waitForBasket(t, api.MemberLeaving, api.MemberWaiting, api.MemberWaiting)
			if open, ok := hasStop(); !ok {
				t.Fatalf("the stop is gone: %+v", open)
			}
		}

		if w, _ := n.Why(t.Context(), "BTCUSDT"); !strings.HasPrefix(w.Text(time.UTC), "pairs in BTCUSDT is stopped") ||
			!strings.Contains(w.Text(time.UTC), "BTCUSDT has left pairs, which is still on") {
			t.Errorf("why of the dropped symbol: %s", w.Text(time.UTC))
		}

		// A symbol that was stopped stays out until it is named again.
		n.mustChange(t, "ETHUSDT", api.Change{Trading: []byte(`{"status":"stopping"}`)})
		start(api.BasketChange{Hold: new(1)})
		n.waitForBasket(t, api.MemberLeaving, api.MemberWaiting)
		start(api.BasketChange{Symbols: []string{"ETH", "BTC"}})
		if b := n.waitForBasket(t, api.MemberOpen, api.MemberWaiting); !slices.Equal(membersIn(b, api.MemberWaiting), []string{"ETHUSDT"}) {
			t.Errorf("members %+v", b.Members)
		}
	})
}

func TestPausedSymbolOfABasketIsNotReady(t *testing.T) {
	for want, exits := range map[string]string{"after an exit": `"pause":"1h"`, "after several losses": `"pause":"1s","max_losses":"1"`} {
		t.Run(want, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				n := startCluster(t, newExchangeWithPast(t, "BTCUSDT"), "n1").any()
				if _, err := n.AddScript(t.Context(), api.NewScript{Name: "always", Source: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = close < 0\n"}); err != nil {
					t.Fatal(err)
				}
				trading := `{"strategy":"always","budget":"1000","max_age":"3s",` + exits + `}`
				if _, err := n.StartBasket(t.Context(), "pairs", api.BasketChange{Symbols: []string{"BTC"}, Trading: []byte(trading)}); err != nil {
					t.Fatal(err)
				}
				if b := n.waitForBasket(t, api.MemberBlocked); b.Members[0].Reason != "paused "+want {
					t.Errorf("members %+v", b.Members)
				}
			})
		})
	}
}

func TestListThatCouldNotTradeIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startNodeIn(t, environment(t), func(c *node.Config) { c.SimSymbols = []string{"BTCUSDT", "ETHBTC", "XRPUSDT.P", "SOLUSDT.P"} })
		start := func(name, trading, symbols string) (api.Basket, error) {
			return n.StartBasket(t.Context(), name, api.BasketChange{Symbols: append([]string{}, strings.Fields(symbols)...), Trading: []byte(`{"budget":"1000"` + trading + `}`)})
		}
		const trend = `,"strategy":"trend"`
		if _, err := start("first", trend, "XRP.P"); err != nil {
			t.Fatal(err)
		}
		refusals := map[string]string{
			"": "name at least one", "BTC NOPE": "no symbol NOPEUSDT", "BTC btc/usdt": "BTCUSDT is given twice", "BTC ETHBTC": "ETHBTC is traded in BTC",
			"BTC SOL.P": "only spot symbols, or only perpetuals", "SOL.P XRP.P": "a perpetual can have only one strategy",
		}
		for _, symbols := range slices.Sorted(maps.Keys(refusals)) {
			if _, err := start("pairs", trend, symbols); err == nil || !strings.Contains(err.Error(), refusals[symbols]) {
				t.Errorf("%q: %v, want %q", symbols, err, refusals[symbols])
			}
		}
		if _, err := start("pairs", `,"strategy":"grid"`, "SOL.P"); err == nil || !strings.Contains(err.Error(), "cannot trade a perpetual") {
			t.Errorf("grid on a perpetual: %v", err)
		}
		if _, err := n.StartBasket(t.Context(), "first", api.BasketChange{Top: new(3)}); err == nil || !strings.Contains(err.Error(), "trades given symbols") {
			t.Errorf("top of a list: %v", err)
		}
		if b, err := start("trend", "", "BTC"); err != nil || b.Cash == nil || !strings.Contains(fmt.Sprint(b.Warnings), "add --strategy trend") {
			t.Errorf("without a strategy: %+v, %v; want a portfolio and a warning", b, err)
		}
	})
}

func TestWorkbenchTestsGivenSymbols(t *testing.T) {
	t.Parallel()
	symbols := []string{"SOLUSDT", "XRPUSDT"}
	n := startNode(t, func(c *node.Config) { c.SimSymbols = symbols })
	importWave(t, n, symbols...)
	// Both always want to buy at the same time, so the first of the list gets the slot.
	request := api.BacktestRequest{Symbol: "XRPUSDT", Symbols: symbols, Hold: 1, Candles: true, Source: crossing}
	chart, err := n.Preview(t.Context(), request)
	if b := chart.Basket; err != nil || b == nil || b.Cycles == 0 || !b.Profits["SOLUSDT"].Equal(b.Profit) || chart.Result.Symbol != "XRPUSDT" || chart.Result.Cycles != 0 {
		t.Fatalf("basket %+v, %d positions in %s, %v", b, chart.Result.Cycles, chart.Result.Symbol, err)
	}
	s := n.search(t, api.SearchRequest{BacktestRequest: request, Vary: []string{"fast=3"}})
	if s.State != api.BacktestDone {
		t.Fatalf("search %+v", s)
	}
	request.ToUS = s.Result.InSample.ToUS
	if chart, err = n.Preview(t.Context(), request); err != nil || chart.Basket.Cycles != s.Result.Trials[0].InSample.Cycles {
		t.Errorf("backtest %+v, %v; trial %+v", chart.Basket, err, s.Result.Trials[0])
	}
}
