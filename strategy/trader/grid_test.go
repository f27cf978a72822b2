package trader_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/trader"
)

// ladder drives a built-in strategy that adds to a perpetual's position, and answers its requests as an exchange does. Its methods take
// the prices of a long position, and mirror them at 1 for a short one.
type ladder struct {
	*driver
	terms  strategy.Terms
	trades int64
	price  string          // of the latest trade, already mirrored
	size   decimal.Decimal // of the account's position, without a sign
	open   []string        // the orders that rest

	losesNext   func(exchange.OrderRequest) bool // the next order that it matches gets no answer, and does not arrive; it may be nil
	lost        string                           // the latest such order
	postponed   []exchange.Bill                  // what each read of the bills finds, and has to pass again later
	pauses      bool                             // nothing more is answered
	deniesStops bool                             // cancellations and queries find no stop
	refuses     func(exchange.OrderRequest) bool // the orders that it matches find nothing to reduce; it may be nil
	beforeEntry func()                           // is called once, before the next entry fills; it may be nil
}

var (
	perpetualGrids = []*strategy.Definition{&grid.Long, &grid.Short}
	allLadders     = []*strategy.Definition{&grid.Long, &grid.Short, &dca.Definition, &dca.Short}
)

// eachLadder runs a test for each strategy, with both kinds of entries. The book has had no trade yet.
//
// A grid has lines from 0.9 to 1.1, 0.02 apart. It ends at 0.86 and 1.12. dca adds after about each 2 %.
func eachLadder(t *testing.T, definitions []*strategy.Definition, test func(*ladder)) {
	for _, definition := range definitions {
		for name, entries := range map[string]func(*trader.LiveConfig){"stop first": stopFirst, "attached stops": attachedStops} {
			t.Run(definition.Name+", "+name, func(t *testing.T) {
				l := &ladder{terms: definition.Direction()}
				l.driver = driveSymbol(t, "XRPUSDT.P", definition, strategy.BookState{}, entries, l.configure)
				l.BillsRead(l.now, l.now-exchange.Minute)
				test(l)
			})
		}
	}
}

func (l *ladder) configure(c *trader.LiveConfig) {
	s := &c.Settings
	s.Strategy, s.Leverage = c.Definition.Name, 2
	if !c.Definition.Scales() {
		s.Params = strategy.Params{"deviation": amount("0.02"), "profit_target": amount("0.05")}
		return
	}
	s.Params = strategy.Params{"lower": amount("0.9"), "upper": amount("1.1"), "levels": amount("10")}
	s.StopPrice = l.mirror("0.86")
	s.TakeProfitPrice = l.mirror("1.12")
}

func (l *ladder) mirror(price string) decimal.Decimal {
	return amount("1").Add(l.terms.Signed(amount(price).Sub(amount("1"))))
}

func isEntryRequest(r exchange.OrderRequest) bool { return !r.ReduceOnly }

// moves passes a trade to the book, and answers the requests that follow. It fills no resting order.
func (l *ladder) moves(price string) {
	l.trades++
	l.price = l.mirror(price).String()
	l.trade(l.trades, l.price)
	l.answer()
}

// runs lets time pass without a trade.
func (l *ladder) runs(duration exchange.Micros) {
	for end := l.now + duration; l.now < end; {
		l.wait(second / 2)
		l.answer()
	}
}

// answer answers requests until the book has no more.
func (l *ladder) answer() {
	for more := true; more && !l.pauses; {
		readsPosition := l.Bills.TakePositionRequest()
		if readsPosition {
			l.Bills.PositionRead(l.now, l.now, l.terms.Signed(l.size))
		}
		readsBills := l.Bills.TakeRequest()
		if l.postponed != nil && (readsPosition || readsBills) {
			l.Bills.Postponed(l.postponed)
			l.BillsFailed(l.now)
		} else if readsBills {
			l.BillsRead(l.now, l.now)
		}
		actions := l.take()
		for _, action := range actions {
			kind, id, _ := strings.Cut(action, " ")
			l.answerOne(kind, id)
		}
		more = len(actions) > 0
	}
}

func (l *ladder) answerOne(kind, id string) {
	isDenied := l.deniesStops && l.orders[id].Type == exchange.StopLoss
	isOpen := slices.Contains(l.open, id) && !isDenied
	switch {
	case kind == "send" && l.losesNext != nil && l.losesNext(l.orders[id]):
		l.losesNext, l.lost = nil, id
		l.unanswered(id)
	case kind == "send" && l.refuses != nil && l.refuses(l.orders[id]):
		l.SendFailed(l.now, l.id(id), exchange.ErrNoPosition)
	case kind == "send":
		l.arrives(id)
	case kind == "cancel" && isOpen:
		l.remove(id)
		l.canceled(id, "0")
	case kind == "cancel":
		l.CancelFailed(l.now, l.id(id), exchange.ErrUnknownOrder)
	case kind == "query" && isOpen:
		l.accepted(id)
	case kind == "query":
		l.QueryFailed(l.now, l.id(id), exchange.ErrUnknownOrder)
	}
}

// arrives lets the exchange accept an order.
func (l *ladder) arrives(id string) {
	r := l.orders[id]
	if r.Type != exchange.Market {
		l.open = append(l.open, id)
		l.accepted(id)
		return
	}
	if before := l.beforeEntry; before != nil && isEntryRequest(r) {
		l.beforeEntry = nil
		before()
	}
	l.fills(id, l.price)
	if r.Stop != nil {
		l.arrives(short(r.Stop.ClientID))
	}
}

// fills executes an order at a price that is already mirrored. Its report has no news about the latest trade.
func (l *ladder) fills(id, price string) {
	r := l.orders[id]
	l.remove(id)
	if isEntryRequest(r) {
		l.size = l.size.Add(r.Quantity)
	} else {
		l.size = l.size.Sub(r.Quantity)
	}
	u := l.execution(r, price)
	u.Price = r.Price
	u.Fills[0].TradeID = 0
	l.Update(l.now, &u)
}

func (l *ladder) remove(id string) {
	l.open = slices.DeleteFunc(l.open, func(other string) bool { return other == id })
}

// resting returns the open orders of a type.
func (l *ladder) resting(kind exchange.OrderType) []string {
	return slices.DeleteFunc(slices.Clone(l.open), func(id string) bool { return l.orders[id].Type != kind })
}

// sells fills the resting sale, and answers the requests that follow.
func (l *ladder) sells() {
	id := l.resting(exchange.Limit)[0]
	l.fills(id, l.orders[id].Price.String())
	l.answer()
}

// adds is moves for a price at which the position must grow.
func (l *ladder) adds(price string) {
	l.t.Helper()
	before := l.size
	l.moves(price)
	if !l.size.GreaterThan(before) {
		l.t.Fatalf("nothing is added to %s at %s (%s)", before, l.price, l.Blockers())
	}
}

// wantOneStop checks that a single stop rests, for exactly the account's position.
func (l *ladder) wantOneStop() {
	l.t.Helper()
	var got []string
	for _, id := range l.resting(exchange.StopLoss) {
		got = append(got, l.orders[id].Quantity.String())
	}
	if !slices.Equal(got, []string{l.size.String()}) {
		l.t.Fatalf("the stops are for %q, want one for %s (%s)", got, l.size, l.Blockers())
	}
}

// wantLots checks the size of a grid's position. A lot is 98 % of 1,000, divided by ten margins at the last line and a loss of 0.9.
func (l *ladder) wantLots(lots int64) {
	l.t.Helper()
	lot := amount("181.4") // 980 / (10 × 0.9 / 2 + 0.9)
	if l.terms.Short {
		lot = amount("153.1") // 980 / (10 × 1.1 / 2 + 0.9)
	}
	if !l.size.Equal(lot.Mul(decimal.NewFromInt(lots))) {
		l.t.Fatalf("the account holds %s, want %d lots of %s (%s)", l.size, lots, lot, l.Blockers())
	}
}

// wantEnded checks that a grid has ended for a reason, and that it stays flat and without orders within its range.
func (l *ladder) wantEnded(reason string) {
	l.t.Helper()
	l.runs(2 * exchange.Hour)
	l.moves("0.95")
	if s := l.Settings(); s.Reason != reason || s.Status != strategy.Shutdown {
		l.t.Errorf("the status is %s with the reason %q, want %q", s.Status, s.Reason, reason)
	}
	if !l.size.IsZero() || len(l.open) > 0 {
		l.t.Errorf("the account holds %s, and has the orders %q", l.size, l.open)
	}
}

// losesStop has the stop for a whole position get no answer after an addition, until the book has given it up. It returns that stop.
func (l *ladder) losesStop(price string) string {
	l.t.Helper()
	l.losesNext = func(r exchange.OrderRequest) bool { return r.Type == exchange.StopLoss && r.Precedes == nil }
	l.adds(price)
	l.runs(70 * second)
	l.wantOneStop()
	return l.lost
}

func TestStopThatAppearsDuringAnAdditionEndedAllEntries(t *testing.T) {
	eachLadder(t, allLadders, func(l *ladder) {
		l.adds("0.99")
		late := l.losesStop("0.965")
		l.beforeEntry = func() { l.arrives(late) }
		l.adds("0.935")
		l.runs(5 * second)
		l.wantOneStop()
		l.adds("0.89")
	})
}

// The position's own stop ends, and only late ones and that of the addition are left.
func TestTwoLateStopsKeptThePositionsStopAway(t *testing.T) {
	eachLadder(t, allLadders, func(l *ladder) {
		l.adds("0.99")
		late := l.losesStop("0.965")
		later := l.losesStop("0.935")
		whole := l.resting(exchange.StopLoss)[0]
		l.beforeEntry = func() {
			l.arrives(late)
			l.arrives(later)
			l.remove(whole)
			l.canceled(whole, "0")
		}
		l.adds("0.89")
		l.runs(5 * second)
		l.wantOneStop()
	})
}

func TestStopsThatTheExchangeDeniesDoNotPileUpAfterAnAddition(t *testing.T) {
	eachLadder(t, []*strategy.Definition{&dca.Definition, &dca.Short}, func(l *ladder) {
		l.adds("0.99")
		l.deniesStops = true
		l.adds("0.965")
		l.runs(2 * exchange.Minute)
		l.set(func(s *strategy.Settings) { s.StopLoss = amount("0.08") })
		l.runs(exchange.Minute)
		if stops := l.resting(exchange.StopLoss); len(stops) != 3 || !strings.Contains(l.Blockers().String(), "an earlier stop order") {
			l.t.Errorf("the stops are %q with the problem %q, want no fourth", stops, l.Blockers())
		}
	})
}

func TestLateEntryOfAnEarlierPositionKeptAnAdditionUnknown(t *testing.T) {
	eachLadder(t, allLadders, func(l *ladder) {
		l.losesNext = isEntryRequest
		l.moves("0.99")
		late := l.lost
		l.runs(70 * second)
		l.moves("0.99")
		l.wantOneStop()

		l.losesNext = isEntryRequest
		l.moves("0.965")
		if l.lost == late {
			l.t.Fatal("no addition was sent")
		}
		l.arrives(late)
		l.set(func(s *strategy.Settings) { s.Status, s.Reason = strategy.Stopping, fmt.Sprint(l.Fault()) }) // as a node does
		l.runs(90 * second)
		if !l.size.IsZero() || len(l.open) > 0 {
			l.t.Errorf("the account holds %s with the orders %q, want both positions to be closed", l.size, l.open)
		}
	})
}

func TestGridEndsAtItsPricesAndNotBefore(t *testing.T) {
	for _, c := range []struct{ near, at, reason string }{
		{"0.8601", "0.86", strategy.EndedAtStop},
		{"1.1199", "1.12", strategy.EndedAtProfit},
	} {
		eachLadder(t, perpetualGrids, func(l *ladder) {
			l.adds("0.99")
			l.moves(c.near)
			if s := l.Settings(); s.Ended() != "" || l.size.IsZero() {
				l.t.Fatalf("at %s, the grid holds %s with the reason %q", l.price, l.size, s.Reason)
			}
			l.moves(c.at)
			l.wantEnded(c.reason)
		})
	}
}

// Without a position, nothing else keeps the book from skipping the trades at these prices.
func TestGridWithoutAPositionSkipsNoTradeThatEndsIt(t *testing.T) {
	for price, reason := range map[string]string{"0.86": strategy.EndedAtStop, "1.12": strategy.EndedAtProfit} {
		eachLadder(t, perpetualGrids, func(l *ladder) {
			l.halt(strategy.HaltBuying)
			l.moves("1.11")
			l.moves("0.87")
			low, high, _ := l.SkipRange()
			if inside := exchange.MustParseUnits(l.mirror("1.1199").String()); !inside.Within(low, high) {
				l.t.Errorf("only trades from %v to %v are skipped", low, high)
			}
			l.moves(price)
			l.halt(strategy.NotHalted)
			l.wantEnded(reason)
		})
	}
}

// The book sees no trade beyond the range, as after an outage. The fill can be better than the price that has triggered it.
func TestGridEndsWhenItsStopOrderHasFilled(t *testing.T) {
	for _, price := range []string{"0.85", "0.86", "0.87"} {
		eachLadder(t, perpetualGrids, func(l *ladder) {
			l.adds("0.99")
			stop := l.resting(exchange.StopLoss)[0]
			if got := l.orders[stop].StopPrice; !got.Equal(l.mirror("0.86")) {
				l.t.Fatalf("the stop is at %s", got)
			}
			l.fills(stop, l.mirror(price).String())
			l.wantEnded(strategy.EndedAtStop)
		})
	}
}

func TestSaleWhoseReportOvertakesItsTradeIsNotBoughtBack(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		l.adds("0.979")
		l.wantLots(6)
		l.sells() // at 1
		l.runs(exchange.Minute)
		l.set(func(*strategy.Settings) {}) // any decision
		l.answer()
		l.wantLots(5)
		l.moves("1.001")
		l.wantLots(5)
		l.moves("0.979")
		l.wantLots(6)
	})
}

// Trades and reports have their own streams, and at Binance their ids cannot be compared.
func TestLateTradeFromBeforeASaleBoughtItsLotBack(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		l.adds("0.979")
		l.runs(2 * second)
		l.sells()
		l.trades++
		l.Trade(l.now, exchange.Trade{ID: l.trades, Time: l.now - second, Price: exchange.MustParseUnits(l.mirror("0.978").String())})
		l.answer()
		l.wantLots(5)
		l.moves("0.978")
		l.wantLots(6)
	})
}

func TestStopHasTheQuantityThatASaleOfAGridLeaves(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		for lots := int64(4); lots > 0; lots-- {
			l.sells()
			l.wantLots(lots)
			l.wantOneStop()
		}
	})
}

func TestDelayedSaleOfAGridSoldItsLotsBelowTheirLevels(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		l.losesNext = func(r exchange.OrderRequest) bool { return r.ReduceOnly && r.Type == exchange.Market }
		l.moves("1.085")
		l.sells() // three more lots are due
		if l.lost == "" || l.Position(0).HasDueSale() {
			l.t.Fatalf("the lost sale is %q; want one that is no due exit", l.lost)
		}
		l.moves("1.021")
		l.runs(3 * exchange.Minute)
		l.wantLots(4)
		l.wantOneStop()
	})
}

func TestGridResumedAfterALiquidationBeyondItsStopPrice(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		l.runs(5 * second)
		fill := exchange.Fill{TradeID: 70, Side: l.terms.Mirror(exchange.Sell), Price: l.mirror("0.5"), Quantity: l.size, Time: l.now}
		l.size = decimal.Zero
		l.now += second
		l.readsBills(&exchange.Bill{ID: 70, Time: fill.Time, Liquidation: true, Fill: &fill})
		l.wantEnded(strategy.EndedAtStop)
	})
}

// After an outage, the bill of the deleveraging comes before the stop's fill.
func TestGridResumedAfterItsStopHadClosedTheRestOfADeleveraging(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		l.runs(5 * second)
		stop := l.resting(exchange.StopLoss)[0]
		fill := exchange.Fill{TradeID: 70, Side: l.terms.Mirror(exchange.Sell), Price: l.mirror("0.95"), Quantity: amount("100"), Time: l.now}
		l.now += second
		l.readsBills(&exchange.Bill{ID: 70, Time: fill.Time, Fill: &fill})
		l.size = l.size.Sub(fill.Quantity)
		rest := l.orders[stop]
		rest.Quantity = l.size
		l.orders[stop] = rest
		l.fills(stop, l.mirror("0.85").String())
		l.wantEnded(strategy.EndedAtStop)
	})
}

// The exchange refuses a sale as if the stop claimed the contracts. The price falls before or after the reads that set the stop aside.
func TestGridAddedWhileItsStopWasSetAside(t *testing.T) {
	isOpenStop := func(o strategy.Order) bool { return o.Type == exchange.StopLoss && o.State == strategy.Open }
	for _, readsFirst := range []bool{false, true} {
		eachLadder(t, perpetualGrids, func(l *ladder) {
			reads := func() {
				l.Bills.PositionRead(l.now, l.now, l.terms.Signed(l.size))
				l.BillsRead(l.now, l.now)
			}
			l.adds("0.99")
			l.moves("1.085")
			l.refuses = func(r exchange.OrderRequest) bool {
				l.pauses = l.pauses || r.Type == exchange.Market
				return r.Type == exchange.Market
			}
			l.sells() // three more lots are due
			if readsFirst {
				reads()
			}
			l.trades++
			l.price = l.mirror("0.95").String()
			l.now += second / 10 // the sale is still delayed
			l.Trade(l.now, exchange.Trade{ID: l.trades, Time: l.now, Price: exchange.MustParseUnits(l.price)})
			reads()
			l.refuses, l.pauses = nil, false
			stop := l.Position(0).Orders[slices.IndexFunc(l.Position(0).Orders, isOpenStop)]
			if adds := l.Position(0).LastEntry().Live(); adds == stop.Canceling || adds == readsFirst {
				l.t.Fatalf("an addition is live: %t; the stop is being cancelled: %t", adds, stop.Canceling)
			}
			l.runs(5 * second)
			l.moves("0.95")
			l.wantLots(7)
			l.wantOneStop()
		})
	}
}

func TestLargerStepSizeFrozeAGrid(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("1.03")
		l.wantLots(3)
		l.setRules(func(s *exchange.Symbol) { s.Filters.StepSize = amount("10") })
		l.runs(5 * second)
		for range 2 {
			if len(l.resting(exchange.Limit)) != 1 {
				l.t.Fatalf("no sale rests for %s (%s)", l.size, l.Blockers())
			}
			l.sells()
		}
		l.adds("0.97")
	})
}

func TestGridResumedAfterAnExitByTheMarkPrice(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.861")
		for range 3 {
			l.runs(3 * second)
			l.Mark(l.now, l.now, exchange.Position{Size: l.terms.Signed(l.size), Mark: l.mirror("0.859")})
		}
		l.wantEnded(strategy.EndedAtStop)
	})
}

// A restore from before a change of the stop price finds the nearer stop order, and keeps it as the position's own.
func TestGridResumedAfterItsPositionsOwnStop(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.99")
		if err := l.SetOwnExits(l.now, 0, new(l.mirror("0.95")), nil); err != nil {
			l.t.Fatal(err)
		}
		l.runs(5 * second)
		l.fills(l.resting(exchange.StopLoss)[0], l.mirror("0.95").String())
		l.wantEnded(strategy.EndedAtStop)
	})
}

func TestLowerBudgetLeftAGridMoreThanAllItsLots(t *testing.T) {
	eachLadder(t, perpetualGrids, func(l *ladder) {
		l.adds("0.89")
		l.wantLots(10)
		before := l.size
		l.set(func(s *strategy.Settings) { s.Budget = amount("500") })
		l.runs(10 * second)
		if off := l.size.Add(l.size).Sub(before).Abs(); off.GreaterThan(amount("2")) { // the lots are rounded
			l.t.Errorf("the account holds %s, want half of %s", l.size, before)
		}
		l.wantOneStop()
		l.sells()
	})
}
