package trader_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
	"hedgehog/strategy/trader"
)

func stopFirst(c *trader.LiveConfig) { c.SharedPosition, c.EntryStop = true, trader.StopFirst }

// driveFirstStop returns a book that wants to be long 500 at 1 with leverage 5, and has sent the stop for that.
func driveFirstStop(t *testing.T) *driver {
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{}, stopFirst)
	d.BillsRead(d.now, d.now-exchange.Minute)
	d.trade(1, "1")
	d.want("commit", "send "+stopID)
	return d
}

// driveEntered continues driveFirstStop until the position is open.
func driveEntered(t *testing.T) *driver {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.want("send " + entryID)
	d.executes(entryID, "1")
	d.want("commit")
	return d
}

func TestEntryFollowsItsStop(t *testing.T) {
	d := driveFirstStop(t)
	d.wantExit(stopID, exchange.Sell, "500", "0.9")
	if e := d.orders[stopID].Precedes; e == nil || e.Leverage != 5 || !e.Quantity.Equal(amount("500")) || !e.MaxPrice.Equal(amount("1.01")) {
		t.Errorf("the stop precedes %+v, want 500 at leverage 5 up to a price of 1.01", e)
	}
	d.now += 3 * second
	d.accepted(stopID)
	d.want("commit", "send "+entryID) // with a new deadline
	if !d.orders[entryID].Prepared {
		t.Error("the client would refuse the entry beside its own stop")
	}
	d.executes(entryID, "1.005")
	d.want("commit", "send 0-0-s2t-2")
	d.wantExit("0-0-s2t-2", exchange.Sell, "500", "0.9045")
	d.accepted("0-0-s2t-2")
	d.want("cancel " + stopID)
}

func TestStopMovesAgainAsSoonAsItsPredecessorIsCancelled(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.executes(entryID, "1.005")
	d.drain()
	d.accepted("0-0-s2t-2")
	d.want("cancel " + stopID)
	settings := d.Settings()
	settings.StopLoss = amount("0.02")
	d.Configure(d.now, settings, d.Market())
	d.drain()
	if problem := d.Blockers().String(); problem != "" {
		t.Errorf("problem %q, although the cancellation is only on its way", problem)
	}
	d.canceled(stopID, "0")
	d.want("commit", "send 0-0-s2t-3")
	d.wantExit("0-0-s2t-3", exchange.Sell, "500", "0.9849")
}

func TestFailedMoveSaysWhetherTheFormerStopRests(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.executes(entryID, "1.005")
	d.drain()
	d.SendFailed(d.now, d.id("0-0-s2t-2"), exchange.ErrOrderRejected)
	d.drain()
	if got := d.Blockers().String(); !strings.Contains(got, "the former one stays at the exchange") {
		t.Errorf("problem %q, although the stop at 0.9 rests", got)
	}
	d.canceled(stopID, "0")
	if got := d.Blockers().String(); !strings.Contains(got, "only the node watches the stop") {
		t.Errorf("problem %q, although no stop rests", got)
	}
}

func TestNoEntryIsSentWithoutItsStopOrAboveItsBudget(t *testing.T) {
	accepted := func(before func(*driver)) func(*driver) {
		return func(d *driver) {
			before(d)
			d.accepted(stopID)
		}
	}
	refusal := fmt.Errorf("%w: too many stop orders", exchange.ErrOrderRejected)
	for name, c := range map[string]struct {
		happens func(*driver)
		cancels bool
		problem string
	}{
		"refused":             {func(d *driver) { d.SendFailed(d.now, d.id(stopID), refusal) }, false, "too many stop orders"},
		"needs a position":    {func(d *driver) { d.SendFailed(d.now, d.id(stopID), exchange.ErrNoPosition) }, false, exchange.ErrNoPosition.Error()},
		"unanswered":          {func(d *driver) { d.unanswered(stopID) }, false, ""},
		"halted":              {accepted(func(d *driver) { d.halt(strategy.HaltBuying) }), true, ""},
		"the price has risen": {accepted(func(d *driver) { d.trade(2, "1.02") }), true, ""},
		"delisted":            {accepted(func(d *driver) { d.setRules(func(s *exchange.Symbol) { s.Delisting = d.now + exchange.Day }) }), true, "delists"},
		"the stop is passed":  {accepted(func(d *driver) { d.trade(2, "0.89") }), true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := driveFirstStop(t)
			c.happens(d)
			got := d.drain()
			if strings.Contains(got, "send") || strings.Contains(got, "cancel "+stopID) != c.cancels {
				t.Errorf("actions %q; want no order, and the stop to be cancelled: %t", got, c.cancels)
			}
			if problem := latestProblem(d.Blockers(), trader.Buying); !strings.Contains(problem, c.problem) {
				t.Errorf("problem %q, want %q", problem, c.problem)
			}
		})
	}
}

func TestStopStaysWhileItsEntryIsUnknown(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.halt(strategy.HaltBuying)
	d.drain()
	d.loses(entryID)
	d.want()
	if !d.Bills.TakePositionRequest() {
		t.Fatal("the account's position is not read")
	}
	for _, size := range []string{"500", "300", "0"} { // the exchange denies an entry that has filled, until the user has closed it
		d.readsPosition(size)
		d.wait(10 * second)
		d.want("query " + entryID)
		d.QueryFailed(d.now, d.id(entryID), exchange.ErrUnknownOrder)
	}
	d.want("commit", "cancel "+stopID)
}

func TestSuccessorDoesNotWaitForTheStopOfARefusedEntry(t *testing.T) {
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{}, stopFirst)
	d.trade(1, "1")
	step, err := d.Step()
	if err != nil || len(step.Orders) != 2 {
		t.Fatalf("step with the orders %q: %v", step.Orders, err)
	}
	entry := &step.Positions[0].Orders[0]
	entry.State, entry.Refused = strategy.Void, &strategy.Refusal{Kind: risk.Budget}
	d = drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{}, stopFirst, func(c *trader.LiveConfig) {
		c.State, c.Positions = step.BookState, step.Positions
	})
	d.trade(2, "1")
	if got := d.drain(); strings.Contains(got, "query") || !strings.Contains(got, "send 1-0-s2t-1") {
		t.Errorf("actions %q, want the next position's stop", got)
	}
}

func TestFillsOfAStopAreBookedAfterThoseOfItsEntry(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.executes(stopID, "0.9")
	d.executes(entryID, "1")
	d.wait(second)
	if got := d.drain(); !strings.Contains(got, "query "+stopID) {
		t.Fatalf("actions %q, want the stop to be queried again", got)
	}
	d.executes(stopID, "0.9")
	d.wantResult("0", "-50", "0")
}

func TestBillsWaitForTheFillsOfAStopThatHasAwaitedItsEntry(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	entry := d.execution(d.orders[entryID], "1")
	d.now += second
	stop := d.execution(d.orders[stopID], "0.9")
	d.Update(d.now, &stop)
	d.Update(d.now, &entry)
	if got := d.drain(); !strings.Contains(got, "query "+stopID) {
		t.Errorf("actions %q, want the stop to be queried at once", got)
	}
	d.now += second
	if d.AddBill(d.now, d.userFill(2, "-100", "0.8")) {
		t.Error("a later sale of the user is booked for the strategy")
	}
}

func TestDeniedStopIsNotCancelledWhileItsEntryMayHaveFilled(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.unanswered(entryID)
	d.now += second
	if err := d.Reconcile(d.now, d.now, nil); err != nil {
		t.Fatal(err)
	}
	for range 12 {
		d.readsPosition("500")
		if got := d.drain(); strings.Contains(got, "cancel "+stopID) {
			t.Fatalf("actions %q, want the stop to stay", got)
		}
		d.QueryFailed(d.now, d.id(stopID), exchange.ErrUnknownOrder)
		d.wait(10 * second)
	}
}

func TestEntryWasWrittenOffAfterItsStopHadExpired(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	r, asked := d.orders[stopID], d.now
	d.Update(d.now, &exchange.OrderUpdate{Order: exchange.Order{
		Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, Side: r.Side, Type: r.Type, Status: exchange.Expired,
		OriginalQuantity: r.Quantity, UpdateTime: d.now + 1,
	}})
	d.now += second / 10
	d.executes(entryID, "1")
	d.now += second / 10
	d.Bills.PositionRead(d.now, asked, amount("0"))
	d.BillsRead(d.now, d.now)
	d.wantResult("500", "-100", "0")
}

func TestEntryWhoseStopHasExpiredGetsAnotherAtOnce(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	r := d.orders[stopID]
	d.Update(d.now, &exchange.OrderUpdate{Order: exchange.Order{
		Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, Side: r.Side, Type: r.Type, Status: exchange.Expired,
		OriginalQuantity: r.Quantity, UpdateTime: d.now + 1,
	}})
	d.drain()
	d.executes(entryID, "1")
	d.want("commit", "send 0-0-s2t-2")
}

func TestBookExitsIfAPriceStaysBeyondTheStop(t *testing.T) {
	mark := func(price string) func(*driver) {
		return func(d *driver) { d.Mark(d.now, d.now, exchange.Position{Mark: amount(price)}) }
	}
	trade := func(price string) func(*driver) {
		return func(d *driver) {
			d.Trade(d.now, exchange.Trade{ID: int64(d.now), Time: d.now, Price: exchange.MustParseUnits(price), Quantity: 1e8})
		}
	}
	for name, c := range map[string]struct {
		first, later func(*driver)
		why          string
	}{
		"last price":         {trade("0.89"), func(*driver) {}, "the price reached the margin stop"},
		"last price returns": {trade("0.89"), trade("0.95"), ""},
		"mark price":         {mark("0.89"), mark("0.88"), "the mark price stayed beyond the margin stop"},
		"mark price returns": {mark("0.89"), mark("0.95"), ""},
		"mark price is old":  {mark("0.89"), func(*driver) {}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := driveEntered(t)
			d.now += second
			c.first(d)
			if _, _, until := d.SkipRange(); until != d.now+5*second || d.Position(0).Exit != "" {
				t.Fatalf("exit %q, next timer in %d µs; want to wait for five seconds", d.Position(0).Exit, until-d.now)
			}
			d.now += 5 * second
			c.later(d)
			d.TimerFired(d.now)
			switch p := d.Position(0); {
			case c.why == "" && p.Exit != "", c.why != "" && (p.Exit != strategy.ExitStopLoss || p.ExitDecision.Action != c.why):
				t.Errorf("exit %q because %+v, want %q", p.Exit, p.ExitDecision, c.why)
			case name == "mark price is old" && !d.Bills.TakePositionRequest():
				t.Error("the mark price is not read again")
			case c.why != "":
				d.drain()
				d.accepted(stopID)
				d.readsBills()
				d.want("commit", "send "+exitID)
			}
		})
	}
}

func TestUsersTradeBetweenAStopAndItsEntryIsBooked(t *testing.T) {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.now += second / 10
	short := d.userFill(2, "-200", "1")
	d.executes(entryID, "1")
	d.readsBills(short)
	d.wantResult("300", "-60", "200")
}

func (d *driver) readsPosition(size string) {
	d.Mark(d.now, d.now, exchange.Position{Size: amount(size)})
}

func TestStopOfAnUnknownEntryYieldsOnlyToAPositionThatIsTheUsers(t *testing.T) {
	for name, c := range map[string]struct {
		trades, size string
		after        exchange.Micros // from the latest trade to the read
		yields       bool
	}{
		"lost, and the user buys":              {"50", "50", 1, true},
		"lost, and the user buys more":         {"700 -100", "600", 2 * second, true},
		"lost, and the user buys as much":      {"500", "500", 2 * second, true},
		"lost, and the user sells":             {"-50", "-50", 1, false},
		"lost, and the user closes again":      {"50 -50", "0", 1, false},
		"filled, and the user buys":            {"1", "501", 2 * second, false},
		"filled, and the user sells":           {"-450", "50", 1, false},
		"filled, and a sale is not known":      {"", "50", 1, false},
		"filled, and the read lags":            {"500", "500", second / 10, false},
		"filled, and the read is from earlier": {"-450 500", "50", -1, false},
	} {
		for _, streamed := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", streamed ", streamed), func(t *testing.T) {
				d := driveFirstStop(t)
				d.accepted(stopID)
				d.drain()
				d.unanswered(entryID)
				d.drain()
				var bills []exchange.Bill
				for i, quantity := range strings.Fields(c.trades) {
					if bills = append(bills, *d.userFill(int64(2+i), quantity, "1")); streamed {
						d.streams(&bills[i])
					}
				}
				asked := d.now - second + c.after
				d.now += second
				d.Mark(d.now, asked, exchange.Position{Size: amount(c.size)})
				if !streamed && d.Bills.TakeRequest() {
					d.Bills.Postponed(bills)
					d.BillsFailed(d.now)
				}
				if got := d.drain(); strings.Contains(got, "cancel "+stopID) != c.yields {
					t.Errorf("actions %q; want the stop to be cancelled: %t", got, c.yields)
				}
			})
		}
	}
}

// driveYielded continues driveFirstStop until the entry is unknown, and its stop is cancelled because the user has bought 50.
func driveYielded(t *testing.T) *driver {
	d := driveFirstStop(t)
	d.accepted(stopID)
	d.drain()
	d.unanswered(entryID)
	d.drain()
	d.userTrades(2, "50", "50")
	d.want("cancel " + stopID)
	d.canceled(stopID, "0")
	d.want("commit")
	return d
}

// userTrades streams a fill of the user, and answers the book's request for the account's position.
func (d *driver) userTrades(id int64, quantity, size string) {
	d.t.Helper()
	d.streams(d.userFill(id, quantity, "1"))
	if !d.Bills.TakePositionRequest() {
		d.t.Fatal("the account's position is not read")
	}
	d.readsPosition(size)
}

func TestStopOfAnUnknownEntryReturnsOnceTheUsersContractsAreGone(t *testing.T) {
	const next = "0-0-s2t-2"
	d := driveYielded(t)
	d.userTrades(3, "-20", "30")
	d.want()
	d.userTrades(4, "-40", "-10")
	d.want("commit", "send "+next)
	if first, r := d.orders[stopID], d.orders[next]; !r.StopPrice.Equal(first.StopPrice) || !r.Quantity.Equal(first.Quantity) {
		t.Errorf("the stop is for %s at %s, want %s at %s", r.Quantity, r.StopPrice, first.Quantity, first.StopPrice)
	}
	d.accepted(next)
	d.userTrades(5, "40", "30")
	d.want("cancel " + next)
}

func TestStopOfAnUnknownEntryDoesNotReturnBeyondThePrice(t *testing.T) {
	d := driveYielded(t)
	d.streams(d.userFill(3, "-50", "1"))
	d.trade(4, "0.5")
	d.readsPosition("0")
	d.want()
}

func TestShortIsSizedAgainAfterAFall(t *testing.T) {
	d := drivePerpetual(t, &strategy.TargetOrder{Short: true}, strategy.Exits{}, stopFirst)
	d.trade(1, "1")
	d.want("commit", "send "+stopID)
	if e := d.orders[stopID].Precedes; e.CheckPrice(amount("0.99")) != nil || e.CheckPrice(amount("0.989")) == nil {
		t.Errorf("the stop precedes %+v, want a price of at least 0.99", e)
	}
	d.trade(2, "0.9")
	d.accepted(stopID)
	if got := d.drain(); strings.Contains(got, "send") {
		t.Errorf("actions %q, although the stop would be beyond the liquidation price", got)
	}
}
