package strategy_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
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
		if got := p.Protection(&s, &rules, number(tt.ofBook), decimal.Zero, 0, ""); got != tt.want {
			t.Errorf("%s of %s: %+v, want %+v", tt.held, tt.ofBook, got, tt.want)
		}
	}
}

func TestOwnStopCountsAsProtection(t *testing.T) {
	number := decimal.RequireFromString
	s := strategy.Settings{Status: strategy.On}
	rules := exchange.Symbol{Filters: exchange.Filters{TickSize: number("0.01"), StepSize: number("0.001"), MinNotional: number("5")}}
	p := strategy.Position{
		Bought: number("1"), Held: number("1"), Cost: number("100"),
		ExitState: strategy.ExitState{Stop: number("90"), Target: number("120")},
	}
	want := func(unwatched string, state strategy.ProtectionState) {
		t.Helper()
		if got := p.Protection(&s, &rules, p.Held, decimal.Zero, 0, unwatched); got.State != state {
			t.Errorf("%+v, want %s", got, state)
		}
	}
	want("", strategy.ProtectedByNode)
	want("no node", strategy.Unprotected)
	if stop, target := p.Bracket(&s, &rules, 0); stop.String() != "90" || target.String() != "120" {
		t.Errorf("stop %s and target %s, want 90 and 120", stop, target)
	}
	p.Orders = []strategy.Order{{State: strategy.Open, Order: exchange.Order{Side: exchange.Sell, Type: exchange.StopLoss, OriginalQuantity: p.Held, StopPrice: p.Stop}}}
	want("no node", strategy.ProtectedByExchange)
	p.Stop, p.Orders[0].State = decimal.Zero, strategy.Unknown
	if got := p.Protection(&s, &rules, p.Held, decimal.Zero, 0, ""); got.State != strategy.NoStopLoss || got.Reason == "" {
		t.Errorf("a removed stop with an unanswered order: %+v, want no stop and a reason", got)
	}
}

func TestProtectionNamesThePriceBand(t *testing.T) {
	number := decimal.RequireFromString
	s := strategy.Settings{Status: strategy.On, Exits: strategy.Exits{StopLoss: number("0.1")}}
	rules := exchange.Symbol{Filters: exchange.Filters{PercentPriceFilter: "PERCENT_PRICE_BY_SIDE", AskMultiplierDown: number("0.9")}}
	p := strategy.Position{Bought: number("1"), Held: number("1"), Cost: number("100")}
	for price, reason := range map[string]string{"100": "", "101": "the stop is below the exchange's price band"} {
		want := strategy.Protection{State: strategy.ProtectedByNode, Reason: reason}
		if got := p.Protection(&s, &rules, p.Held, number(price), 0, ""); got != want {
			t.Errorf("at %s: %+v, want %+v", price, got, want)
		}
	}
}

func TestExchangeProtectsOnlyAtThePriceThatIsShown(t *testing.T) {
	number := decimal.RequireFromString
	rules := exchange.Symbol{Filters: exchange.Filters{TickSize: number("0.01"), StepSize: number("0.001")}}
	p := strategy.Position{
		Bought: number("1"), Held: number("1"), Cost: number("100"),
		ExitState: strategy.ExitState{High: number("100")},
	}
	p.Orders = []strategy.Order{{State: strategy.Open, Order: exchange.Order{Side: exchange.Sell, Type: exchange.StopLoss, OriginalQuantity: p.Held, StopPrice: number("90")}}}
	for reason, exits := range map[string]strategy.Exits{
		"":                              {StopLoss: number("0.1"), TrailingStop: number("0.2")},
		"the stop order is still at 90": {StopLoss: number("0.05")},
		"the node watches the trailing stop at 97; the stop order is at 90": {StopLoss: number("0.1"), TrailingStop: number("0.03")},
	} {
		got := p.Protection(&strategy.Settings{Status: strategy.On, Exits: exits}, &rules, p.Held, decimal.Zero, 0, "")
		if got.Reason != reason || (got.State == strategy.ProtectedByExchange) != (reason == "") {
			t.Errorf("%+v, want the reason %q", got, reason)
		}
	}
}

func TestLooserStopsAreDescribed(t *testing.T) {
	number := decimal.RequireFromString
	exits := func(loss, trailing, from string) *strategy.Exits {
		return &strategy.Exits{StopLoss: number(loss), TrailingStop: number(trailing), TrailingFrom: number(from)}
	}
	p := strategy.Position{
		Bought: number("1"), Held: number("1"), Cost: number("100"),
		ExitState: strategy.ExitState{High: number("100")},
	}
	for _, tt := range []struct {
		before, after *strategy.Exits
		want          string
	}{
		{exits("0.1", "0", "0"), exits("0.05", "0.2", "0"), ""},
		{exits("0.05", "0", "0"), exits("0.3", "0", "0"), "has its stop at 70 instead of 95"},
		{exits("0.05", "0", "0"), exits("0", "0.02", "0.1"), "loses its stop at 95"},
		{exits("0.05", "0", "0"), exits("0", "0.02", "0"), "has a wider stop-loss, or none"},
		{exits("0.05", "0.2", "0"), exits("0.05", "0", "0"), "loses its trailing stop"},
		{exits("0", "0.02", "0.1"), exits("0", "0.02", "0.2"), "has a wider trailing stop, or one that starts later"},
	} {
		if got := p.LooserStop(tt.before, tt.after, &exchange.Symbol{Filters: exchange.Filters{TickSize: number("0.01")}}); got != tt.want {
			t.Errorf("from %+v to %+v: %q, want %q", tt.before, tt.after, got, tt.want)
		}
	}
}

func TestWatchedTargetSaysWhyNoOrderSellsAtTheTakeProfit(t *testing.T) {
	rules, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	number := decimal.RequireFromString
	sale := func(price, quantity string) strategy.Order {
		o := exchange.Order{Side: exchange.Sell, Type: exchange.Limit, Price: number(price), OriginalQuantity: number(quantity)}
		return strategy.Order{Order: o, State: strategy.Open}
	}
	for _, tt := range []struct {
		takeProfit string
		orders     []strategy.Order
		want       string
	}{
		{"0", nil, ""},
		{"0.1", []strategy.Order{sale("1.1", "100")}, ""},
		{"0.1", []strategy.Order{sale("1.05", "40"), sale("1.1", "60")}, ""},
		{"0.1", []strategy.Order{sale("1.2", "40"), sale("1.1", "60")}, "not at the exchange yet"},
		{"9", nil, "filters"},
	} {
		p := strategy.Position{Symbol: rules.Name, Bought: number("100"), Held: number("100"), Cost: number("100"), Orders: tt.orders}
		s := strategy.Settings{Status: strategy.On, Exits: strategy.Exits{TakeProfit: number(tt.takeProfit)}}
		if got := p.WatchedTarget(&s, &rules, number("1"), 0); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("take-profit %s with %d orders: %q, want %q", tt.takeProfit, len(tt.orders), got, tt.want)
		}
	}
}
