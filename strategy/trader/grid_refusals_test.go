package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestRestingSaleKeptThePositionsStopAway(t *testing.T) {
	eachLadder(t, allLadders, func(l *ladder) {
		l.adds("0.99")
		l.runs(5 * second)
		l.refuses = func(r exchange.OrderRequest) bool {
			return r.Type == exchange.StopLoss && len(l.resting(exchange.Limit)) > 0
		}
		stop := l.resting(exchange.StopLoss)[0]
		l.remove(stop)
		l.canceled(stop, "0")
		l.runs(5 * second)
		l.wantOneStop()
		if len(l.resting(exchange.Limit)) != 1 {
			l.t.Errorf("the sale has not returned (%s)", l.Blockers())
		}
	})
}

func TestOldBillThatWaitsKeptAStopInTheWayOfAnExit(t *testing.T) {
	eachLadder(t, allLadders, func(l *ladder) {
		old := exchange.Bill{ID: 70, Time: l.now - second, Manual: true, Fill: &exchange.Fill{}}
		l.adds("0.99")
		l.runs(5 * second)
		l.postponed = []exchange.Bill{old}
		l.refuses = func(r exchange.OrderRequest) bool {
			return r.Type == exchange.Market && len(l.resting(exchange.StopLoss)) > 0
		}
		l.halt(strategy.HaltSell)
		l.runs(10 * second)
		if !l.size.IsZero() {
			l.t.Errorf("the account holds %s (%s)", l.size, l.Blockers())
		}
	})
}

func TestLateBillOfALiquidationEndedARestartedGrid(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		l.runs(5 * second)
		fill := exchange.Fill{TradeID: 70, Side: l.terms.Mirror(exchange.Sell), Price: l.mirror("0.5"), Quantity: l.size, Time: l.now}
		l.size = decimal.Zero
		l.refuses = func(r exchange.OrderRequest) bool { return r.ReduceOnly }
		l.postponed = []exchange.Bill{{ID: 70, Time: fill.Time, Liquidation: true, Fill: &fill}}
		l.moves("0.5")
		l.runs(10 * second)
		l.moves("0.99")
		if got := l.Settings().Reason; got != strategy.EndedAtStop {
			l.t.Fatalf("the reason is %q, want an end", got)
		}
		l.set(func(s *strategy.Settings) { s.Status, s.Reason = strategy.On, "" })
		l.readsBills(&l.postponed[0])
		if s := l.Settings(); s.Status != strategy.On {
			l.t.Errorf("the status is %s: %s", s.Status, s.Reason)
		}
	})
}
