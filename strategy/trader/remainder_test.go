package trader_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

func TestTakeProfitWithARemainderIsPlacedOnce(t *testing.T) {
	d := driveState(t, buyLots(1), strategy.BookState{Remainder: amount("1"), RemainderCost: amount("0.1")})
	settings := d.Settings()
	settings.TakeProfit = amount("0.5")
	d.Configure(d.now, settings, d.Market())
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit", "send 0-0-s2u-1")
	r := d.orders["0-0-s2u-1"]
	if !r.Quantity.Equal(amount("112.1")) {
		t.Errorf("the take-profit sells %s, want 111.1 and the remainder of 1", r.Quantity)
	}
	d.accepted("0-0-s2u-1")
	d.trade(2, "0.95")
	d.want()
}

// The remainder has cost 1 a coin, and each price is seen by another owner, which has only the stored state.
func TestRemainderHasATrailingStop(t *testing.T) {
	for _, tt := range []struct {
		name, from, stopLoss string
		prices               []string // only the last one may sell
		want                 strategy.ExitReason
	}{
		{"before its start", "0.05", "0", []string{"1.04", "0.5"}, ""},
		{"after its start", "0.05", "0", []string{"1.05", "1.02", "1.01"}, strategy.ExitTrailingStop},
		{"after a rise", "0.05", "0", []string{"1.05", "1.5", "1.46", "1.45"}, strategy.ExitTrailingStop},
		{"without a start", "0", "0", []string{"1.5", "1.46", "1.45"}, strategy.ExitTrailingStop},
		{"above a stop-loss", "0.05", "0.1", []string{"1.5", "1.45"}, strategy.ExitTrailingStop},
		{"at a stop-loss", "0.05", "0.1", []string{"1.04", "0.9"}, strategy.ExitStopLoss},
	} {
		t.Run(tt.name, func(t *testing.T) {
			state, got := strategy.BookState{Remainder: amount("60"), RemainderCost: amount("60")}, strategy.ExitReason("")
			for _, price := range tt.prices {
				if got != "" {
					t.Fatalf("sold before the price %s", price)
				}
				d := driveSymbol(t, "XRPUSDT", &strategy.Definition{}, state, func(c *trader.LiveConfig) {
					c.Settings.Status = strategy.Off
					c.Settings.Exits = strategy.Exits{TrailingStop: amount("0.03"), TrailingFrom: amount(tt.from), StopLoss: amount(tt.stopLoss)}
				})
				d.trade(1, decimal.Max(amount("1"), state.RemainderHigh).String())
				d.trade(2, price)
				if slices.ContainsFunc(d.Actions(), func(a trader.Action) bool { return a.Kind == trader.Commit }) {
					step, err := d.Step()
					if err != nil {
						t.Fatal(err)
					}
					if state = step.BookState; len(step.Positions) > 0 {
						got = step.Positions[0].Exit
					}
				}
			}
			if got != tt.want || got != "" && !state.RemainderHigh.IsZero() {
				t.Errorf("exit %q and a high of %s left, want the exit %q", got, state.RemainderHigh, tt.want)
			}
		})
	}
}

// Each sale leaves less than a step, and two such leftovers would reach the minimum.
func TestLeftoversOfSimultaneousExitsAreSoldInOneOrder(t *testing.T) {
	for name, exit := range map[string]func(*driver){
		"stop": func(d *driver) {
			d.set(trailing)
			d.trade(2, "0.9")
		},
		"maximum age": func(d *driver) {
			d.set(func(s *strategy.Settings) { s.MaxAge = strategy.Duration(time.Minute) })
			d.wait(2 * exchange.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := drive(t, func(in *strategy.Input) (plan []strategy.TargetOrder) {
				for lot := 0; lot < 6 && len(in.Positions) == 0 && in.Price.Equal(amount("1.01")); lot++ {
					plan = append(plan, strategy.TargetOrder{Lot: lot, Side: exchange.Buy, Price: amount("1"), Quantity: amount("29")})
				}
				return plan
			})
			d.trade(0, "1.01")
			d.drain()
			for id := range d.orders {
				d.filled(id)
			}
			d.trade(1, "1")
			d.setRules(func(s *exchange.Symbol) { s.Filters.StepSize = amount("10") })
			exit(d)
			if sold, _ := d.sellAll("0"); fmt.Sprint(sold) != "[20 20 20 20 20 20 50]" || !d.Remainder().Equal(amount("4")) {
				t.Errorf("sold %v with %s left, want 20 of each lot, and then 50 of the 54 that are left", sold, d.Remainder())
			}
		})
	}
}
