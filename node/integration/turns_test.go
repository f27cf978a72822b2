package integration_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy/builtin/dca"
)

// dealSequence returns the coins in the order in which their deals have begun.
func dealSequence(fills map[string][]exchange.Fill) (coins []string) {
	var starts []exchange.Fill
	for coin, all := range fills {
		for i, f := range all {
			if f.Side == exchange.Buy && (i == 0 || all[i-1].Side == exchange.Sell) {
				starts = append(starts, exchange.Fill{Symbol: coin, Time: f.Time})
			}
		}
	}
	// Deals that begin together are sorted by name.
	slices.SortFunc(starts, func(a, b exchange.Fill) int {
		return cmp.Or(cmp.Compare(a.Time/(15*exchange.Second), b.Time/(15*exchange.Second)), cmp.Compare(a.Symbol, b.Symbol))
	})
	for _, f := range starts {
		coins = append(coins, f.Symbol)
	}
	return coins
}

func (r *tightRun) dealSequence() []string {
	fills := make(map[string][]exchange.Fill)
	for _, coin := range tightCoins {
		fills[coin] = r.fills(coin)
	}
	return dealSequence(fills)
}

// startTurns starts a basket of dca in all coins, which are not listed by name.
func (r *tightRun) startTurns(hold int) {
	r.send("POST /baskets/deals/start", `{"symbols":[%q,%q,%q,%q],"hold":%d,"trading":{"strategy":"dca","budget":"2000"}}`,
		r.symbol("SOL"), r.symbol("LTC"), r.symbol("BNB"), r.symbol("ETH"), hold)
}

func equalPrices() map[string]string {
	return map[string]string{"ETH": "100", "SOL": "100", "BNB": "100", "LTC": "100"}
}

// priceAfterRises returns a coin's price after some rises. Each ends a deal.
func priceAfterRises(coin string, rises []string) string {
	others := slices.DeleteFunc(slices.Clone(rises), func(other string) bool { return other != coin })
	return fmt.Sprint(100 + 2*len(others))
}

// backtestTurns returns the sequence of the deals if the next coin rises in each minute.
func backtestTurns(t *testing.T, rises []string) []string {
	var tasks []backtest.Task
	var symbols []string
	fills := make(map[string][]exchange.Fill)
	for _, coin := range tightCoins {
		var trades []exchange.Trade
		for second := range 60 * (len(rises) + 1) {
			price := exchange.MustParseUnits(priceAfterRises(coin, rises[:second/60]))
			at := 20_000*24*60*exchange.Minute + exchange.Micros(second)*exchange.Second
			trades = append(trades, exchange.Trade{ID: int64(second + 1), Time: at, Price: price, Quantity: 1000e8})
		}
		rules, err := sim.SymbolFor(coin + "USDT")
		if err != nil {
			t.Fatal(err)
		}
		c := backtest.DefaultConfig(rules, &dca.Definition)
		c.Fill = func(f exchange.Fill) error {
			fills[coin] = append(fills[coin], f)
			return nil
		}
		tasks, symbols = append(tasks, backtest.Task{Config: c, Trades: backtest.Memory(trades)}), append(symbols, rules.Name)
	}
	b := backtest.GivenBasket(symbols, "USDT", 2, decimal.New(2000, 0))
	if _, err := backtest.RunBasket(t.Context(), b, decimal.Zero, tasks); err != nil {
		t.Fatal(err)
	}
	return dealSequence(fills)
}

func TestFreeSlotGoesToThePairWhoseDealEndedFirst(t *testing.T) {
	rises := []string{"ETH", "LTC", "BNB", "SOL", "LTC", "ETH"}
	want := []string{"BNB", "ETH", "LTC", "SOL", "ETH", "LTC", "BNB", "SOL"}
	if got := backtestTurns(t, rises); !slices.Equal(got, want) {
		t.Errorf("the backtest has the deals %v, want %v", got, want)
	}
	inBothProtocols(t, func(t *testing.T, v setup) {
		r := startTightRun(t, v, 5000, equalPrices())
		r.startTurns(2)
		for n, coin := range rises {
			r.sleepUntil(n+1, 0)
			r.setPrice(coin, priceAfterRises(coin, rises[:n+1]))
		}
		time.Sleep(5 * time.Second)
		got := r.dealSequence()
		r.expect(slices.Equal(got, want), fmt.Sprintf("the deals are %v, want %v", got, want))
	})
}

// The default pause follows the stop-loss of the first pair, but not the wins of the others.
func TestDryRunSkipsAPausedPair(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTightRun(t, setup{nodes: 1}, 5000, equalPrices())
		start := func(c *api.Client, hold int) error {
			trading := fmt.Appendf(nil, `{"strategy":"dca","budget":"%d","stop_loss":"0.2"}`, 1000*hold)
			symbols := []string{r.symbol("BNB"), r.symbol("ETH"), r.symbol("LTC")}
			_, err := c.StartBasket(t.Context(), "deals", api.BasketChange{Symbols: symbols, Hold: &hold, Trading: trading})
			return err
		}
		if err := start(r.first().Client, 1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(15 * time.Second)
		r.hold("BNB", "60", 20)
		r.hold("ETH", "102", 20)
		got := r.dealSequence()
		r.expect(slices.Equal(got, []string{"BNB", "ETH", "LTC"}), fmt.Sprint("the deals are ", got))

		dry, err := r.first().DryRun(func(c *api.Client) error { return start(c, 2) })
		if buyers := buyersOf(&dry.Effects); err != nil || !slices.Equal(buyers, []string{r.symbol("ETH")}) {
			t.Errorf("%v buy, want ETH; error %v", buyers, err)
		}
	})
}

func buyersOf(e *api.Effects) (symbols []string) {
	for _, b := range e.Books {
		if b.Buys.IsPositive() {
			symbols = append(symbols, b.Symbol)
		}
	}
	return symbols
}

func TestPairsThatCannotBuyLeaveTheSlotToTheNext(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTightRun(t, setup{nodes: 3}, 5000, equalPrices())
		r.startTurns(1)
		time.Sleep(15 * time.Second)
		for _, coin := range []string{"ETH", "LTC"} { // the nodes do not know it yet
			rules, err := r.exchange.engine.Symbol(coin + "USDT")
			rules.Status = "CANCEL_ONLY"
			if err = cmp.Or(err, r.exchange.engine.SetSymbol(rules)); err != nil {
				t.Fatal(err)
			}
		}
		r.hold("BNB", "102", 25)
		got := r.dealSequence()
		r.expect(slices.Equal(got, []string{"BNB", "SOL"}), fmt.Sprint("the deals are ", got))
	})
}

func TestDryRunNamesThePairWhoseTurnItIs(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var symbols []string
		for n := range 25 {
			symbols = append(symbols, fmt.Sprintf("S%02dUSDT", n))
		}
		m := newActiveExchange(t, symbols...)
		n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
		pause := "1h"
		start := func(c *api.Client, hold int) error {
			trading := fmt.Appendf(nil, `{"strategy":"dca","budget":"%d","pause":%q,"params":{"profit_target":"0.5"}}`, 1000*hold, pause)
			_, err := c.StartBasket(t.Context(), "deals", api.BasketChange{Symbols: symbols, Hold: &hold, Trading: trading})
			return err
		}
		expect := func(hold int, want string) {
			t.Helper()
			dry, err := n.DryRun(func(c *api.Client) error { return start(c, hold) })
			buyers := buyersOf(&dry.Effects)
			if err != nil || strings.Join(buyers, " ") != want || len(dry.Effects.Unknown) > 0 {
				t.Fatalf("with %d slots: %v buy, want %s; notes %q, %v", hold, buyers, want, dry.Effects.Unknown, err)
			}
		}
		holder := func(symbol string) *api.Position {
			return waitFor(t, "a deal in "+symbol, func() (*api.Position, bool) {
				open, err := n.Positions(t.Context(), symbol, false)
				if err != nil || len(open) == 0 {
					return nil, false
				}
				return open[0], open[0].Held.IsPositive()
			})
		}
		mustStart := func() {
			if err := start(n.Client, 1); err != nil {
				t.Fatal(err)
			}
		}
		endDeals := func(symbols []string) {
			for _, symbol := range symbols {
				p := holder(symbol)
				if _, err := n.ClosePosition(t.Context(), api.PositionRequest{Symbol: symbol, Book: p.Book, Number: p.Number}); err != nil {
					t.Fatal(err)
				}
			}
		}
		expect(1, symbols[0])
		mustStart()
		endDeals(symbols[:1])
		holder(symbols[1])
		pause = "0s"
		mustStart()

		endDeals(symbols[1:21]) // more than a forecast runs
		holder(symbols[21])
		expect(2, symbols[22])

		endDeals(symbols[21:24])
		holder(symbols[24])
		expect(2, symbols[0]) // the lower pause has ended its own
	})
}
