package integration_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestSellWithoutManualCoinsIsRefusedAtOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchange(t)
		c := startCluster(t, m, "n1", "n2")
		refused := func(want string) {
			t.Helper()
			for name, n := range c.nodes {
				began := time.Now()
				_, err := n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Sell, RequestID: "once"})
				if e, ok := errors.AsType[*api.StatusError](err); !ok || e.Status != http.StatusConflict || !strings.Contains(e.Message, want) || time.Since(began) > time.Second {
					t.Errorf("%s after %s: %v, want %q at once", name, time.Since(began), err, want)
				}
			}
		}
		refused("only manually bought coins, and there are none") // the symbol has no owner
		c.any().mustChange(t, "XRPUSDT", allPartsWith(`"params":{"chunks":"1"}`))
		c.buy()
		for _, n := range c.nodes {
			waitForProfit(t, n, "the purchase", func(p api.Profit) bool { return p.Holding > 0 })
		}
		refused(" XRP. To stop the symbol's strategies and sell all their coins, run 'hedgehog trade stop XRPUSDT --sell'")
	})
}

// startPortfolio starts one that holds only XRP, and returns the warnings.
func (c *coinsTest) startPortfolio(name string, budget int) string {
	c.t.Helper()
	b, err := c.node.StartBasket(c.t.Context(), name, api.BasketChange{
		Weights: map[string]decimal.Decimal{"XRP": decimal.New(1, 0)}, Trading: fmt.Appendf(nil, `{"budget":"%d"}`, budget),
	})
	if err != nil {
		c.t.Fatal(err)
	}
	return strings.Join(b.Warnings, "\n")
}

func (c *coinsTest) setLimits(l strategy.AssetLimits) {
	c.t.Helper()
	limits := c.overview().Account.Limits
	limits.Assets = map[string]strategy.AssetLimits{"USDT": l}
	if _, err := c.node.SetLimits(c.t.Context(), limits); err != nil {
		c.t.Fatal(err)
	}
}

func (c *coinsTest) overview() api.Overview {
	c.t.Helper()
	o, err := c.node.Overview(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return o
}

func TestSellNamesTheHoldersAfterTheManualCoinsAreSold(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.startPortfolio("core", 500)
		c.trade(15, 0.5e8)
		want := fmt.Sprintf("core holds %s XRP", c.free("XRP"))
		c.order(exchange.Buy, "XRPUSDT", 100)
		c.order(exchange.Sell, "XRPUSDT", 0)
		if _, err := c.node.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Sell}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	})
}

// The expected figures come from the prices of the trades and the exchange's balances.
func TestFiguresMatchTheFillsAcrossMidnightAndAResume(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		midnight := time.Now().UTC().Truncate(24 * time.Hour).Add(24 * time.Hour)
		time.Sleep(time.Until(midnight) - 40*time.Second)
		c := startCoinsTest(t)
		worth := func(price string) decimal.Decimal {
			return c.free("USDT").Add(c.free("XRP").Mul(decimal.RequireFromString(price)))
		}
		position := func() *api.Position {
			all, err := c.node.Positions(t.Context(), "XRPUSDT", true)
			if err != nil || len(all) != 1 {
				t.Fatalf("positions %+v, %v", all, err)
			}
			return all[0]
		}
		initial := worth("0.5")
		c.order(exchange.Buy, "XRPUSDT", 1000)
		c.trade(int(time.Until(midnight).Seconds())+25, 0.52e8)
		atMidnight := worth("0.52")
		c.trade(15, 0.55e8)
		if p, want := position(), worth("0.55").Sub(initial); p.Unrealized == nil || !p.Unrealized.Equal(want) || p.BoughtAt.String() != "0.5" {
			t.Errorf("unrealized %v, bought at %s; want %s and 0.5", p.Unrealized, p.BoughtAt, want)
		}
		limits := strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": {DailyLoss: decimal.New(5, 0)}}}
		orFail(c.node.SetLimits(t.Context(), limits))(t)
		c.trade(25, 0.51e8) // only a limit that was reached starts anew
		c.trade(15, 0.55e8)
		for _, level := range []strategy.HaltLevel{strategy.HaltBuying, strategy.NotHalted} {
			if _, err := c.node.Halt(t.Context(), api.Halt{Level: level}); err != nil {
				t.Fatal(err)
			}
		}
		atResume := worth("0.55")
		c.trade(2, 0.5e8)
		c.order(exchange.Sell, "XRPUSDT", 0)
		a, today, sinceResume := c.overview().Assets[0], worth("0.5").Sub(atMidnight), worth("0.5").Sub(atResume)
		if !a.Today.Equal(today) || !a.Day.Equal(sinceResume) {
			t.Errorf("today %s, for the loss limit %s; want %s and %s", a.Today, a.Day, today, sinceResume)
		}
		if p := position(); p.SoldAt.String() != "0.5" || p.Unrealized != nil || !p.Income.LessThan(p.Sold.Mul(p.SoldAt)) {
			t.Errorf("sold %s at %s for %s, unrealized %v; want the fill price 0.5, before a fee", p.Sold, p.SoldAt, p.Income, p.Unrealized)
		}
	})
}

func TestNewBudgetThatDoesNotFitCausesAWarning(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t) // with 100,000 USDT
		c.order(exchange.Buy, "XRPUSDT", 1000)
		start := func(budget int, dry bool, symbols ...string) string {
			t.Helper()
			started, err := c.node.Start(t.Context(), api.StartRequest{Symbols: symbols, Book: "trend", DryRun: dry, Trading: fmt.Appendf(nil, `{"budget":"%d"}`, budget)})
			if err != nil || len(started.Failed) > 0 {
				t.Fatal(started.Failed, err)
			}
			return strings.Join(started.Settings[0].Warnings, "\n")
		}
		check := func(got, want string) {
			t.Helper()
			if !strings.HasPrefix(got, want) || want == "" && got != "" {
				t.Errorf("warnings %q, want %q", got, want)
			}
		}
		check(start(99_000, true, "BNBUSDT"), "")
		check(start(99_001, true, "BNBUSDT"), "The budget of 99001 USDT, plus 1000 for other strategies, exceeds the account's funds of 100000 USDT")
		check(start(50_000, true, "BNBUSDT", "XRPUSDT"), "The total budget of 100000 USDT, plus 1000")
		c.setLimits(strategy.AssetLimits{Reserve: decimal.New(95_000, 0)})
		check(start(4001, true, "BNBUSDT"), "The budget of 4001 USDT, plus 1000 for other strategies, exceeds the account's unreserved funds of 5000 USDT")
		c.setLimits(strategy.AssetLimits{SymbolBudget: decimal.New(3000, 0)})
		check(start(3000, false, "BNBUSDT"), "")
		check(c.startPortfolio("core", 2500), "For XRPUSDT, the budget of 2500 USDT, plus 1000 for other strategies, exceeds the per-symbol limit of 3000 USDT")
		c.setLimits(strategy.AssetLimits{Budget: decimal.New(10_000, 0)})
		check(start(6500, false, "BNBUSDT"), "")
		check(start(7000, false, "BNBUSDT"), "The budget of 7000 USDT, plus 3500 for other strategies, exceeds the budget limit of 10000 USDT")
		check(start(6900, false, "BNBUSDT"), "") // a lower budget is no news
		check(c.startPortfolio("core", 2600), "The budget of 2600 USDT, plus 7900 for other strategies, exceeds the budget limit")
	})
}

func TestWaitingSignalQuotesItsOwnBlockedOrder(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.setLimits(strategy.AssetLimits{Budget: decimal.New(100, 0)})
		c.startPortfolio("big", 7000)
		c.startPortfolio("core", 500)
		c.trade(130, 0.5e8)
		issues := c.overview().Issues
		for name, budget := range map[string]float64{"big": 7000, "core": 500} {
			at := slices.IndexFunc(issues, func(i api.Issue) bool { return strings.Contains(i.Text, name+" still waits") })
			if at < 0 {
				t.Fatalf("no waiting signal of %s in %+v", name, issues)
			}
			var needed float64
			_, amount, _ := strings.Cut(issues[at].Text, "the order needs ")
			if _, err := fmt.Sscanf(amount, "%f", &needed); err != nil || needed > budget || needed < 0.95*budget || strings.Contains(amount, "needs") {
				t.Errorf("%q, want only an order of about %v", issues[at].Text, budget)
			}
		}
	})
}
