package trader_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/trader"
)

// pyramid is swing with an addition every five seconds, at any price. Every second pair of positions has a limit sale.
var pyramid = strategy.Definition{
	Name: "pyramid", Perpetuals: true,
	New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return piling{}, nil },
}

type piling struct{}

func (piling) Decide(in *strategy.Input) (strategy.Plan, error) {
	plan, err := swinging{}.Decide(in)
	p := in.Position(0)
	if p == nil || len(plan.Orders) > 0 {
		return plan, err
	}
	for leg := 1; leg <= min(4, int((in.Time-p.Since)/(5*second))); leg++ {
		plan.Orders = append(plan.Orders, strategy.TargetOrder{Side: exchange.Buy, Leg: leg, Short: p.Short, Spend: d("20")})
	}
	if p.Number%4 < 2 {
		price := p.HeldPrice().Add(p.Signed(d("0.003")))
		plan.Orders = append(plan.Orders, strategy.TargetOrder{Side: exchange.Sell, Short: p.Short, Price: price})
	}
	return plan, err
}

// additions is the part of a perpetual's history that only strategies with additions have.
type additions struct {
	stops      map[string]sim.JournalEntry // the placement of each, by client order id
	spare      map[string]bool             // the stops that the position has not needed, since others have covered it
	liquidated decimal.Decimal
	filledLegs map[string]string // the entry that has filled each
	wasCovered bool              // before the latest entry of the journal
	covered    exchange.Micros   // like contracts.safe, for each contract
	notPassed  exchange.Micros   // when no stop had last failed to close the position at the present price
	failedStop decimal.Decimal   // the price of the open position's latest stop that was triggered in vain

	added, limitSales, failedStops int
}

// uncovered returns the contracts for which the exchange has no stop.
func (c *contracts) uncovered() decimal.Decimal {
	rest := c.size.Abs()
	for _, id := range c.stops {
		rest = rest.Sub(c.additions.stops[id].Quantity)
	}
	return rest
}

// noteCancellation is called when the owner asks for one. The exchange can end another stop while that request is on its way.
func (c *contracts) noteCancellation(id string) {
	if a := c.additions; a != nil && !c.uncovered().Add(a.stops[id].Quantity).IsPositive() {
		a.spare[id] = true
	}
}

// judgeAdditions follows judgeContracts.
func (w *world) judgeAdditions(e sim.JournalEntry) {
	c, a := w.contracts, w.contracts.additions
	id, err := trader.ParseOrderID(e.ClientOrderID)
	isEntry := err == nil && id.Side == exchange.Buy
	switch {
	case e.Event == sim.JournalOrder && e.Type.HasStopPrice():
		for earlier := range a.stops {
			a.spare[earlier] = a.spare[earlier] || !e.Quantity.LessThan(c.size.Abs())
		}
		a.stops[e.ClientOrderID] = e
	case e.Event == sim.JournalLiquidation:
		a.liquidated = a.liquidated.Add(e.Quantity.Abs())
	case e.Event == sim.JournalOrder && isEntry && e.Type != exchange.Market:
		w.fail("the entry %s rests", e.ClientOrderID)
	case e.Event == sim.JournalFill && isEntry:
		leg := fmt.Sprint(id.Prefix, id.Number, "/", id.Leg)
		if earlier := a.filledLegs[leg]; earlier != "" && earlier != e.ClientOrderID && !w.veryLate {
			w.fail("%s adds what %s has added", e.ClientOrderID, earlier)
		}
		a.filledLegs[leg] = e.ClientOrderID
		a.added += min(id.Leg, 1)
	case e.Event == sim.JournalFill && e.Type.HasPrice() && err == nil:
		a.limitSales++
	case e.Event == sim.JournalExpire && e.Type.HasStopPrice() && c.triggered == e.ClientOrderID:
		a.failedStop = a.stops[e.ClientOrderID].StopPrice
		a.failedStops++
	case e.Event == sim.JournalCancel && e.Type.HasStopPrice():
		uncovers := a.wasCovered && c.uncovered().IsPositive()
		if uncovers && !w.veryLate && !a.spare[e.ClientOrderID] {
			w.fail("cancelling %s leaves %s of %s without a stop", e.ClientOrderID, c.uncovered(), c.size)
		}
	}
	a.wasCovered = !c.uncovered().IsPositive()
	if c.size.IsZero() {
		a.failedStop = decimal.Zero
	}
}

// checkAdditions checks that no contract lacks a stop for long, and that no position stays beyond a stop that has failed.
func (w *world) checkAdditions() {
	c, a := w.contracts, w.contracts.additions
	awaited := w.now-w.since < second
	for _, p := range w.owner.Positions() {
		awaited = awaited || p.UnknownUntil() != 0
	}
	if awaited || !c.uncovered().IsPositive() {
		a.covered = w.now
	} else if w.now-a.covered > 40*second {
		w.fail("%s of %s have no stop (%s)", c.uncovered(), c.size, w.owner.Blockers())
	}
	terms := strategy.Terms{Short: c.size.IsNegative()}
	if awaited || !terms.Stopped(decimal.New(w.price, -4), a.failedStop) {
		a.notPassed = w.now
	} else if w.now-a.notPassed > 40*second {
		w.fail("the position of %s stays beyond its stop at %s (%s)", c.size, a.failedStop, w.owner.Blockers())
	}
}

// liquidatedOf returns the contracts that positions have booked as liquidated.
func liquidatedOf(positions []*strategy.Position) (quantity decimal.Decimal) {
	for _, p := range positions {
		for i := range p.Orders {
			if o := &p.Orders[i]; p.ForcedBy(o) == strategy.ByLiquidation {
				quantity = quantity.Add(o.ExecutedQuantity).Sub(o.Excess)
			}
		}
	}
	return quantity
}

// entryWith returns the terms of the entry that a request precedes or is, or nil.
func entryWith(o *exchange.OrderRequest) *exchange.Entry {
	if o.Stop != nil {
		return o.Stop.Entry
	}
	return o.Precedes
}

// refusesAddition is the check of a client before an entry.
func (w *world) refusesAddition(o *exchange.OrderRequest) bool {
	entry := entryWith(o)
	return entry != nil && w.contracts.additions != nil && !entry.Held.Equal(w.contracts.size)
}

func additionsScenario(t *testing.T, seed uint64) *world {
	definition, params := &pyramid, strategy.Params{}
	if kind := seed / 2 % 5; kind < 4 {
		definition = [...]*strategy.Definition{&dca.Definition, &dca.Short}[kind%2]
		params = strategy.Params{"deviation": d("0.002"), "profit_target": d("0.002")}
		if seed/10%4 == 0 {
			params["trail"] = d("0.001")
		}
	}
	settings := strategy.Settings{Book: "test", Strategy: definition.Name, Status: strategy.On, Budget: d("100"), Leverage: 1, Params: params}
	w := contractScenario(t, seed, definition, settings)
	w.attaching = w.netting && seed/8%2 == 0
	w.contracts.additions = &additions{stops: map[string]sim.JournalEntry{}, spare: map[string]bool{}, filledLegs: map[string]string{}}
	if w.netting {
		w.engine.SetLimitExits([...]sim.LimitExits{sim.LimitExitsStay, sim.LimitExitsBlock, sim.LimitExitsYield}[seed/2%3])
	}
	return w
}

func TestAdditionsAgreeWithTheJournalAndTheWalletAfterFaults(t *testing.T) {
	count := uint64(*seeds+2) / 3
	if testing.Short() {
		count /= 5
	}
	var failed, added, limitSales, failedStops int
	for seed := *first; seed < *first+count && failed < *most; seed++ {
		w := additionsScenario(t, seed)
		if err := w.run(300*second, 14*exchange.Minute); err != nil {
			t.Errorf("seed %d (%s, netting %t, attaching %t, very late %t): %.300v", seed, w.definition.Name, w.netting, w.attaching, w.veryLate, err)
			if failed++; failed == 1 {
				t.Log("\n" + strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
			}
		}
		a := w.contracts.additions
		added, limitSales, failedStops = added+a.added, limitSales+a.limitSales, failedStops+a.failedStops
	}
	t.Logf("%d additions, %d fills of limit sales, %d stops that were triggered in vain", added, limitSales, failedStops)
	if count >= 60 && min(added, limitSales, failedStops) == 0 {
		t.Error("want some of each")
	}
}

func TestForgottenOrdersLeaveNothingUnsettledAfterFaults(t *testing.T) {
	forgotten := 0
	for seed := *first | 1; seed < *first+uint64(*seeds+2)/3; seed += 2 { // these have netting
		w := additionsScenario(t, seed)
		w.forgetful = true
		if err := w.run(300*second, 14*exchange.Minute); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
		}
		forgotten += w.forgotten
	}
	if *seeds >= 60 && forgotten == 0 {
		t.Error("want queries of forgotten orders")
	}
}
