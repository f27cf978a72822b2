package trend_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/trend"
	"hedgehog/strategy/strategytest"
)

// The close prices of the latest candles, after many at 0.5.
var (
	flat  = []float64{0.5, 0.5}
	rises = []float64{0.49, 0.55}       // the latest candle is the first with the fast average above
	risen = []float64{0.49, 0.55, 0.56} // the second
	falls = []float64{0.55, 0.45}
	weak  = []float64{0.45, 0.44, 0.45}
)

func TestDecide(t *testing.T) {
	bought := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.5", "2000", "2000"))
	buying := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Open, "0.5", "2000", "0"))
	refused := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Void, "0.5", "2000", "0"))
	const now, before = exchange.Micros(2000), exchange.Micros(1000)
	for _, tt := range []struct {
		name     string
		prices   []float64
		position *strategy.Position
		memory   any
		plan     string
		remember any
	}{
		{"buys in the first candle of a trend", rises, nil, nil, "0.0 buy market for 1000", nil},
		{"not in the second, so not late after a start", risen, nil, nil, "", nil},
		{"not while the price stands still", flat, nil, nil, "", nil},
		{"not in a falling market", weak, nil, nil, "", nil},
		{"waits for its order", rises, buying, nil, "0.0 buy keep", nil},
		{"tries again if the order was refused", rises, refused, nil, "0.0 buy market for 1000", nil},
		{"holds as long as the trend lasts", risen, bought, before, "", now},
		{"sells in a falling market, however old the fall", weak, bought, before, "0.0 sell market", now},
		{"sells when the fast average falls below", falls, bought, before, "0.0 sell market", now},
		{"does not buy again in the candle of an exit", rises, nil, now, "", now},
		{"buys in the next trend", rises, nil, before, "0.0 buy market for 1000", before},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := strategy.Input{Candles: []strategy.Candles{{Close: strategytest.Closes(0.5, 25, tt.prices...), Time: now}}, Memory: tt.memory}
			if tt.position != nil {
				in.Positions = []*strategy.Position{tt.position}
			}
			s := strategytest.New(t, &trend.Definition, strategytest.Market("0.5"), "fast=2", "slow=5")
			plan := strategytest.Decide(t, s, in)
			if got := strategytest.Format(plan); got != tt.plan {
				t.Errorf("plan %q, want %q", got, tt.plan)
			}
			if plan.Memory != tt.remember {
				t.Errorf("memory %v, want %v", plan.Memory, tt.remember)
			}
		})
	}
}

func TestSlowAverageMustBeSlower(t *testing.T) {
	_, err := strategytest.TryNew(&trend.Definition, strategytest.Market("0.5"), "fast=26")
	if err == nil || !strings.Contains(err.Error(), "fast 26, slow 26: ") {
		t.Errorf("error %v, want one that names both values", err)
	}
}

func TestPerpetualIsTradedInBothDirections(t *testing.T) {
	market := strategytest.Market("0.5")
	market.Symbol.Name += exchange.PerpetualSuffix
	for _, tt := range []struct {
		prices []float64
		short  bool // it has a short position
		plan   string
	}{
		{falls, false, "0.0 buy short market for 1000"},
		{weak, false, ""},
		{flat, false, ""},
		{rises, false, "0.0 buy market for 1000"},
		{weak, true, ""},
		{risen, true, "0.0 sell short market"},
	} {
		in := strategy.Input{Candles: []strategy.Candles{{Close: strategytest.Closes(0.5, 25, tt.prices...), Time: 2000}}}
		if tt.short {
			in.Positions = []*strategy.Position{{Terms: strategy.Terms{Short: true, Leverage: 1}, Held: strategytest.D("100")}}
		}
		s := strategytest.New(t, &trend.Definition, market, "fast=2", "slow=5")
		if got := strategytest.Format(strategytest.Decide(t, s, in)); got != tt.plan {
			t.Errorf("%+v: plan %q", tt, got)
		}
	}
}
