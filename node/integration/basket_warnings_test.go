package integration_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

func TestChangesOfABasketWarnOfWhatTheyDo(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchangeWithPast(t, "BTCUSDT", "ETHUSDT")
		n := startCluster(t, m, "n1").any()
		add := func(name, rest string) {
			t.Helper()
			source := fmt.Sprintf("timeframe = \"1m\"\nwarmup = 1\nentry = {%q: close > 0}\nexit = position.entered(%[1]q) and close < 0\n%s", name, rest)
			if _, err := n.AddScript(t.Context(), api.NewScript{Name: "named", Source: source}); err != nil {
				t.Fatal(err)
			}
		}
		start := func(c api.BasketChange, text string, want bool) {
			t.Helper()
			b, err := n.StartBasket(t.Context(), "pairs", c)
			if err != nil || strings.Contains(fmt.Sprint(b.Warnings), text) != want {
				t.Fatalf("warnings %q, %v; want %q: %t", b.Warnings, err, text, want)
			}
		}
		awaitOrder := func(symbol string) {
			waitFor(t, "an order", func() ([]sim.Order, bool) {
				open := m.engine.OpenOrders("hedgehog", symbol)
				return open, len(open) > 0
			})
		}
		const stranded = "may never sell position"
		latest := []byte(`{"strategy":"named","budget":"1000","stop_loss":"0.2"}`)
		add("dip", "")
		start(api.BasketChange{Symbols: []string{"BTC"}, Hold: new(2), Trading: latest}, stranded, false)
		awaitOrder("BTCUSDT") // its stop
		add("dip", "# the same names\n")
		start(api.BasketChange{Trading: latest}, stranded, false)
		add("rise", "entry_price = close * 0.9\n")
		start(api.BasketChange{Symbols: []string{"BTC", "ETH"}, Trading: latest}, stranded, true)

		awaitOrder("ETHUSDT") // only a buy order
		start(api.BasketChange{Symbols: []string{"BTC"}}, "keeps its exits", false)

		if _, err := n.StopBasket(t.Context(), "pairs"); err != nil {
			t.Fatal(err)
		}
		start(api.BasketChange{Hold: new(1), Trading: latest}, "basket settings", false) // that has no --hold
	})
}

func TestStopOfASymbolNamesTheBasketsThatCanStillChooseIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startCluster(t, newExchangeWithPast(t, "BTCUSDT", "ETHUSDT", "SOLUSDT"), "n1").any()
		const naive = `"strategy":"naive","budget":"500","params":{"buy_down_interval":"0.05"}`
		start := func(without ...string) {
			t.Helper()
			if _, err := n.StartBasket(t.Context(), "top", api.BasketChange{Top: new(1), Without: &without, Trading: []byte("{" + naive + "}")}); err != nil {
				t.Fatal(err)
			}
		}
		stop := func(symbol, book, want string) {
			t.Helper()
			s, err := n.Change(t.Context(), symbol, api.Change{Book: book, Trading: []byte(`{"status":"stopping"}`)})
			_, advice, _ := strings.Cut(strings.Join(s.Warnings, " "), "To prevent that: ")
			if err != nil || advice != want {
				t.Errorf("stop of %q in %s: warnings %q, %v; want the advice %q", book, symbol, s.Warnings, err, want)
			}
		}
		start("SOL")
		member := n.waitForBasket(t, api.MemberOpen).Members[0].Symbol
		other := map[string]string{"BTCUSDT": "ETHUSDT", "ETHUSDT": "BTCUSDT"}[member]
		n.mustChange(t, other, api.Change{Book: "own", Trading: []byte("{" + naive + "}")})

		stop(other, "own", "")
		stop(other, "", "hedgehog basket start top --without SOL,"+other)
		stop(member, "", "")
		start("SOL", other)
		stop(other, "", "")
	})
}

func TestStartOfAPortfolioWarnsOfASmallShare(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startCluster(t, newExchangeWithPast(t, "BTCUSDT", "ETHUSDT"), "n1").any()
		time.Sleep(5 * time.Second) // for the first prices
		for _, tt := range []struct {
			budget string
			want   int
		}{{"8", 2}, {"100", 0}, {"9", 2}} {
			change := api.BasketChange{Symbols: []string{"BTC", "ETH"}, Trading: fmt.Appendf(nil, `{"budget":%q}`, tt.budget)}
			b, err := n.StartBasket(t.Context(), "model", change)
			if err != nil || strings.Count(fmt.Sprint(b.Warnings), "cannot open a position") != tt.want {
				t.Errorf("budget %s: warnings %q, %v; want %d about the minimum order", tt.budget, b.Warnings, err, tt.want)
			}
		}
	})
}
