package exchange_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func d(s string) decimal.Decimal { return decimal.RequireFromString(s) }

func xrpeth() exchange.Symbol {
	return exchange.Symbol{
		Name: "XRPETH", Status: "TRADING", BaseAsset: "XRP", QuoteAsset: "ETH",
		Filters: exchange.Filters{
			MinPrice: d("0.00000001"), MaxPrice: d("1000"), TickSize: d("0.00000001"),
			MinQuantity: d("1"), MaxQuantity: d("90000000"), StepSize: d("1"), MarketMaxQuantity: d("500"),
			NotionalFilter: "NOTIONAL", MinNotional: d("0.005"), MaxNotional: d("9000"), ApplyMinToMarket: true,
			PercentPriceFilter: "PERCENT_PRICE_BY_SIDE",
			BidMultiplierUp:    d("5"), BidMultiplierDown: d("0.2"), AskMultiplierUp: d("4"), AskMultiplierDown: d("0.5"),
			MaxNumOrders: 200, MaxNumAlgoOrders: 5, MaxPosition: d("10000"),
		},
	}
}

func TestCheckOrderChecksEachFilter(t *testing.T) {
	good := exchange.OrderRequest{Type: exchange.Limit, Symbol: "XRPETH", Side: exchange.Buy, Price: d("0.00141342"), Quantity: d("100")}
	tests := []struct {
		name   string
		change func(*exchange.OrderRequest, *exchange.MarketState)
		filter string // violated filter; empty: none
	}{
		{name: "a valid order"},
		{"no price", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Price = d("0") }, "PRICE_FILTER"},
		{"below the minimum price", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Price = d("0.000000001") }, "PRICE_FILTER"},
		{"above the maximum price", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Price = d("1000.1") }, "PRICE_FILTER"},
		{"not a multiple of the tick size", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Price = d("0.001413425") }, "PRICE_FILTER"},
		{"no quantity", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Quantity = d("-1") }, "LOT_SIZE"},
		{"below the minimum quantity", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Quantity = d("0.5") }, "LOT_SIZE"},
		{"above the maximum quantity", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Quantity = d("90000001") }, "LOT_SIZE"},
		{"not a multiple of the step size", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Quantity = d("100.5") }, "LOT_SIZE"},
		{"below the minimum notional", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Quantity = d("3") }, "NOTIONAL"},
		{"exactly the minimum notional", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Price, o.Quantity = d("0.001"), d("5") }, ""},
		{"above the maximum notional", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Price, o.Quantity = d("900"), d("11") }, "NOTIONAL"},
		{"too far above the average price", func(_ *exchange.OrderRequest, m *exchange.MarketState) { m.AveragePrice = d("0.00028") }, "PERCENT_PRICE_BY_SIDE"},
		{"too far below the average price", func(_ *exchange.OrderRequest, m *exchange.MarketState) { m.AveragePrice = d("0.0071") }, "PERCENT_PRICE_BY_SIDE"},
		{"a sell with its own limits", func(o *exchange.OrderRequest, m *exchange.MarketState) {
			o.Side, m.AveragePrice = exchange.Sell, d("0.0029")
		}, "PERCENT_PRICE_BY_SIDE"},
		{"the maximum number of open orders", func(_ *exchange.OrderRequest, m *exchange.MarketState) { m.OpenOrders = 200 }, "MAX_NUM_ORDERS"},
		{"one open order fewer", func(_ *exchange.OrderRequest, m *exchange.MarketState) { m.OpenOrders = 199 }, ""},
		{"the maximum number of stop orders", func(o *exchange.OrderRequest, m *exchange.MarketState) {
			o.Type, o.StopPrice, m.OpenAlgoOrders = exchange.StopLossLimit, d("0.0015"), 5
		}, "MAX_NUM_ALGO_ORDERS"},
		{"the maximum number of stop orders does not apply to others", func(_ *exchange.OrderRequest, m *exchange.MarketState) { m.OpenAlgoOrders = 5 }, ""},
		{"no stop price", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Type = exchange.StopLossLimit }, "PRICE_FILTER"},
		{"a market order", func(o *exchange.OrderRequest, _ *exchange.MarketState) { o.Type, o.Price = exchange.Market, d("0") }, ""},
		{"a market order above its maximum quantity", func(o *exchange.OrderRequest, _ *exchange.MarketState) {
			o.Type, o.Price, o.Quantity = exchange.Market, d("0"), d("501")
		}, "MARKET_LOT_SIZE"},
		{"a market order below the minimum notional", func(o *exchange.OrderRequest, m *exchange.MarketState) {
			o.Type, o.Price, o.Quantity, m.AveragePrice = exchange.Market, d("0"), d("4"), d("0.001")
		}, "NOTIONAL"},
		{"a market order above the maximum notional, which does not apply", func(o *exchange.OrderRequest, m *exchange.MarketState) {
			o.Type, o.Price, m.AveragePrice = exchange.Market, d("0"), d("900")
		}, ""},
		{"a quote amount below the minimum notional", func(o *exchange.OrderRequest, _ *exchange.MarketState) {
			o.Type, o.Price, o.Quantity, o.QuoteAmount = exchange.Market, d("0"), d("0"), d("0.004")
		}, "NOTIONAL"},
		{"a quote amount that exceeds the maximum position", func(o *exchange.OrderRequest, m *exchange.MarketState) {
			o.Type, o.Price, o.Quantity, o.QuoteAmount, m.AveragePrice = exchange.Market, d("0"), d("0"), d("10.1"), d("0.001")
		}, "MAX_POSITION"},
		{"above the maximum position", func(_ *exchange.OrderRequest, m *exchange.MarketState) { m.BaseHeld = d("9901") }, "MAX_POSITION"},
		{"a sell does not increase the position", func(o *exchange.OrderRequest, m *exchange.MarketState) {
			o.Side, m.BaseHeld = exchange.Sell, d("9901")
		}, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			o, m := good, exchange.MarketState{}
			if tt.change != nil {
				tt.change(&o, &m)
			}
			symbol := xrpeth()
			err := symbol.CheckOrder(&o, m)
			if tt.filter == "" {
				if err != nil {
					t.Errorf("rejected: %v", err)
				}
				return
			}
			var broken *exchange.FilterError
			if !errors.As(err, &broken) || broken.Filter != tt.filter || !errors.Is(err, exchange.ErrOrderRejected) {
				t.Errorf("error %v, want filter %s", err, tt.filter)
			}
		})
	}
}

func TestCheckOrderWithoutFiltersAcceptsAnyOrder(t *testing.T) {
	o := exchange.OrderRequest{Type: exchange.Limit, Side: exchange.Buy, Price: d("0.123456789"), Quantity: d("0.000000001")}
	if err := new(exchange.Symbol).CheckOrder(&o, exchange.MarketState{AveragePrice: d("9"), OpenOrders: 9, BaseHeld: d("9")}); err != nil {
		t.Errorf("rejected: %v", err)
	}
}

func TestFloorRoundsDownByLessThanOneUnit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		unit := decimal.New(rapid.Int64Range(1, 500).Draw(t, "unit"), -rapid.Int32Range(0, 8).Draw(t, "places"))
		value := decimal.New(rapid.Int64Range(-1e15, 1e15).Draw(t, "value"), -rapid.Int32Range(0, 12).Draw(t, "value places"))
		s := exchange.Symbol{Filters: exchange.Filters{TickSize: unit, StepSize: unit}}
		for _, got := range []decimal.Decimal{s.FloorPrice(value), s.FloorQuantity(value)} {
			if got.GreaterThan(value) || value.Sub(got).Cmp(unit) >= 0 || !got.Mod(unit).IsZero() {
				t.Fatalf("%s floored to %s with unit %s", value, got, unit)
			}
			if -got.Exponent() > max(0, -unit.Exponent()) {
				t.Fatalf("%s floored to %s has more places than the unit %s", value, got.StringFixed(-got.Exponent()), unit)
			}
		}
	})
}

// Small numbers are calculated with integers. The result must have the same value and the
// same decimal places as with decimals.
func TestFloorAndCheckOrderAgreeWithDecimalArithmetic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		unit := decimal.New(rapid.Int64Range(1, 1e9).Draw(t, "unit"), rapid.Int32Range(-9, 3).Draw(t, "unit exponent"))
		value := decimal.New(rapid.Int64().Draw(t, "value"), rapid.Int32Range(-20, 6).Draw(t, "exponent"))
		remainder := value.Mod(unit)
		if remainder.IsNegative() {
			remainder = remainder.Add(unit)
		}
		want := value.Sub(remainder).Truncate(max(0, -unit.Exponent()))
		s := exchange.Symbol{Filters: exchange.Filters{TickSize: unit, StepSize: unit}}
		got := s.FloorPrice(value)
		if !got.Equal(want) || got.Exponent() != want.Exponent() {
			t.Fatalf("%s floored to %s with unit %s, want %s", value, got.StringFixed(-got.Exponent()), unit, want.StringFixed(-want.Exponent()))
		}
		if value.Sign() <= 0 {
			return
		}
		err := s.CheckOrder(&exchange.OrderRequest{Type: exchange.Limit, Side: exchange.Buy, Price: value, Quantity: unit}, exchange.MarketState{})
		if refused := err != nil; refused == remainder.IsZero() {
			t.Fatalf("%s with tick %s: %v", value, unit, err)
		}
	})
}

func TestNewerOrderStatesSupersedeOlderOnes(t *testing.T) {
	order := func(status exchange.Status, executed string) exchange.Order {
		return exchange.Order{Status: status, ExecutedQuantity: d(executed)}
	}
	// Successive states of an order: each supersedes only the previous ones.
	states := []exchange.Order{
		order(exchange.PendingNew, "0"), order(exchange.New, "0"), order(exchange.PartiallyFilled, "1"),
		order(exchange.PartiallyFilled, "9"), order(exchange.Filled, "10"),
	}
	for i, older := range states {
		for j, newer := range states {
			if got, want := newer.Supersedes(&older), j > i; got != want {
				t.Errorf("%s with %s supersedes %s with %s: %t, want %t", newer.Status, newer.ExecutedQuantity, older.Status, older.ExecutedQuantity, got, want)
			}
		}
	}
	canceled := order(exchange.Canceled, "9")
	if !canceled.Supersedes(&states[3]) || states[3].Supersedes(&canceled) {
		t.Error("cancelling a partially filled order must supersede the partial fill, and not vice versa")
	}
}

func TestCandleStartIsAMultipleOfTheLength(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		at := exchange.Micros(rapid.Int64Range(-1e15, 4e15).Draw(t, "at"))
		minutes := rapid.SampledFrom(exchange.CandleMinutes[:]).Draw(t, "minutes")
		length := exchange.Micros(minutes) * 60 * 1_000_000
		start := exchange.CandleStart(at, minutes)
		if start > at || at-start >= length || start%length != 0 {
			t.Fatalf("%d minutes: %d starts at %d", minutes, at, start)
		}
	})
}

func TestValidSymbolName(t *testing.T) {
	for _, good := range []string{"XRPETH", "1INCHUSDT", "BTCUSDT_231229", "A.B-C", "币安人生USDT", "这是测试币456", "ÉTÉUSDT", "हिन्दीUSDT", strings.Repeat("币", 50)} {
		if !exchange.ValidSymbolName(good) {
			t.Errorf("%q is rejected", good)
		}
	}
	for _, bad := range []string{
		"", "xrpeth", "étéUSDT", "..", "XRP/ETH", `XRP\ETH`, "XRP:ETH", "XRP ETH", "XRP\u00a0ETH", "XRP\u3000ETH", "XRP%ETH", "XRP?", "XRP*", "XRP\"",
		"XRP\n", "XRP\x1b[31m", "XRP\x00", "XRP\u0085", "XRP\u202eETH", "XRP\u200bETH", "XRP🚀", "XRP\xff", "XRP\ufffd", strings.Repeat("币", 51),
	} {
		if exchange.ValidSymbolName(bad) {
			t.Errorf("%q is accepted", bad)
		}
	}
}

// pages is a TradeHistory with the trade ids 1 to size.
type pages struct{ size int64 }

func (p *pages) TradesFrom(_ context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	var page []exchange.TradeEvent
	for id := fromID; id <= p.size && len(page) < limit; id++ {
		page = append(page, exchange.TradeEvent{Symbol: symbol, ID: id})
	}
	return page, nil
}

func TestTradesAreReadInPagesUpToTheLastID(t *testing.T) {
	trades := &pages{size: 2500}
	var ids []int64
	for trade, err := range exchange.TradeRange(t.Context(), trades, "XRPETH", 101, 2200) {
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, trade.ID)
	}
	if len(ids) != 2100 || ids[0] != 101 || ids[len(ids)-1] != 2200 || !slices.IsSorted(ids) {
		t.Errorf("%d ids from %d to %d, want 2100 from 101 to 2200", len(ids), ids[0], ids[len(ids)-1])
	}
	count := 0
	for _, err := range exchange.TradeRange(t.Context(), trades, "XRPETH", 101, 0) {
		if err != nil {
			t.Fatal(err)
		}
		count++
	}
	if count != 2400 {
		t.Errorf("%d trades up to the newest, want 2400", count)
	}
}

func TestAccountNeedsOnePermissionOfEachList(t *testing.T) {
	for _, c := range []struct {
		account []string
		symbol  [][]string
		open    bool
	}{
		{[]string{"SPOT"}, [][]string{{"SPOT", "MARGIN"}}, true},
		{[]string{"SPOT"}, [][]string{{"GROUP_1", "GROUP_2"}}, false},
		{[]string{"SPOT"}, [][]string{{"SPOT"}, {"GROUP_1", "GROUP_2"}}, false},
		{[]string{"SPOT", "GROUP_2"}, [][]string{{"SPOT"}, {"GROUP_1", "GROUP_2"}}, true},
		{[]string{"SPOT"}, [][]string{{}}, true},
		{[]string{"SPOT"}, nil, true},
		{nil, [][]string{{"SPOT"}}, true}, // not reported
	} {
		s := exchange.Symbol{Permissions: c.symbol}
		if got := s.OpenTo(exchange.Account{Permissions: c.account}); got != c.open {
			t.Errorf("account with %q, symbol with %q: open %t, want %t", c.account, c.symbol, got, c.open)
		}
	}
}

func TestMarketLimit(t *testing.T) {
	d := decimal.RequireFromString
	for _, tt := range []struct {
		name        string
		filters     exchange.Filters
		price, want string
	}{
		{"no limit", exchange.Filters{}, "3", "0"},
		{"of all orders", exchange.Filters{MaxQuantity: d("900")}, "3", "900"},
		{"of market orders, on the step", exchange.Filters{MaxQuantity: d("900"), MarketMaxQuantity: d("500.25")}, "3", "500.2"},
		{"on the step of market orders", exchange.Filters{MarketMaxQuantity: d("500.25"), MarketStepSize: d("1")}, "3", "500"},
		{"a value of limit orders", exchange.Filters{MaxNotional: d("100"), MaxQuantity: d("900")}, "3", "900"},
		{"a value of all orders", exchange.Filters{MaxNotional: d("100"), ApplyMaxToMarket: true, MarketMaxNotional: d("200")}, "3", "33.3"},
		{"a value of market orders", exchange.Filters{MarketMaxNotional: d("200"), MaxQuantity: d("900")}, "3", "66.6"},
		{"a value without a price", exchange.Filters{MarketMaxNotional: d("200")}, "0", "0"},
		{"a value below the minimum", exchange.Filters{MarketMaxNotional: d("200"), MinQuantity: d("2")}, "300", "2"},
		{"a value below a step", exchange.Filters{MarketMaxNotional: d("0.000001")}, "3000", "0.1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, price := exchange.Symbol{Filters: tt.filters}, d(tt.price)
			s.Filters.StepSize = d("0.1")
			limit := s.MarketLimit(price)
			if !limit.Equal(d(tt.want)) {
				t.Fatalf("limit %s, want %s", limit, tt.want)
			}
			if limit.IsZero() {
				return
			}
			for _, o := range []exchange.OrderRequest{{Type: exchange.Market}, {Type: exchange.StopLoss, StopPrice: price}} {
				o.Side, o.Quantity = exchange.Sell, limit
				if err := s.CheckOrder(&o, exchange.MarketState{AveragePrice: price}); err != nil {
					t.Errorf("%s at the limit: %v", o.Type, err)
				}
				o.Quantity = limit.Add(s.Filters.StepSize)
				if s.CheckOrder(&o, exchange.MarketState{AveragePrice: price}) == nil {
					t.Errorf("%s passes with a step more", o.Type)
				}
			}
		})
	}
}
