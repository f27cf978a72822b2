package strategy_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestExitsFollowThePriceOfWhatIsHeld(t *testing.T) {
	type order struct {
		quantity, price int64 // a sale has a negative quantity
		placed, ended   exchange.Micros
		status          exchange.Status
	}
	const filled, canceled = exchange.Filled, exchange.Canceled
	for name, c := range map[string]struct {
		renewed int64 // coins that the position has begun with, at 100
		orders  []order
		want    int64
	}{
		"a sale changes nothing":         {0, []order{{10, 100, 1, 1, filled}, {10, 200, 2, 2, filled}, {-9, 300, 3, 3, filled}}, 150},
		"a purchase after a sale":        {0, []order{{10, 100, 1, 1, filled}, {-9, 149, 2, 2, filled}, {4, 150, 3, 3, filled}}, 140},
		"all at the same time":           {0, []order{{10, 100, 1, 1, filled}, {-9, 149, 1, 1, filled}, {4, 150, 1, 1, filled}}, 140},
		"an older buy order fills later": {0, []order{{10, 100, 1, 1, filled}, {4, 50, 1, 9, filled}, {-9, 149, 2, 2, filled}}, 60},
		"an older sale fills later":      {0, []order{{10, 100, 1, 1, filled}, {-9, 149, 2, 9, filled}, {10, 50, 3, 3, filled}}, 75},
		"a sale is cancelled later":      {0, []order{{10, 100, 1, 1, filled}, {-9, 149, 2, 9, canceled}, {4, 150, 3, 3, filled}}, 140},
		"a renewed position":             {10, []order{{-9, 149, 2, 2, filled}, {4, 150, 3, 3, filled}, {-2, 160, 4, 4, filled}}, 140},
	} {
		number := decimal.NewFromInt
		p := strategy.Position{Bought: number(c.renewed), Held: number(c.renewed), Cost: number(100 * c.renewed), Renewed: c.renewed > 0}
		for _, o := range c.orders {
			f := exchange.Fill{Side: exchange.Buy, Price: number(o.price), Quantity: number(o.quantity).Abs(), Time: o.ended}
			if o.status == canceled {
				f.Time = o.placed
			}
			if o.quantity < 0 {
				f.Side = exchange.Sell
			}
			p.Apply(&f, &exchange.Symbol{})
			p.Orders = append(p.Orders, strategy.Order{State: strategy.Closed, Order: exchange.Order{
				Side: f.Side, Status: o.status, ExecutedQuantity: f.Quantity, QuoteQuantity: f.Quantity.Mul(f.Price),
				Time: o.placed, UpdateTime: o.ended,
			}})
		}
		exits := &strategy.Exits{StopLoss: decimal.New(1, -1), TakeProfit: decimal.New(1, -1)}
		for _, p := range []*strategy.Position{&p, storedBy010(&p)} {
			stop, target := p.StopLoss(exits), p.TakeProfit(exits, 0)
			if !stop.Equal(decimal.New(9*c.want, -1)) || !target.Equal(decimal.New(11*c.want, -1)) {
				t.Errorf("%s, %d postings: stop %s and target %s, want them 10 %% from %d", name, len(p.Postings), stop, target, c.want)
			}
		}
	}
}

// storedBy010 returns the position as a cluster with a node of release 0.10 stores it.
func storedBy010(p *strategy.Position) *strategy.Position {
	p = p.Clone()
	p.Postings, p.Disposed = nil, strategy.Disposal{}
	return p
}

// trade books an order without fees that fills in a minute. A sale has a negative quantity.
func trade(p *strategy.Position, minute, quantity, price int64) {
	f := exchange.Fill{
		OrderID: minute, Time: exchange.Micros(minute) * exchange.Minute, Side: exchange.Buy,
		Quantity: decimal.NewFromInt(quantity).Abs(), Price: decimal.NewFromInt(price),
	}
	if quantity < 0 {
		f.Side = exchange.Sell
	}
	p.Apply(&f, &xrpusdt)
	p.Orders = append(p.Orders, strategy.Order{State: strategy.Closed, Order: exchange.Order{
		ID: f.OrderID, Side: f.Side, Status: exchange.Filled, ExecutedQuantity: f.Quantity, QuoteQuantity: f.Quantity.Mul(f.Price),
		UpdateTime: f.Time,
	}})
}

// realizedByMinute returns the profits that a position's bookings have realized.
func realizedByMinute(p *strategy.Position) string {
	sums := make(map[int64]decimal.Decimal)
	for _, b := range strategy.Bookings([]*strategy.Position{p}) {
		if minute := int64(b.Time / exchange.Minute); !b.Realized.IsZero() {
			sums[minute] = sums[minute].Add(b.Realized)
		}
	}
	return fmt.Sprint(sums)
}

func TestLaterEventsLeaveThePastProfit(t *testing.T) {
	n := decimal.NewFromInt
	for name, c := range map[string]struct {
		later              func(*strategy.Position)
		invested, realized string
	}{
		"a purchase": {func(p *strategy.Position) { trade(p, 5, 10, 60) }, "1100", "map[3:50]"},
		"a purchase and a sale": {func(p *strategy.Position) {
			trade(p, 5, 15, 60)
			trade(p, 6, -10, 80)
		}, "700", "map[3:50 6:100]"},
		"a sale that is known after a later purchase": {func(p *strategy.Position) {
			trade(p, 6, 10, 60)
			trade(p, 5, -4, 80)
		}, "700", "map[3:50 5:-80]"},
		"a remainder":          {func(p *strategy.Position) { p.Move(5*exchange.Minute, n(1), n(1), n(20)) }, "520", "map[3:50]"},
		"a negative remainder": {func(p *strategy.Position) { p.Move(5*exchange.Minute, n(-1), n(-1), n(-120)) }, "380", "map[3:50]"},
		"a purchase covers an excess sale": {func(p *strategy.Position) {
			trade(p, 5, -7, 110)
			trade(p, 6, 3, 90)
		}, "90", "map[3:50 5:50 6:40]"},
		"a late purchase after the end": {func(p *strategy.Position) {
			trade(p, 5, -5, 100)
			p.End = 5 * exchange.Minute
			trade(p, 7, 2, 50)
			trade(p, 8, -1, 60)
		}, "50", "map[3:50 8:10]"},
	} {
		p := new(strategy.Position)
		trade(p, 1, 10, 100)
		trade(p, 3, -5, 110)
		for origin, p := range map[string]*strategy.Position{"new": p, "of release 0.10": storedBy010(p)} {
			c.later(p)
			if got := realizedByMinute(p); got != c.realized || p.Invested().String() != c.invested {
				t.Errorf("%s, %s: realized %s and invested %s, want %s and %s", name, origin, got, p.Invested(), c.realized, c.invested)
			}
		}
	}
}

func TestClusterWithAnEarlierReleaseStoresNoPostings(t *testing.T) {
	p := new(strategy.Position)
	trade(p, 1, 10, 100)
	trade(p, 2, -5, 110)
	trade(p, 3, 10, 60)
	old := storedBy010(p)
	text, err := json.Marshal(old)
	if err != nil || strings.Contains(string(text), "postings") || strings.Contains(string(text), "disposed") {
		t.Errorf("stored as %s, error %v", text, err)
	}
	if got := realizedByMinute(old); got != "map[2:50]" || old.Invested().String() != "1100" || len(p.Postings) != 3 {
		t.Errorf("realized %s, invested %s, and the trader keeps %d postings; want 50, 1100 and 3", got, old.Invested(), len(p.Postings))
	}
}

func TestOrderWithManyFillsHasFewPostings(t *testing.T) {
	p, one := new(strategy.Position), decimal.NewFromInt(1)
	for at := exchange.Micros(0); at < 2*exchange.Day; at += 10 * exchange.Second {
		p.Apply(&exchange.Fill{OrderID: 1, Time: at, Side: exchange.Buy, Quantity: one, Price: one}, &xrpusdt)
	}
	firstDay := decimal.Zero
	for _, b := range strategy.Bookings([]*strategy.Position{p}) {
		if b.Time < exchange.Day {
			firstDay = firstDay.Add(b.Held)
		}
	}
	if len(p.Postings) > 300 || firstDay.String() != "8640" {
		t.Errorf("%d postings, of which the first day has %s coins; want at most 300, and 8640", len(p.Postings), firstDay)
	}
}
