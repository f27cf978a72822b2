package strategy_test

import (
	"testing"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestProtectionOfPositionsWithoutAStopOrder(t *testing.T) {
	number := decimal.RequireFromString
	s := strategy.Settings{Status: strategy.On, Exits: strategy.Exits{StopLoss: number("0.2")}}
	rules := exchange.Symbol{Filters: exchange.Filters{StepSize: number("0.001"), MinNotional: number("5"), MarketMaxNotional: number("1000")}}
	for _, tt := range []struct {
		held, ofBook string // at a price of 100
		want         strategy.Protection
	}{
		{"0.04", "0.08", strategy.Protection{State: strategy.ProtectedByNode}},
		{"0.06", "0.06", strategy.Protection{State: strategy.NoStopLoss, Reason: "too little for the exchange to sell at the stop"}},
		{"12.5", "12.5", strategy.Protection{State: strategy.ProtectedByNode}},
		{"12.6", "12.6", strategy.Protection{State: strategy.ProtectedByNode, Reason: "too large for one stop order"}},
	} {
		held := number(tt.held)
		p := strategy.Position{Bought: held, Held: held, Cost: held.Shift(2)}
		if got := p.Protection(&s, strategy.Conditions{}, &rules, number(tt.ofBook), 0, ""); got != tt.want {
			t.Errorf("%s of %s: %+v, want %+v", tt.held, tt.ofBook, got, tt.want)
		}
	}
}
