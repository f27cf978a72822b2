package trader_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// farSeller buys at the market price, and sells at 3. With once, it asks for that sale a single time, as a script may.
type farSeller struct{ once, asked bool }

func (s *farSeller) Decide(in *strategy.Input) (plan strategy.Plan, _ error) {
	switch p := in.Position(0); {
	case p == nil && !s.asked:
		plan.Orders = []strategy.TargetOrder{{Side: exchange.Buy, Spend: d("50")}}
	case p != nil && p.Held.IsPositive() && !(s.once && s.asked):
		s.asked, plan.Orders = true, []strategy.TargetOrder{{Side: exchange.Sell, Price: d("3")}}
	}
	return plan, nil
}

func TestSaleBeyondTheBandIsPlacedWhenThePriceIsNear(t *testing.T) {
	for name, digest := range map[string]string{"built-in": "", "script": "digest"} {
		definition := &strategy.Definition{Name: "far", Digest: digest, Prototype: new(farSeller),
			New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) {
				return &farSeller{once: digest != ""}, nil
			}}
		rise := "1 1 " + strings.Repeat("1.55 ", 400)
		for prices, want := range map[string][]string{
			rise:              {"BUY MARKET FILLED"},
			rise + "1.58 1.5": {"BUY MARKET FILLED", "SELL LIMIT NEW at 3"},
		} {
			if got := ordersOf(t, definition, func(*strategy.Settings) {}, strings.Fields(prices)...); !slices.Equal(got, want) {
				t.Errorf("%s, prices up to %s: orders %q, want %q", name, prices[len(prices)-9:], got, want)
			}
		}
	}
}

func TestTakeProfitBeyondTheBandIsPlacedWhenThePriceIsNear(t *testing.T) {
	prices := strings.Fields("1 1 " + strings.Repeat("1.55 ", 400) + "1.6 1.5")
	got := ordersOf(t, &once, func(s *strategy.Settings) { s.TakeProfit = d("2") }, prices...)
	if len(got) != 2 || !strings.HasPrefix(got[1], "SELL LIMIT NEW at 3") {
		t.Errorf("orders %q, want a purchase and its take-profit", got)
	}
}

// The band accepts stops down to 0.8 times the price, so one at 0.9 cannot be placed again above 1.125.
func TestSaleDoesNotCostAStopThatCannotReturn(t *testing.T) {
	for name, digest := range map[string]string{"built-in": "", "script": "digest"} {
		definition := &strategy.Definition{Name: "far", Digest: digest, Prototype: new(farSeller),
			New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) {
				return &farSeller{once: digest != ""}, nil
			}}
		rise := "1 1 1 " + strings.Repeat("1.55 ", 400) + strings.Repeat("2.9 ", 400)
		for prices, want := range map[string][]string{
			"1 1 1":          {"BUY MARKET FILLED", "SELL STOP_LOSS NEW stop 0.9"}, // at once
			rise:             {"BUY MARKET FILLED", "SELL STOP_LOSS NEW stop 0.9"},
			rise + "3 3.1 3": {"BUY MARKET FILLED", "SELL STOP_LOSS CANCELED stop 0.9", "SELL LIMIT FILLED at 3"},
		} {
			got := ordersOf(t, definition, func(s *strategy.Settings) { s.StopLoss = d("0.1") }, strings.Fields(prices)...)
			if !slices.Equal(got, want) {
				t.Errorf("%s, prices up to %s: orders %q, want %q", name, prices[len(prices)-5:], got, want)
			}
		}
	}
}
