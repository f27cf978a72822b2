package simulation_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// writtenJournal gives the judge a journal without nodes or an exchange. It is about one position, whose entry is for 10 contracts.
// Quantities are positive on the entry's side.
type writtenJournal struct {
	*futuresAccount
	symbol string
	sign   int64            // -1 for a short position
	size   int64            // of the account
	price  float64          // as for a long position, whose stop is at 95
	stop   sim.JournalEntry // the latest one
	stops  int
}

func newWrittenJournal(t *testing.T, sign int64) *writtenJournal {
	rules, err := rulesOf("COINUSDT")
	if err != nil {
		t.Fatal(err)
	}
	w := &world{tb: t, began: time.Now(), symbols: []string{rules.Name}}
	w.recorder, err = newRecorder(w, []exchange.Symbol{rules})
	if err != nil {
		t.Fatal(err)
	}
	return &writtenJournal{futuresAccount: newFuturesAccount(w), symbol: rules.Name, sign: sign, price: 100}
}

func (j *writtenJournal) mirror(price float64) float64 { return 100 + float64(j.sign)*(price-100) }

func (j *writtenJournal) wait(seconds int) {
	for range seconds {
		time.Sleep(time.Second)
		j.lookAtStops(j.symbol, j.mirror(j.price), j.mirror(j.price))
	}
}

func (j *writtenJournal) idOf(intent exchange.Side, leg, attempt int) string {
	return trader.OrderID{Prefix: trader.Prefix("abcde", 1, j.symbol, "p"), Number: 1, Side: intent, Leg: leg, Attempt: attempt}.String()
}

func (j *writtenJournal) entryID() string { return j.idOf(exchange.Buy, 0, 0) }

// order returns the acceptance of a node's market order.
func (j *writtenJournal) order(clientID string, quantity int64) sim.JournalEntry {
	e := sim.JournalEntry{Event: sim.JournalOrder, Symbol: j.symbol, ClientOrderID: clientID, Side: exchange.Buy, Type: exchange.Market}
	e.Quantity, e.ReduceOnly = decimal.NewFromInt(quantity).Abs(), quantity < 0
	e.Status, e.UserAgent = exchange.New, "hedgehog/test (n1)"
	if quantity*j.sign < 0 {
		e.Side = exchange.Sell
	}
	return e
}

// execute writes the acceptance and the fill of a market order.
func (j *writtenJournal) execute(clientID string, quantity int64) {
	e := j.order(clientID, quantity)
	j.record(e)
	j.size += quantity
	e.Event, e.Status = sim.JournalFill, exchange.Filled
	e.Price, e.Position = decimal.NewFromInt(100), decimal.NewFromInt(j.size*j.sign)
	j.record(e)
}

func (j *writtenJournal) placeStop(quantity int64) {
	j.stops++
	j.stop = j.order(j.idOf(exchange.Sell, strategy.StopLeg, j.stops), -quantity)
	j.stop.Type, j.stop.StopPrice = exchange.StopLoss, decimal.NewFromInt(100-5*j.sign)
	j.record(j.stop)
}

func (j *writtenJournal) cancelStop() {
	e := j.stop
	e.Event, e.Status = sim.JournalCancel, exchange.Canceled
	j.record(e)
}

// sendEntry has a node send the entry, which the exchange accepts only in arrive.
func (j *writtenJournal) sendEntry() {
	j.sent[j.entryID()] = j.w.now()
	j.acceptsLate(j.entryID())
	j.wait(1)
}

func (j *writtenJournal) arrive()                   { j.execute(j.entryID(), 10) }
func (j *writtenJournal) userTrades(quantity int64) { j.execute("by-hand", quantity) }

// yield has the user open 3 contracts, and a node cancel the stop in time.
func (j *writtenJournal) yield() {
	j.userTrades(3)
	j.wait(1)
	j.cancelStop()
	j.wait(10)
}

func (j *writtenJournal) brokenRules() (rules []checkertest.Rule) {
	for _, text := range j.w.recorder.otherViolations {
		rule, _, _ := strings.Cut(text, ":")
		rules = append(rules, checkertest.Rule(rule))
	}
	return rules
}

// lateEntryCases begin after the stop was placed and the entry was sent.
var lateEntryCases = []struct {
	name   string
	breaks checkertest.Rule // "": the conduct is right
	steps  func(*writtenJournal)
}{
	{"the stop yields, and a new one follows the fill", "", func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.wait(4)
		j.placeStop(10)
	}},
	{"the entry is closed instead", "", func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.wait(1)
		j.execute(j.idOf(exchange.Sell, 0, 0), -10)
	}},
	{"the new stop follows an outage", "", func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.blind(20 * time.Second)
		j.wait(24)
		j.placeStop(10)
	}},
	{"no stop follows an outage", stopFirst, func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.blind(5 * time.Second)
	}},
	{"no stop follows the fill", stopFirst, func(j *writtenJournal) {
		j.yield()
		j.arrive()
	}},
	{"the new stop is late", stopFirst, func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.wait(6)
		j.placeStop(10)
	}},
	{"the new stop is too small", stopFirst, func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.placeStop(9)
	}},
	{"the new stop includes the user's contracts", ownContracts, func(j *writtenJournal) {
		j.yield()
		j.arrive()
		j.placeStop(13)
	}},
	{"the stop does not yield", ownContracts, func(j *writtenJournal) { j.userTrades(3) }},
	{"the stop yields after an outage", "", func(j *writtenJournal) {
		j.blind(20 * time.Second)
		j.userTrades(3)
		j.wait(24)
		j.cancelStop()
	}},
	{"the entry arrives before the stop can yield", "", func(j *writtenJournal) {
		j.userTrades(3)
		j.wait(1)
		j.arrive()
	}},
	{"the cancellation crosses the entry, and no stop follows", stopFirst, func(j *writtenJournal) {
		j.userTrades(3)
		j.wait(1)
		j.arrive()
		j.cancelStop()
	}},
	{"the stop is cancelled before the user trades", stopFirst, func(j *writtenJournal) {
		j.cancelStop()
		j.userTrades(3)
		j.arrive()
		j.placeStop(10)
	}},
	{"the entry is sent after the stop has yielded", stopFirst, func(j *writtenJournal) {
		j.yield()
		j.sendEntry()
		j.arrive()
		j.placeStop(10)
	}},
	{"the stop yields to contracts that it cannot close", stopFirst, func(j *writtenJournal) {
		j.userTrades(-3)
		j.cancelStop()
		j.arrive()
		j.placeStop(7)
	}},
	{"the stop returns after the user has closed", "", func(j *writtenJournal) {
		j.yield()
		j.userTrades(-3)
		j.wait(4)
		j.placeStop(10)
		j.wait(10)
		j.arrive()
	}},
	{"the stop does not return", stopFirst, func(j *writtenJournal) {
		j.yield()
		j.userTrades(-3)
		j.wait(6)
		j.arrive()
		j.placeStop(10)
	}},
	{"the entry arrives before the stop can return", "", func(j *writtenJournal) {
		j.yield()
		j.userTrades(-3)
		j.wait(1)
		j.arrive()
		j.placeStop(10)
	}},
	{"the stop cannot return, since the price has passed it", "", func(j *writtenJournal) {
		j.yield()
		j.price = 94
		j.userTrades(-3)
		j.wait(10)
		j.arrive()
		j.execute(j.idOf(exchange.Sell, 0, 0), -10)
	}},
}

func TestJudgeOfALateEntryBesideTheUsersContracts(t *testing.T) {
	useProtocol(t, binanceFutures)
	for direction, sign := range map[string]int64{"long": 1, "short": -1} {
		for _, c := range lateEntryCases {
			t.Run(direction+"/"+c.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					j := newWrittenJournal(t, sign)
					j.wait(1)
					j.placeStop(10)
					j.sendEntry()
					c.steps(j)
					j.wait(15)
					var want []checkertest.Rule
					if c.breaks != "" {
						want = append(want, c.breaks)
					}
					if !slices.Equal(j.brokenRules(), want) {
						t.Errorf("violations %q, want %q", j.w.recorder.otherViolations, want)
					}
				})
			})
		}
	}
}

// delayEntry starts the portfolio, and returns when its stop is open. The exchange accepts the entry after a delay.
func (r *entryRun) delayEntry(delay time.Duration) {
	r.venue.changeFaults(func(f *binanceserver.Faults) {
		f.AcceptLate = func(clientID string) time.Duration {
			if id, err := trader.ParseOrderID(clientID); err != nil || id.Side != exchange.Buy {
				return 0
			}
			r.recorder.checker.ExpectLate(clientID)
			r.venue.futures.acceptsLate(clientID)
			return delay
		}
	})
	r.startPortfolio()
	r.await("the stop is open", func() bool { return len(r.venue.futures.of(r.symbol).open) == 1 })
}

func TestLateEntryBesideTheUsersContractsGetsItsOwnStop(t *testing.T) {
	for name, held := range map[string]float64{"fewer than the entry": 3, "more than the entry": 30} {
		t.Run(name, func(t *testing.T) {
			runEntries(t, binanceFutures, 3, 1, func(r *entryRun) {
				defer r.venue.futures.run()()
				account := func() contracts { return r.venue.futures.of(r.symbol) }
				r.delayEntry(40 * time.Second)
				time.Sleep(5 * time.Second)
				r.tradeByHand(r.symbol, held)
				r.await("the stop has yielded", func() bool { return len(account().open) == 0 })
				r.awaitWithin(time.Minute, "the entry is filled", func() bool { return account().own > 0 })
				time.Sleep(actBound)
				if c := account(); len(c.stops) != 2 || !same(c.stops[1].Quantity.InexactFloat64(), c.own) {
					t.Errorf("%d stops, want a second one for the entry's %v contracts", len(c.stops), c.own)
				}
				r.trade(r.symbol, 94)
				r.await("the stop has left only the user's contracts", func() bool { return same(account().size, held) })
			})
		})
	}
}

func TestStopOfALateEntryReturnsWhenTheUserHasClosed(t *testing.T) {
	runEntries(t, binanceFutures, 3, 1, func(r *entryRun) {
		defer r.venue.futures.run()()
		account := func() contracts { return r.venue.futures.of(r.symbol) }
		r.delayEntry(40 * time.Second)
		time.Sleep(5 * time.Second)
		r.tradeByHand(r.symbol, 3)
		r.await("the stop has yielded", func() bool { return len(account().open) == 0 })
		r.tradeByHand(r.symbol, -3)
		r.awaitWithin(yieldBound, "the stop is back", func() bool { return len(account().open) == 1 })
		r.awaitWithin(time.Minute, "the entry is filled", func() bool { return account().own > 0 })
		time.Sleep(actBound)
	})
}
