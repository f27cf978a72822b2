package strategy_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

var ownSymbol = exchange.Symbol{Name: "SOLUSDT", BaseAsset: "SOL", QuoteAsset: "USDT"}

// adoptTen returns a book that has begun with 10 coins at a price of 100.
func adoptTen(t *testing.T, paid int64) (*strategy.BookState, *strategy.Position) {
	t.Helper()
	settings, state := strategy.DefaultSettings(manual.Name), &strategy.BookState{NextNumber: 7}
	coins := strategy.Coins{Quantity: decimal.New(10, 0), Price: decimal.New(paid, 0)}
	a, err := manual.Definition.Adopt(&settings, strategy.Market{Symbol: ownSymbol, Price: decimal.New(100, 0)}, coins, exchange.Second)
	if err != nil {
		t.Fatal(err)
	}
	return state, state.Adopt(&a, "USDT", true)[0]
}

func TestBookPaysForOwnCoins(t *testing.T) {
	for paid, cost := range map[int64]int64{0: 1000, 120: 1200} {
		state, p := adoptTen(t, paid)
		amount := decimal.New(cost, 0)
		want := strategy.Totals{Asset: "USDT", Cash: amount.Neg(), Invested: amount, Used: amount, Held: decimal.New(10, 0), Positions: 1}
		if !state.Totals.Equal(&want) || p.Number != 7 || state.NextNumber != 8 || p.High.String() != "100" {
			t.Errorf("paid %d: the book is %+v with %+v, want the totals %+v, position 7 and a high of 100", paid, state, p, want)
		}
	}
}

func TestOnlyALossFromBeforeTheHandoverIsExempt(t *testing.T) {
	for _, c := range []struct {
		paid, sold, price     int64
		exempt, counted, left string // left is what HeldOwn has
	}{
		{120, 0, 90, "0", "0", "10"},
		{120, 10, 90, "200", "-100", "0"},
		{120, 10, 110, "100", "0", "0"},
		{120, 10, 130, "0", "0", "0"}, // the gain of an open position does not count yet
		{120, 4, 90, "80", "-40", "6"},
		{80, 10, 90, "0", "0", "0"},
		{80, 10, 70, "0", "-100", "0"},
	} {
		state, p := adoptTen(t, c.paid)
		sale := exchange.Fill{Side: exchange.Sell, Quantity: decimal.New(c.sold, 0), Price: decimal.New(c.price, 0), Time: exchange.Minute}
		state.Totals.Cash = state.Totals.Cash.Add(p.Apply(&sale, &ownSymbol))
		counted := state.CountedProfit([]*strategy.Position{p}, false)
		if p.ExemptLoss().String() != c.exempt || counted.String() != c.counted || p.HeldOwn().Quantity.String() != c.left {
			t.Errorf("%+v: %s exempt, %s counted, and %s left", c, p.ExemptLoss(), counted, p.HeldOwn().Quantity)
		}
	}
}

func TestPurchasePriceIncludesOwnCoins(t *testing.T) {
	_, p := adoptTen(t, 130)
	fill := exchange.Fill{Side: exchange.Buy, Quantity: decimal.New(10, 0), Price: decimal.New(100, 0), Time: exchange.Minute}
	p.Apply(&fill, &ownSymbol)
	order := strategy.Order{State: strategy.Closed, Leg: 1}
	order.Side = exchange.Buy
	order.ExecutedQuantity, order.QuoteQuantity = fill.Quantity, decimal.New(1000, 0)
	p.Orders = append(p.Orders, order)
	if buy, _ := p.FillPrices(); buy.String() != "115" {
		t.Errorf("the purchase price is %s, want 115", buy)
	}
}
