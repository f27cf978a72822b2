package reports_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// Each of three symbols is bought for the whole budget of 300. Then they rise by 10, 20 and 30 %.
func TestBuyAndHoldOfABasketInvestsOneBudget(t *testing.T) {
	symbols := []string{"BTCUSDT", "ETHUSDT", "SOLUSDT"}
	weights := &portfolio.Change{Weights: map[string]decimal.Decimal{"BTCUSDT": d("0.5"), "ETHUSDT": d("0.2"), "SOLUSDT": d("0.1")}}
	for _, tt := range []struct {
		change       replicated.BasketChange
		total, first string
	}{
		{replicated.BasketChange{Symbols: symbols, Hold: new(1), Trading: []byte(`{"strategy":"naive","budget":"300"}`)}, "60", "10"},
		{replicated.BasketChange{Weights: weights, Trading: []byte(`{"budget":"300"}`)}, "36", "15"},
	} {
		a := newAccount(t, 0, strategy.RealMoney, symbols...)
		a.books, tt.change.Name, tt.change.Time = nil, "pairs", a.now
		storagetest.Apply(t, a.db, replicated.Command{Seed: symbols})
		storagetest.Apply(t, a.db, replicated.Command{Basket: &tt.change})
		for i, name := range symbols {
			symbol, err := sim.SymbolFor(name)
			must(t, err)
			a.addBook(symbol, "pairs")
			a.trade(name, 100e8)
			a.books[i].plan.Orders = []strategy.TargetOrder{{Side: exchange.Buy, Quantity: d("3")}}
			a.books[i].Trade(a.now, a.trades[name][0])
			a.perform(a.books[i])
			a.trade(name, exchange.Units(110+10*i)*1e8)
		}
		a.now += step
		a.storeBooks()
		if got := a.report(api.ReportQuery{}).Whole.Totals[0].BuyAndHold; !got.Equal(d(tt.total)) {
			t.Errorf("buy and hold %s, want %s", got, tt.total)
		}
		a.books = a.books[:1]
		if got := a.report(api.ReportQuery{Symbol: symbols[0]}).Whole.Totals[0].BuyAndHold; !got.Equal(d(tt.first)) {
			t.Errorf("buy and hold of one symbol %s, want %s", got, tt.first)
		}
	}
}

// BTC is bought at the start, ETH after it has risen, and SOL never. From the start, they rise by 10, 20 and 60 %.
func TestBuyAndHoldOfABasketHasAllItsSymbolsFromItsStart(t *testing.T) {
	symbols := []string{"BTCUSDT", "ETHUSDT", "SOLUSDT"}
	a := newAccount(t, 0, strategy.RealMoney, symbols...)
	a.books = nil
	storagetest.Apply(t, a.db, replicated.Command{Seed: symbols})
	storagetest.Apply(t, a.db, replicated.Command{Basket: &replicated.BasketChange{
		Name: "pairs", Time: a.now, Symbols: symbols, Hold: new(2), Trading: []byte(`{"strategy":"naive","budget":"300"}`),
	}})
	for round, prices := range [][]exchange.Units{{100, 100, 100}, {100, 100, 100}, {110, 120, 160}} {
		for i, name := range symbols {
			a.trade(name, prices[i]*1e8)
		}
		if i := round - 1; i >= 0 {
			symbol, err := sim.SymbolFor(symbols[i])
			must(t, err)
			a.addBook(symbol, "pairs")
			a.books[i].plan.Orders = []strategy.TargetOrder{{Side: exchange.Buy, Quantity: d("1")}}
			a.books[i].Trade(a.now, a.trades[symbol.Name][round])
			a.perform(a.books[i])
		}
		a.now += step
	}
	a.storeBooks()
	whole := a.report(api.ReportQuery{}).Whole
	if total := whole.Totals[0]; !total.BuyAndHold.Equal(d("90")) || len(whole.Baskets) != 1 || !whole.Baskets[0].Profit.Equal(*total.Profit) {
		t.Errorf("total %+v and baskets %+v, want the same, with buy and hold of 90", total, whole.Baskets)
	}
	storagetest.Apply(t, a.db, replicated.Command{Basket: &replicated.BasketChange{Name: "pairs", Time: a.now, Stop: true}})
	if got := a.report(api.ReportQuery{FromUS: a.now - step}).Whole.Totals[0].BuyAndHold; !got.Equal(d("90")) {
		t.Errorf("buy and hold after a stop %s, want 90", got)
	}
	a.books = nil
	if got := a.report(api.ReportQuery{Symbol: "SOLUSDT"}).Whole.Totals[0].BuyAndHold; !got.Equal(d("60")) {
		t.Errorf("buy and hold of the symbol that was never bought %s, want 60", got)
	}
}
