package trading_test

import (
	"testing"
	"testing/synctest"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

func TestGridWithoutOrdersPublishesItsRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := start(t, nil)
		_ = f.stop()
		f.definition, f.explains = &grid.Definition, true
		settings := strategy.DefaultSettings("grid")
		settings.Status = strategy.On
		settings.Params = strategy.Params{
			"lower": decimal.New(9, -1), "upper": decimal.New(11, -1), "levels": decimal.New(2, 0), "trail_up": decimal.New(1, 0),
		}
		f.run(settings, strategy.BookState{Memory: []byte(`{"range":"0.9 1.1 2 0","moves":3}`)})
		wantRange := func(when string) {
			if got := f.trader.Status().Range.String(); got != "1.2 to 1.4" {
				t.Errorf("%s, the range is %s, want 1.2 to 1.4", when, got)
			}
		}
		wantRange("before the first trade")
		f.trade("0.8")
		wantRange("below the range")
		_ = f.stop()
	})
}
