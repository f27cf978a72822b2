package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// reports passes the book an order with a status, after a change of the terms with which it was sent.
func (d *driver) reports(id string, status exchange.Status, change func(*exchange.Order)) {
	r := d.orders[id]
	o := exchange.Order{
		Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, ListID: exchange.NoList, Side: r.Side, Type: r.Type, Status: status,
		Price: r.Price, StopPrice: r.StopPrice, OriginalQuantity: r.Quantity, Time: d.now, UpdateTime: d.now,
	}
	change(&o)
	d.Update(d.now, &exchange.OrderUpdate{Order: o})
}

func (d *driver) wantEdit(part string) {
	d.t.Helper()
	if got := d.Edit().Recent(d.now); !strings.Contains(got, part) || part == "" && got != "" {
		d.t.Errorf("the warning is %q, want %q", got, part)
	}
}

func stopAt(price string) func(*exchange.Order) {
	return func(o *exchange.Order) { o.StopPrice = amount(price) }
}

func limitAt(price string) func(*exchange.Order) {
	return func(o *exchange.Order) { o.Price = amount(price) }
}

func sizeOf(quantity string) func(*exchange.Order) {
	return func(o *exchange.Order) { o.OriginalQuantity = amount(quantity) }
}

// driveHolding returns a book that has bought 100 at 1 with a stop-loss of 5 %. Its script asks once for a sale at a price,
// unless that is "".
func driveHolding(t *testing.T, sale string) *driver {
	d := drive(t, func(in *strategy.Input) []strategy.TargetOrder {
		p := in.Position(0)
		switch {
		case p == nil || p.Held.IsZero():
			return []strategy.TargetOrder{{Side: exchange.Buy, Price: amount("1"), Quantity: amount("100")}}
		case sale == "":
			return nil
		case p.Last(exchange.Sell, 0) == nil:
			return []strategy.TargetOrder{{Side: exchange.Sell, Price: amount(sale)}}
		default:
			return []strategy.TargetOrder{{Side: exchange.Sell, Keep: true}}
		}
	})
	d.set(func(s *strategy.Settings) { s.StopLoss = amount("0.05") })
	d.trade(1, "1")
	d.want("commit", "send "+entryID)
	d.filled(entryID)
	d.drain()
	return d
}

func TestEditedSpotStopIsReplaced(t *testing.T) {
	for want, change := range map[string]func(*exchange.Order){
		"its stop price from 0.95 to 0.6":              stopAt("0.6"),
		"its stop price from 0.95 to 0.97":             stopAt("0.97"),
		"its quantity from 100 to 40":                  sizeOf("40"),
		"its price from the market to a limit of 0.94": limitAt("0.94"),
	} {
		for _, seenBefore := range []bool{true, false} {
			d := driveHolding(t, "")
			if seenBefore {
				d.accepted(stopID)
			}
			d.reports(stopID, exchange.New, change)
			d.want("commit", "cancel "+stopID)
			d.wantEdit(want)
			reported := exchange.Order{StopPrice: amount("0.95"), OriginalQuantity: amount("100")}
			change(&reported)
			if o := d.Positions()[0].Last(exchange.Sell, strategy.StopLeg); !o.StopPrice.Equal(reported.StopPrice) ||
				!o.OriginalQuantity.Equal(reported.OriginalQuantity) {
				t.Errorf("%s: until it is cancelled, the position shows a stop for %s at %s", want, o.OriginalQuantity, o.StopPrice)
			}
			d.reports(stopID, exchange.Canceled, change)
			d.want("commit", "send 0-0-s2t-2")
			if r := d.orders["0-0-s2t-2"]; !r.Quantity.Equal(amount("100")) || !r.StopPrice.Equal(amount("0.95")) || !r.Price.IsZero() {
				t.Errorf("%s: the new stop is %+v", want, r)
			}
			d.now += exchange.Hour
			d.wantEdit("")
		}
	}
}

func TestEditedOCOReturnsWithItsOwnTerms(t *testing.T) {
	const limit = "0-0-s0-1"
	for name, edit := range map[string]struct {
		ofStop bool
		change func(*exchange.Order)
	}{
		"a stop order":  {true, stopAt("0.6")},
		"a limit order": {false, limitAt("2")},
		"its quantity":  {false, sizeOf("40")},
		"its trigger price from 1.1 to 1.03": {false, func(o *exchange.Order) {
			o.Type, o.StopPrice = exchange.TakeProfitLimit, amount("1.03")
		}},
		"its price from a limit of 1.1 to the market": {false, func(o *exchange.Order) {
			o.Type, o.StopPrice = exchange.TakeProfit, o.Price
			o.Price = amount("0")
		}},
	} {
		d := driveHolding(t, "1.1")
		orders := d.Positions()[0].Orders
		stop := orders[len(orders)-1]
		report := func(status exchange.Status) {
			pair := exchange.OrderUpdate{Order: stop.Order}
			pair.Status = status
			if edit.ofStop {
				edit.change(&pair.Order)
				d.Update(d.now, &pair)
				d.reports(limit, status, func(*exchange.Order) {})
			} else {
				d.reports(limit, status, edit.change)
				d.Update(d.now, &pair)
			}
		}
		d.accepted(limit)
		stop.Status = exchange.New
		d.Update(d.now, &exchange.OrderUpdate{Order: stop.Order})
		d.drain()
		report(exchange.New)
		if got := d.drain(); !strings.Contains(got, "cancel "+limit) {
			t.Errorf("%s: actions %q, want the OCO cancelled", name, got)
		}
		d.wantEdit(name)
		report(exchange.Canceled)
		d.drain()
		orders = d.Positions()[0].Orders
		sale, next := d.orders["0-0-s0-2"], orders[len(orders)-1]
		if !sale.Price.Equal(amount("1.1")) || !sale.Quantity.Equal(amount("100")) || !next.StopPrice.Equal(amount("0.95")) {
			t.Errorf("%s: the new orders are %+v and %+v", name, sale, next)
		}
	}
}

func TestEditedStopStaysIfNothingCouldReplaceIt(t *testing.T) {
	d := driveHolding(t, "")
	d.accepted(stopID)
	d.set(func(s *strategy.Settings) { s.Status, s.ExitsOff = strategy.Off, true })
	d.drain()
	d.reports(stopID, exchange.New, stopAt("0.6"))
	d.want("commit")
	d.wantEdit("It stays so")
	d.set(func(s *strategy.Settings) { s.ExitsOff = false })
	if got := d.drain(); !strings.Contains(got, "cancel "+stopID) {
		t.Errorf("actions %q with exits, want the stop replaced", got)
	}

	d = driveHolding(t, "")
	d.accepted(stopID)
	d.Leave(d.now)
	d.drain()
	d.reports(stopID, exchange.New, stopAt("0.6"))
	d.want()
}

func TestEditedStopOfAPerpetualStaysUntilItHasASuccessor(t *testing.T) {
	for want, change := range map[string]func(*exchange.Order){
		"its stop price from 0.9 to 0.6":              stopAt("0.6"),
		"its quantity from 500 to 499":                sizeOf("499"),
		"its quantity from 500 to 600":                sizeOf("600"),
		"its price from the market to a limit of 0.8": limitAt("0.8"),
	} {
		d := driveEntered(t)
		d.reports(stopID, exchange.New, change)
		d.want("commit", "send 0-0-s2t-2")
		d.wantExit("0-0-s2t-2", exchange.Sell, "500", "0.9")
		d.accepted(stopID) // from before the edit
		d.wantEdit(want)
		d.accepted("0-0-s2t-2")
		if got := d.drain(); !strings.Contains(got, "cancel "+stopID) {
			t.Errorf("%s: actions %q, want the edited stop cancelled", want, got)
		}
	}
}

func TestEditedTrailingStopDoesNotWaitForItsNextMove(t *testing.T) {
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{TrailingStop: amount("0.02")}, stopFirst)
	d.BillsRead(d.now, d.now-exchange.Minute)
	d.trade(1, "1")
	d.drain()
	d.accepted(stopID)
	d.drain()
	d.executes(entryID, "1")
	d.want("commit")
	d.reports(stopID, exchange.New, stopAt("0.95"))
	d.want("commit", "send 0-0-s2t-2")
}

func TestSaleThatHasFilledWithAnEditedTriggerIsNoStopLoss(t *testing.T) {
	d := driveHolding(t, "1.1")
	d.accepted("0-0-s0-1")
	sale := d.orders["0-0-s0-1"]
	filled := d.execution(sale, "1.1")
	filled.Price, filled.StopPrice = sale.Price, amount("1.03")
	filled.Type = exchange.TakeProfitLimit
	d.Update(d.now, &filled)
	if open := d.Positions(); len(open) > 0 && open[0].Exit != "" || d.PausedUntil() > d.now {
		t.Errorf("the sale counts as an exit: %+v", open)
	}
}

func TestChangesOfTheExchangeAreNoEdit(t *testing.T) {
	d := driveHolding(t, "")
	d.accepted(stopID)
	d.reports(stopID, exchange.New, stopAt("0.94999999")) // less than a tick
	d.want()
	d.wantEdit("")

	d = driveFirstStop(t) // the stop is cut down to an entry that has filled in part
	d.accepted(stopID)
	d.drain()
	entry := d.orders[entryID]
	entry.Quantity = amount("200")
	filled := d.execution(entry, "1")
	filled.Status, filled.OriginalQuantity = exchange.PartiallyFilled, amount("500")
	d.Update(d.now, &filled)
	d.drain()
	d.reports(stopID, exchange.New, sizeOf("200"))
	d.want()
	d.wantEdit("")

	d = drive(t, func(*strategy.Input) []strategy.TargetOrder { // the exchange computes the quantity for an amount
		return []strategy.TargetOrder{{Side: exchange.Buy, Spend: amount("100")}}
	})
	d.trade(1, "1")
	d.drain()
	d.reports(entryID, exchange.New, sizeOf("99"))
	d.wantEdit("")

	d = drive(t, buyLots(1)) // the purchase is moved into the price band
	d.trade(1, "1")
	d.drain()
	d.reports(entryID, exchange.New, limitAt("0.85"))
	d.wantEdit("")
}

func TestEditedPurchaseReturnsAtItsPrice(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "1")
	d.drain()
	d.accepted(entryID)
	asked := d.orders[entryID]
	d.reports(entryID, exchange.New, limitAt("0.85"))
	d.want("commit", "cancel "+entryID)
	d.wantEdit("its price from 0.9 to 0.85")
	d.reports(entryID, exchange.Canceled, limitAt("0.85"))
	d.want("commit", "send 1-0-b0-1")
	if r := d.orders["1-0-b0-1"]; !r.Price.Equal(asked.Price) || !r.Quantity.Equal(asked.Quantity) {
		t.Errorf("the new order is %+v, want %+v", r, asked)
	}
}
