package trader

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// A script's market purchase is dropped in the candle of a sale. If the script has noted it in its memory, it may never ask again.
// The book only reports that. Taking back the memory, or making the purchase later, would change the orders of other scripts.

var errAfterSale = errors.New("a script cannot buy at the market in the candle of a sale, and this one has changed its memory " +
	"and not asked again at the next candle: let its purchases depend on 'm.held' or 'm.lots' instead of 'm.memory'")

// droppedPurchase is one of strategy.Plan.Dropped, until the next candle shows whether it is lost.
type droppedPurchase struct {
	purchase *strategy.TargetOrder // nil: there is none
	candle   exchange.Micros       // when the latest candle of that decision closed
}

// noteDropped is called with a plan whose changes to the memory stand.
func (b *Book) noteDropped(plan *strategy.Plan) {
	if at := slices.IndexFunc(plan.Dropped, b.lacksOrder); at >= 0 {
		b.dropped = droppedPurchase{purchase: new(plan.Dropped[at]), candle: b.in.Candles[0].Time}
	}
}

// reviewDropped reports the dropped purchase if the first plan of a later candle lacks it.
func (b *Book) reviewDropped(plan *strategy.Plan) {
	purchase, candle := b.dropped.purchase, b.in.Candles[0].Time
	isSame := func(t strategy.TargetOrder) bool { return buys(t) && t.Lot == purchase.Lot && t.Leg == purchase.Leg }
	switch {
	case slices.ContainsFunc(plan.Orders, isSame):
		b.dropped = droppedPurchase{}
	case candle > b.dropped.candle:
		b.dropped = droppedPurchase{}
		b.executor.shortfalls.miss(errAfterSale, b.now, purchase)
		if b.executor.OnDropped != nil {
			b.executor.OnDropped()
		}
	}
}
