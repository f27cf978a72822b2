package script_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"hedgehog/data/backtest/check"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// Each case is also computed from the trades alone. Multiplying by the direction, 1 or -1, mirrors a price.
func TestBothDirectionsTradeAsAPlainLoop(t *testing.T) {
	const head = "timeframe, warmup = 1, 4\nup, down = close > close.shift(1), close < close.shift(3)\nentry = up\n"
	type position struct{ direction, entry, age, stop, target float64 }
	opposed := func(_ *position, _ float64, opposite bool) bool { return opposite }
	trades := walk(350)
	price := func(i int) float64 { return float64(trades[i].Price) }
	for _, tt := range []struct {
		rules string
		close func(p *position, close float64, opposite bool) (exits bool) // at each close with a position
		open  func(p *position, close float64)                             // may be nil
	}{
		{rules: "exit = down\nsell_short(down, up)", close: opposed},
		{rules: "exit = position.profit > 0.003 or position.age >= 5\nsell_short(down, exit)",
			close: func(p *position, close float64, _ bool) bool {
				return p.direction*(close/p.entry-1) > 0.003 || p.age >= 5
			}},
		{rules: "exit = down\nsell_short(down, up)\nexits(stop_loss = 0.002, take_profit = 0.004)", close: opposed,
			open: func(p *position, _ float64) {
				p.stop, p.target = p.entry*(p.direction-0.002), p.entry*(p.direction+0.004)
			}},
		{rules: "exit, trail, target = False, close * 0.992, close * 1.01\nsell_short(down, False, trail = close * 1.008, target = close * 0.99)",
			open: func(p *position, close float64) {
				p.stop, p.target = close*(p.direction-0.008), close*(p.direction+0.01)
			},
			close: func(p *position, close float64, _ bool) bool {
				p.stop = max(p.stop, close*(p.direction-0.008))
				return false
			}},
	} {
		var want, got []string
		var p position
		fill := func(i int, direction float64) { want = append(want, fmt.Sprint(i, direction > 0)) }
		for i := 12; i < len(trades); i++ {
			mayOpen := p.direction == 0
			hit := func() bool {
				now := p.direction * price(i)
				return p.direction != 0 && (now <= p.stop || now >= p.target)
			}
			if i%3 == 0 && !hit() { // a stop or a target at the open precedes the script's exit
				last := price(i - 1)
				signal := map[float64]bool{1: last > price(i-4), -1: last < price(i-10)}
				if p.age++; p.direction != 0 && tt.close(&p, last, signal[-p.direction]) {
					fill(i, -p.direction)
					mayOpen, p = signal[-p.direction], position{}
				}
				if mayOpen && signal[1] != signal[-1] {
					if p = (position{1, price(i), 0, math.Inf(-1), math.Inf(1)}); signal[-1] {
						p.direction = -1
					}
					if fill(i, p.direction); tt.open != nil {
						tt.open(&p, last)
					}
				}
			}
			if hit() {
				fill(i, -p.direction)
				p = position{}
			}
		}
		orders := ordersEverywhere(t, head+tt.rules, trades)
		for _, o := range orders {
			if o.ExecutedQuantity.Sign() > 0 {
				got = append(got, fmt.Sprint(int((o.UpdateTime-trades[0].Time)/(minute/3)), o.Side == exchange.Buy))
			}
		}
		if len(want) < 50 || !slices.Equal(got, want) {
			for len(got) > 1 && len(want) > 1 && slices.Equal(got[:2], want[:2]) {
				got, want = got[1:], want[1:]
			}
			t.Errorf("%s: trade numbers, and whether they buy:\n got %.200s\nwant %.200s", tt.rules, fmt.Sprint(got), fmt.Sprint(want))
		}
	}
}

func TestCheckTradesAPerpetualIfTheScriptSellsShort(t *testing.T) {
	for rules, want := range map[string]string{
		"entry, exit = down, not down":                         "BTCUSDT true false",
		"sell_short(down, position.profit > 0.01 or not down)": "BTCUSDT.P true false",
		"sell_short(down, not down, stop = close * 0.95)":      "BTCUSDT.P false true",
	} {
		s := strategy.Script{Name: "x", Source: "timeframe, warmup = 60, 20\ndown = close < ta.sma(close, 20)\n" + rules}
		r, err := check.Run(t.Context(), s, script.OpenLocal)
		if got := fmt.Sprintf("%s %t %t", r.Result.Symbol, r.Result.Cycles > 0, len(r.Findings()) > 0); err != nil || got != want {
			t.Errorf("%s: symbol, trades and warns: %s, want %s; findings %v, error %v", rules, got, want, r.Findings(), err)
		}
	}
}
