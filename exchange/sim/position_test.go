package sim_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

const perpetual = "SOLUSDT.P" // tick 0.01, step 0.001

// futures is an engine whose accounts have 2,000 USDT and 7 SOL. The price starts at 100.
type futures struct {
	*sim.Engine
	t       *testing.T
	cfg     sim.Config
	clock   *clock
	trades  int64
	journal []string
}

func newFutures(t *testing.T, dir string) *futures {
	f := &futures{t: t, clock: newClock(), cfg: sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{mustSymbol(t, perpetual)}))}
	f.cfg.Balances = map[string]decimal.Decimal{"USDT": dec("2000"), "SOL": dec("7")}
	f.cfg.Now, f.cfg.DataDir = f.clock.Now, dir
	f.cfg.OnJournalEntry = func(e sim.JournalEntry) { f.journal = append(f.journal, string(e.Event)) }
	f.Engine = mustOpen(t, f.cfg)
	f.trade("100")
	return f
}

func (f *futures) tick() exchange.Micros {
	f.clock.advance(time.Second)
	return exchange.MicrosOf(f.Now())
}

func (f *futures) trade(price string) {
	f.t.Helper()
	f.trades++
	if err := f.Trade(exchange.TradeEvent{Symbol: perpetual, ID: f.trades, Price: exchange.MustParseUnits(price), Quantity: 1, TradeTime: f.tick()}); err != nil {
		f.t.Fatal(err)
	}
}

func (f *futures) place(orders ...exchange.OrderRequest) {
	f.t.Helper()
	for _, o := range orders {
		mustPlace(f.t, f.Engine, sim.PlaceRequest{Account: alice, Order: o})
	}
}

// fund settles a rate at the price 100, and returns the amount received.
func (f *futures) fund(at exchange.Micros, rate string, assumed bool) string {
	f.t.Helper()
	bill, err := f.Fund(alice, perpetual, sim.Funding{FundingRate: exchange.FundingRate{Time: at, Rate: dec(rate)}, Assumed: assumed}, dec("100"))
	if err != nil {
		f.t.Fatal(err)
	}
	if bill == nil {
		return "none"
	}
	return bill.Funding.String()
}

// want also checks that contracts never count as coins.
func (f *futures) want(size, free string) {
	f.t.Helper()
	if got := f.Position(alice, perpetual).Size; !got.Equal(dec(size)) {
		f.t.Errorf("size %s, want %s", got, size)
	}
	wantBalance(f.t, f.Engine, alice, "USDT", free, "0")
	wantBalance(f.t, f.Engine, alice, "SOL", "7", "0")
}

func opening(side exchange.Side, quantity string, leverage int) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: perpetual, Type: exchange.Market, Side: side, Quantity: dec(quantity), Leverage: leverage}
}

func closing(side exchange.Side, quantity string) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: perpetual, Type: exchange.Market, Side: side, Quantity: dec(quantity), ReduceOnly: true}
}

func stopping(side exchange.Side, quantity, price string) exchange.OrderRequest {
	o := closing(side, quantity)
	o.Type, o.StopPrice = exchange.StopLoss, dec(price)
	return o
}

func TestPositionCostsMarginAndReturnsItWithProfitAndFunding(t *testing.T) {
	for side, free := range map[exchange.Side][2]string{exchange.Sell: {"1599.55", "2200.1"}, exchange.Buy: {"1397.55", "1796.1"}} {
		f, sign := newFutures(t, ""), map[exchange.Side]string{exchange.Sell: "-"}[side]
		f.place(opening(side, "20", 2))
		f.fund(f.tick(), "0.001", false)
		f.want(sign+"20", "999")
		f.trade("90")
		f.place(closing(side.Opposite(), "10"))
		f.want(sign+"10", free[0])                                                    // with half of the funding
		f.place(closing(side.Opposite(), "9.999"), closing(side.Opposite(), "0.001")) // below the minimum order value
		f.want("0", free[1])
	}
}

func TestPerpetualRejectsOrders(t *testing.T) {
	f := newFutures(t, "")
	f.place(opening(exchange.Sell, "20", 2))
	limit := opening(exchange.Sell, "1", 2)
	limit.Type, limit.Price = exchange.Limit, dec("101")
	for want, orders := range map[error][]exchange.OrderRequest{
		exchange.ErrNoPosition:          {closing(exchange.Buy, "20.001"), closing(exchange.Sell, "1"), stopping(exchange.Sell, "1", "90")},
		exchange.ErrInsufficientBalance: {opening(exchange.Sell, "19.98", 2)}, // leaves nothing for the fee
		exchange.ErrOrderRejected: {
			limit, opening(exchange.Buy, "1", 2), opening(exchange.Sell, "1", 3), opening(exchange.Sell, "1", 0), stopping(exchange.Buy, "1", "99"),
		},
	} {
		for _, o := range orders {
			if _, err := f.Place(sim.PlaceRequest{Account: alice, Order: o}); !errors.Is(err, want) {
				t.Errorf("%+v: %v, want %v", o, err, want)
			}
		}
	}
	f.want("-20", "999")
}

func TestStopsLockNothingAndNeverOpenAPosition(t *testing.T) {
	f := newFutures(t, "")
	f.place(opening(exchange.Sell, "20", 2), stopping(exchange.Buy, "20", "104"), stopping(exchange.Buy, "20", "105"))
	f.want("-20", "999")
	f.place(closing(exchange.Buy, "10"))
	f.trade("110")
	f.want("0", "1897.95")
	if open := f.OpenOrders(alice, perpetual); len(open) > 0 {
		t.Errorf("open orders: %+v", open)
	}
}

func TestLiquidationPrecedesTheStop(t *testing.T) {
	for _, c := range []struct{ gap, free, journal string }{
		{"117.64", "1112.559", "order fill order trigger fill"},
		{"117.65", "997.5", "order fill order liquidation expire"}, // 6,000 / (50 × 1.02)
		{"300", "997.5", "order fill order liquidation expire"},
	} {
		f := newFutures(t, "")
		f.place(opening(exchange.Sell, "50", 5), stopping(exchange.Buy, "50", "110"))
		f.trade(c.gap)
		f.want("0", c.free)
		if got := strings.Join(f.journal, " "); got != c.journal {
			t.Errorf("at %s: journal %q, want %q", c.gap, got, c.journal)
		}
		for _, b := range f.Bills(alice, perpetual, exchange.BillCursor{}) {
			if !b.Liquidation || !b.Fill.Price.Equal(dec("120")) || !b.Fill.Commission.IsZero() {
				t.Errorf("at %s: fill %+v, want a liquidation at 120 without a fee", c.gap, b.Fill)
			}
		}
	}
}

func TestNoFillRangeEndsAtTheLiquidationPrice(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		f, side := newFutures(t, ""), []exchange.Side{exchange.Buy, exchange.Sell}[r.IntN(2)]
		f.place(opening(side, decimal.New(100+r.Int64N(30_000), -3).String(), 2+r.IntN(9)))
		f.fund(f.tick(), decimal.New(r.Int64N(2000)-1000, -5).String(), false)
		size, free := f.Position(alice, perpetual).Size.String(), f.Account(alice).Balances[1].Free.String()
		low, high, err := f.NoFillRange(perpetual)
		if err != nil {
			t.Fatal(err)
		}
		edge, step := low.Decimal(), decimal.New(-1, -8)
		if side == exchange.Sell {
			edge, step = high.Decimal(), step.Neg()
		}
		f.trade(edge.String())
		f.want(size, free)
		f.trade(edge.Add(step).String())
		f.want("0", free) // exactly the margin is lost
	}
}

func TestFundingIsPaidOnceByThePositionOpenBeforeItsTime(t *testing.T) {
	f := newFutures(t, "")
	opened := f.tick()
	f.place(opening(exchange.Sell, "20", 2))
	first, second, late := f.tick(), f.tick(), f.tick()
	got := []string{f.fund(opened, "0.001", false), f.fund(first, "0.001", false), f.fund(first, "0.001", false), f.fund(second, "0.0001", true)}
	f.place(closing(exchange.Buy, "20"), opening(exchange.Buy, "10", 1))
	f.want("10", "999.3")
	got = append(got, f.fund(late, "-0.002", false))
	f.want("10", "995.3")
	if want := "[none 2 none -0.2 -4]"; fmt.Sprint(got) != want {
		t.Errorf("received %v, want %s", got, want)
	}
	if bills := f.Bills(alice, perpetual, exchange.BillCursor{Funding: int64(second)}); len(bills) != 1 || bills[0].Time != late {
		t.Errorf("bills after the second: %+v", bills)
	}
}

func TestFundingIsAssumedWhereRatesAreMissing(t *testing.T) {
	for want, hours := range map[string][]exchange.Micros{"8? 16? 24? 32?": nil, "8 16? 24 32?": {8, 24}, "4 9 24? 32?": {4, 9}} {
		var rates []exchange.FundingRate
		for _, h := range hours {
			rates = append(rates, exchange.FundingRate{Time: h * exchange.Hour})
		}
		var got []string
		for f := sim.NextFunding(rates, 0); len(got) < 4; f = sim.NextFunding(rates, f.Time) {
			got = append(got, fmt.Sprint(int(f.Time/exchange.Hour), map[bool]string{true: "?"}[f.Assumed]))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("funding at the hours %v, want %s", got, want)
		}
	}
}

func TestPositionStopAndBillsSurviveARestart(t *testing.T) {
	f := newFutures(t, t.TempDir())
	f.place(opening(exchange.Sell, "50", 5), stopping(exchange.Buy, "50", "110"))
	at := f.tick()
	f.fund(at, "-0.01", false)
	for range 2 { // from the log, then from the snapshot
		f.cfg.DataDir = copyDir(t, f.cfg.DataDir)
		f.Engine = mustOpen(t, f.cfg)
		f.fund(at, "-0.01", false)
		f.want("-50", "997.5")
	}
	f.trade("117") // liquidates only because of the funding
	f.want("0", "997.5")
	if bills := f.Bills(alice, perpetual, exchange.BillCursor{}); len(bills) != 2 || !bills[1].Fill.Price.Equal(dec("119")) {
		t.Errorf("bills %+v, want the funding and a liquidation at 119", bills)
	}
}

func TestGeneratedPerpetualHasSpotPricesAndAFixedRate(t *testing.T) {
	for _, kind := range []exchange.PriceKind{exchange.Classic, exchange.Realistic, exchange.Lively} {
		now := time.Date(2025, 3, 1, 16, 0, 0, 0, time.UTC)
		m, err := sim.NewGeneratedMarket([]string{"SOLUSDT", perpetual}, func() time.Time { return now })
		if err != nil {
			t.Fatal(err)
		}
		from := exchange.MicrosOf(now) - 8*exchange.Hour
		m.Open(sim.Prices{Kind: kind, Seed: 3, Since: from})
		if prices, err := m.Prices(t.Context()); err != nil || !prices[perpetual].Equal(prices["SOLUSDT"]) {
			t.Errorf("%s prices %v, %v; want the same", kind, prices, err)
		}
		rates, err := m.FundingRates(t.Context(), perpetual, from)
		if err != nil || len(rates) != 2 || rates[0].Time != from || !rates[1].Rate.Equal(dec("0.0001")) {
			t.Errorf("rates %v, %v; want 0.01 %% at 08:00 and 16:00", rates, err)
		}
	}
}
