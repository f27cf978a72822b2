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
