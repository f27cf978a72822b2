package trader_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// delivery is the outcome of a request that places an order.
type delivery string

const (
	deliveredOnTime delivery = "delivered"
	deliveredLate   delivery = "late"
	lostInTransit   delivery = "lost"
)

// exposure holds the seconds that positions spend without a stop order, by cause. Each position is weighted by the affected fraction
// of its coins. Coins are unprotected if they have no stop order, and no node would sell them at the stop either.
type exposure map[string]float64

// measureExposure adds to sums ten times a second. tried caches the results of tryStop.
func (w *world) measureExposure(sums exposure, tried map[string]decimal.Decimal) {
	j, price := w.journal, decimal.New(w.price, -4)
	for number, held := range j.held {
		p, bare := w.positions[number], held
		if p == nil || p.End != 0 {
			continue
		}
		for _, o := range p.Orders {
			bare = bare.Sub(j.stops[o.ClientID].Quantity)
		}
		if !w.symbol.Sellable(bare, price) {
			continue
		}
		add := func(quantity decimal.Decimal, groups ...string) {
			for _, group := range groups {
				sums[group] += quantity.Div(held).InexactFloat64() / 10
			}
		}
		unanswered := w.unansweredOrder(p)
		if add(bare, "without a stop order"); unanswered != nil {
			add(bare, "without a stop order, beside an unanswered order")
		}
		switch bare = decimal.Min(bare, held.Sub(w.soldAtStop(number, tried))); {
		case !w.symbol.Sellable(bare, price):
		case unanswered != nil:
			const beside = "unprotected, beside an unanswered order"
			kind, others, outcome := w.kindOf(unanswered), w.otherCoins(number), cmp.Or(j.sent[unanswered.ClientID], "not sent")
			add(bare, "unprotected", beside, beside+", account: "+others, beside+", order: "+kind, fmt.Sprint(beside, ", request: ", outcome))
		case w.owner == nil:
			add(bare, "unprotected", "unprotected, while no node trades")
		default:
			add(bare, "unprotected", "unprotected, during other requests")
		}
	}
	w.after(second/10, func() { w.measureExposure(sums, tried) })
}

// unansweredOrder returns an order that the exchange lacks in the minute after its deadline, preferably the latest sale, or nil.
func (w *world) unansweredOrder(p *strategy.Position) (found *strategy.Order) {
	for i := range p.Orders {
		o := &p.Orders[i]
		lacking := !w.journal.accepted[o.ClientID] && o.State != strategy.Void && w.now > o.SendBy && w.now < o.SendBy+exchange.Minute
		if lacking && (found == nil || o.Side == exchange.Sell && (o.Pair == "" || o.Type.HasPrice())) {
			found = o
		}
	}
	return found
}

func (w *world) kindOf(o *strategy.Order) string {
	id, _ := trader.ParseOrderID(o.ClientID)
	switch {
	case o.Side == exchange.Buy:
		return "purchase"
	case o.Type == exchange.Market:
		return "market sale"
	}
	kind := "limit sale"
	if o.Pair != "" {
		kind = "OCO"
	} else if o.Type.HasStopPrice() {
		kind = "stop"
	}
	if id.Attempt > 1 {
		return "later " + kind
	}
	return "first " + kind
}

// otherCoins describes the coins that a second sale of a position could sell.
func (w *world) otherCoins(number int64) string {
	if !w.own["XRP"].IsZero() {
		return "the user's coins"
	}
	for other, held := range w.journal.held {
		if p := w.positions[other]; other != number && p != nil && p.End == 0 && held.IsPositive() {
			return "other positions"
		}
	}
	return "no other coins"
}

// soldAtStop returns how much of a position would be sold if the price fell below its stop now.
func (w *world) soldAtStop(number int64, tried map[string]decimal.Decimal) decimal.Decimal {
	if w.owner == nil {
		return decimal.Zero
	}
	at := slices.IndexFunc(w.owner.Positions(), func(p *strategy.Position) bool { return p.Number == number })
	if at < 0 {
		return decimal.Zero
	}
	p := w.owner.Positions()[at]
	key := p.Held.String() + string(p.Exit)
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Live() {
			key += o.ClientID + string(o.State) + strconv.FormatBool(o.Sole) + strconv.FormatBool(w.journal.stops[o.ClientID].Quantity.IsZero())
		}
	}
	if _, ok := tried[key]; !ok {
		tried[key] = w.tryStop(p.Clone())
	}
	return tried[key]
}

// tryStop passes a price below the stop to a book that has only p, and returns what the book and its stop orders sell. Cancellations
// succeed at once, and queries get no answer.
func (w *world) tryStop(p *strategy.Position) (sold decimal.Decimal) {
	kept := make(map[string]strategy.Order) // not cancelled
	for _, o := range p.Orders {
		kept[o.ClientID] = o
	}
	b := newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: w.definition,
			Settings:   w.settings,
			Market:     w.owner.Market(),
			Prefix:     trader.Prefix("abcde", w.generation, w.symbol.Name, w.settings.Book),
		},
		Positions:     []*strategy.Position{p},
		State:         strategy.BookState{NextNumber: p.Number + 1},
		CancelReplace: w.cancelReplace,
	})
	if err := b.Start(w.now); err != nil {
		w.fail("start: %v", err)
	}
	b.Trade(w.now, exchange.Trade{ID: 1, Time: w.now, Price: exchange.MustParseUnits("0.34")}) // the market stays above 0.35
	for actions := slices.Clone(b.Actions()); len(actions) > 0; actions = slices.Clone(b.Actions()) {
		for _, a := range actions {
			if a.Kind == trader.Commit {
				b.Changed()
				b.Committed(w.now)
			}
			if a.Kind == trader.Send && a.Order.Side == exchange.Sell && a.Order.Type == exchange.Market {
				sold = sold.Add(a.Order.Quantity)
			}
			if a.Kind != trader.Cancel && a.Kind != trader.Send {
				continue
			}
			for _, id := range []string{a.Ref.ClientID, kept[a.Ref.ClientID].Pair} {
				if o, ok := kept[id]; ok {
					delete(kept, id)
					o.Status, o.UpdateTime = exchange.Canceled, w.now
					b.Update(w.now, &exchange.OrderUpdate{Order: o.Order})
				}
			}
		}
	}
	for id := range kept {
		sold = sold.Add(w.journal.stops[id].Quantity)
	}
	return sold
}
