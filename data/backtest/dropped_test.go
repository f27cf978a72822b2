package backtest_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

func TestNotedPurchaseAfterASaleVanishedSilently(t *testing.T) {
	// The script holds lot 0 at low prices and lot 1 at high ones. It buys in the decision that follows its sale.
	const source = `
timeframe, warmup = "1m", 2
def decide(m):
    wanted = 1 if m.close[-1] > 0.55 else 0
    sales = [sell(lot = n) for n in m.lots if n == 1 - wanted]
    if sales:
        return sales
    if %s:
        m.memory["bought"] = %s
        return buy(spend = 40, lot = wanted)
    return buy(spend = 10, price = 0.3, lot = 7)  # another purchase does not replace it
`
	var trades []exchange.Trade
	for i := range int64(40) {
		price := exchange.Units(5e7 + i/20*1e7)
		at := exchange.Micros(1_599_999_000+i*20) * exchange.Second
		trades = append(trades, exchange.Trade{ID: i + 1, Time: at, Price: price, Quantity: 1e13})
	}
	for name, test := range map[string]struct {
		condition, note string
		purchases       int
		warns           bool
	}{
		"it relies on its memory":        {`m.memory.get("bought") != wanted`, "wanted", 1, true},
		"it asks again":                  {"not m.held", "wanted", 2, false},
		"it asks at the next candle":     {`not m.held and m.memory.get("bought") != m.time`, "m.time", 2, false},
		"its signal ends":                {"not m.held and (not wanted or m.close[-2] < 0.55)", "m.time", 1, false},
		"its memory has stayed the same": {"not m.held and (not wanted or m.close[-2] < 0.55)", "True", 1, false},
	} {
		definition, err := script.Local(t.Context(), strategy.Script{Name: "switch", Source: fmt.Sprintf(source, test.condition, test.note)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		c, purchases := withStrategy(config(t, "XRPUSDT", "100"), definition), 0
		c.Fill = func(f exchange.Fill) error {
			if f.Side == exchange.Buy {
				purchases++
			}
			return nil
		}
		result, err := backtest.Run(t.Context(), c, backtest.Memory(trades))
		if err != nil {
			t.Fatal(err)
		}
		if warns := strings.Contains(result.WarningText(), "lost 1 purchase"); purchases != test.purchases || warns != test.warns {
			t.Errorf("%s: %d purchases and the warning %q, want %+v", name, purchases, result.WarningText(), test)
		}
	}
}
