package simulation_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

// This file has the actions that hand coins over. Their meanings and rules are in owner_gifts_test.go.

var ownCoins = flag.Bool("own", false, "with -owner: begin manual holdings, dca, grids and portfolios with the owner's coins")

// TestOwnerOfCoins runs the first histories of -owner -own.
func TestOwnerOfCoins(t *testing.T) {
	defer func(before bool) { *ownCoins = before }(*ownCoins)
	*ownCoins = true
	runHistories(t, 4, false)
}

const (
	// spareCash is what a tight account has beyond the rest of the budget.
	spareCash = 10
	// savedCoins is what an owner may have bought before Hedgehog has ever run.
	savedCoins = 20
	// strictLossLimit is just above what a usual deal loses before its last safety order, so dca accepts it.
	strictLossLimit = 60
)

var giftRoutes = slices.Concat(settingsRoutes, stopRoutes, []string{"PUT /limits"})

// giftPlan is how the owner hands coins over.
type giftPlan struct {
	quantity float64
	paid     float64 // as a factor of the price; 0: the owner names none
	tight    bool    // the account has cash only for the rest of the budget
	excess   bool    // the owner first offers more coins than the account has beside those of the books
	// recovers lets the strategy sell coins that have lost, for more than they were worth at the handover.
	recovers bool
	killed   time.Duration // after the request, for all nodes; 0: they stay
	pauses   []time.Duration
}

// takesCoins makes the first strategy of -own one that can begin with coins, and returns the built-in ones among them.
func (d *dice) takesCoins(s *ownStrategy) (bases []string) {
	switch {
	case *deals:
		s.kind = builtIn
		return []string{"dca"}
	case *grids:
		return []string{"grid", "grid", "grid", "dca"}
	default:
		s.kind = pick(d, builtIn, builtIn, manualOrders, weighted)
		return []string{"dca", "grid"}
	}
}

// drawGifts lets the first strategy begin with the owner's coins. Later, the owner repeats that request, and begins again with others.
func (d *dice) drawGifts(seed uint64) {
	d.Rand = rand.New(rand.NewPCG(seed, 154))
	h, s := d.history, d.history.strategies[0]
	h.saved = d.oneIn(2)
	h.actions[0] = d.drawGift(s, true)
	repeat := action{meaning: "repeat the latest handover", routes: giftRoutes, do: (*ownerRun).repeatGift, wait: 4 * time.Second}
	for _, a := range []action{d.drawGift(s, len(h.strategies) == 1), repeat} {
		h.actions = slices.Insert(h.actions, len(h.strategies)+d.IntN(len(h.actions)-len(h.strategies)), a)
	}
}

// drawGift draws a start with coins. alone says that no other strategy needs the account's cash meanwhile.
func (d *dice) drawGift(s *ownStrategy, alone bool) action {
	plan := giftPlan{quantity: pick(d, 1.5, 3.0), paid: pick(d, 0, 0, 0.8, 0.98, 1.03, 1.3), pauses: d.repetitions()}
	plan.tight, plan.excess = alone && d.oneIn(3), d.oneIn(4)
	if d.oneIn(3) {
		plan.killed = pick[time.Duration](d, 1, 100, 300, 500, 800, 1200, 1800) * time.Millisecond
	}
	if s.base == "grid" { // its levels above the price have a part of the budget
		plan.quantity = pick(d, 1.0, 1.5, 2.4)
	}
	plan.recovers = !plan.tight && d.oneIn(3)
	if plan.recovers { // their loss is well above strictLossLimit
		plan.quantity, plan.paid = 1.5, 1.8
	}
	meaning, start := d.drawHolding(s)
	return action{
		meaning: fmt.Sprintf("with the owner's coins %+v, %s", plan, meaning),
		routes:  giftRoutes,
		wait:    pick[time.Duration](d, 0, 4, 20) * time.Second,
		do: func(r *ownerRun) {
			r.faulty.Wait()
			if r.vacate(s) {
				r.beginWith = func(c change) { r.give(s, c, plan) }
				start(r)
			}
		},
	}
}

// drawHolding is drawStart, also for manual orders.
func (d *dice) drawHolding(s *ownStrategy) (string, func(*ownerRun)) {
	if s.kind != manualOrders {
		return drawStart(d, s)
	}
	c := change{starts: true, flags: d.exitFlags(), trading: fields{"strategy": "manual"}, mean: func(i *intent) { i.budget = 1 }}
	return fmt.Sprintf("start a manual holding in %v with %v", s.symbols, c.flags), func(r *ownerRun) { r.apply(s, c) }
}

// vacate stops a strategy that has run, and sells its coins. It reports whether the strategy is certainly idle afterwards.
func (r *ownerRun) vacate(s *ownStrategy) bool {
	b := r.judge.booksOf(s)[0]
	switch {
	case !r.judge.exists(b):
	case s.kind == weighted: // a new one has a whole budget for the coins
		r.stopBasket(s, "stop and sell")
		r.pass(actBound)
		r.stopBasket(s, "remove")
		r.secret = ""
		r.pass(commandLag + time.Second)
	default:
		r.stopBook(s, "stop and sell", false)
		r.pass(actBound)
	}
	return r.judge.isIdle(s) && len(r.positionsOf(b)) == 0
}

// give sends a start with the owner's coins.
func (r *ownerRun) give(s *ownStrategy, c change, plan giftPlan) {
	b := r.judge.booksOf(s)[0]
	m := b.market
	if !r.judge.tradeBeside(m) {
		return
	}
	price, _ := r.judge.price(m.name)
	paid := cents(plan.paid * price)
	c.trading = maps.Clone(c.trading)
	if plan.excess {
		c.gift = r.newGift(b, cents(r.judge.otherCoins(m)+1), 0)
		c.gift.lacks = true
		r.apply(s, c)
		r.pass(commandLag + time.Second)
	}
	if !r.judge.isIdle(s) || !r.acquire(s, 2*plan.quantity) { // so that a repeated request would find coins
		return
	}
	if plan.recovers {
		defer r.countEveryLoss(s, &c)()
	}
	c.gift = r.newGift(b, plan.quantity, paid)
	c.gift.killed = plan.killed
	if plan.tight {
		defer r.spendCash(m, max(0, c.budget-plan.quantity*cmp.Or(paid, price))+spareCash)()
	}
	r.apply(s, c)
	if !c.gift.accepted {
		return
	}
	r.gift = c.gift
	for _, pause := range plan.pauses {
		r.pass(pause)
		r.repeatGift()
	}
	r.faulty.Wait()
	r.pass(stopOrderBound)
	r.judge.endHandover(c.gift, plan.tight)
	if plan.recovers {
		r.recoverGift(s)
	}
}

func (r *ownerRun) newGift(b *ownBook, quantity, paid float64) *gift {
	return &gift{book: b, quantity: quantity, paid: paid, requestID: r.requestID()}
}

// acquire has the owner buy coins at the exchange, unless the account has enough that are free. It reports whether it has them now.
func (r *ownerRun) acquire(s *ownStrategy, quantity float64) bool {
	m := r.judge.markets[s.symbols[0]]
	free := r.venue.engine.Free(account, ownerCoins[s.symbols[0]]).InexactFloat64()
	r.judge.observe(func() { free -= m.held })
	return free >= quantity || r.orderOwn(m, exchange.Buy, decimal.NewFromFloat(math.Ceil(quantity+1)), 0)
}

// spendCash has the owner buy coins for all cash but an amount. It returns the function that sells those coins again.
func (r *ownerRun) spendCash(m *ownMarket, left float64) (sell func()) {
	price, _ := r.judge.price(m.name)
	before := r.judge.otherCoins(m)
	cash := r.venue.engine.Free(account, "USDT").InexactFloat64()
	if !r.orderOwn(m, exchange.Buy, decimal.New(int64(100*(cash-left)/price), -2), 0) {
		return func() {}
	}
	bought := r.judge.otherCoins(m) - before
	r.pass(time.Second)
	return func() {
		if !r.orderOwn(m, exchange.Sell, decimal.New(int64(100*bought), -2), 0) {
			r.must(errors.New("the owner's other coins are no longer there"))
		}
	}
}

// countEveryLoss gives a start a trailing stop, and the strictest rules about losses. It returns the function that ends the limits.
func (r *ownerRun) countEveryLoss(s *ownStrategy, c *change) (end func()) {
	mean := c.mean
	c.flags = c.flags.with(exitFlags{"trailing_stop": 0.03, "trailing_from": 0, "stop_loss": 0, "max_age": 0})
	if s.kind == builtIn {
		c.trading["max_losses"], c.trading["pause"] = "1", "0s"
		c.mean = func(i *intent) {
			mean(i)
			i.lossPauses, i.pauses = true, false
		}
	}
	r.setLimitsWith(map[string]float64{"daily_loss": strictLossLimit}, fields{"brake": 1})
	return func() { r.setLimitsWith(nil, fields{"brake": 0}) }
}

// recoverGift lets the price rise, and fall through the trailing stop. The strategy must then go on as after a gain.
func (r *ownerRun) recoverGift(s *ownStrategy) {
	b := r.judge.booksOf(s)[0]
	for _, factor := range []float64{1.12, 0.96} {
		r.moveBy(b.market.name, factor)
		r.pass(actBound)
	}
	var shown api.Settings
	_, err := r.send(http.MethodGet, "/symbols/"+b.market.name, nil, &shown)
	r.must(err)
	if budget, differs := shown.PresentBudgets[s.name]; differs && s.kind == builtIn {
		r.judge.checkPresentBudget(b, budget.InexactFloat64())
	}
	r.judge.checkEarlierLosses()
	if s.kind == builtIn {
		r.expectPurchase(s)
	}
}

// sendStart is send for a start, which may have coins. It then repeats the request until it knows the outcome.
func (r *ownerRun) sendStart(path string, body fields, g *gift, answer any) (repeated bool, err error) {
	if g == nil {
		return r.send(http.MethodPost, path, body, answer)
	}
	coins := fields{"quantity": fmt.Sprint(g.quantity)}
	if g.paid > 0 {
		coins["price"] = fmt.Sprint(g.paid)
	}
	body["own"], body["request_id"] = coins, g.requestID
	if g.book.strategy.kind == weighted {
		body["own"] = fields{g.book.market.name: coins}
	}
	g.path, g.body = path, body
	r.judge.offer(g)
	if g.killed > 0 {
		r.killDuring(g.killed)
		g.killed = 0
	}
	for attempt := 0; ; attempt++ {
		repeated, err = r.send(http.MethodPost, path, body, answer)
		if refused, ok := errors.AsType[*api.StatusError](err); err == nil || ok && refused.Status < http.StatusInternalServerError {
			return repeated || attempt > 0, err
		}
		if attempt == 3 {
			r.must(err)
		}
	}
}

// killDuring kills all nodes after a time, and starts them again. It does not block.
func (r *ownerRun) killDuring(after time.Duration) {
	r.judge.blind(after + restartBound)
	r.judge.orderUnanswered()
	r.faulty.Go(func() {
		time.Sleep(after)
		r.killAll()
		r.endOutage()
		time.Sleep(restartBound / 2)
	})
}

// giftAnswered tells the judge the outcome of a start with coins. Only the division among a grid's lots is taken from the node.
func (r *ownerRun) giftAnswered(g *gift, err error) {
	if err != nil {
		r.judge.giftRefused(g, err)
		return
	}
	lots := map[int]float64{0: g.quantity}
	if g.book.strategy.base == "grid" {
		clear(lots)
		r.faulty.Wait()
		for _, p := range r.positionsOf(g.book) {
			if p.Own != nil {
				lots[p.Lot] = p.Own.Quantity.InexactFloat64()
			}
		}
	}
	r.judge.giftAccepted(g, lots)
}

// repeatGift repeats the latest request that has handed coins over. That means nothing, whatever has become of them.
func (r *ownerRun) repeatGift() {
	g := r.gift
	if g == nil {
		return
	}
	var answer struct {
		Adopted  *api.Adopted
		Settings []api.Settings
	}
	if _, err := r.repeat(http.MethodPost, g.path, g.body, &answer); err != nil || len(answer.Settings) == 0 && answer.Adopted == nil {
		return // its portfolio has been removed, or no node answers
	}
	if len(answer.Settings) > 0 {
		answer.Adopted = answer.Settings[0].Adopted
	}
	r.judge.observe(func() {
		r.judge.count(repeatedGift)
		if answer.Adopted == nil || !answer.Adopted.Duplicate {
			r.judge.violate(givenAsAsked, "%s has not recognized the repeated request %s", g.book, g.requestID)
		}
	})
}
