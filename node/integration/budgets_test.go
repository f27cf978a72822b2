package integration_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

// budgetStarts start something in BNBUSDT with the given settings, or change it. They return the warnings.
var budgetStarts = map[string]func(c *coinsTest, trading string) ([]string, error){
	"strategy": func(c *coinsTest, trading string) ([]string, error) {
		started, err := c.node.Start(c.t.Context(), api.StartRequest{Symbols: []string{"BNBUSDT"}, Book: "trend", Trading: []byte(trading)})
		if err != nil {
			return nil, err
		}
		return started.Settings[0].Warnings, nil
	},
	"basket": func(c *coinsTest, trading string) ([]string, error) {
		trading = strings.Replace(trading, "{", `{"strategy":"trend",`, 1)
		b, err := c.node.StartBasket(c.t.Context(), "few", api.BasketChange{Symbols: []string{"BNB"}, Trading: []byte(trading)})
		return b.Warnings, err
	},
	"portfolio": func(c *coinsTest, trading string) ([]string, error) {
		weights := map[string]decimal.Decimal{"BNB": decimal.New(1, 0)}
		b, err := c.node.StartBasket(c.t.Context(), "core", api.BasketChange{Weights: weights, Trading: []byte(trading)})
		return b.Warnings, err
	},
}

// wantStart checks that a start has the outcome "refused" or "warned", and that its messages have a text once.
func (c *coinsTest) wantStart(kind, trading, outcome, text string) {
	c.t.Helper()
	warnings, err := budgetStarts[kind](c, trading)
	got := "warned: " + strings.Join(warnings, "\n")
	if err != nil {
		got = "refused: " + err.Error()
	}
	if !strings.HasPrefix(got, outcome) || strings.Count(got, text) != 1 {
		c.t.Errorf("%s with %s: %s; want it %s once with %q", kind, trading, got, outcome, text)
	}
}

func TestStartNeedsNineTenthsOfItsBudget(t *testing.T) {
	for kind := range budgetStarts {
		t.Run(kind, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startCoinsTest(t) // with 100,000 USDT
				c.wantStart(kind, `{"budget":"111112"}`, "refused", "the account has only 100000")
				c.wantStart(kind, `{"budget":"111111"}`, "warned", "exceeds the account's funds of 100000 USDT, so entries can be cut or refused")
			})
		})
	}
}

func TestBudgetThatDoesNotRiseIsNotRefusedAfterALoss(t *testing.T) {
	for _, kind := range []string{"strategy", "basket"} {
		t.Run(kind, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startCoinsTest(t)
				if _, err := budgetStarts[kind](c, `{"budget":"100000"}`); err != nil {
					t.Fatal(err)
				}
				c.order(exchange.Buy, "XRPUSDT", 50_000)
				c.trade(2, 0.25e8)
				c.sellXRPAt(0.25e8)
				funds := fmt.Sprint("exceeds the account's funds of ", c.free("USDT").IntPart())
				c.wantStart(kind, `{"budget":"100001"}`, "refused", "the account has only")
				c.wantStart(kind, `{"budget":"99000"}`, "warned", funds)
				c.wantStart(kind, `{"reinvest":true}`, "warned", funds)
				var err error
				if kind == "basket" {
					_, err = c.node.StopBasket(t.Context(), "few")
				} else {
					c.node.mustChange(t, "BNBUSDT", api.Change{Book: "trend", Trading: []byte(`{"status":"stopping"}`)})
				}
				if err != nil {
					t.Fatal(err)
				}
				c.trade(5, 0.25e8)
				c.wantStart(kind, `{"stop_loss":"0.1"}`, "warned", funds)
			})
		})
	}
}

// sellXRPAt sells the manually bought XRP, and waits until the node has read the account again.
func (c *coinsTest) sellXRPAt(price exchange.Units) {
	if _, err := c.node.PlaceOrder(c.t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Sell}); err != nil {
		c.t.Fatal(err)
	}
	c.trade(70, price)
}

func TestPortfolioInvestsWhatTheAccountHas(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.wantStart("portfolio", `{"budget":"100017"}`, "warned", "Lower a budget, or deposit USDT.")
		c.trade(15, 0.5e8)
		if left := c.free("USDT"); left.GreaterThan(decimal.New(200, 0)) {
			t.Errorf("%s USDT are not invested", left)
		}
		bought := c.free("BNB")
		if warnings, err := budgetStarts["portfolio"](c, `{"budget":"100000"}`); err != nil || len(warnings) > 0 {
			t.Errorf("the advised budget: %q, %v", warnings, err)
		}
		c.trade(15, 0.5e8)
		if sold := bought.Sub(c.free("BNB")); sold.Mul(decimal.New(500, 0)).GreaterThan(decimal.New(17, 0)) {
			t.Errorf("the advised budget has sold %s BNB", sold)
		}
		c.wantStart("portfolio", `{"budget":"112000"}`, "refused", "puts in 12000 USDT")
		c.wantStart("portfolio", `{"budget":"105000"}`, "warned", "The higher budget puts in 5000 USDT")
		c.wantStart("portfolio", `{"budget":"112000"}`, "refused", "puts in 7000 USDT")
	})
}
