package optimize_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/data/optimize"
	"hedgehog/exchange"
)

func TestBetweenReturnsTheTradesOfAPeriod(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []exchange.Trade
		at := exchange.Micros(0)
		for id := range rapid.Int64Range(1, 200).Draw(t, "trades") {
			at += exchange.Micros(rapid.Int64Range(0, 3).Draw(t, "pause"))
			all = append(all, exchange.Trade{ID: id, Time: at, Price: 1, Quantity: 1})
		}
		trades := optimize.NewTrades(1 << 20)
		for batch := range slices.Chunk(all, rapid.IntRange(1, 50).Draw(t, "batch")) {
			if err := trades.Add(batch); err != nil {
				t.Fatal(err)
			}
		}
		from, to := exchange.Micros(rapid.Int64Range(0, int64(at)+2).Draw(t, "from")), exchange.Micros(rapid.Int64Range(0, int64(at)+2).Draw(t, "to"))
		to = max(from, to)
		var got, want []exchange.Trade
		for _, batch := range trades.Between(from, to) {
			got = append(got, batch...)
		}
		for _, trade := range all {
			if trade.Time >= from && trade.Time < to {
				want = append(want, trade)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("from %d (inclusive) to %d (exclusive): %v, want %v", from, to, got, want)
		}
	})
}

func TestManyTradesStayInOrder(t *testing.T) {
	const n = 200_000 // several blocks
	trades := waves(t, n)
	next := int64(1)
	for _, batch := range trades.Between(0, 1<<62) {
		for _, trade := range batch {
			if trade.ID != next {
				t.Fatalf("trade %d, want %d", trade.ID, next)
			}
			next++
		}
	}
	if next != n+1 || trades.Count() != n || trades.First().ID != 1 || trades.Last().ID != n {
		t.Errorf("%d trades, %d counted, from %d to %d; want %d", next-1, trades.Count(), trades.First().ID, trades.Last().ID, n)
	}
}

func TestInvalidOrTooManyTradesAreRefused(t *testing.T) {
	trade := func(id int64, at exchange.Micros) exchange.Trade {
		return exchange.Trade{ID: id, Time: at, Price: 1, Quantity: 1}
	}
	trades := optimize.NewTrades(2 * 40)
	if err := trades.Add([]exchange.Trade{trade(5, 5)}); err != nil {
		t.Fatal(err)
	}
	for want, bad := range map[string]exchange.Trade{"ids must rise": trade(5, 6), "earlier time": trade(6, 4)} {
		if err := trades.Add([]exchange.Trade{bad}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("add %+v: %v, want an error with %q", bad, err, want)
		}
	}
	if err := trades.Add([]exchange.Trade{trade(6, 5), trade(7, 5)}); !errors.Is(err, optimize.ErrMemory) || !strings.Contains(err.Error(), "1970-01-01T00:00:00Z") {
		t.Errorf("a third trade with memory for two: %v, want ErrMemory and the time of the last one that fits", err)
	}
	if trades.Count() != 2 {
		t.Errorf("%d trades, want 2", trades.Count())
	}
	if err := optimize.NewTrades(0).Add([]exchange.Trade{trade(1, 1)}); !errors.Is(err, optimize.ErrMemory) {
		t.Errorf("a trade without memory for any: %v, want ErrMemory", err)
	}
}

func TestDigestDependsOnEveryField(t *testing.T) {
	base := exchange.Trade{ID: 1, Time: 2, Price: 3, Quantity: 4}
	digest := func(trade exchange.Trade) string {
		trades := optimize.NewTrades(1 << 20)
		if err := trades.Add([]exchange.Trade{trade}); err != nil {
			t.Fatal(err)
		}
		text, err := trades.Digest(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	seen := map[string]bool{digest(base): true}
	for _, change := range []func(*exchange.Trade){
		func(t *exchange.Trade) { t.ID++ }, func(t *exchange.Trade) { t.Time++ }, func(t *exchange.Trade) { t.Price++ },
		func(t *exchange.Trade) { t.Quantity++ }, func(t *exchange.Trade) { t.BuyerIsMaker = true },
	} {
		other := base
		change(&other)
		seen[digest(other)] = true
	}
	if len(seen) != 6 || !seen[digest(base)] {
		t.Errorf("%d digests of 6 different trades", len(seen))
	}
}
