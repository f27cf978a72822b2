package strategy_test

import (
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
		p := strategy.Position{Bought: number(c.renewed), Held: number(c.renewed), Cost: number(100 * c.renewed)}
		for _, o := range c.orders {
			f := exchange.Fill{Side: exchange.Buy, Price: number(o.price), Quantity: number(o.quantity).Abs()}
			if o.quantity < 0 {
				f.Side = exchange.Sell
			}
			p.Apply(&f, &exchange.Symbol{})
			p.Orders = append(p.Orders, strategy.Order{State: strategy.Closed, Order: exchange.Order{
				Side: f.Side, Status: o.status, ExecutedQuantity: f.Quantity, QuoteQuantity: f.Quantity.Mul(f.Price), Time: o.placed, UpdateTime: o.ended,
			}})
		}
		exits := &strategy.Exits{StopLoss: decimal.New(1, -1), TakeProfit: decimal.New(1, -1)}
		if stop, target := p.StopLoss(exits), p.TakeProfit(exits, 0); !stop.Equal(decimal.New(9*c.want, -1)) || !target.Equal(decimal.New(11*c.want, -1)) {
			t.Errorf("%s: stop %s and target %s, want them 10 %% from %d", name, stop, target, c.want)
		}
	}
}
