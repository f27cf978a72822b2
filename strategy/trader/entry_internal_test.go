package trader

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestStageOfAnEntryFollowsFromItsOrders(t *testing.T) {
	terms := strategy.Terms{Short: true, Leverage: 2}
	opening := func(state strategy.OrderState, executed int64) strategy.Order {
		o := exchange.Order{ClientID: "entry", Side: exchange.Sell, Type: exchange.Market, ExecutedQuantity: decimal.NewFromInt(executed)}
		return strategy.Order{Order: o, Terms: terms, Attempt: 1, SendBy: 5, State: state}
	}
	stop := func(id string, attempt int, state strategy.OrderState) strategy.Order {
		o := exchange.Order{ClientID: id, Side: exchange.Buy, Type: exchange.StopLoss}
		return strategy.Order{Order: o, Terms: terms, Leg: strategy.StopLeg, Attempt: attempt, SendBy: 5, State: state}
	}
	takenBack := opening(strategy.Closed, 1)
	takenBack.ClientID, takenBack.Leg = "forced", strategy.ForcedLeg
	type orders = []strategy.Order
	unanswered := orders{opening(strategy.Unknown, 0), stop("first", 1, strategy.Open)}
	replaced := orders{opening(strategy.Closed, 1), stop("first", 1, strategy.Unknown), stop("second", 2, strategy.Open)}
	for name, c := range map[string]struct {
		entryStop EntryStop
		orders    orders
		notes     entryNotes
		since     exchange.Micros
		stage     entryStage
		stop      string
	}{
		"held back":    {StopFirst, orders{opening(strategy.Pending, 0), stop("first", 1, strategy.Pending)}, entryNotes{held: true}, 0, entryWaiting, "first"},
		"released":     {StopFirst, orders{opening(strategy.Pending, 0), stop("first", 1, strategy.Open)}, entryNotes{}, 0, entrySent, "first"},
		"unanswered":   {StopFirst, unanswered, entryNotes{}, 0, entryUnknown, "first"},
		"stop fired":   {StopFirst, unanswered, entryNotes{firedStop: "first"}, 0, entrySent, "first"},
		"fill booked":  {StopFirst, unanswered, entryNotes{}, 7, entrySent, "first"},
		"latest stop":  {StopFirst, replaced, entryNotes{}, 7, entryDone, "second"},
		"carried stop": {StopAttached, replaced, entryNotes{}, 7, entryUnprotected, "first"},
		"recovered":    {StopAttached, orders{stop("first", 1, strategy.Open), opening(strategy.Closed, 1), takenBack}, entryNotes{}, 7, entryDone, "first"},
		"stop failed":  {StopAttached, orders{opening(strategy.Closed, 1), stop("first", 1, strategy.Void)}, entryNotes{}, 7, entryDone, "first"},
	} {
		e := env{perpetual: true, entryStop: c.entryStop}
		p := position{Position: strategy.Position{Terms: terms, Orders: c.orders, Since: c.since}}
		p.entryNotes = c.notes
		en := e.entryOf(&p)
		if en.order.ClientID != "entry" || en.stop.ClientID != c.stop || en.stage != c.stage {
			t.Errorf("%s: the entry is %s, with the stop %s, in stage %d; want the stop %s and stage %d",
				name, en.order.ClientID, en.stop.ClientID, en.stage, c.stop, c.stage)
		}
		if first := p.FirstEntry(); first != en.order {
			t.Errorf("%s: the first entry is %s", name, first.ClientID)
		}
	}
}
