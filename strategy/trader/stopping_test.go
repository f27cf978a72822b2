package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/trader"
)

const safetyOrderID = "0-0-b1-1"

func (d *driver) setStatus(status strategy.Status) {
	d.set(func(s *strategy.Settings) { s.Status = status })
}

// wantLimit checks the terms of a limit order that was sent.
func (d *driver) wantLimit(id, quantity, price string) {
	d.t.Helper()
	if o := d.orders[id]; !o.Quantity.Equal(amount(quantity)) || !o.Price.Equal(amount(price)) {
		d.t.Fatalf("order %s is for %s at %s, want %s at %s", id, o.Quantity, o.Price, quantity, price)
	}
}

// driveTrailingDeal returns a dca that holds 500 at 1, with a target of 1.0101 from which it trails. Its safety order rests.
func driveTrailingDeal(t *testing.T) *driver {
	b := takeOverDCA(t, true, strategy.Params{"trail": d("0.005")})
	b.trade(1, "1")
	b.want("commit", "send "+safetyOrderID)
	b.accepted(safetyOrderID)
	b.drain()
	return b
}

// stopDeal stops a dca, and confirms the cancellation of its safety order.
func (d *driver) stopDeal() {
	d.setStatus(strategy.Stopping)
	d.drain()
	d.canceled(safetyOrderID, "0")
}

func TestStopLeavesATrailingDealASaleUntilItIsStarted(t *testing.T) {
	b := driveTrailingDeal(t)
	b.set(func(s *strategy.Settings) { s.Params = strategy.Params{"profit_target": d("0.05")} }) // for the next deal
	b.stopDeal()
	b.want("commit", "send "+saleID)
	b.wantLimit(saleID, "500", "1.0101")
	b.accepted(saleID)
	b.want("finish")
	b.setStatus(strategy.Off)
	b.wantSent()

	b.setStatus(strategy.On)
	b.want("cancel " + saleID)
	b.canceled(saleID, "0")
	b.wantSent("0-0-b1-2 505")
	b.trade(2, "1.02")
	if stop := b.Positions()[0].Stop; !stop.Equal(d("1.0149")) {
		t.Errorf("the stop is %s, want that of the trail", stop)
	}
}

func TestStopKeepsTheStopOfAStartedTrail(t *testing.T) {
	b := driveTrailingDeal(t)
	b.trade(2, "1.02")
	b.drain()
	b.canceled(safetyOrderID, "0")
	b.drain()
	b.accepted(stopID)
	b.drain()
	b.setStatus(strategy.Stopping)
	b.trade(3, "1.1")
	actions := b.drain()
	if strings.Contains(actions, "send") || strings.Contains(actions, "cancel") || !strings.Contains(actions, "finish") {
		t.Errorf("actions %q, want only the end of the stop", actions)
	}
	if stop := b.Positions()[0].Stop; !stop.Equal(d("1.0149")) {
		t.Errorf("the stop has moved to %s", stop)
	}
}

func TestUsersStopInProfitIsNoStartedTrail(t *testing.T) {
	b := driveTrailingDeal(t)
	b.trade(2, "1.005")
	if err := b.SetOwnExits(b.now, 0, new(d("1.001")), nil); err != nil {
		t.Fatal(err)
	}
	const usersStopID, usersSaleID = "0-0-s2t-7ps", "0-0-s0-7ps"
	b.drain()
	b.canceled(safetyOrderID, "0")
	b.drain()
	b.accepted(usersStopID)
	b.setStatus(strategy.Stopping)
	b.drain()
	b.canceled(usersStopID, "0")
	b.drain()
	b.wantLimit(usersSaleID, "500", "1.0101")
}

func TestSaleThatFailsDuringAStopFollowsWithoutTheStrategy(t *testing.T) {
	for name, stop := range map[string]func(*driver){
		"the exchange refuses it": func(b *driver) {
			b.stopDeal()
			b.want("commit", "send "+saleID)
			b.SendFailed(b.now, b.id(saleID), exchange.ErrOrderRejected)
		},
		"the symbol is halted": func(b *driver) {
			b.setRules(func(s *exchange.Symbol) { s.Status = exchange.StatusCancelOnly })
			b.stopDeal()
		},
	} {
		b := driveTrailingDeal(t)
		stop(b)
		if actions := b.drain(); !strings.HasSuffix(actions, "commit, finish") {
			t.Errorf("%s: actions %q, want the end of the stop", name, actions)
		}
		next := driveSymbol(t, "XRPUSDT", &dca.Definition, b.step().BookState, func(c *trader.LiveConfig) {
			c.Positions = []*strategy.Position{b.Positions()[0].Clone()}
			c.Settings.Status = strategy.Off
		})
		next.trade(2, "1")
		next.wantLimit(strings.TrimPrefix(next.drain(), "commit, send "), "500", "1.0101")
	}
}

func TestNewOwnerCompletesAStopOnceItHasAPrice(t *testing.T) {
	b := takeOverDCA(t, true, strategy.Params{"trail": d("0.005"), "rsi_below": d("30")})
	b.setStatus(strategy.Stopping)
	b.want()
	b.SetPrice(b.now, b.now, exchange.MustParseUnits("1"))
	b.want("commit", "send "+saleID)

	halted := takeOverDCA(t, true, strategy.Params{"trail": d("0.005")})
	halted.setRules(func(s *exchange.Symbol) { s.Status = exchange.StatusDelisted })
	halted.setStatus(strategy.Stopping)
	halted.want("finish")
}

func TestStopDuringAnAdditionLeavesASaleForAllContracts(t *testing.T) {
	b := driveSymbol(t, "XRPUSDT.P", &dca.Definition, strategy.BookState{}, stopFirst)
	b.set(func(s *strategy.Settings) { s.Params = strategy.Params{"safety_orders": d("1")} })
	b.BillsRead(b.now, b.now-exchange.Minute)
	b.trade(1, "1")
	b.drain()
	b.accepted(stopID)
	b.drain()
	b.executes(entryID, "1")
	b.drain()
	b.accepted(saleID)
	b.trade(2, "0.95")
	b.drain()
	b.accepted(additionStopID)
	b.want("send " + additionID)

	b.setStatus(strategy.Stopping)
	b.drain()
	b.executes(additionID, "0.95")
	b.want("commit", "cancel "+saleID, "send "+wholeStopID)
	b.accepted(wholeStopID)
	b.drain()
	b.canceled(stopID, "0")
	b.canceled(additionStopID, "0")
	b.canceled(saleID, "0")
	b.want("commit", "send 0-0-s0-2")
	b.wantLimit("0-0-s0-2", "1026.3", "0.9842") // 500 at 1 and 526.3 at 0.95 have an average of 0.97436
	b.accepted("0-0-s0-2")
	b.want("finish")
}

func TestGridForgetsItsMovesOnceItIsStoppedWithoutLots(t *testing.T) {
	const moved = `{"range":"0.9 1.1 2 0","moves":3}` // 1.2 to 1.4
	start := func(status strategy.Status, positions ...*strategy.Position) *driver {
		return driveSymbol(t, "XRPUSDT", &grid.Definition, strategy.BookState{Memory: []byte(moved), NextNumber: 1}, func(c *trader.LiveConfig) {
			c.Settings.Params = strategy.Params{"lower": d("0.9"), "upper": d("1.1"), "levels": d("2"), "trail_up": d("1")}
			c.Settings.Status, c.Positions = status, positions
		})
	}
	for _, status := range []strategy.Status{strategy.Stopping, strategy.Shutdown} {
		b := start(strategy.On)
		b.trade(1, "1")
		b.want() // a running grid keeps its range, which is above the price
		b.setStatus(status)
		b.want("commit", "finish")
		if memory := b.step().Memory; memory != nil {
			t.Errorf("after the status %s, the log has the memory %s", status, memory)
		}
		b.setStatus(strategy.On)
		b.drain()
		b.wantLimit("1-0-b0-1", "555.5", "0.9")
	}

	b := start(strategy.Off, &strategy.Position{Symbol: "XRPUSDT", Bought: d("400"), Cost: d("480"), Held: d("400"), Since: movingStart})
	b.trade(1, "1")
	if memory := b.step().Memory; string(memory) != moved {
		t.Errorf("a stopped grid with a lot has the memory %s", memory)
	}
}
