package trader_test

import (
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// failSends fails all orders with an error until the book rests, and returns their number. No time passes, and cancellations succeed.
func (d *driver) failSends(err error) (sent int) {
	for actions := d.take(); len(actions) > 0 && sent < 100; actions = d.take() {
		for _, action := range actions {
			switch kind, id, _ := strings.Cut(action, " "); kind {
			case "send":
				sent++
				d.SendFailed(d.now, d.id(id), err)
			case "cancel":
				d.canceled(id, "0")
			}
		}
	}
	return sent
}

// An immediate retry would fill the log, could get the address banned, and would keep a trader from ending.
func TestFailedOrdersAreRetriedOnlyAfterADelay(t *testing.T) {
	spot := func(cancelReplace bool) func(*testing.T) *driver {
		return func(t *testing.T) *driver {
			d := drivePortfolio(t, cancelReplace)
			d.accepted(stopID)
			return d
		}
	}
	books := map[string]func(*testing.T) *driver{"spot": spot(false), "spot with cancel-replace": spot(true), "perpetual": func(t *testing.T) *driver {
		return driveShort(t, strategy.TargetOrder{}, strategy.Exits{StopLoss: amount("0.08")})
	}}
	commands := map[string]func(*driver){
		"tighter stop": func(d *driver) { d.set(func(s *strategy.Settings) { s.StopLoss = s.StopLoss.Mul(amount("0.5")) }) },
		"looser stop":  func(d *driver) { d.set(func(s *strategy.Settings) { s.StopLoss = s.StopLoss.Mul(amount("1.1")) }) },
		"take-profit": func(d *driver) {
			d.set(func(s *strategy.Settings) { s.TakeProfit, s.StopLoss = amount("0.1"), amount("0.05") })
		},
		"close": func(d *driver) {
			if err := d.ClosePosition(d.now, 0); err != nil {
				d.t.Fatal(err)
			}
		},
	}
	failures := []error{exchange.ErrRateLimited, exchange.ErrUnauthorized, exchange.ErrUnavailable, exchange.ErrStaleTimestamp, exchange.ErrOrderRejected}
	for book, start := range books {
		for command, give := range commands {
			t.Run(book+", "+command, func(t *testing.T) {
				for _, err := range failures {
					d := start(t)
					give(d)
					first := d.failSends(err)
					d.wait(exchange.Minute)
					if later := d.failSends(err); first == 0 || first > 3 || later == 0 || later > 3 {
						t.Errorf("%v: it sends %d orders at once and %d a minute later, want 1 to 3 each time", err, first, later)
					}
				}
			})
		}
	}
}

// In a crash, the limit on orders can keep an exit back many times. The usual pause would grow to 32 seconds.
func TestExitIsRetriedAsSoonAsTheRateLimitHasRoom(t *testing.T) {
	var delay time.Duration
	b := driveManual(t, func(c *trader.LiveConfig) { c.OrderDelay = func() time.Duration { return delay } })
	if err := b.ClosePosition(b.now, 0); err != nil {
		t.Fatal(err)
	}
	delay = time.Hour
	for range 6 {
		b.failSends(exchange.ErrRateLimited)
		b.wait(exchange.Minute)
	}
	for _, c := range []struct {
		delay time.Duration
		err   error
		pause exchange.Micros
	}{
		{time.Hour, exchange.ErrRateLimited, 32 * second},
		{3 * time.Second, exchange.ErrRateLimited, 3 * second},
		{time.Millisecond, exchange.ErrRateLimited, second},
		{0, exchange.ErrRateLimited, 32 * second}, // the client does not know when
		{3 * time.Second, exchange.ErrUnavailable, 32 * second},
	} {
		delay = c.delay
		if b.failSends(c.err) == 0 {
			t.Fatalf("%+v: the former pause has not ended", c)
		}
		b.wait(c.pause - 1)
		if b.failSends(c.err) > 0 {
			t.Fatalf("%+v: the sale is retried earlier", c)
		}
		b.wait(1)
	}
}

// The delay of a failed exit is its only timer, and trades are skipped meanwhile.
func TestFailedExitIsRepeatedWhateverEndsItsDelay(t *testing.T) {
	const later = 10 * second
	endings := map[string]func(*driver){
		"new share of the basket": func(d *driver) { d.set(func(s *strategy.Settings) { s.Budget = s.Budget.Sub(amount("10")) }) },
		"decision before the timer": func(d *driver) {
			d.now += later
			d.SetCoins(d.now, false)
		},
		"silent stream": func(d *driver) {
			d.now += later
			d.Quote(d.now, d.now, exchange.MustParseUnits("1"))
			d.Silence(d.now, d.now)
		},
	}
	for name, endDelay := range endings {
		t.Run(name, func(t *testing.T) {
			d := driveInBasket(t, func(in *strategy.Input) []strategy.TargetOrder {
				return []strategy.TargetOrder{{Side: exchange.Buy, Spend: amount("100")}}
			})
			d.trade(1, "1")
			d.want("commit", "send "+entryID)
			d.executes(entryID, "1")
			if err := d.ClosePosition(d.now, 0); err != nil {
				t.Fatal(err)
			}
			if sent := d.failSends(exchange.ErrRateLimited); sent != 1 {
				t.Fatalf("it sends %d orders, want the exit", sent)
			}
			endDelay(d)
			if sent := d.failSends(exchange.ErrRateLimited); sent != 1 {
				t.Errorf("it sends %d orders after the delay has ended, want the exit", sent)
			}
		})
	}
}
