package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// execution returns the update of a market order that has executed at a price.
func (d *driver) execution(r exchange.OrderRequest, price string) exchange.OrderUpdate {
	at, quantity := amount(price), r.Quantity
	if quantity.IsZero() {
		symbol := d.Market().Symbol
		quantity = symbol.Affordable(r.QuoteAmount, at)
	}
	return exchange.OrderUpdate{Fills: []exchange.Fill{{TradeID: 1, Side: r.Side, Price: at, Quantity: quantity, Time: d.now}}, Order: exchange.Order{
		Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, ListID: exchange.NoList, Side: r.Side, Type: r.Type, Status: exchange.Filled, StopPrice: r.StopPrice,
		OriginalQuantity: quantity, ExecutedQuantity: quantity, QuoteQuantity: quantity.Mul(at), Time: d.now, UpdateTime: d.now,
	}}
}

func (d *driver) executes(id, price string) { d.Update(d.now, new(d.execution(d.orders[id], price))) }

// task gives the book its next task: to buy down to that cash, or to sell down to that quantity.
func (d *driver) task(side exchange.Side, to string) {
	s := d.Settings()
	s.Task = strategy.Task{Number: s.Task.Number + 1, Side: side, Cash: amount(to), Held: amount(to)}
	d.Configure(d.now, s, d.Market())
}

func (d *driver) step() strategy.Step {
	d.t.Helper()
	step, err := d.Step()
	if err != nil {
		d.t.Fatal(err)
	}
	return step
}

func driveFollower(t *testing.T, stopLoss string) *driver {
	d := driveDefinition(t, &portfolio.Definition, strategy.BookState{})
	s := d.Settings()
	s.StopLoss, s.Pause = amount(stopLoss), 0
	d.Configure(d.now, s, d.Market())
	d.trade(1, "1")
	return d
}

func TestTaskIsCarriedOutOnce(t *testing.T) {
	d := driveFollower(t, "0")
	d.task(exchange.Buy, "-5000") // more than the book's budget
	d.want("commit", "send 0-0-b0-1")
	if p := d.step().Progress; p != (strategy.Progress{Task: 1}) {
		t.Errorf("progress %+v with an open order", p)
	}
	d.executes("0-0-b0-1", "1")
	d.Configure(d.now, d.Settings(), d.Market())
	d.want("commit")
	d.task(exchange.Buy, "-5001") // too little
	d.want("commit")
	if s := d.step(); s.Progress != (strategy.Progress{Task: 2, Done: true}) || !s.Totals.Held.Equal(amount("5000")) {
		t.Errorf("progress %+v and totals %+v", s.Progress, s.Totals)
	}
}

func TestPartialSaleRenewsThePosition(t *testing.T) {
	d := driveFollower(t, "0.5")
	d.task(exchange.Buy, "-100")
	d.want("commit", "send 0-0-b0-1")
	d.executes("0-0-b0-1", "1")
	d.want("commit", "send 0-0-s2t-1")
	d.accepted("0-0-s2t-1")
	since := d.Positions()[0].Since
	d.trade(2, "2")
	d.task(exchange.Sell, "70")
	d.want("commit", "cancel 0-0-s2t-1")
	d.canceled("0-0-s2t-1", "0")
	d.want("commit", "send 0-0-s0-1")
	d.executes("0-0-s0-1", "2")
	s := d.step()
	if len(s.Positions) != 2 || !s.Progress.Done {
		t.Fatalf("step %+v", s)
	}
	if old := s.Positions[0]; old.End == 0 || !old.Profit().Equal(amount("30")) {
		t.Errorf("the old position %+v, want a profit of 30", old)
	}
	p := s.Positions[1]
	if !p.Renewed || !p.Held.Equal(amount("70")) || !p.AveragePrice().Equal(amount("1")) || p.Since != since || !p.Orders[0].StopPrice.Equal(amount("0.5")) {
		t.Errorf("the new position %+v, want 70 at 1 with their stop-loss", p)
	}
}

func TestPositionIsRenewedAfter50Purchases(t *testing.T) {
	d := driveFollower(t, "0")
	for i := range int64(120) {
		clear(d.orders)
		d.task(exchange.Buy, decimal.NewFromInt(-20*(i+1)).String())
		for len(d.take()) > 0 {
		}
		for id := range d.orders {
			d.executes(id, "1")
		}
	}
	if p := d.Positions()[0]; p.Number != 2 || len(p.Orders) != 20 || !p.Held.Equal(amount("2400")) || !p.Cost.Equal(p.Held) {
		t.Errorf("position %d with %d orders holds %s for %s", p.Number, len(p.Orders), p.Held, p.Cost)
	}
}

func TestNoPurchaseWhileTheStopLossIsReached(t *testing.T) {
	d := driveFollower(t, "0.1")
	d.task(exchange.Buy, "-100")
	d.want("commit", "send 0-0-b0-1")
	d.executes("0-0-b0-1", "1")
	d.want("commit", "send 0-0-s2t-1")
	d.accepted("0-0-s2t-1")
	d.trade(2, "0.9")
	d.task(exchange.Buy, "-200")
	d.want("commit")
}

func TestLateOrderBecomesAPosition(t *testing.T) {
	d := driveDefinition(t, &portfolio.Definition, strategy.BookState{Remainder: amount("100"), RemainderCost: amount("90")})
	d.trade(1, "1")
	if all := d.Positions(); len(all) != 1 || !all[0].AveragePrice().Equal(amount("0.9")) || !d.Remainder().IsZero() {
		t.Errorf("positions %+v and remainder %s", all, d.Remainder())
	}
}

func TestLegsOfTheNextHundredRenewThePosition(t *testing.T) {
	first := 0
	d := drive(t, func(*strategy.Input) []strategy.TargetOrder {
		return []strategy.TargetOrder{
			{Side: exchange.Buy, Spend: amount("100")},
			{Side: exchange.Buy, FirstLeg: first, Spend: amount("100")},
			{Side: exchange.Sell, Leg: 1, Quantity: amount("20")},
		}
	})
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.executes("0-0-b0-1", "1")
	d.want("commit", "send 0-0-s1-1")
	d.executes("0-0-s1-1", "1")
	d.want("commit")

	first = 100
	d.trade(2, "1")
	d.want("commit", "send 1-0-b0-1")
	d.executes("1-0-b0-1", "1")
	d.want("commit") // neither the first purchase nor the sale is made again
	if p := d.Positions()[0]; !p.Held.Equal(amount("180")) || p.FirstLeg != 100 {
		t.Errorf("position %+v", p)
	}
}

func TestRecoveryFindsRenewalsAndExits(t *testing.T) {
	for _, tt := range []struct {
		name, lost string // the orders after the purchase of 100 and its stop-loss
		held, cash string
		exit       strategy.ExitReason
	}{
		{"two renewals", "0-0-s0-1=30 1-0-s0-1=30 2-0-b0-1=50", "90", "-90", ""},
		{"stop-loss of a later position", "0-0-s0-1=30 1-0-s2t-1=70", "0", "0", strategy.ExitStopLoss},
		{"purchase after a stop-loss", "0-0-s2t-1=100 1-0-b0-1=50", "50", "-50", ""},
	} {
		d := driveFollower(t, "0.1")
		d.task(exchange.Buy, "-100")
		d.want("commit", "send 0-0-b0-1")
		d.executes("0-0-b0-1", "1")
		d.want("commit", "send 0-0-s2t-1")
		d.accepted("0-0-s2t-1")
		prefix := strings.TrimSuffix(d.id("0-0-b0-1"), "0-0-b0-1")
		var recent []exchange.OrderUpdate
		if !strings.HasPrefix(tt.lost, "0-0-s2t") {
			recent = append(recent, exchange.OrderUpdate{Order: d.Positions()[0].Orders[1].Order})
			recent[0].Status = exchange.Canceled
		}
		for field := range strings.FieldsSeq(tt.lost) {
			id, quantity, _ := strings.Cut(field, "=")
			r := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: prefix + id, Side: exchange.Sell, Type: exchange.Market, Quantity: amount(quantity)}
			if strings.Contains(id, "b") {
				r.Side = exchange.Buy
			} else if strings.Contains(id, "s2t") {
				r.Type = exchange.StopLoss
			}
			recent = append(recent, d.execution(r, "1"))
		}
		d.Recover(d.now, recent)
		s := d.step()
		last := s.Positions[len(s.Positions)-1]
		if !last.Held.Equal(amount(tt.held)) || !s.Totals.Held.Equal(last.Held) || !s.Totals.Cash.Equal(amount(tt.cash)) ||
			last.Exit != tt.exit || s.Positions[0].Exit != "" || s.Totals.Positions != last.Held.Sign() {
			t.Errorf("%s: totals %+v, last position %+v", tt.name, s.Totals, last)
		}
	}
}
