package reversion_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/reversion"
	"hedgehog/strategy/strategytest"
)

func TestDecide(t *testing.T) {
	bought := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.5", "2000", "2000"))
	const now, before = exchange.Micros(2000), exchange.Micros(1000)
	for _, tt := range []struct {
		name     string
		prices   []float64 // the latest ones, after many at 0.5
		position *strategy.Position
		memory   any
		plan     string
	}{
		{"buys after a strong fall", []float64{0.51, 0.45}, nil, nil, "0.0 buy market for 1000"},
		{"not again while it goes on", []float64{0.51, 0.45, 0.44}, nil, nil, ""},
		{"not in the candle of an exit", []float64{0.51, 0.45}, nil, now, ""},
		{"not after a small fall", []float64{0.51, 0.505}, nil, nil, ""},
		{"not while the price stands still", []float64{0.5, 0.5}, nil, nil, ""},
		{"holds until a strong rise", []float64{0.51, 0.45, 0.47}, bought, before, ""},
		{"then sells", []float64{0.51, 0.45, 0.55}, bought, before, "0.0 sell market"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := strategy.Input{Candles: []strategy.Candles{{Close: strategytest.Closes(0.5, 30, tt.prices...), Time: now}}, Memory: tt.memory}
			if tt.position != nil {
				in.Positions = []*strategy.Position{tt.position}
			}
			s := strategytest.New(t, &reversion.Definition, strategytest.Market("0.5"), "period=3")
			if got := strategytest.Format(strategytest.Decide(t, s, in)); got != tt.plan {
				t.Errorf("plan %q, want %q", got, tt.plan)
			}
		})
	}
}

func TestRSIOfSmallPricesOutlastsAPause(t *testing.T) {
	for _, price := range []float64{1e-8, 1e-5, 1, 1e6} {
		closes := append([]float64{0.99 * price}, strategytest.Closes(price, 34, 0.9*price)...)
		s := strategytest.New(t, &reversion.Definition, strategytest.Market("0.5"), "period=3")
		plan := strategytest.Decide(t, s, strategy.Input{Candles: []strategy.Candles{{Close: closes, Time: 2000}}})
		if got := strategytest.Format(plan); got != "0.0 buy market for 1000" {
			t.Errorf("plan %q after a fall from %v, want a purchase", got, price)
		}
	}
}

func TestBuyLimitMustBeBelowTheSellLimit(t *testing.T) {
	_, err := strategytest.TryNew(&reversion.Definition, strategytest.Market("0.5"), "buy_below=70")
	if err == nil || !strings.Contains(err.Error(), "buy_below 70, sell_above 70: ") {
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
		{[]float64{0.49, 0.55}, false, "0.0 buy short market for 1000"},
		{[]float64{0.49, 0.55, 0.56}, false, ""},
		{[]float64{0.51, 0.45}, false, "0.0 buy market for 1000"},
		{[]float64{0.49, 0.55, 0.53}, true, ""},
		{[]float64{0.49, 0.55, 0.45}, true, "0.0 sell short market"},
	} {
		in := strategy.Input{Candles: []strategy.Candles{{Close: strategytest.Closes(0.5, 30, tt.prices...), Time: 2000}}}
		if tt.short {
			in.Positions = []*strategy.Position{{Terms: strategy.Terms{Short: true, Leverage: 1}, Held: strategytest.D("100")}}
		}
		s := strategytest.New(t, &reversion.Definition, market, "period=3")
		if got := strategytest.Format(strategytest.Decide(t, s, in)); got != tt.plan {
			t.Errorf("%+v: plan %q", tt, got)
		}
	}
}
