package basket_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/basket"
)

const (
	day   = exchange.Micros(24 * 3600 * 1_000_000)
	today = 20_000 * day
)

func d(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// market returns a symbol that has traded a volume between 100 and 110 on each of the last 30 days.
func market(base string, volume int64, changes ...func(*basket.Market)) basket.Market {
	m := basket.Market{Symbol: exchange.Symbol{
		Name: base + "USDT", BaseAsset: base, QuoteAsset: "USDT", Status: exchange.StatusTrading,
		Filters: exchange.Filters{TickSize: d("0.01")},
	}}
	for start := today - 30*day; start < today; start += day {
		m.Days = append(m.Days, exchange.Candle{StartTime: start, Low: d("100"), High: d("110"), Close: d("105"), Volume: decimal.NewFromInt(volume)})
	}
	for _, change := range changes {
		change(&m)
	}
	return m
}

func status(s string) func(*basket.Market) { return func(m *basket.Market) { m.Symbol.Status = s } }

func tick(size string) func(*basket.Market) {
	return func(m *basket.Market) { m.Symbol.Filters.TickSize = d(size) }
}

func days(from, to int) func(*basket.Market) {
	return func(m *basket.Market) { m.Days = m.Days[from:to] }
}

func high(price string) func(*basket.Market) {
	return func(m *basket.Market) {
		for i := range m.Days {
			m.Days[i].High, m.Days[i].Close = d(price), d(price)
		}
	}
}

func okx(m *basket.Market) { m.Symbol.Name = m.Symbol.BaseAsset + "-USDT" }

func top(n int) basket.Rule {
	r := basket.DefaultRule()
	r.Top = n
	return r
}

func TestPerpetualsAreNoCandidates(t *testing.T) {
	perpetual := market("BTC", 9, func(m *basket.Market) { m.Symbol.Name = "BTCUSDT.P" })
	if all := top(2).Choose(today, []basket.Market{perpetual, market("BTC", 1)}, nil); len(all) != 1 || all[0].Symbol != "BTCUSDT" {
		t.Errorf("choice %+v, want only BTCUSDT", all)
	}
}

func TestReasons(t *testing.T) {
	tests := []struct {
		market basket.Market
		member bool
		want   string
	}{
		{market: market("ETH", 1)},
		{market: market("WBTC", 1), want: basket.Excluded},
		{market: market("WBTC", 1, okx), member: true, want: basket.Excluded},
		{market: market("PAXG", 1, okx), want: basket.Excluded},
		{market: market("XAUT", 1), want: basket.Excluded},
		{market: market("WBT", 1)},
		{market: market("BTCUP", 1), want: basket.Leveraged},
		{market: market("BTCDOWN", 1), want: basket.Leveraged},
		{market: market("BTCBEAR", 1), want: basket.Leveraged},
		{market: market("BTC3L", 1, okx), want: basket.Leveraged},
		{market: market("BTC10S", 1, okx), want: basket.Leveraged},
		{market: market("JUP", 1)},   // although J is listed
		{market: market("SYRUP", 1)}, // SYR is not
		{market: market("NEW", 1, days(1, 30)), want: basket.TooNew},
		{market: market("NONE", 1, days(0, 0)), want: basket.TooNew},
		{market: market("QUIET", 1, days(0, 24))},
		{market: market("DEAD", 1, days(0, 23)), member: true, want: basket.NoTrades},
		{market: market("USDC", 1, high("101.99")), want: basket.Stable},
		{market: market("GOLD", 1, high("102"))},
		{market: market("FINE", 1, tick("0.105"))},
		{market: market("PEPE", 1, tick("0.106")), want: basket.Coarse},
		{market: market("HALT", 1, status(exchange.StatusHalt)), want: "trading halted by the exchange"},
		{market: market("STAYS", 1, status(exchange.StatusHalt)), member: true},
		{market: market("LUNA", 1, status(exchange.StatusDelisted)), member: true, want: "delisted by the exchange"},
	}
	rule := top(5)
	rule.Without = []string{"WBTC", "PAXGUSDT", "XAUT-USDT"}
	for _, tt := range tests {
		name := tt.market.Symbol.Name
		var members []string
		if tt.member {
			members = []string{name}
		}
		all := rule.Choose(today, []basket.Market{tt.market, market("BTC", 9), market("J", 9)}, members)
		if got := all[2]; got.Symbol != name || got.Reason != tt.want || got.In != (tt.want == "") {
			t.Errorf("%s: %+v, want the reason %q", name, got, tt.want)
		}
	}
}

func TestVolumeIsTheMeanOfSevenDaysInTheQuoteAsset(t *testing.T) {
	m := market("BTC", 1)
	m.Days[22].Volume, m.Days[23].Volume = d("1000"), d("8")
	other := market("ETH", 1, func(m *basket.Market) { m.Symbol.QuoteAsset = "BTC" })
	all := top(5).Choose(today+day-1, []basket.Market{m, other}, nil)
	if len(all) != 1 || !all[0].Volume.Equal(d("210")) {
		t.Errorf("%+v, want only BTCUSDT with 210", all)
	}
}

func TestMembersStayUpToOneAndAHalfTimesTop(t *testing.T) {
	var markets []basket.Market
	for i, base := range strings.Fields("A B C D E F G H") {
		markets = append(markets, market(base, int64(100-i)))
	}
	for members, want := range map[string]string{"": "A B C D", "A F": "A B C F", "A G": "A B C D", "C D E F": "C D E F", "B C D E F": "B C D E", "Z": "A B C D"} {
		names := func(bases string) (all []string) {
			for base := range strings.FieldsSeq(bases) {
				all = append(all, base+"USDT")
			}
			return all
		}
		if got := basket.In(top(4).Choose(today, markets, names(members))); !slices.Equal(got, names(want)) {
			t.Errorf("members %q: %v, want %s", members, got, want)
		}
	}
}

func TestPropertiesOfAChoice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rule := top(rapid.IntRange(1, 6).Draw(t, "top"))
		var markets []basket.Market
		var members []string
		for i := range rapid.IntRange(0, 12).Draw(t, "symbols") {
			m := market(fmt.Sprint("S", i), rapid.Int64Range(0, 5).Draw(t, "volume"),
				status(rapid.SampledFrom([]string{"TRADING", "TRADING", "TRADING", "HALT", "DELISTED"}).Draw(t, "status")))
			if markets = append(markets, m); rapid.Bool().Draw(t, "member") {
				members = append(members, m.Symbol.Name)
			}
		}
		all := rule.Choose(today, markets, members)
		ranked := 0
		for i, c := range all {
			if c.Reason == "" {
				ranked++
			}
			switch {
			case c.Reason == "" && (c.Rank != i+1 || i > 0 && c.Volume.GreaterThan(all[i-1].Volume)), c.Reason != "" && (c.Rank != 0 || c.In):
				t.Fatalf("wrong rank of %s: %+v", c.Symbol, all)
			case c.In && c.Rank > rule.Top*3/2, c.In && c.Rank > rule.Top && !slices.Contains(members, c.Symbol):
				t.Fatalf("%s is in: %+v", c.Symbol, all)
			}
		}
		in := basket.In(all)
		if len(all) != len(markets) || len(in) != min(rule.Top, ranked) {
			t.Fatalf("%d members of %+v", len(in), all)
		}
		if again := basket.In(rule.Choose(today, markets, in)); !slices.Equal(again, in) {
			t.Fatalf("chose %v and then %v", in, again)
		}
		// Neither the order of the markets nor the future matters.
		others := rapid.Permutation(markets).Draw(t, "order")
		for i := range others {
			future := exchange.Candle{StartTime: today, Low: d("1"), High: d("900"), Close: d("1"), Volume: decimal.NewFromInt(int64(i) * 1000)}
			others[i].Days = append(slices.Clone(others[i].Days), future)
		}
		if got := rule.Choose(today+day/2, others, members); !reflect.DeepEqual(got, all) {
			t.Fatalf("%+v, want %+v", got, all)
		}
	})
}

func TestValidateNamesTheField(t *testing.T) {
	if err := basket.DefaultRule().Validate(); err != nil {
		t.Error(err)
	}
	for want, change := range map[string]func(*basket.Rule){
		`quote "usdt"`:           func(r *basket.Rule) { r.Quote = "usdt" },
		"top 0":                  func(r *basket.Rule) { r.Top = 0 },
		"top 101":                func(r *basket.Rule) { r.Top = 101 },
		`without "A B"`:          func(r *basket.Rule) { r.Without = []string{"A", "A B"} },
		"without has 2001 names": func(r *basket.Rule) { r.Without = make([]string, 2001) },
		"minutes 2":              func(r *basket.Rule) { r.Minutes = 2 },
	} {
		r := basket.DefaultRule()
		change(&r)
		if err := r.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}
