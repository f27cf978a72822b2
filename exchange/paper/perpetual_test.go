package paper_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/paper"
	"hedgehog/exchange/sim"
)

const perpetual = "SOLUSDT.P"

// swap is a market with a perpetual, and a client that went short 50 at 100 at 07:00, with leverage 5 and a stop at 110.
// The liquidation price is 117.65.
type swap struct {
	*market
	t        *testing.T
	midnight time.Time
	rates    []exchange.FundingRate
	ratesErr error
	client   *paper.Client
	stop     exchange.OrderUpdate
	sales    []exchange.OrderUpdate // limit orders that close the position
	logged   sim.Position
	requests int // for rates, and for 100 trades each
}

func withShort(t *testing.T, test func(s *swap)) {
	synctest.Test(t, func(t *testing.T) {
		s := &swap{market: newMarket(t), t: t, midnight: time.Now()}
		rules, err := sim.SymbolFor(perpetual)
		s.must(err)
		s.engine.SetInfo(sim.InfoFor([]exchange.Symbol{rules}))
		s.client = mustOpen(t, paper.DefaultConfig(), s)
		s.tradeAt("7h", "100")
		entry := s.place(exchange.OrderRequest{Side: exchange.Sell, Type: exchange.Market, Leverage: 5})
		s.stop = s.place(exchange.OrderRequest{Side: exchange.Buy, Type: exchange.StopLoss, StopPrice: decimal.New(110, 0), ReduceOnly: true})
		s.logged = sim.Position{Size: decimal.New(-50, 0), Notional: decimal.New(5000, 0), Leverage: 5, Since: entry.Time}
		s.logged.History = []sim.SizeChange{{Time: entry.Time, Size: s.logged.Size}}
		test(s)
	})
}

func (s *swap) FundingRates(_ context.Context, _ string, from exchange.Micros) ([]exchange.FundingRate, error) {
	s.requests++
	return slices.DeleteFunc(slices.Clone(s.rates), func(r exchange.FundingRate) bool { return r.Time < from }), s.ratesErr
}

func (s *swap) TradesFrom(ctx context.Context, symbol string, from int64, limit int) ([]exchange.TradeEvent, error) {
	s.requests += (limit + 99) / 100
	return s.market.TradesFrom(ctx, symbol, from, limit)
}

func (s *swap) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *swap) at(clock string) exchange.Micros {
	d, err := time.ParseDuration(clock)
	s.must(err)
	return exchange.MicrosOf(s.midnight.Add(d))
}

func (s *swap) publish(clock, rate string) {
	s.rates = append(s.rates, exchange.FundingRate{Time: s.at(clock), Rate: decimal.RequireFromString(rate)})
}

func (s *swap) tradeAt(clock string, prices ...string) {
	time.Sleep(time.Until(s.at(clock).Time()))
	for _, price := range prices {
		s.last++
		s.must(s.engine.Trade(exchange.TradeEvent{Symbol: perpetual, ID: s.last, TradeTime: s.at(clock), Price: exchange.MustParseUnits(price), Quantity: 1}))
	}
}

func (s *swap) place(o exchange.OrderRequest) exchange.OrderUpdate {
	s.t.Helper()
	o.Symbol, o.Quantity = perpetual, decimal.New(50, 0)
	u, err := s.client.PlaceOrder(s.t.Context(), o)
	s.must(err)
	return u
}

// failOver replaces the client with one that knows only the logged position and its orders.
func (s *swap) failOver() {
	c := paper.DefaultConfig()
	c.Orders = func(context.Context, string) ([]exchange.OrderUpdate, error) {
		return append([]exchange.OrderUpdate{s.stop}, s.sales...), nil
	}
	c.Position = func(context.Context, string) (sim.Position, error) { return s.logged, nil }
	s.client = mustOpen(s.t, c, s)
}

// wantBills reads all of the client's bills at a time.
func (s *swap) wantBills(clock, want string) {
	s.t.Helper()
	s.tradeAt(clock)
	bills, until, err := s.client.Bills(s.t.Context(), perpetual, exchange.BillCursor{})
	s.must(err)
	var got []string
	for _, b := range bills {
		text := b.Funding.String()
		if b.Liquidation {
			text = "liquidated at " + b.Fill.Price.String()
		}
		got = append(got, exchange.Micros(b.ID).Time().UTC().Format("15:04 ")+text)
	}
	if got := strings.Join(append(got, until.Time().UTC().Format("until 15:04")), ", "); got != want {
		s.t.Errorf("bills at %s: %q, want %q", clock, got, want)
	}
}

func TestLateRateIsPaidAfterThePositionHasEnded(t *testing.T) {
	withShort(t, func(s *swap) {
		s.tradeAt("7h59m59s", "102")
		s.tradeAt("8h", "104")
		s.place(exchange.OrderRequest{Side: exchange.Buy, Type: exchange.Market, ReduceOnly: true})
		s.wantBills("8h5m", "until 07:59")
		s.publish("8h", "0.001")
		s.wantBills("8h6m", "08:00 5.1, until 08:05")
		s.wantBills("17h", "08:00 5.1, until 16:59")
	})
}

func TestMissingRateIsAssumedOnce(t *testing.T) {
	withShort(t, func(s *swap) {
		s.wantBills("8h9m", "until 07:59")
		s.wantBills("8h10m", "08:00 -0.5, until 08:09")
		s.publish("8h", "0.001")
		s.wantBills("9h2m", "08:00 -0.5, until 08:59")
		s.publish("9h", "-0.002") // the interval has changed
		s.wantBills("9h3m", "08:00 -0.5, 09:00 -10, until 09:02")
	})
}

func TestUnreadableRatesDelayOnlyFunding(t *testing.T) {
	withShort(t, func(s *swap) {
		s.publish("8h", "0.001")
		s.ratesErr = exchange.ErrUnavailable
		s.tradeAt("8h30m", "130")
		s.wantBills("8h31m", "08:30 liquidated at 120, until 07:59")
		s.ratesErr = nil
		s.wantBills("8h32m", "08:30 liquidated at 120, 08:00 5, until 08:31")
	})
}

func TestNewOwnerDerivesTheBillsThatTheLogLacks(t *testing.T) {
	withShort(t, func(s *swap) {
		s.publish("8h", "-0.01")
		s.tradeAt("8h1m", "117", "100") // liquidates only because of the funding
		for range 2 {
			s.wantBills("8h3m", "08:00 -50, 08:01 liquidated at 119, until 08:02")
			s.failOver()
		}
		s.logged.Funding, s.logged.Billed.Funding = decimal.New(-50, 0), int64(s.at("8h"))
		s.stop.Status, s.stop.UpdateTime = exchange.Expired, s.at("8h2m")
		s.wantBills("8h3m", "08:01 liquidated at 119, until 08:02")
	})
}

func TestOutageEndsAsIfANodeHadWatched(t *testing.T) {
	for _, c := range []struct{ prices, bills, stop string }{
		{"105 110 125", "08:00 5", "FILLED 5500"},
		{"112 125", "08:00 5", "FILLED 5600"},
		{"125 100", "08:00 5, 12:00 liquidated at 120.1", "EXPIRED 0"},
		{"109 104", "08:00 5, 16:00 5.2", "NEW 0"},
	} {
		for _, keeps := range []int64{0, 1} { // with all trades, and with candles
			withShort(t, func(s *swap) {
				prices := strings.Fields(c.prices)
				s.publish("8h", "0.001")
				s.publish("16h", "0.001")
				s.tradeAt("12h", prices...)
				s.tradeAt("17h", prices[len(prices)-1])
				s.keeps = keeps
				s.failOver()
				s.wantBills("17h30m", c.bills+", until 17:29")
				o, err := s.client.Order(s.t.Context(), exchange.OrderRef{Symbol: perpetual, ID: s.stop.ID})
				if got := fmt.Sprintf("%s %s", o.Status, o.QuoteQuantity); got != c.stop || err != nil {
					s.t.Errorf("after %s: the stop is %s, %v; want %s", c.prices, got, err, c.stop)
				}
			})
		}
	}
}

func TestLimitSaleFillsDuringAnOutage(t *testing.T) {
	for _, c := range []struct {
		prices string
		keeps  int64  // 0: all trades are known; 1: only candles
		want   string // the order that has closed the position
	}{
		{"100 94 100", 0, "LIMIT 4750"},
		{"100 94 100", 1, "LIMIT 4750"},
		{"100 94 110 100", 0, "LIMIT 4750"},
		{"100 94 110 100", 1, "STOP_LOSS 5500"}, // the candle does not show which came first
		{"94 110 100", 1, "LIMIT 4750"},
	} {
		withShort(t, func(s *swap) {
			sale := s.place(exchange.OrderRequest{Side: exchange.Buy, Type: exchange.Limit,
				Price: decimal.New(95, 0), ReduceOnly: true})
			s.sales = append(s.sales, sale)
			s.tradeAt("7h10m", strings.Fields(c.prices)...)
			s.tradeAt("7h30m", "100")
			s.keeps = c.keeps
			s.failOver()
			s.wantBills("7h31m", "until 07:30")
			var got []string
			for _, id := range []int64{sale.ID, s.stop.ID} {
				o, err := s.client.Order(s.t.Context(), exchange.OrderRef{Symbol: perpetual, ID: id})
				s.must(err)
				if o.ExecutedQuantity.IsPositive() {
					got = append(got, fmt.Sprintf("%s %s", o.Type, o.QuoteQuantity))
				}
			}
			if !slices.Equal(got, []string{c.want}) {
				s.t.Errorf("%+v: %q were executed", c, got)
			}
		})
	}
}

func TestFailoverSkipsTradesThatCannotReachTheSale(t *testing.T) {
	withShort(t, func(s *swap) {
		sale := s.place(exchange.OrderRequest{Side: exchange.Buy, Type: exchange.Limit, Price: decimal.New(95, 0), ReduceOnly: true})
		s.sales = append(s.sales, sale)
		s.tradeAt("7h10m", slices.Repeat([]string{"96"}, 5000)...)
		s.tradeAt("7h30m", "101")
		s.failOver()
		s.requests = 0
		s.wantBills("7h30m", "until 07:29")
		if s.requests != 1 {
			t.Errorf("%d requests, want one for the bills", s.requests)
		}
	})
}

func TestFailoverSkipsTradesThatCannotReachTheStop(t *testing.T) {
	withShort(t, func(s *swap) {
		s.tradeAt("7h10m", slices.Repeat([]string{"109"}, 5000)...)
		s.tradeAt("7h30m", "101")
		s.failOver()
		s.requests = 0
		s.wantBills("7h30m", "until 07:29")
		s.tradeAt("7h31m", "102")
		if s.wantBills("7h31m", "until 07:30"); s.requests != 2 {
			t.Errorf("%d requests, want one for each read of the bills", s.requests)
		}
	})
}

func TestExitWithoutAStreamDoesNotEscapeALiquidation(t *testing.T) {
	withShort(t, func(s *swap) {
		s.tradeAt("7h4s", "125")
		exit := exchange.OrderRequest{Symbol: perpetual, Side: exchange.Buy, Type: exchange.Market, Quantity: decimal.New(50, 0), ReduceOnly: true}
		if _, err := s.client.PlaceOrder(s.t.Context(), exit); !errors.Is(err, exchange.ErrNoPosition) {
			t.Errorf("the exit returned %v, want ErrNoPosition", err)
		}
	})
}

func TestShortEntriesLeaveTheOrderLimitToExits(t *testing.T) {
	withShort(t, func(s *swap) {
		entry := exchange.OrderRequest{Symbol: perpetual, Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.New(1, 0), Leverage: 5}
		for range 95 {
			stop := s.place(exchange.OrderRequest{Side: exchange.Buy, Type: exchange.StopLoss, StopPrice: decimal.New(109, 0), ReduceOnly: true})
			_, err := s.client.CancelOrder(s.t.Context(), exchange.OrderRef{Symbol: perpetual, ID: stop.ID})
			s.must(err)
		}
		if now := exchange.MicrosOf(time.Now()); now != s.at("7h") || s.place(entry).Time == now {
			s.t.Error("want only the entry to wait for the order limit")
		}
	})
}
