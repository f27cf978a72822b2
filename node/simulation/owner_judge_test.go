package simulation_test

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// The judge sees what the owner means, the answers to commands, the true prices, the exchange's journal and the delivered alerts.
// It shares no code with the nodes, except for reading client order ids. This file follows the events; the rules are in
// owner_rules_test.go.

const (
	// commandLag is the time in which a trader learns of a command, and its earlier orders arrive.
	commandLag = 3 * time.Second
	// tradeLag is the time in which a trader learns of a trade. While its stream is silent, it polls, and takes pollLag.
	tradeLag, pollLag = 100 * time.Millisecond, 6 * time.Second
	// quietTime is how long nothing must have happened before figures have to be true, and how long an exit must apply.
	quietTime = 3 * time.Second
	// dustValue is the value up to which coins count as none.
	dustValue = 15
)

// ownMarket is a symbol as the judge sees it.
type ownMarket struct {
	name              string
	price, former     float64
	markShift         float64 // the fraction by which the mark price differs
	moved, quietUntil time.Duration
	closes            [3]float64 // of the latest candles, the last one first
	held, cash        float64    // of the whole account; held is negative if short
	other             float64    // the coins that the owner has bought at the exchange, which held leaves out
	unwatchedUntil    time.Duration
	switchedOff       bool // the owner has stopped its stream, or unassigned it
	// untracked ends the rules about single positions, because the owner or fees have taken coins that the books count on.
	untracked bool
	// soldFor is true while the owner's last sale at the exchange explains all that is missing.
	soldFor bool

	earlier        float64 // what given coins had gained before their handover
	peak, drawdown float64 // see followLoss
}

// ownBook is a strategy in one symbol.
type ownBook struct {
	intents
	strategy   *ownStrategy
	market     *ownMarket
	tag        string // in its client order ids
	lots       map[int]*lot
	emptied    *lot // the latest that was sold; a buy order of its position can still fill
	previous   *lot // of a perpetual: the position that a rebalancing has closed
	reopens    bool // since then, its weight has had the same sign
	cash       float64
	held       float64 // by its own fills; negative if short
	addedFunds float64 // of all requests to add some to its deals
	// closed has the positions that the owner has closed, and whether that is certain. A buy order can still fill after that.
	closed  map[int64]bool
	soldOut []int64   // the positions that have sold all their coins, which ends their buy orders
	prices  []float64 // of the owner's limit sales
	// mayHaveEnded is set if an exit may have kept previous from reopening. A later command then opens a position with its own exits.
	mayHaveEnded bool

	requests []*priceRequest
	shares   []float64 // of the parts that a portfolio has got while it may have been trading

	withdrawal withdrawal
	ending     bookEnd
	deal       *ownDeal // the latest of dca, or nil

	gift       *gift         // from its request until anything else may happen to the book, or nil
	offered    time.Duration // when the latest one was sent
	wasGiven   bool          // it has ever got coins from the owner
	soldBought bool          // it has sold coins of a lot that has bought
	exempt     float64       // the sum of its givenLot.exempt

	ceiling *ceiling      // nil unless the owner has asked for less than its position has
	raised  time.Duration // when the owner has last asked for more

	ordered        time.Duration // when it last placed a buy order
	weighted       time.Duration // when the owner's last command for its weight was known
	rebalancing    time.Duration // until when a portfolio may sell for that command
	withdrawnUntil time.Duration // until when its orders may end because the owner has cancelled one
	pausedSince    time.Duration // 0: it is not paused
	mayPause       bool          // a sale may have begun a pause, which later settings do not shorten
	abandonedFrom  time.Duration // when it must have noticed the owner's sale at the exchange; 0: there was none since its start
	abandoned      []int         // the lots whose coins that sale took
	soldUnseen     bool          // no node ran during that sale
}

// ownOrder is an open order of a book. Its Quantity is what has not filled.
type ownOrder struct {
	book *ownBook
	id   trader.OrderID
	sim.JournalEntry
}

// expectation is an alert that has to arrive.
type expectation struct {
	rule        checkertest.Rule
	words       []string
	since       time.Duration
	explanation string
}

type judge struct {
	w      *world
	alerts func() []line

	mu        sync.Mutex // guards the following fields, and all that they point to
	now       time.Duration
	markets   []*ownMarket
	books     []*ownBook
	orders    map[string]ownOrder
	missing   []*missingOrder
	edited    map[string]editedOrder   // the open ones, by client order id
	loggedAt  map[string]time.Duration // when the log has last allowed an order to be sent, by client order id
	warnings  []line                   // in the nodes' logs
	expected  []expectation
	realized  map[*ownStrategy][]realizedProfit // after each sale
	limits    lossLimits
	volume    float64          // of all fills of perpetuals, whose fees the log does not show
	lateBills float64          // the sum of the bills that nodes may lack for a while, without their signs
	rejected  time.Duration    // when the exchange has last refused an order
	active    time.Duration    // when something has last happened
	broken    checkertest.Rule // the first one, or ""
	violation string
	counted   []checkertest.Rule // see count
	waiting   bool               // the last look has found something that is not decided yet

	comparison *comparison   // nil unless the effects of a command may be going on
	restsFrom  time.Duration // when the books are at rest, unless something else happens
	unrest     string        // the latest cause of trades, or "" for commands whose forecasts were compared
	entries    int           // of the journal, without funding

	// No node may be trading before blindUntil. Orders may fail before disturbedUntil, and wait for an answer before unansweredUntil.
	blindUntil, disturbedUntil, unansweredUntil time.Duration
	// lineUntil is the end of a stall or slow period, until catchesUp has been applied. faultUntil is disturbedUntil without those.
	lineUntil, faultUntil time.Duration
	// From calmFrom to calmUntil, a restored cluster has no cause for a critical alert about its books.
	calmFrom, calmUntil time.Duration
	incomeFails         bool // the list of income, which has the fees of liquidations, is late or has been refused
	transfers           bool // the owner has changed the account outside of the books
}

func newJudge(w *world, h *history, rules []exchange.Symbol, alerts func() []line) *judge {
	j := &judge{w: w, alerts: alerts, orders: make(map[string]ownOrder), realized: make(map[*ownStrategy][]realizedProfit)}
	j.edited, j.loggedAt = make(map[string]editedOrder), make(map[string]time.Duration)
	for i, s := range rules {
		m := &ownMarket{name: s.Name, price: 100, closes: [3]float64{100, 100, 100}}
		if i >= len(ownerCoins) {
			m.price, m.untracked = priceOfBNB.Float(), true
		}
		j.markets = append(j.markets, m)
	}
	for _, s := range h.strategies {
		for _, i := range s.symbols {
			m := j.markets[i]
			j.books = append(j.books, &ownBook{intents: intents{settled: []intent{{}}}, strategy: s, market: m, lots: make(map[int]*lot),
				closed: make(map[int64]bool), tag: orderTag(trader.Prefix("", 0, m.name, s.name))})
		}
	}
	return j
}

// orderTag returns the part of an order id's prefix that identifies the book.
func orderTag(prefix string) string { return prefix[strings.LastIndex(prefix, "-"):] }

// observe applies an event between two looks at the positions.
func (j *judge) observe(event func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.advance()
	event()
	j.advance()
}

func (j *judge) look() {
	j.observe(func() {
		j.waiting = false
		for _, b := range j.books {
			all := b.inForce(j.now)
			for _, n := range slices.Sorted(maps.Keys(b.lots)) {
				if !b.market.untracked {
					j.checkSale(b, n, all)
					j.checkStopOrders(b, n, all)
					j.checkTargetOrders(b, n, all)
					j.checkPrices(b, n, all)
					j.checkFormerOrders(b, n, all)
				}
			}
		}
		j.checkForecasts()
		j.checkCatchUp()
		j.checkMissing()
		j.checkEdits()
		j.checkAlerts()
		j.limits.sample(j.now, j.profit(), j.now >= j.blindUntil)
	})
}

// advance closes candles, and lets each position follow the present price.
func (j *judge) advance() {
	now := j.w.now()
	closed := now/time.Minute > j.now/time.Minute
	j.now = now
	j.noteTimers(closed)
	for _, m := range j.markets {
		m.followLoss()
		if closed {
			m.closes = [3]float64{m.price, m.closes[0], m.closes[1]}
		}
	}
	for _, b := range j.books {
		j.followEnd(b)
		m, all := b.market, b.inForce(now)
		b.reopens = b.reopens && now >= j.disturbedUntil && everyIntent(all, func(i *intent) bool { return i.weight*b.previous.sign > 0 && i.status == running })
		b.mayHaveEnded = b.reopens && (b.mayHaveEnded || b.previous.mayEndUnopened(all, now, m.price))
		if b.mayHaveEnded && anyIntent(all, func(i *intent) bool { return i.pauses }) { // an exit between a close and its reopening
			b.mayPause = true
		}
		if !anyIntent(all, func(i *intent) bool { return i.status == running }) {
			j.forgetSale(b)
		}
		unseen := now-m.moved < tradeLag || now < m.unwatchedUntil && now-m.moved < pollLag
		j.followWithdrawal(b, all)
		b.followDeal(all)
		for _, l := range b.lots {
			j.followScript(b, l, all, closed)
			l.follow(all, now, m.price, now-max(m.moved, j.blindUntil, m.unwatchedUntil, l.opened[1], b.changed) >= quietTime)
			if l.sign*m.markShift < 0 {
				l.allowExit(all, now, m.price*(1+m.markShift))
			}
			sending := b.changed == forever || len(b.requests) > 0 && b.requests[len(b.requests)-1].until == forever
			if sending && unseen && l.opened[1] < m.moved { // the command can overtake the trade
				l.allowExit(all, now, m.former)
			}
			// A node can take some seconds to close a candle.
			l.mayPlan = l.mayPlan || anyIntent(all, func(i *intent) bool {
				return i.status != stopped && (i.script.sellsAt(m.closes[1], m.closes[0]) || i.script.sellsAt(m.closes[2], m.closes[1]))
			})
			if closed && now-l.opened[1] > quietTime && everyIntent(all, func(i *intent) bool { return i.status != stopped && i.script.sellsAt(m.closes[1], m.closes[0]) }) {
				l.closing = now.Truncate(time.Minute)
			}
		}
	}
}

// profit returns the account's profit at the true prices.
func (j *judge) profit() (sum float64) {
	for _, m := range j.markets {
		sum += m.cash + m.held*m.price
	}
	return sum
}

func (j *judge) marketOf(symbol string) *ownMarket {
	return j.markets[slices.IndexFunc(j.markets, func(m *ownMarket) bool { return m.name == symbol })]
}

// booksOf returns the books of a strategy, or all for nil.
func (j *judge) booksOf(s *ownStrategy) []*ownBook {
	return slices.DeleteFunc(slices.Clone(j.books), func(b *ownBook) bool { return s != nil && b.strategy != s })
}

// booksIn returns the books of a symbol.
func (j *judge) booksIn(m *ownMarket) []*ownBook {
	return slices.DeleteFunc(slices.Clone(j.books), func(b *ownBook) bool { return b.market != m })
}

// known returns the time by which traders act on what has just been accepted.
func (j *judge) known() time.Duration { return max(j.now, j.disturbedUntil, j.blindUntil) + commandLag }

// begin is intents.begin for several books.
func (j *judge) begin(books []*ownBook, mean func(*intent)) (settle func(accepted, repeated bool)) {
	var all []func(bool, bool, time.Duration)
	j.observe(func() {
		for _, b := range books {
			b.reopens = b.reopens && !b.mayHaveEnded
			j.setCeiling(b, mean)
			all = append(all, b.begin(mean))
		}
	})
	return func(accepted, repeated bool) {
		j.observe(func() {
			j.active = j.now
			for _, settle := range all {
				settle(accepted, repeated, j.known())
			}
		})
	}
}

func (j *judge) price(symbol string) (price float64, quiet bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	m := j.marketOf(symbol)
	return m.price, j.w.now() < m.quietUntil
}

func (j *judge) setPrice(symbol string, price float64) {
	j.observe(func() {
		m := j.marketOf(symbol)
		m.former, m.price, m.moved, j.active = m.price, price, j.now, j.now
		j.interrupt("the price moves", restPeriod)
	})
}

// blind notes that no node may trade for a time.
func (j *judge) blind(d time.Duration) {
	j.observe(func() { j.blindUntil = max(j.blindUntil, j.now+d) })
	j.disturb(d)
}

// disturb notes a fault that lasts for a time.
func (j *judge) disturb(d time.Duration) {
	j.delayOrders(d)
	j.observe(func() { j.interrupt("a fault", d+failoverBound+restPeriod) })
}

// delayOrders notes that orders may fail for a time, and during the pause that follows failures. Earlier meanings can outlast that.
func (j *judge) delayOrders(d time.Duration) {
	if onFutures() {
		j.w.venue.futures.blind(d + failoverBound)
	}
	j.observe(func() {
		j.disturbedUntil, j.calmUntil = max(j.disturbedUntil, j.now+d+failoverBound), 0
		j.faultUntil = max(j.faultUntil, j.now+d+failoverBound)
		for _, b := range j.books {
			for _, l := range b.lots {
				l.given.prolong(j.known())
			}
			for _, p := range b.passing {
				p.until = max(p.until, j.known())
			}
		}
	})
}

func (j *judge) orderUnanswered() {
	j.observe(func() {
		j.unansweredUntil = max(j.now, j.blindUntil) + outcomeWait + restartBound
		j.interrupt("a fault", j.unansweredUntil-j.now)
	})
}

// record takes an entry of the exchange's journal.
func (j *judge) record(e sim.JournalEntry) {
	j.observe(func() {
		j.noteEntry(&e)
		if e.Event == sim.JournalReject {
			j.rejected = j.now
			return
		}
		j.active = j.now
		m := j.marketOf(e.Symbol)
		if strings.HasPrefix(e.ClientOrderID, ownPrefix) {
			j.recordOwn(m, &e)
			return
		}
		id, err := trader.ParseOrderID(e.ClientOrderID)
		if onFutures() {
			e.Leverage = cmp.Or(e.Leverage, ownerLeverage) // as on paper, where exits have it too
		}
		if m.cash += e.Funding.InexactFloat64(); e.Event == sim.JournalFunding {
			j.funded(m, e.Funding.InexactFloat64())
			return
		}
		if books := j.booksIn(m); isForced(&e) { // as on paper, where it is an order of the position
			j.unansweredUntil = max(j.unansweredUntil, j.now+actBound) // the time that nodes have to book it
			if j.incomeFails && e.Event == sim.JournalLiquidation {
				j.lateBills += e.Commission.InexactFloat64()
			}
			m.cash -= e.Commission.InexactFloat64()
			if e.Event = sim.JournalFill; len(books) > 0 {
				books[0].cash -= e.Commission.InexactFloat64()
				id, err = trader.OrderID{Prefix: books[0].tag, Side: exchange.Sell, Leg: strategy.ForcedLeg}, nil
			}
		}
		quantity, cash := j.book(m, &e)
		at := slices.IndexFunc(j.books, func(b *ownBook) bool { return err == nil && b.tag == orderTag(id.Prefix) })
		if at < 0 {
			return
		}
		b := j.books[at]
		j.followGift(b, id, &e)
		isSale := id.Side == exchange.Sell && e.Event == sim.JournalFill
		if isSale {
			j.notePause(b, id, &e)
		}
		if id.Leg == strategy.ForcedLeg && m.untracked && quantity != 0 { // it can include contracts that the owner has opened
			own := reduced(b.held, quantity) - b.held
			quantity, cash = own, cash*own/quantity
		}
		b.held, b.cash = b.held+quantity, b.cash+cash
		j.noteOrder(b, id, &e)
		switch {
		case e.Event == sim.JournalOrder:
			j.checkGridSale(b, id, &e)
			j.ordered(b, id, e)
		case e.Event == sim.JournalAmend:
			j.amended(&e)
		case e.Event == sim.JournalFill && id.Side == exchange.Buy:
			j.bought(b, id, &e, math.Abs(quantity))
		case e.Event == sim.JournalFill:
			j.noteStopFill(b, &e)
			j.sold(b, id, &e)
			j.checkGiven(b)
			j.realize(b.strategy)
		}
		o, open := j.orders[e.ClientOrderID]
		if open && e.Event == sim.JournalFill {
			o.Quantity = o.Quantity.Sub(e.Quantity)
			j.orders[e.ClientOrderID] = o
		}
		if open && e.Status.Done() {
			delete(j.orders, e.ClientOrderID)
			j.ended(j.asAsked(o))
		}
	})
}

// funded takes a payment of funding. Nodes may read it late.
func (j *judge) funded(m *ownMarket, amount float64) {
	for _, b := range j.booksIn(m) {
		b.cash += amount
	}
	j.lateBills += math.Abs(amount)
}

// book adds a fill to the account, and returns the changes of the coins and the cash.
func (j *judge) book(m *ownMarket, e *sim.JournalEntry) (quantity, cash float64) {
	if e.Event != sim.JournalFill {
		return 0, 0
	}
	if quantity = e.Quantity.InexactFloat64(); e.Side == exchange.Sell {
		quantity = -quantity
	}
	cash = -quantity * e.Price.InexactFloat64()
	switch fee := e.Commission.InexactFloat64(); {
	case e.Leverage > 0:
		j.volume += math.Abs(cash)
	case e.CommissionAsset == "USDT":
		cash -= fee
	case strings.HasPrefix(m.name, e.CommissionAsset):
		quantity -= fee
	case e.CommissionAsset == "BNB":
		cash -= fee * priceOfBNB.Float()
	}
	m.held, m.cash = m.held+quantity, m.cash+cash
	return quantity, cash
}

func (j *judge) ordered(b *ownBook, id trader.OrderID, e sim.JournalEntry) {
	j.orders[e.ClientOrderID] = ownOrder{b, id, e}
	j.returned(j.orders[e.ClientOrderID])
	if b.lots[id.Lot].isControlled() {
		j.forgetAsked() // a limit sale that has shrunk can fill at once
	}
	if l := b.lots[id.Lot]; l != nil {
		l.position = id.Number
	}
	if e.Type.HasStopPrice() {
		j.checkCeiling(b, &e)
	}
	j.checkPlan(b, id, &e)
	if id.Side != exchange.Buy {
		return
	}
	if b.strategy.base == "dca" && id.Leg == 0 {
		j.beginDeal(b, id)
	}
	asked := func(i *intent) bool { return i.leverage == e.Leverage }
	if l := b.lots[id.Lot]; l != nil && id.Leg > 0 { // an addition has its position's leverage
		asked = func(*intent) bool { return e.Leverage == int(l.leverage) }
	}
	if onFutures() && j.w.applies(askedLeverage, false) && !anyIntent(b.inForce(j.now), asked) {
		j.violate(askedLeverage, "%s enters with the leverage %d", b, e.Leverage)
	}
	if b.ordered = j.now; b.abandonedFrom != 0 && id.Leg == 0 && id.Attempt == 1 && slices.Contains(b.abandoned, id.Lot) {
		b.abandonedFrom = j.now - 1 // it opens the lot again, so it has noticed
	}
	j.checkPurchase(b, b.lots[id.Lot], id.Leg, &e)
}

func (j *judge) bought(b *ownBook, id trader.OrderID, e *sim.JournalEntry, quantity float64) {
	l, isNew, all := b.lots[id.Lot], b.lots[id.Lot] == nil, b.inForce(j.now)
	if isNew {
		l = &lot{position: id.Number, sign: 1, perpetual: e.Leverage > 0, opened: [2]time.Duration{j.now, j.now}, given: ownPrices{}}
		l.leverage, l.stopLeverage = float64(e.Leverage), float64(e.Leverage)
		if b.lots[id.Lot] = l; e.Side == exchange.Sell {
			l.sign = -1
		}
	}
	l.filled, l.deal = j.now, b.deal
	l.deal.fill(id.Leg, e)
	l.parts.add(j.now, quantity)
	l.add(all, id.Leg, quantity, e.Price.InexactFloat64())
	if b.strategy.hasScript() && id.Leg == 1 {
		l.ownTarget, l.mayOwnTarget = bidTarget, bidTarget
	}
	if before := b.emptied; isNew && before != nil && before.position == id.Number {
		l.best, l.mayTrail, l.mayExit, l.opened[0] = l.tighter(l.best, before.best), before.mayTrail, before.mayExit, before.opened[0]
		l.given.inherit(before.given, false)
	}
	if certain, closed := b.closed[id.Number]; isNew && closed {
		if l.closed, l.mayExit, l.mayExitAt = true, true, j.now; certain {
			l.becomeDue(j.now, "the owner has closed its position")
		}
	}
	if b.previous != nil && b.previous.sign == l.sign {
		l.reopen(b.previous, b.reopens)
	}
	b.previous, b.reopens, b.market.soldFor = nil, false, false
	j.carryPrices(b, id, isNew)
	j.checkPurchase(b, l, id.Leg, e)
	j.checkCeiling(b, e)
}

func isExitLeg(leg int) bool { return leg > strategy.MaxLeg && leg != strategy.PartLeg }

// notePause records that a sale can begin a pause that the owner has asked for.
func (j *judge) notePause(b *ownBook, id trader.OrderID, e *sim.JournalEntry) {
	wins := b.lots[id.Lot].isTrailsWin(e) || b.lots[id.Lot].winsSinceHandover(e.Price.InexactFloat64())
	beginsPause := func(i *intent) bool {
		atTakeProfit := i.exit("take_profit") > 0 // the strategy's own limit sale can rest there
		asked := (isExitLeg(id.Leg) || atTakeProfit || b.deal != nil) && i.pauses || i.lossPauses && !wins
		return asked && !i.sellsAll()
	}
	b.mayPause = b.mayPause || anyIntent(b.inForce(j.now), beginsPause)
}

func (j *judge) sold(b *ownBook, id trader.OrderID, e *sim.JournalEntry) {
	l := b.lots[id.Lot]
	if l == nil {
		return // dust
	}
	l.filled = j.now
	byExit := isExitLeg(id.Leg)
	if id.Leg < strategy.TaskPartLeg {
		l.resized += e.Quantity.InexactFloat64()
	}
	j.checkReason(b, l, id.Leg, e)
	l.gained += l.sign * (e.Price.InexactFloat64() - l.average) * e.Quantity.InexactFloat64()
	l.held -= e.Quantity.InexactFloat64()
	j.exemptLoss(b, l, e.Quantity.InexactFloat64())
	if l.held*b.market.price >= dustValue {
		l.position = -1 // the rest may go on as another one
		return
	}
	b.soldOut = append(b.soldOut, id.Number)
	delete(b.lots, id.Lot)
	if b.emptied, l.position = l, id.Number; byExit || b.strategy.kind != weighted {
		b.ceiling = nil
	}
	switch all := b.inForce(j.now); {
	case b.market.untracked:
	case !byExit && l.perpetual && b.strategy.kind == weighted:
		b.previous, b.reopens = l, true
	case byExit && b.strategy.kind == weighted: // a signal that has come after the exit began counts
		b.change(func(i *intent) { i.weight = 0 }, l.mayExit && b.weighted < l.mayExitAt && b.changed != forever, j.known())
	case l.deal != nil && everyIntent(all, func(i *intent) bool { return i.pauses && !i.sellsAll() }):
		b.pausedSince = j.known()
	case byExit && !l.closed && b.strategy.kind != manualOrders &&
		everyIntent(all, func(i *intent) bool { return i.pauses && !i.sellsAll() }):
		b.pausedSince = j.known()
	case l.countedGain() < -1 && !l.closed && everyIntent(all, func(i *intent) bool { return i.lossPauses && !i.sellsAll() }):
		b.pausedSince = j.known()
	}
}

// lossLimits follows the loss limits. Nodes see prices with a delay, so only a profit that has lasted counts.
type lossLimits struct {
	values       map[string]float64 // by name
	profits      []float64          // of the latest seconds
	start, high  float64            // the lowest that the nodes may have for the start of the day, and for the highest profit
	lowest       float64            // of all that there have been, or 0
	reached      map[string]bool
	unobservable bool // the judge does not know the profit that the nodes see
}

// limitSeconds is the time in which nodes notice a loss, and then cancel their buy orders.
const limitSeconds = 25

func (l *lossLimits) sample(now time.Duration, profit float64, watched bool) {
	if l.profits = append(l.profits[max(0, len(l.profits)-limitSeconds+1):], profit); !watched || now < ownerStart {
		l.profits = l.profits[:0]
	}
	if len(l.profits) < limitSeconds {
		return
	}
	l.high = max(l.high, slices.Min(l.profits))
	for name, from := range map[string]float64{"daily_loss": l.start, "drawdown": l.high} {
		if limit := l.values[name]; limit > 0 && from-slices.Max(l.profits) > limit+10 {
			l.reached[name] = true
		}
	}
}

// set takes new limits. Removing one ends its effect.
func (l *lossLimits) set(values map[string]float64) {
	l.values, l.profits = values, nil
	l.noteLowest(values)
	if l.reached == nil {
		l.reached = make(map[string]bool)
	}
	maps.DeleteFunc(l.reached, func(name string, _ bool) bool { return values[name] == 0 })
}

// resume lets a reached limit count from now, or from a price of the last seconds. Nodes may also have seen another one reached.
func (l *lossLimits) resume(profit float64, certain bool) {
	l.unobservable = l.unobservable || !certain
	for name, from := range map[string]*float64{"daily_loss": &l.start, "drawdown": &l.high} {
		if l.reached[name] {
			*from = profit
		} else if l.values[name] > 0 {
			*from = min(*from, profit)
		}
	}
	l.profits = nil
	clear(l.reached)
}
