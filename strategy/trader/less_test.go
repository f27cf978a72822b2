package trader_test

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/trader"
)

// driveMember returns a portfolio's book with leverage 5, whose task is to open 500 at 1.
func driveMember(t *testing.T, options ...func(*trader.LiveConfig)) *driver {
	d := driveSymbol(t, "XRPUSDT.P", &portfolio.Definition, strategy.BookState{}, options...)
	d.set(func(s *strategy.Settings) { s.Leverage = 5 })
	d.BillsRead(d.now, d.now-exchange.Minute)
	d.trade(1, "1")
	d.set(func(s *strategy.Settings) {
		s.Task = strategy.Task{Number: 1, Side: exchange.Buy, Cash: amount("-100")}
	})
	return d
}

func TestLessWithdrawsAnUnsentEntry(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*strategy.Settings)
		sends  bool
	}{
		"higher leverage": {func(s *strategy.Settings) { s.Leverage = 10 }, true},
		"lower leverage":  {func(s *strategy.Settings) { s.Leverage = 2 }, false},
		"ended task":      {func(s *strategy.Settings) { s.Task = strategy.Task{Number: 2} }, false},
	} {
		d := driveMember(t, stopFirst)
		d.want("commit", "send "+stopID)
		d.set(tt.change)
		d.accepted(stopID)
		if got := d.drain(); strings.Contains(got, "send "+entryID) != tt.sends || strings.Contains(got, "cancel "+stopID) == tt.sends {
			t.Errorf("%s: actions %q, want the entry to be sent: %t", name, got, tt.sends)
		}
	}
}

func TestWithdrawnEntryIsMadeAnewWithTheLowerLeverage(t *testing.T) {
	d := driveFirstStop(t)
	d.set(func(s *strategy.Settings) { s.Leverage = 2 })
	d.accepted(stopID)
	d.want("commit", "cancel "+stopID)
	d.canceled(stopID, "0")
	d.want("commit", "send 1-0-s2t-1")
	d.wantExit("1-0-s2t-1", exchange.Sell, "200", "0.75")
}

// The backup lacks the position. Its stop at 0.95 is inherited from one that was opened at a higher price.
func TestResizeKeepsTheStopThatARecoveryHasFound(t *testing.T) {
	d := driveSymbol(t, "XRPUSDT.P", &portfolio.Definition, strategy.BookState{})
	d.set(func(s *strategy.Settings) { s.Leverage = 5 })
	d.trade(1, "1")
	d.drain()
	id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT.P", d.Settings().Book), Side: exchange.Buy, Attempt: 1}
	entry := exchange.OrderRequest{Symbol: "XRPUSDT.P", ClientID: id.String(), Side: exchange.Buy, Type: exchange.Market, Quantity: amount("500")}
	id.Side, id.Leg = exchange.Sell, strategy.StopLeg
	stop := exchange.Order{Symbol: "XRPUSDT.P", ClientID: id.String(), Side: exchange.Sell, Type: exchange.StopLoss, Status: exchange.New,
		OriginalQuantity: amount("500"), StopPrice: amount("0.95")}
	d.orders[stopID] = exchange.OrderRequest{Symbol: stop.Symbol, ClientID: stop.ClientID, Side: stop.Side, Type: stop.Type,
		Quantity: stop.OriginalQuantity, StopPrice: stop.StopPrice}
	d.Recover(d.now, []exchange.OrderUpdate{d.execution(entry, "1"), {Order: stop}})
	d.task(exchange.Sell, "0")
	d.want("commit", "send 0-0-s0-1")
	d.executes("0-0-s0-1", "1")
	d.drain()
	d.canceled(stopID, "0")
	d.drain()
	d.set(func(s *strategy.Settings) {
		s.Task = strategy.Task{Number: 2, Side: exchange.Buy, Reopens: true, Cash: amount("-80")}
	})
	d.want("commit", "send 1-0-b0-1")
	d.executes("1-0-b0-1", "1")
	d.want("commit", "send 1-0-s2t-1")
	d.wantExit("1-0-s2t-1", exchange.Sell, "400", "0.95")
}

func TestCutEntryWaitsBelowTheMinimumOfTheExchange(t *testing.T) {
	for room, sends := range map[string]bool{"30": false, "60": true} { // with leverage 5, contracts for 150 or 300
		d := driveMember(t, func(c *trader.LiveConfig) { c.Market.Symbol.Filters.MinNotional = amount("200") })
		d.want("commit", "send "+entryID)
		d.SendFailed(d.now, d.id(entryID), exchange.ErrInsufficientBalance)
		d.drain()
		d.SetRooms(d.now, d.now, accountWith(room))
		actions := d.drain()
		if strings.Contains(actions, "send") != sends || errors.Is(firstBlocker(d), exchange.ErrInsufficientBalance) == sends {
			t.Errorf("with %s free: actions %q and the problem %q, want an entry: %t", room, actions, d.Blockers(), sends)
		}
	}
}

func firstBlocker(d *driver) error {
	if blockers := d.Blockers(); len(blockers) > 0 {
		return blockers[0].Err
	}
	return nil
}
