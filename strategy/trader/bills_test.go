package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// The entry has filled at the exchange, but its bill arrives first. Passing that bill would lose the payment.
func TestBillWaitsForTheAnswerToAnEntry(t *testing.T) {
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{})
	d.trade(1, "1")
	d.want("commit", "send "+entryID)
	entry := d.execution(d.orders[entryID], "1")
	d.wait(second)
	bill := &exchange.Bill{ID: 1, Time: d.now, Funding: amount("-1")}
	if d.AddBill(d.now, bill) {
		t.Fatal("the bill has not waited for the entry")
	}
	d.Update(d.now, &entry)
	if booked := d.AddBill(d.now, bill); !booked || !d.Positions()[0].Funding.Equal(bill.Funding) {
		t.Errorf("booked: %t, with a funding of %s; want -1", booked, d.Positions()[0].Funding)
	}
}

func TestFundingThatIsDatedJustBeforeTheEntryIsBooked(t *testing.T) {
	for before, want := range map[exchange.Micros]string{0: "-1", 5 * second: "-1", 15 * second: "0"} {
		d := driveShared(t)
		p := d.Positions()[0]
		listed := p.Since - p.Since%second - before
		d.readsBills(&exchange.Bill{ID: 1, Time: listed, Funding: amount("-1")})
		if !p.Funding.Equal(amount(want)) {
			t.Errorf("funding %s for a payment %d µs before the entry's second, want %s", p.Funding, before, want)
		}
	}
}

func TestPositionThatOpensJustAfterTheHourAwaitsFunding(t *testing.T) {
	const hour = 1_600_002_000 * second
	d := drivePerpetual(t, &strategy.TargetOrder{}, strategy.Exits{}, sharing)
	d.now = hour + 2*second
	d.trade(1, "1")
	d.want("commit", "send "+entryID)
	d.executes(entryID, "1")
	if from := d.Bills.Awaited(d.now); from != hour {
		t.Errorf("bills are awaited from %d, want the full hour", from)
	}
}

func TestPartialLiquidationStaysTheExitAndPaysItsLateFeeOnce(t *testing.T) {
	d := driveShared(t)
	liquidation := func(fee string) *exchange.Bill {
		at := d.Position(0).Since + second
		return &exchange.Bill{ID: 7, Time: at, Liquidation: true, Fill: &exchange.Fill{
			TradeID: 7, Side: exchange.Buy, Price: amount("1.1"), Quantity: amount("400"), Commission: amount(fee), CommissionAsset: "USDT", Time: at,
		}}
	}
	d.now += second
	d.readsBills(liquidation("0"), d.userFill(8, "100", "1"))
	d.readsBills(liquidation("5"), liquidation("0"), liquidation("5"))
	d.wantResult("0", "-45", "0")
	if p := d.Position(0); p.Exit != strategy.ExitLiquidation {
		t.Errorf("exit %q, want the liquidation", p.Exit)
	}
}

// An entry that was given up fills beside the next one. The exchange merges them, and liquidates all 700 contracts.
func TestLiquidationOfTwoMergedPositionsIsBookedForBoth(t *testing.T) {
	entry := new(strategy.TargetOrder)
	d := drivePerpetual(t, entry, strategy.Exits{}, sharing)
	d.trade(1, "1")
	d.drain()
	entry.Spend = amount("40")
	d.loses(entryID)
	d.drain()
	d.executes("1-0-b0-1", "1")
	d.drain()
	d.executes(entryID, "1")
	d.drain()
	d.now += second
	for _, fee := range []string{"3.5", "7"} { // half of the fee is listed late
		d.readsBills(&exchange.Bill{ID: 70, Time: d.now, Liquidation: true, Fill: &exchange.Fill{
			TradeID: 70, Side: exchange.Sell, Price: amount("0.82"), Quantity: amount("700"), Time: d.now,
			Commission: amount(fee), CommissionAsset: "USDT",
		}})
	}
	if totals := d.step().Totals; !totals.Cash.Equal(amount("-133")) || !totals.Held.IsZero() {
		t.Errorf("totals %+v, want a loss of 700 × 0.18 + 7, and no contracts", totals)
	}
}

// driveShortAfterLostEntry returns a book that has given up an entry of 500 contracts, and has sent the entry of a short.
func driveShortAfterLostEntry(t *testing.T, quantity string) *driver {
	entry := new(strategy.TargetOrder)
	d := drivePerpetual(t, entry, strategy.Exits{}, sharing)
	d.trade(1, "1")
	d.drain()
	entry.Short, entry.Quantity = true, amount(quantity)
	d.loses(entryID)
	d.drain()
	return d
}

// stopsAfterCheck stops the strategy, and answers the check that precedes an exit.
func (d *driver) stopsAfterCheck() {
	d.set(func(s *strategy.Settings) { s.Status = strategy.Stopping })
	d.drain()
	d.readsBills()
	d.drain()
}

// An entry of 500 contracts that was given up fills against the next position, a short of 200. The book learns only afterwards that
// one of the two had been closed before they met. The account then has the other one, which must be closed too.
func TestOppositePositionsThatNeverMetAreBothClosed(t *testing.T) {
	const nextEntry, nextStop = "1-0-b0-1", "1-0-s2t-1"
	liquidation := func(d *driver, side exchange.Side, quantity, price string) *exchange.Bill {
		d.now += second
		f := exchange.Fill{TradeID: 70, Side: side, Price: amount(price), Quantity: amount(quantity), Time: d.now}
		d.now += second
		return &exchange.Bill{ID: 70, Time: f.Time, Liquidation: true, Fill: &f}
	}
	for name, tt := range map[string]struct {
		story              func(*driver)
		side               exchange.Side
		exit, left, profit string
	}{
		"the late one is liquidated": {exit: "1-0-s2s-1", side: exchange.Buy, left: "200", profit: "-90", story: func(d *driver) {
			d.executes(entryID, "1")
			bill := liquidation(d, exchange.Sell, "500", "0.82")
			d.executes(nextEntry, "1")
			d.readsBills(bill)
		}},
		"the next one is liquidated": {exit: exitID, side: exchange.Sell, left: "500", profit: "-36", story: func(d *driver) {
			d.executes(nextEntry, "1")
			bill := liquidation(d, exchange.Buy, "200", "1.18")
			d.executes(entryID, "1")
			d.readsBills(bill)
		}},
		"the next one is stopped": {exit: exitID, side: exchange.Sell, left: "500", profit: "-20", story: func(d *driver) {
			d.executes(nextEntry, "1")
			d.drain()
			d.accepted(nextStop)
			stopped := d.execution(d.orders[nextStop], "1.1")
			d.now += second
			d.executes(entryID, "1")
			d.Update(d.now, &stopped)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := driveShortAfterLostEntry(t, "200")
			tt.story(d)
			d.stopsAfterCheck()
			d.wantExit(tt.exit, tt.side, tt.left, "0")
			d.executes(tt.exit, "1")
			if totals := d.step().Totals; !totals.Cash.Equal(amount(tt.profit)) || !totals.Held.IsZero() {
				t.Errorf("totals %+v, want a profit of %s and no contracts", totals, tt.profit)
			}
		})
	}
}

// An entry of 500 contracts that was given up fills against the next position, a short. The user trades before the book has heard of that.
func TestExitLeavesWhatTheUserHasTradedSinceTwoPositionsMet(t *testing.T) {
	for _, tt := range []struct{ short, user, exit string }{
		{"200", "7", "-300"}, {"200", "-7", "-293"}, {"500", "7", "0"}, {"500", "-7", "0"}, {"700", "7", "193"}, {"700", "-7", "200"},
	} {
		d := driveShortAfterLostEntry(t, tt.short)
		d.executes("1-0-b0-1", "1")
		d.now += second
		late := d.execution(d.orders[entryID], "1")
		d.now += second
		bill := d.userFill(70, tt.user, "1")
		d.Update(d.now, &late)
		d.readsBills(bill)
		d.stopsAfterCheck()
		if bought := d.orders["1-0-s2s-1"].Quantity.Sub(d.orders[exitID].Quantity); !bought.Equal(amount(tt.exit)) {
			t.Errorf("%+v: the exits buy %s", tt, bought)
		}
	}
}
