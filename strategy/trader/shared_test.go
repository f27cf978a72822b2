package trader_test

import (
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

func sharing(c *trader.LiveConfig) { c.SharedPosition = true }

// driveShared is driveShort at an exchange where the user can trade too.
func driveShared(t *testing.T) *driver {
	d := driveShort(t, strategy.TargetOrder{}, strategy.Exits{}, sharing)
	d.BillsRead(d.now, d.now-exchange.Minute)
	d.now += second
	return d
}

// userFill returns the bill of a trade that the user makes now. A negative quantity is a sale.
func (d *driver) userFill(id int64, quantity, price string) *exchange.Bill {
	f := exchange.Fill{TradeID: id, Side: exchange.Buy, Price: amount(price), Quantity: amount(quantity).Abs(), Time: d.now}
	if amount(quantity).IsNegative() {
		f.Side = exchange.Sell
	}
	d.now += second
	return &exchange.Bill{ID: id, Time: f.Time, Fill: &f, Manual: true}
}

func (d *driver) streams(bills ...*exchange.Bill) {
	for _, b := range bills {
		d.Update(d.now, &exchange.OrderUpdate{Order: exchange.Order{Symbol: "XRPUSDT.P", ClientID: "web_1", Side: b.Fill.Side}, Fills: []exchange.Fill{*b.Fill}})
	}
}

func (d *driver) readsBills(bills ...*exchange.Bill) {
	d.Bills.TakeRequest()
	for _, b := range bills {
		if !d.AddBill(d.now, b) {
			d.t.Fatalf("bill %d waits", b.ID)
		}
	}
	d.BillsRead(d.now, d.now-exchange.Minute)
}

// exits has the book send its exit, after a check that finds nothing.
func (d *driver) exits() {
	d.t.Helper()
	d.halt(strategy.HaltSell)
	d.want("commit", "query "+stopID)
	d.accepted(stopID)
	d.readsBills()
	d.want("commit", "send "+exitID)
}

func (d *driver) wantResult(held, profit, excess string) {
	d.t.Helper()
	if p := d.Position(0); !p.Held.Equal(amount(held)) || !p.Profit().Equal(amount(profit)) || !p.Excess().Equal(amount(excess)) {
		d.t.Errorf("holds %s with a profit of %s and an excess of %s, want %s, %s and %s", p.Held, p.Profit(), p.Excess(), held, profit, excess)
	}
}

func TestExitWaitsForItsCheckAtMostASecondAndNotWhileReadsFail(t *testing.T) {
	for name, before := range map[string]func(*driver){
		"failed": func(d *driver) { d.BillsFailed(d.now) },
		"hangs":  func(d *driver) { d.wait(second) },
	} {
		t.Run(name, func(t *testing.T) {
			d := driveShared(t)
			d.halt(strategy.HaltSell)
			if d.want("commit", "query "+stopID); !d.Bills.TakeRequest() {
				t.Fatal("the bills are not read")
			}
			before(d)
			d.want("commit", "send "+exitID)
			d.SendFailed(d.now, d.id(exitID), exchange.ErrOrderRejected)
			d.want("commit")
			d.wait(2 * second)
			d.want("commit", "send 0-0-s2s-2")
		})
	}
}

func TestCheckFindsAStopThatHasFilledUnseen(t *testing.T) {
	d := driveShared(t)
	d.halt(strategy.HaltSell)
	d.want("commit", "query "+stopID)
	d.readsBills()
	d.want()
	d.executes(stopID, "1.1")
	d.want("commit")
}

func TestStreamedFillsLimitExitAndStopBeforeTheirBills(t *testing.T) {
	d := driveShared(t)
	d.BillsFailed(d.now)
	closed, reopened := d.userFill(2, "200", "1"), d.userFill(3, "-200", "1")
	d.streams(reopened, closed, closed)
	d.want("commit", "send 0-0-s2t-2")
	d.wantExit("0-0-s2t-2", exchange.Buy, "300", "1.1")
	d.halt(strategy.HaltSell)
	d.want("commit", "send "+exitID)
	d.wantExit(exitID, exchange.Buy, "300", "0")

	d = driveShared(t)
	d.BillsFailed(d.now)
	d.halt(strategy.HaltSell) // its exit is being committed
	d.streams(d.userFill(2, "500", "1"), d.userFill(3, "-500", "1"))
	if got := d.drain(); d.id(exitID) != "" || !d.Position(0).Last(exchange.Sell, strategy.StopLeg).Canceling {
		t.Errorf("actions %q, want no exit, and the stop cancelled", got)
	}
}

func TestStopThatIsAboutToTriggerIsCancelledIfTheUserHasAdded(t *testing.T) {
	d := driveShared(t)
	d.set(func(s *strategy.Settings) { s.TrailingStop = amount("0.02") })
	d.readsBills(d.userFill(2, "-100", "1"))
	d.drain()
	d.trade(2, "1.1")
	d.want("commit", "cancel "+stopID)
	d.readsBills()
	d.want()
	d.canceled(stopID, "0")
	d.want("commit", "send "+exitID)
}

// The user closes 200 at 0.9, and the stop fills 500 at 1.1.
func TestFillsAreBookedInTheExchangesOrderWhicheverIsKnownFirst(t *testing.T) {
	for _, userFirst := range []bool{true, false} {
		for _, billFirst := range []bool{true, false} {
			d := driveShared(t)
			d.halt(strategy.HaltBuying)
			early := d.userFill(2, "200", "0.9")
			reopened := d.userFill(3, "-200", "0.9")
			stop := d.execution(d.orders[stopID], "1.1")
			bills, profit, excess := []*exchange.Bill{early, reopened}, "-10", "200"
			if d.now += second; !userFirst {
				bills, profit, excess = []*exchange.Bill{d.userFill(2, "200", "0.9")}, "-50", "0"
			}
			if billFirst {
				d.readsBills(bills...)
			}
			d.Update(d.now, &stop)
			d.readsBills(bills...)
			d.wantResult("0", profit, excess)
		}
	}
}

func TestAdditionThatTheUserHasClosedIsNoExcess(t *testing.T) {
	d := driveShared(t)
	d.halt(strategy.HaltBuying)
	added, closed := d.userFill(2, "-300", "1"), d.userFill(3, "300", "0.9")
	d.executes(stopID, "1.1")
	d.readsBills(added, closed)
	d.wantResult("0", "-50", "0")
}

func TestLaterAdditionDoesNotHideThatAStopHasClosedTheUsersContracts(t *testing.T) {
	d := driveAveraging(t, false, sharing)
	d.trade(2, "0.95")
	d.drain()
	d.now += second
	closed, reopened := d.userFill(2, "-500", "0.96"), d.userFill(3, "500", "0.96")
	stop := d.execution(d.orders[stopID], "0.9")
	d.now += second
	d.executes(additionID, "0.95")
	d.Update(d.now, &stop)
	d.readsBills(closed, reopened)

	// The user has closed the first 500 contracts, and has none left.
	p := d.Position(0)
	if !p.Held.Equal(amount("505.2")) || !p.Excess().Equal(amount("500")) || !p.Added.IsZero() {
		t.Errorf("holds %s with an excess of %s beside %s of the user, want 505.2, 500 and 0", p.Held, p.Excess(), p.Added)
	}
}

func TestLateAdditionThatClosesTheUsersPositionHoldsOnlyTheRest(t *testing.T) {
	for name, settle := range map[string]func(*driver){
		"the bills are complete": func(d *driver) { d.now += 2 * exchange.Minute },
		"the account shows it":   func(d *driver) { d.Bills.PositionRead(d.now, d.now, amount("405.2")) },
	} {
		d := driveAveraging(t, false, sharing)
		d.trade(2, "0.95")
		d.drain()
		d.now += second
		closed, reversed := d.userFill(2, "-500", "0.96"), d.userFill(3, "-100", "0.96")
		d.executes(additionID, "0.95")
		d.readsBills(closed, reversed)
		if p := d.Position(0); !p.Held.Equal(amount("505.2")) { // the user may yet turn out to have bought the 100 back
			t.Errorf("%s: holds %s at first, want 505.2", name, p.Held)
		}
		settle(d)
		d.readsBills()

		// The first 500 contracts have lost 20. The addition has closed 100 of the user, and left 405.2 at 0.95.
		p := d.Position(0)
		profit := p.Profit().Add(p.Invested()).Add(p.Held.Mul(amount("0.95"))).Sub(p.Notional).Round(8)
		if !p.Held.Equal(amount("405.2")) || !p.Added.IsZero() || !profit.Equal(amount("-20")) {
			t.Errorf("%s: holds %s beside %s of the user, with a profit of %s; want 405.2, 0 and -20", name, p.Held, p.Added, profit)
		}
	}
}

func TestLateAdditionHoldsTheRestOfAnyOppositePosition(t *testing.T) {
	for seed := range uint64(60) {
		random, short := rand.New(rand.NewPCG(seed, 0)), seed%2 == 1
		terms, d := strategy.Terms{Short: short}, driveAveraging(t, short, sharing)
		price := amount("1").Sub(terms.Signed(amount("0.05")))
		d.trade(2, price.String())
		d.drain()
		d.now += second
		added := d.orders[additionID].Quantity
		opposite, closedAt := decimal.New(1+random.Int64N(400), 0), decimal.New(950+random.Int64N(100), -3)
		closed := d.userFill(2, terms.Signed(amount("-500")).String(), closedAt.String())
		reversed := d.userFill(3, terms.Signed(opposite.Neg()).String(), closedAt.String())
		d.executes(additionID, price.String())
		d.readsBills(closed, reversed)
		held := added.Sub(opposite)
		if random.IntN(2) == 0 {
			d.now += 2 * exchange.Minute
		} else {
			d.Bills.PositionRead(d.now, d.now, terms.Signed(held))
		}
		d.readsBills()
		if p := d.Position(0); !p.Held.Equal(held) || !p.Added.IsZero() {
			t.Errorf("seed %d: holds %s beside %s of the user, want %s alone", seed, p.Held, p.Added, held)
		}
	}
}

func TestLateExitThatClosesTheUsersContractsIsTakenBack(t *testing.T) {
	d := driveShared(t)
	d.exits()
	d.SendFailed(d.now, d.id(exitID), exchange.ErrUnknownOutcome)
	d.drain()
	d.executes(stopID, "1")
	d.drain()
	d.now += second
	late := d.execution(d.orders[exitID], "1.02")
	late.Fills[0].Commission, late.Fills[0].CommissionAsset = amount("0.25"), "USDT"
	d.Update(d.now, &late)
	d.wantResult("0", "0", "500")
	if p := d.Position(0); !p.Commission().IsZero() || p.End == 0 {
		t.Errorf("position %+v, want it ended without a fee", p)
	}
}

func TestLateEntryThatClosesTheUsersPositionHoldsOnlyTheRest(t *testing.T) {
	d := drivePerpetual(t, &strategy.TargetOrder{Short: true}, strategy.Exits{}, sharing)
	d.trade(1, "1")
	d.want("commit", "send "+entryID)
	d.SendFailed(d.now, d.id(entryID), exchange.ErrUnknownOutcome)
	d.now += second / 2
	long := d.userFill(2, "200", "0.9")
	d.executes(entryID, "1")
	d.readsBills(long)
	d.wantResult("300", "-60", "200") // that is the margin of the rest
}

func TestEntryThatTheUserOvertakesOnItsWayHoldsOnlyTheRest(t *testing.T) {
	d := drivePerpetual(t, &strategy.TargetOrder{Short: true}, strategy.Exits{}, sharing)
	d.trade(1, "1")
	d.want("commit", "send "+entryID)
	long := d.userFill(2, "200", "0.9")
	long.Unchecked = d.id(entryID)
	d.executes(entryID, "1")
	d.readsBills(long)
	d.wantResult("300", "-60", "200")
}

func TestFundingIsSharedWithTheUsersContracts(t *testing.T) {
	for quantity, want := range map[string]string{"-1500": "-1", "800": "0"} {
		d := driveShared(t)
		d.readsBills(d.userFill(2, quantity, "1"))
		d.now += exchange.Hour
		d.AddBill(d.now, &exchange.Bill{ID: 1, Time: d.now, Funding: amount("-4")})
		if !d.Position(0).Funding.Equal(amount(want)) {
			t.Errorf("the user trades %s: funding %s, want %s", quantity, d.Position(0).Funding, want)
		}
	}
}
