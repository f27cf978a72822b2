package backtest_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy/basket"
)

const (
	oneDay   = exchange.Micros(24 * 3600 * 1_000_000)
	firstDay = 20_000 * oneDay
)

func topRule(top int) basket.Rule {
	r := basket.DefaultRule()
	r.Top = top
	return r
}

// drawDays returns daily candles with random volumes for [from, to), counted from firstDay.
func drawDays(t *rapid.T, from, to int) (days []exchange.UnitCandle) {
	const unit = exchange.Units(100_000_000)
	for n := from; n < to; n++ {
		days = append(days, exchange.UnitCandle{StartTime: firstDay + exchange.Micros(n)*oneDay, Open: 100 * unit, Low: 100 * unit,
			High: 110*unit + unit/100, Close: 105 * unit, Volume: unit << rapid.IntRange(0, 12).Draw(t, "volume")})
	}
	return days
}

func TestLaterCandlesChangeNoChoice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const days = 12
		cut := rapid.IntRange(0, days-1).Draw(t, "cut")
		var one, other []backtest.Candidate
		for i := range 6 {
			symbol, listed := exchange.Symbol{Name: fmt.Sprintf("S%dUSDT", i), BaseAsset: fmt.Sprint("S", i), QuoteAsset: "USDT"}, -30
			ends := [2]int{days, days}
			if i > 0 { // listed later, and delisted
				listed, ends = rapid.SampledFrom([]int{-30, -30, -25, 5}).Draw(t, "listed"), [2]int{rapid.IntRange(cut, days).Draw(t, "end"), days}
			}
			known := drawDays(t, listed, cut)
			one = append(one, backtest.Candidate{Symbol: symbol, Days: slices.Concat(known, drawDays(t, max(cut, listed), ends[0]))})
			other = append(other, backtest.Candidate{Symbol: symbol, Days: slices.Concat(known, drawDays(t, max(cut, listed), ends[1]))})
		}
		a, errA := backtest.Select(t.Context(), topRule(2), one, firstDay, firstDay+days*oneDay)
		b, errB := backtest.Select(t.Context(), topRule(2), other, firstDay, firstDay+days*oneDay)
		if err := errors.Join(errA, errB); err != nil {
			t.Fatal(err)
		}
		if len(a.Days) != days || len(a.Days[cut].Members) == 0 || !reflect.DeepEqual(a.Days[:cut+1], b.Days[:cut+1]) {
			t.Fatalf("up to day %d: %v and %v", cut, a.Days, b.Days)
		}
	})
}

// A leader reads the latest candles from the exchange, at some time after midnight.
func TestChoiceIsThatOfLiveTrading(t *testing.T) {
	const days = 20
	names := []string{"AUSDT", "BUSDT", "DUSDT", "EUSDT", "FUSDT"}
	now := firstDay + days*oneDay
	market, err := sim.NewGeneratedMarket(names, func() time.Time { return now.Time() })
	if err != nil {
		t.Fatal(err)
	}
	market.Open(sim.Prices{Seed: 1})
	read := func(limit int) (markets []basket.Market) {
		for _, name := range names {
			candles, err := market.Candles(t.Context(), name, 1440, limit)
			if err != nil {
				t.Fatal(err)
			}
			markets = append(markets, basket.Market{Symbol: mustSymbol(t, name), Days: candles})
		}
		return markets
	}
	var candidates []backtest.Candidate
	for _, m := range read(basket.Candles + days) {
		c := backtest.Candidate{Symbol: m.Symbol}
		for i := range m.Days {
			c.Days = append(c.Days, m.Days[i].InUnits())
		}
		candidates = append(candidates, c)
	}
	rule := topRule(1)
	s, err := backtest.Select(t.Context(), rule, candidates, firstDay, now)
	if err != nil || len(s.Members()) < 2 {
		t.Fatalf("members %v, %v, want some that change", s.Members(), err)
	}
	var members []string
	for _, day := range s.Days {
		now = day.Start + oneDay/24
		if members = basket.In(rule.Choose(now, read(basket.Candles), members)); !slices.Equal(members, day.Members) {
			t.Errorf("%s: live %v, backtest %v", day.Start.Time(), members, day.Members)
		}
	}
}

// runBasket trades symbols with the naive strategy and a budget of 100 for each place. members has those of each day.
// A symbol trades every ten minutes, for the number of days in lasts. It returns the fills too.
func runBasket(t failer, hold int, members [][]string, lasts map[string]int, price func(symbol string, n int) exchange.Units) (backtest.Portfolio, []exchange.Fill) {
	t.Helper()
	b := backtest.Basket{Selection: backtest.Selection{Rule: topRule(3)}, Hold: hold, Budget: decimal.NewFromInt(int64(100 * hold))}
	for i, names := range members {
		b.Days = append(b.Days, backtest.BasketDay{Start: firstDay + exchange.Micros(i)*oneDay, Members: names})
	}
	var tasks []backtest.Task
	var fills []exchange.Fill
	for i, name := range b.Members() {
		c := config(t, name, "1", "chunks=1")
		c.Fill = func(f exchange.Fill) error { fills = append(fills, f); return nil }
		c.KeepPositions = 1 << 20
		var trades []exchange.Trade
		for n := range cmp.Or(lasts[name], len(members)) * 144 {
			trades = append(trades, exchange.Trade{ID: int64(n + 1), Time: firstDay + exchange.Micros(n)*oneDay/144 + exchange.Micros(i), Price: price(name, n), Quantity: 1e12})
		}
		tasks = append(tasks, backtest.Task{Config: c, Trades: backtest.Memory(trades)})
	}
	p, err := backtest.RunBasket(context.Background(), b, decimal.Zero, tasks)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return p, fills
}

func TestBasketKeepsItsLimits(t *testing.T) {
	names := []string{"AUSDT", "BUSDT", "CUSDT", "DUSDT"}
	generators := make(map[string]*sim.Generator)
	for _, name := range names {
		generators[name] = sim.NewGenerator(mustSymbol(t, name), sim.Prices{Seed: 1}, 1)
	}
	members := [][]string{names[:3], names[1:], {"AUSDT", "DUSDT"}, names[:3]}
	for hold := 1; hold <= 2; hold++ {
		p, fills := runBasket(t, hold, members, nil, func(symbol string, n int) exchange.Units { return generators[symbol].Trade(int64(n) * 50).Price })
		held, bought, most := make(map[string]bool), make(map[string]bool), 0
		for i, f := range fills {
			if i > 0 && f.Time < fills[i-1].Time {
				t.Fatalf("fill %+v comes after %+v", f, fills[i-1])
			}
			if f.Side == exchange.Sell {
				delete(held, f.Symbol)
				continue
			}
			held[f.Symbol], bought[f.Symbol] = true, true
			most = max(most, len(held))
			if !slices.Contains(members[(f.Time-firstDay)/oneDay], f.Symbol) || f.Price.Mul(f.Quantity).GreaterThan(d("100.01")) {
				t.Errorf("hold %d: bought by no member, or for more than a share: %+v", hold, f)
			}
		}
		if most != hold || len(bought) <= hold || !p.Wallet.Equal(p.Basket.Budget) {
			t.Errorf("hold %d: up to %d symbols were held, of %v, with a wallet of %s", hold, most, bought, p.Wallet)
		}
		for _, r := range p.Results {
			if r.Refused > 0 {
				t.Errorf("%s: waiting counts as refused: %s", r.Symbol, r.LastRefusal)
			}
		}
	}
}

// A buys and falls on the first day, and B waits for its place.
func TestWaitingSymbolGetsTheFreePlace(t *testing.T) {
	const recovers = 2*144 + 72
	price := func(symbol string, n int) exchange.Units {
		if symbol == "AUSDT" && n >= recovers {
			return 3e8
		}
		return 2e8 - exchange.Units(n)*2e5 // always falls, so that each buy order fills
	}
	members := [][]string{{"AUSDT", "BUSDT"}, {"BUSDT"}, {"BUSDT"}, {"BUSDT"}}
	_, fills := runBasket(t, 1, members, nil, price)
	var got []string
	for _, f := range fills {
		got = append(got, fmt.Sprint(f.Symbol, " ", f.Side, " ", int64((f.Time-firstDay)*144/oneDay)))
	}
	// A has left, but keeps its place until it has sold. A buy order fills two trades after it was placed.
	if want := []string{"AUSDT BUY 2", fmt.Sprint("AUSDT SELL ", recovers), fmt.Sprint("BUSDT BUY ", recovers+2)}; !slices.Equal(got, want) {
		t.Errorf("fills %q, want %q", got, want)
	}
	// If A is delisted instead, its cost counts forever.
	p, fills := runBasket(t, 1, members, map[string]int{"AUSDT": 1}, price)
	if len(fills) != 1 || len(p.Results[0].Open) != 1 || p.Results[1].Trades != 4*144 {
		t.Errorf("fills %+v, results %+v", fills, p.Results)
	}
}

// A step of A costs 4, and its commission leaves most of one.
func TestRemainderOfAFormerMemberMakesTheShareSmaller(t *testing.T) {
	dear, _ := exchange.UnitsOf(d("4").Div(mustSymbol(t, "AUSDT").Filters.StepSize))
	p, fills := runBasket(t, 1, [][]string{{"AUSDT"}, {"BUSDT"}, {"BUSDT"}}, nil, func(symbol string, n int) exchange.Units {
		switch {
		case symbol == "BUSDT":
			return 2e8 - exchange.Units(n)*2e5
		case n < 200:
			return dear - exchange.Units(n)*dear/1000
		default:
			return 2 * dear
		}
	})
	left, last := d("100").Sub(p.Results[0].RemainderCost), fills[len(fills)-1]
	if cost := last.Price.Mul(last.Quantity); left.GreaterThan(d("99")) || last.Symbol != "BUSDT" || cost.GreaterThan(left) || cost.LessThan(d("90")) {
		t.Errorf("A has left %s of the budget, and the last fill is %+v; want B to buy for that", left, last)
	}
}
