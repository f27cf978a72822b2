package integration_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy/trader"
)

const (
	ladderBudget, ladderLeverage, ladderFee = 500, 3, 0.0005
	ladderDistance                          = 250 * time.Millisecond
)

// ladderRun is a cluster that trades dca or dca-short in a perpetual, 250 ms from the exchange. Tests give the levels of a long
// deal that starts at 100. By default, it adds below 99, 97.5, 95.25, 91.875 and 86.8125. A short deal gets the mirrored prices.
type ladderRun struct {
	*problemRun
	sign float64 // -1 for dca-short
}

// ladderVariant selects the protocol and the direction.
type ladderVariant struct{ okx, short bool }

func (v ladderVariant) strategy() string {
	if v.short {
		return "dca-short"
	}
	return "dca"
}

// forLadders runs a test for both directions in both protocols.
func forLadders(t *testing.T, test func(*testing.T, ladderVariant)) {
	for _, v := range []ladderVariant{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(map[bool]string{false: "binance ", true: "okx "}[v.okx]+v.strategy(), func(t *testing.T) { test(t, v) })
	}
}

// withLadders runs a test for all variants, once a single node has opened a deal with further settings, each after a comma.
func withLadders(t *testing.T, settings string, test func(*ladderRun)) {
	forLadders(t, func(t *testing.T, v ladderVariant) {
		inVirtualTime(t, func(t *testing.T) { test(v.open(t, problemCase{}, settings)) })
	})
}

// open starts a cluster, and returns when its first deal rests.
func (v ladderVariant) open(t *testing.T, p problemCase, settings string) *ladderRun {
	r := v.startCluster(t, p)
	r.request("POST /symbols/start", fmt.Sprintf(`{"symbols":[%q],"store":false,"trading":{"strategy":%q,"budget":"%d","leverage":%d%s}}`,
		future, v.strategy(), ladderBudget, ladderLeverage, settings), http.StatusOK)
	r.awaitDeal(1)
	return r
}

// startCluster starts a cluster that trades nothing yet.
func (v ladderVariant) startCluster(t *testing.T, p problemCase) *ladderRun {
	passFullHour()
	p.futures, p.adds = true, true
	p.okx = v.okx
	p.distance, p.history = ladderDistance, 3*time.Minute
	r := &ladderRun{problemRun: startProblemRun(t, p), sign: 1}
	if v.short {
		r.sign = -1
	}
	t.Cleanup(func() { r.received("") }) // logs the alerts
	return r
}

// priceOf returns the price of XRP at a level.
func (r *ladderRun) priceOf(level float64) float64 { return (100 + r.sign*(level-100)) / 200 }

// move has the next trades take place at a level.
func (r *ladderRun) move(level float64) { r.price.Store(fmt.Sprintf("%.4f", r.priceOf(level))) }

func (r *ladderRun) hold(level float64, d time.Duration) {
	r.move(level)
	time.Sleep(d)
}

// add moves the price to each level, and waits for the safety order there.
func (r *ladderRun) add(levels ...float64) {
	r.t.Helper()
	for _, level := range levels {
		entries := len(r.deal().entries)
		r.move(level)
		r.awaitDeal(entries + 1)
	}
}

// until waits for a condition, and looks often enough to see each request arrive.
func (r *ladderRun) until(what string, bound time.Duration, done func() bool) {
	r.t.Helper()
	for began := time.Now(); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > bound {
			r.t.Fatalf("waited %v until %s; the exchange has %v", bound, what, r.deal())
		}
	}
}

// awaitDeal waits until the latest deal has a number of entries, and exactly one stop and one sale for all of them.
func (r *ladderRun) awaitDeal(entries int) {
	r.t.Helper()
	r.until(fmt.Sprint("a deal with ", entries, " entries rests"), 2*time.Minute, func() bool {
		d := r.deal()
		return len(d.entries) == entries && d.rests()
	})
}

// kill ends a node at once. What it has sent still arrives, but it neither sends nor stores anything more.
func (r *ladderRun) kill(name string) {
	r.t.Helper()
	r.faults[name].route.set(routeSilent)
	r.faults[name].crash(syscall.EIO)
	time.Sleep(time.Second)
	if err := r.nodes[name].stop(); err != nil && !errors.Is(err, syscall.EIO) { // it has no error if it still awaits the exchange
		r.t.Fatalf("%s has ended with %v", name, err)
	}
	delete(r.nodes, name)
	r.faults[name].route.set(routeOpen)
}

// awaitMoment waits until the journal has grown by a number of entries since it had a length. Moment 0 is just after the node has
// seen the next trade.
func (r *ladderRun) awaitMoment(length, moment int) {
	r.t.Helper()
	if moment == 0 {
		r.awaitTrade()
		time.Sleep(ladderDistance * 3 / 4)
	}
	r.until(fmt.Sprint("moment ", moment), time.Minute, func() bool { return r.contracts.length() >= length+moment })
}

// awaitTrade waits for a trade at the present level, and returns its time.
func (r *ladderRun) awaitTrade() (at exchange.Micros) {
	r.t.Helper()
	r.until("the price has moved", 2*time.Second, func() bool {
		last := orFail(r.exchange.engine.Trades(future, 0, 1))(r.t)[0]
		at = last.TradeTime
		return last.Price == exchange.MustParseUnits(r.price.Load().(string))
	})
	return at
}

// finish closes what is open, and compares the figures with the journal.
func (r *ladderRun) finish() {
	r.t.Helper()
	userCloses(r.problemRun)
	r.until("the account has no position and no order", 3*time.Minute, func() bool {
		d := r.deal()
		return d.size.IsZero() && len(d.open) == 0
	})
	r.until("the node has no position", 3*time.Minute, func() bool {
		time.Sleep(time.Second)
		return len(r.openPositions()) == 0
	})
	steps{profitIsTheWallets, feesAndFundingAreTheJournals, taxExportIsTheJournals}.run(r.problemRun)
}

func (r *ladderRun) openPositions() []*api.Position {
	r.t.Helper()
	return orFail(r.nodes["n1"].Positions(r.t.Context(), r.perpetual(), false))(r.t)
}

// wantNoWarning fails if the user has got a warning or a critical alert.
func (r *ladderRun) wantNoWarning() {
	r.t.Helper()
	if r.received("WARNING") || r.received("CRITICAL") {
		r.t.Errorf("false alerts %q", r.inbox)
	}
}

// wantEntries checks that the latest deal has the first of dca's default entries, one at each level, with the planned margin.
func (r *ladderRun) wantEntries(levels ...float64) {
	r.t.Helper()
	r.wantEntriesOf(ladderBudget, levels...)
}

// wantEntriesOf is wantEntries for another budget.
func (r *ladderRun) wantEntriesOf(budget float64, levels ...float64) {
	r.t.Helper()
	parts := []float64{1, 1, 1.5, 2.25, 3.375, 5.0625}
	var want, got []string
	for i, level := range levels {
		price := r.priceOf(level)
		quantity := budget * parts[i] / 14.1875 * ladderLeverage / price / (1 + ladderLeverage*ladderFee)
		want = append(want, fmt.Sprintf("%.1f at %.4f", r.sign*math.Floor(quantity*10)/10, price))
	}
	for _, e := range r.deal().entries {
		got = append(got, fmt.Sprintf("%.1f at %.4f", signedBy(e.Side, e.Quantity).InexactFloat64(), e.Price.InexactFloat64()))
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("entries %q, want %q", got, want)
	}
}

func signedBy(side exchange.Side, quantity decimal.Decimal) decimal.Decimal {
	if side == exchange.Sell {
		return quantity.Neg()
	}
	return quantity
}

// journalDeal is the account's state according to the journal.
type journalDeal struct {
	size    decimal.Decimal             // without its sign
	entries []sim.JournalEntry          // the fills that have built the latest position
	exit    sim.JournalEntry            // the latest fill that has reduced a position
	open    map[string]sim.JournalEntry // orders, by client id
}

func dealOf(journal []sim.JournalEntry, symbol string) journalDeal {
	d := journalDeal{open: make(map[string]sim.JournalEntry)}
	for _, e := range journal {
		if e.Symbol != symbol {
			continue
		}
		if e.Event == sim.JournalOrder {
			d.open[e.ClientOrderID] = e
		} else if e.Event != sim.JournalReject && e.Status.Done() {
			delete(d.open, e.ClientOrderID)
		}
		if e.Event != sim.JournalFill && e.Event != sim.JournalLiquidation {
			continue
		}
		switch {
		case d.size.IsZero():
			d.entries = []sim.JournalEntry{e}
		case e.Position.Abs().GreaterThan(d.size):
			d.entries = append(d.entries, e)
		default:
			d.exit = e
		}
		d.size = e.Position.Abs()
	}
	return d
}

func (r *ladderRun) deal() journalDeal { return r.dealIn(future) }

func (r *ladderRun) dealIn(symbol string) journalDeal {
	r.contracts.mu.Lock()
	defer r.contracts.mu.Unlock()
	return dealOf(r.contracts.entries, symbol)
}

func (c *contracts) length() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.entries)
}

func (c *contracts) allowExitWithoutStop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.exitNeedsRoom = true
}

func (d journalDeal) String() string {
	return fmt.Sprintf("%s after %d entries, and the orders %s", d.size, len(d.entries), strings.Join(slices.Sorted(maps.Keys(d.open)), " "))
}

// resting returns the quantity of the open orders of a type, and the price of one of them.
func (d journalDeal) resting(kind exchange.OrderType) (quantity decimal.Decimal, price float64) {
	for _, o := range d.open {
		if o.Type == kind {
			quantity, price = quantity.Add(o.Quantity), decimal.Max(o.Price, o.StopPrice).InexactFloat64()
		}
	}
	return quantity, price
}

// uncovered returns the contracts without a stop.
func (d journalDeal) uncovered() decimal.Decimal {
	stops, _ := d.resting(exchange.StopLoss)
	return decimal.Max(decimal.Zero, d.size.Sub(stops))
}

// rests reports whether the position has exactly one stop and one sale, both for all of it.
func (d journalDeal) rests() bool {
	stops, _ := d.resting(exchange.StopLoss)
	sales, _ := d.resting(exchange.Limit)
	return len(d.open) == 2 && stops.Equal(d.size) && sales.Equal(d.size)
}

// average returns the average price of the entries.
func (d journalDeal) average() float64 {
	var value, quantity decimal.Decimal
	for _, e := range d.entries {
		value, quantity = value.Add(e.Price.Mul(e.Quantity)), quantity.Add(e.Quantity)
	}
	return value.InexactFloat64() / quantity.InexactFloat64()
}

// checkDeal applies the rules for additions to the latest entry of the journal.
func (c *contracts) checkDeal(e *sim.JournalEntry) {
	id, foreign := trader.ParseOrderID(unescaped(e.ClientOrderID))
	if foreign != nil {
		return
	}
	d := dealOf(c.entries, e.Symbol)
	isEntry := e.Event == sim.JournalOrder && !e.ReduceOnly
	hasLeg := func(fill sim.JournalEntry) bool {
		other, _ := trader.ParseOrderID(unescaped(fill.ClientOrderID)) // the user's have no number
		return other.Number == id.Number && other.Leg == id.Leg
	}
	stops, _ := d.resting(exchange.StopLoss)
	sales, _ := d.resting(exchange.Limit)
	switch {
	case e.Event == sim.JournalCancel && e.Type.HasStopPrice() && d.uncovered().IsPositive() && !c.exitNeedsRoom:
		c.t.Errorf("the cancellation of %s leaves %s without a stop", e.ClientOrderID, d.uncovered())
	case !isEntry:
	case e.Type != exchange.Market:
		c.t.Errorf("the entry %s rests", e.ClientOrderID)
	case slices.ContainsFunc(d.entries, hasLeg):
		c.t.Errorf("%s repeats its leg", e.ClientOrderID)
	case d.uncovered().IsPositive(), !c.attached && stops.LessThan(d.size.Add(e.Quantity)):
		c.t.Errorf("%s adds %s to %s, and the stops cover %s", e.ClientOrderID, e.Quantity, d.size, stops)
	case id.Leg == 0 && sales.IsPositive():
		c.t.Errorf("%s opens beside a sale of %s", e.ClientOrderID, sales)
	}
}
