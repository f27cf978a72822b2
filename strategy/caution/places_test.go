package caution_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/caution"
)

func TestOnlyAChangeThatAddsOrdersNeedsPlaces(t *testing.T) {
	rules := &exchange.Symbol{Name: "XRPUSDT", Filters: exchange.Filters{MaxNumOrders: 200, MaxNumAlgoOrders: 5}}
	grids := func(levels ...int64) (books []strategy.Settings) {
		for i, n := range levels {
			params := strategy.Params{"levels": decimal.New(n, 0)}
			books = append(books, strategy.Settings{Book: fmt.Sprint("g", i), Strategy: "grid", Status: strategy.On, Params: params})
		}
		return books
	}
	for _, c := range []struct {
		before, after []strategy.Settings
		want          string
	}{
		{grids(100), grids(100, 90), "<nil>"},
		{grids(100), grids(100, 91), "give g1 --set levels=90 or fewer"},
		{grids(100, 90), grids(100, 90, 10), "stops: stop one of the others"},
		{grids(100, 100), grids(100, 100), "<nil>"},
		{grids(100, 100), grids(100, 95), "<nil>"},
	} {
		if got := fmt.Sprint(caution.CheckPlaces(c.before, c.after, nil, rules)); !strings.Contains(got, c.want) {
			t.Errorf("from %d to %d books: %s, want %s", len(c.before), len(c.after), got, c.want)
		}
	}
	books := grids(100, 100)
	books[0].Status = strategy.Off
	if got := fmt.Sprint(caution.CheckPlaces(books[:1], books, map[string]int{"g0": 97}, rules)); !strings.Contains(got, "levels=93") {
		t.Errorf("beside a stopped grid with 97 sales: %s, want levels=93", got)
	}
}
