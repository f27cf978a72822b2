package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// An exit by price is committed at once, because the price may have recovered when the next owner looks.
func TestOnlyAnExitByAgeWaitsForTheStepOfItsSale(t *testing.T) {
	for want, cause := range map[string]func(*driver){
		"cancel 0-0-s2u-1":         func(d *driver) { d.TimerFired(d.now + exchange.Hour) },
		"commit, cancel 0-0-s2u-1": func(d *driver) { d.halt(strategy.HaltSell) },
	} {
		d := driveDefinition(t, bracketed("1", "0", "0", "0"), strategy.BookState{})
		d.set(func(s *strategy.Settings) {
			s.Exits = strategy.Exits{TakeProfit: amount("0.1"), MaxAge: strategy.Minute}
		})
		d.trade(1, "1")
		d.drain()
		d.filled("0-0-b0-1")
		d.drain()
		d.accepted("0-0-s2u-1")
		cause(d)
		if got := d.drain(); got != want {
			t.Errorf("actions %q, want %q", got, want)
		}
		d.canceled("0-0-s2u-1", "0")
		if p := d.step().Positions[0]; p.Exit == "" || p.Last(exchange.Sell, strategy.ExitLeg) == nil {
			t.Errorf("the next step lacks the exit or its sale: %+v", p)
		}
	}
}
