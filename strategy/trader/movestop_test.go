package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Exit orders wait for further fills of a live buy order. A stop that the user has changed must not sell at its former price meanwhile.
func TestChangedStopDoesNotWaitForFurtherFills(t *testing.T) {
	d := drive(t, func(*strategy.Input) []strategy.TargetOrder {
		return []strategy.TargetOrder{
			{Side: exchange.Buy, Price: amount("1"), Quantity: amount("100")},
			{Leg: 1, Side: exchange.Buy, Price: amount("1"), Quantity: amount("100")},
		}
	})
	d.set(func(s *strategy.Settings) { s.StopLoss = amount("0.05") })
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1", "send 0-0-b1-1")
	d.accepted("0-0-b1-1")
	d.filled("0-0-b0-1")
	d.want("commit")
	d.wait(10 * second)
	d.want("commit", "send 0-0-s2t-1")
	d.accepted("0-0-s2t-1")

	buy := d.orders["0-0-b1-1"]
	d.Update(d.now, &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: buy.Symbol, ID: 1, ClientID: buy.ClientID, ListID: exchange.NoList, Side: buy.Side, Type: buy.Type,
			Status: exchange.PartiallyFilled, Price: buy.Price, OriginalQuantity: buy.Quantity,
			ExecutedQuantity: amount("10"), QuoteQuantity: amount("10"), UpdateTime: d.now,
		},
		Fills: []exchange.Fill{{TradeID: 2, Side: buy.Side, Price: buy.Price, Quantity: amount("10"), Time: d.now}},
	})
	d.want() // the stop does not grow yet

	d.set(func(s *strategy.Settings) { s.StopLoss = amount("0.08") })
	d.want("cancel 0-0-s2t-1")
	d.canceled("0-0-s2t-1", "0")
	d.want("commit", "send 0-0-s2t-2")
	if got := d.orders["0-0-s2t-2"].StopPrice.String(); got != "0.92" {
		t.Errorf("the new stop is at %s, want 0.92", got)
	}
}

func TestStopThatCannotBeCancelledIsReportedAfterTenSeconds(t *testing.T) {
	h := driveProtected(t)
	h.setExits(strategy.Exits{StopLoss: amount("0.02")})
	h.want("cancel 0-0-s2t-1")
	h.CancelFailed(h.now, h.id("0-0-s2t-1"), exchange.ErrUnavailable)
	h.wantBlockers()

	h.wait(10 * second)
	h.want("cancel 0-0-s2t-1")
	h.CancelFailed(h.now, h.id("0-0-s2t-1"), exchange.ErrUnavailable)
	h.wantBlockers(exchange.ErrUnavailable)

	h.wait(10 * second)
	h.want("cancel 0-0-s2t-1")
	h.canceled("0-0-s2t-1", "0")
	h.wantStop("0-0-s2t-2", "0.98")
	h.wantBlockers()
}
