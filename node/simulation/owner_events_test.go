package simulation_test

import (
	"cmp"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// eventKinds are the ordinary events that every account meets, also without faults. Each can disturb the orders that rest.
func eventKinds() []actionKind {
	onSpot := func(h *history, _ *ownStrategy) bool { return !h.perpetuals() }
	return []actionKind{
		{weight: 4, fits: onSpot, draw: drawSmallTrade},
		{weight: 2, fits: withAccount, draw: drawRateLimit, routes: settingsRoutes},
		{weight: 2, fits: onSpot, draw: drawFilters, routes: settingsRoutes},
		{weight: 3, fits: anyone, draw: drawShutdown, routes: settingsRoutes},
		{weight: 2, fits: onSpot, draw: drawOwnTrade},
	}
}

// limitOrders and targets come before an event, so that it has something to disturb.
var (
	limitOrders = actionKind{draw: drawLimitOrders, routes: []string{"POST /orders", "PATCH /symbols/{symbol}"}}
	targets     = actionKind{draw: drawTarget, routes: settingsRoutes}
)

func drawLimitOrders(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	quantity, factor := pick(d, "", "2"), pick(d, 1.04, 1.2, 1.4)
	sells := quantity != "" && d.money.IntN(3) == 0
	return fmt.Sprintf("buy with a stop-loss, bid, and offer %q at %v times the price; sell all: %t", quantity, factor, sells), func(r *ownerRun) {
		r.buy(s, 0)
		r.apply(s, change{flags: exitFlags{"stop_loss": 0.2}})
		r.buy(s, 0.91)
		r.sell(s, quantity, factor)
		if sells {
			r.sell(s, "", 0)
		}
	}
}

func drawTarget(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	c := change{flags: exitFlags{"take_profit": pick(d, 0.03, 0.1, 0.1, 0.25)}}
	return fmt.Sprintf("change the exits of %s to %v", s.name, c.flags), func(r *ownerRun) { r.apply(s, c) }
}

// movedExits draws a change that replaces orders at the exchange, or none.
func (d *dice) movedExits(s *ownStrategy) (string, func(*ownerRun)) {
	flags := pick(d, nil, exitFlags{"stop_loss": 0.12}, exitFlags{"stop_loss": 0.15}, exitFlags{"stop_loss": 0.25},
		exitFlags{"take_profit": 0.15}, exitFlags{"take_profit": 0})
	return fmt.Sprintf("the exits of %s change by %v", s.name, flags), func(r *ownerRun) {
		if flags != nil {
			r.apply(s, change{flags: flags})
		}
	}
}

func drawSmallTrade(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	n, side, share := d.IntN(len(s.symbols)), pick(d, exchange.Buy, exchange.Sell, exchange.Sell), pick(d, 0.05, 0.3, 0.7)
	return fmt.Sprintf("one trade fills %v of the nearest limit order of %s, if possible a %s", share, s.name, side), func(r *ownerRun) {
		r.fillPart(r.judge.markets[s.symbols[n]], side, share)
	}
}

// fillPart makes one small trade that reaches a limit order, after which the price returns.
func (r *ownerRun) fillPart(m *ownMarket, side exchange.Side, share float64) {
	r.avoidClose()
	o, found := r.judge.nearestLimit(m, side)
	if !found {
		return
	}
	before, _ := r.judge.price(m.name)
	beyond := map[exchange.Side]int64{exchange.Buy: -1, exchange.Sell: 1}[o.Side] // a trade at its price is not sure to fill it
	price := o.Price.Add(decimal.New(beyond, -2)).InexactFloat64()
	returned := r.judge.touch(m, price)
	r.tradeQuantity(m.name, price, exchange.Units(share*o.Quantity.InexactFloat64()*1e8))
	r.move(m.name, before)
	returned()
}

func drawRateLimit(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	lasts := pick[time.Duration](d, 2, 8, 20) * time.Second
	meanwhile, do := d.movedExits(s)
	return fmt.Sprintf("the exchange limits the rate of orders for %v, and %s", lasts, meanwhile), func(r *ownerRun) {
		r.limitRate(lasts)
		do(r)
	}
}

func (r *ownerRun) limitRate(d time.Duration) {
	r.judge.disturb(d)
	r.venue.changeFaults(func(f *binanceserver.Faults) { f.OrdersRefusedUntil = r.venue.now().Add(d) })
}

func drawFilters(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	what := pick(d, "a larger tick", "a larger step", "only cancellations for a while")
	meanwhile, do := d.movedExits(s)
	return fmt.Sprintf("%s gets %s, and %s", ownerCoins[s.symbols[0]], what, meanwhile), func(r *ownerRun) {
		set := func(change func(*exchange.Symbol)) { r.changeSymbol(r.symbols[s.symbols[0]], change) }
		switch what {
		case "a larger tick":
			set(enlargeTick)
		case "a larger step":
			set(func(s *exchange.Symbol) {
				s.Filters.StepSize, s.Filters.MinQuantity = decimal.New(1, -2), decimal.New(1, -2)
			})
		default:
			const lasts = 8 * time.Second
			r.judge.disturb(lasts)
			set(func(s *exchange.Symbol) { s.Status = "CANCEL_ONLY" })
			defer set(func(s *exchange.Symbol) { s.Status = "TRADING" })
			defer r.pass(lasts)
		}
		do(r)
	}
}

func (r *ownerRun) changeSymbol(name string, change func(*exchange.Symbol)) {
	symbol, err := r.venue.engine.Symbol(name)
	r.must(err)
	change(&symbol)
	r.must(r.venue.engine.SetSymbol(symbol))
}

func enlargeTick(s *exchange.Symbol) {
	s.Filters.TickSize, s.Filters.MinPrice = decimal.New(1, -1), decimal.New(1, -1)
}

// lineFaults stalls or slows the line to the exchange, while an exit or a stop order becomes due.
var lineFaults = actionKind{draw: drawLineFault, routes: settingsRoutes}

func drawLineFault(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	f := &faultInjector{random: d.Rand}
	fault := f.drawStall()
	if d.oneIn(2) {
		fault = f.drawSlowPeriod(pick[time.Duration](d, 15, 15, 70, 300) * time.Second)
	}
	meanwhile, do := d.movedExits(s)
	factor := pick(d, 1, 1, 0.9, 0.72)
	return fmt.Sprintf("%v; meanwhile %s, and the price by the factor %v", fault, meanwhile, factor), func(r *ownerRun) {
		var disturbing sync.WaitGroup
		disturbing.Go(func() {
			(&faultInjector{w: r.world}).disturbLine(fault, time.Minute, func() { r.judge.lineFails(fault.lasts) })
		})
		if fault.at == clockReadings {
			disturbing.Wait()
		}
		time.Sleep(time.Millisecond)
		do(r)
		r.moveBy(r.symbols[s.symbols[0]], factor)
		disturbing.Wait()
		r.pass(fault.lasts + catchUpBound + 2*time.Second)
	}
}

func drawShutdown(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	before, do := d.movedExits(s)
	after, down := pick[time.Duration](d, 0, 2, 5, 20, 1000)*time.Millisecond, pick[time.Duration](d, 1, 8)*time.Second
	return fmt.Sprintf("%s; after %v, shut down all nodes, and start them after %v", before, after, down), func(r *ownerRun) {
		r.faulty.Wait()
		do(r)
		time.Sleep(after)
		r.shutDown(down)
	}
}

// shutDown shuts the nodes down one after the other, and starts them again after a time.
func (r *ownerRun) shutDown(down time.Duration) {
	began := r.now()
	r.down = r.runningMachines()
	for _, m := range r.down {
		r.judge.blind(down + restartBound)
		m.shutdown()
	}
	time.Sleep(down)
	r.judge.checkShutdown(began)
	r.judge.blind(restartBound)
	r.endOutage()
	time.Sleep(restartBound / 2)
}

// drawUnseenSale ends a history. No order is on its way during the sale, so the books get no time to notice it.
func drawUnseenSale(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	factor := pick(d, 1, 0.96, 0.9)
	meaning := fmt.Sprintf("while no node runs, sell everything in %v, and move the price by the factor %v", s.symbols[:1], factor)
	return meaning, func(r *ownerRun) {
		const down = 10 * time.Second
		r.faulty.Wait()
		r.judge.blind(down + restartBound)
		r.killAll()
		time.Sleep(down)
		m := r.judge.markets[s.symbols[0]]
		var holders []*ownBook
		r.judge.observe(func() {
			holders = slices.DeleteFunc(r.judge.booksIn(m), func(b *ownBook) bool { return len(b.lots) == 0 || m.untracked })
		})
		sold := r.cancelAtExchange(s, true)
		r.judge.observe(func() {
			for _, b := range holders {
				b.soldUnseen = sold
			}
		})
		r.moveBy(m.name, factor)
		r.judge.blind(restartBound)
		r.endOutage()
		time.Sleep(restartBound)
	}
}

// readWarnings lets the judge read the warnings in the nodes' logs, where a node that shuts down says what it leaves undone.
func (r *ownerRun) readWarnings() {
	warnings := slog.NewTextHandler(warningLog{r}, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: withoutTime})
	r.log = slog.New(slog.NewMultiHandler(r.log.Handler(), warnings))
}

type warningLog struct{ r *ownerRun }

func (l warningLog) Write(p []byte) (int, error) {
	j := l.r.judge
	j.mu.Lock()
	defer j.mu.Unlock()
	j.warnings = append(j.warnings, line{l.r.now(), string(p)})
	return len(p), nil
}

// ownPrefix begins the client ids of the orders with which the owner trades other coins than Hedgehog's, and browser is their user agent.
const ownPrefix, browser = "own", "browser"

func drawOwnTrade(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	then, coins := pick(d, "keep them", "sell them", "offer them", "bid for more"), pick[int64](d, 1, 20)
	return fmt.Sprintf("buy %d other %s at the exchange, and %s", coins, ownerCoins[s.symbols[0]], then), func(r *ownerRun) {
		m, quantity := r.judge.markets[s.symbols[0]], decimal.NewFromInt(coins)
		if !r.judge.tradeBeside(m) || !r.orderOwn(m, exchange.Buy, quantity, 0) {
			return
		}
		r.pass(4 * time.Second)
		switch rest := quantity.Mul(decimal.New(99, -2)); then { // less the fee
		case "sell them":
			r.orderOwn(m, exchange.Sell, rest, 0)
		case "offer them":
			r.orderOwn(m, exchange.Sell, rest, 1.05)
		case "bid for more":
			r.orderOwn(m, exchange.Buy, quantity, 0.95)
		}
	}
}

// orderOwn places an order at the exchange at a factor times the price, or else at the market. It reports whether that was accepted.
func (r *ownerRun) orderOwn(m *ownMarket, side exchange.Side, quantity decimal.Decimal, factor float64) bool {
	o := exchange.OrderRequest{Symbol: m.name, ClientID: ownPrefix + r.requestID(), Side: side, Type: exchange.Market, Quantity: quantity}
	if price, _ := r.judge.price(m.name); factor > 0 {
		o.Type, o.Price = exchange.Limit, decimal.New(int64(10*factor*price), -1)
	}
	_, err := r.venue.engine.Place(sim.PlaceRequest{Account: account, Order: o, UserAgent: browser})
	return err == nil
}

// nearestLimit returns the limit order of a symbol's books that is nearest to the price. It prefers those of one side.
func (j *judge) nearestLimit(m *ownMarket, side exchange.Side) (nearest ownOrder, found bool) {
	j.observe(func() {
		var all []ownOrder
		for _, o := range j.orders {
			if o.book.market == m && o.isLimit() {
				all = append(all, o)
			}
		}
		if slices.ContainsFunc(all, func(o ownOrder) bool { return o.Side == side }) {
			all = slices.DeleteFunc(all, func(o ownOrder) bool { return o.Side != side })
		}
		distance := func(o ownOrder) float64 { return math.Abs(o.Price.InexactFloat64() - m.price) }
		if found = len(all) > 0; found {
			nearest = slices.MinFunc(all, func(a, b ownOrder) int {
				return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(a.OrderID, b.OrderID))
			})
		}
	})
	return nearest, found
}
