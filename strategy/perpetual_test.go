package strategy_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/strategytest"
)

// Short 20 at 100 with leverage 2 and a fee of 2, closed at 90 with a fee of 1.8, after receiving 3 of funding.
func TestShortPositionFiguresDoNotDependOnTheOrderOfFills(t *testing.T) {
	d, symbol, terms := strategytest.D, strategytest.Market("100").Symbol, strategy.Terms{Short: true, Leverage: 2}
	entry := exchange.Fill{Side: exchange.Sell, Price: d("100"), Quantity: d("20"), Commission: d("2"), Time: 1}
	exit := exchange.Fill{Side: exchange.Buy, Price: d("90"), Quantity: d("20"), Commission: d("1.8"), Time: 2}
	for _, fills := range [][]exchange.Fill{{entry, exit}, {exit, entry}} {
		p := &strategy.Position{Terms: terms, End: 3}
		for _, f := range fills {
			o := strategytest.Order(f.Side, 0, strategy.Closed, f.Price.String(), "20", "20")
			o.Terms, o.UpdateTime = terms, f.Time
			p.Orders = append(p.Orders, o)
			p.Apply(&f, &symbol)
		}
		p.Fund(2, d("3"), &symbol)
		opened, closed := p.FillPrices()
		whileOpen := strategy.Bookings([]*strategy.Position{p})[0].Profit(d("105"))
		if got, want := fmt.Sprint(p.Cost, p.Profit(), p.Commission(), opened, closed, whileOpen), "1002 199.2 3.8 100 90 -102"; got != want {
			t.Errorf("cost, profit, fees, entry, exit and profit at 105: %s, want %s", got, want)
		}
	}
}

func TestFundingIsBookedWhenItWasDue(t *testing.T) {
	d, symbol := strategytest.D, strategytest.Market("100").Symbol
	p := &strategy.Position{Terms: strategy.Terms{Leverage: 1}}
	fill := func(side exchange.Side, at exchange.Micros) {
		o := strategytest.Order(side, 0, strategy.Closed, "100", "100", "100")
		o.Terms, o.UpdateTime = p.Terms, at
		p.Orders = append(p.Orders, o)
		p.Apply(&exchange.Fill{Side: side, Price: d("100"), Quantity: d("100"), Time: at}, &symbol)
	}
	check := func() {
		t.Helper()
		for before, want := range map[exchange.Micros]string{10: "0 0 0", 510: "500 500 500", 3000: "1100 1100 1100"} {
			var paid strategy.Amounts
			for _, b := range strategy.Bookings([]*strategy.Position{p}) {
				if b.Time < before {
					paid = paid.Sub(b.Amounts)
				}
			}
			if got := fmt.Sprint(paid.Funding, paid.Realized, paid.Profit(d("100"))); got != want || len(p.Payments) > 1000 {
				t.Errorf("before %d: paid %s, want %s; %d payments are stored", before, got, want, len(p.Payments))
			}
		}
	}
	fill(exchange.Buy, 1)
	for i := range exchange.Micros(1100) {
		p.Fund(10+i, d("-1"), &symbol)
	}
	check()
	fill(exchange.Sell, 2000)
	p.End = 2000
	check()
}

func TestLeverageNeedsAPerpetual(t *testing.T) {
	definition := &strategy.Definition{Perpetuals: true}
	for value, valid := range map[string]bool{"1": true, "10": true, "11": false, "-1": false, "2.5": false} {
		change := []byte(`{"leverage":` + value + `}`)
		s, err := strategy.DefaultSettings("trend").Merge(change)
		if (err == nil) != valid {
			t.Errorf("leverage %s: %v", value, err)
		}
		spot, perpetual := definition.CheckMarket(&exchange.Symbol{Name: "BTCUSDT"}, &s), definition.CheckMarket(&exchange.Symbol{Name: "BTCUSDT.P"}, &s)
		if valid && (s.Leverage == 0 || spot == nil || perpetual != nil) {
			t.Errorf("leverage %s: for spot %v, for a perpetual %v", value, spot, perpetual)
		}
	}
}

func TestLeverageLowersTheMinimumBudget(t *testing.T) {
	m := strategytest.Market("1") // the minimum order is 10
	m.Symbol.Name, m.Budget = "XRPUSDT.P", strategytest.D("3")
	for m.Leverage = range 6 {
		if err := m.CheckBudget(strategytest.D("1")); (err == nil) != (m.Leverage >= 4) {
			t.Errorf("leverage %d: %v", m.Leverage, err)
		}
	}
}

// Long 20 at 100 with leverage 5 pays 40 of funding, and closes 15. The other 5 have a margin of 100, and have paid 10 of the funding.
func TestMarginStopCountsOnlyTheFundingOfOpenContracts(t *testing.T) {
	d, symbol := strategytest.D, strategytest.Market("100").Symbol
	p := &strategy.Position{Terms: strategy.Terms{Leverage: 5}}
	p.Apply(&exchange.Fill{Side: exchange.Buy, Price: d("100"), Quantity: d("20"), Time: 1}, &symbol)
	p.Fund(2, d("-40"), &symbol)
	p.Apply(&exchange.Fill{Side: exchange.Sell, Price: d("100"), Quantity: d("15"), Time: 3}, &symbol)
	if p.Fund(4, d("-5"), &symbol); p.MarginStop.String() != "93" { // a loss of 35 and funding of 15 are half of the margin
		t.Errorf("margin stop at %s, want 93", p.MarginStop)
	}
	symbol.Filters.TickSize = d("0.01")
	if got := p.Liquidation(&symbol); got.String() != "84.69" { // 85 + 5 × (price - 100) = 2 % × 5 × price
		t.Errorf("liquidation at %s, want 84.69", got)
	}
}

func TestAddedContractsAreAveragedInUnlessThatLoosensTheStop(t *testing.T) {
	d, symbol := strategytest.D, strategytest.Market("100").Symbol
	exits := &strategy.Exits{StopLoss: d("0.02"), TakeProfit: d("0.5")}
	for _, tt := range []struct {
		short   bool
		entries string // of one position after the other, as quantity@price
		want    string // the stop-loss and the take-profit
	}{
		{false, "10@100 40@110", "105.35 161.25"},
		{false, "10@100 20@110 40@115", "107.8 165"},
		{false, "40@100 10@110", "98 150"},
		{false, "40@100 10@104 20@110", "102.9 157.5"},
		{false, "10@100 40@99", "98 150"},
		{true, "10@100 40@90", "94.35 46.25"},
		{true, "10@100 40@101", "102 50"},
	} {
		var p *strategy.Position
		for _, entry := range strings.Fields(tt.entries) {
			next := &strategy.Position{Terms: strategy.Terms{Short: tt.short, Leverage: 3}}
			if p != nil {
				next.Origin = p.PassOn()
			}
			p = next
			quantity, price, _ := strings.Cut(entry, "@")
			p.Apply(&exchange.Fill{Side: p.Mirror(exchange.Buy), Price: d(price), Quantity: d(quantity), Time: 1}, &symbol)
		}
		if got := fmt.Sprint(p.StopLoss(exits), p.TakeProfit(exits, 1)); got != tt.want {
			t.Errorf("short %t, %s: %s, want %s", tt.short, tt.entries, got, tt.want)
		}
	}
}

func TestSoldPartsAreNotPassedOn(t *testing.T) {
	d := strategytest.D
	p := &strategy.Position{Terms: strategy.Terms{Leverage: 3}, Bought: d("40")}
	for leg, quantity := range map[int]string{strategy.PartLeg: "10", strategy.TaskPartLeg: "5", 0: "25"} {
		sale := exchange.Order{Side: exchange.Sell, ExecutedQuantity: d(quantity)}
		p.Orders = append(p.Orders, strategy.Order{Order: sale, Leg: leg, State: strategy.Closed})
	}
	if held := p.PassOn().Held; !held.Equal(d("25")) {
		t.Errorf("%s contracts keep their price, want the 25 that were left", held)
	}
}

func TestReopenedPositionKeepsItsExits(t *testing.T) {
	d, symbol := strategytest.D, strategytest.Market("100").Symbol
	var p *strategy.Position
	for i, price := range []string{"100", "96", "94"} {
		next := &strategy.Position{Terms: strategy.Terms{Leverage: 5}}
		if p != nil {
			next.Origin = p.PassOn()
		}
		p = next
		p.Apply(&exchange.Fill{Side: exchange.Buy, Price: d(price), Quantity: d("10"), Time: exchange.Micros(1 + i)}, &symbol)
	}
	exits := &strategy.Exits{StopLoss: d("0.07"), TakeProfit: d("0.1"), TrailingStop: d("0.2")}
	if got, want := fmt.Sprint(p.StopLoss(exits), p.TakeProfit(exits, 3), p.TrailingStop(exits, p.High), p.MarginStop, int(p.AgeFrom())), "93 110 80 90 1"; got != want {
		t.Errorf("stop-loss, take-profit, trailing stop, margin stop and start of the age: %s, want %s", got, want)
	}
}
