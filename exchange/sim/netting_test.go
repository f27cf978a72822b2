package sim_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// Random orders, stops, prices and forced fills. The test keeps its own position and cash from the journal.
func TestNettedPositionAndWalletFollowFromTheJournal(t *testing.T) {
	cfg := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{mustSymbol(t, perpetual)}))
	cfg.Info.RateLimits, cfg.Netting, cfg.DataDir = nil, true, t.TempDir()
	var size, cash float64
	events := make(map[sim.JournalEvent]int)
	cfg.OnJournalEntry = func(e sim.JournalEntry) {
		if events[e.Event]++; e.TradeID == 0 {
			return
		}
		by := e.Quantity.InexactFloat64()
		if e.Side == exchange.Sell {
			by = -by
		}
		if e.ReduceOnly && (size*by >= 0 || math.Abs(by) > math.Abs(size)) {
			t.Errorf("%+v does not reduce a position of %v", e, size)
		}
		size, cash = size+by, cash-by*e.Price.InexactFloat64()-e.Commission.InexactFloat64()
		if e.Position.InexactFloat64() != size {
			t.Errorf("%+v: want a position of %v", e, size)
		}
	}
	f := &futures{Engine: mustOpen(t, cfg), t: t, clock: newClock()}
	random := rand.New(rand.NewPCG(1, 2))
	f.trade("100")
	for n := range 2000 {
		price := decimal.New(95+random.Int64N(11), 0)
		o := exchange.OrderRequest{
			Symbol: perpetual, ClientID: fmt.Sprint("o", n), Side: []exchange.Side{exchange.Buy, exchange.Sell}[random.IntN(2)], Type: exchange.Market,
			Quantity: decimal.New(1+random.Int64N(5), 0), ReduceOnly: random.IntN(2) == 0, Leverage: 10,
		}
		var err error
		switch random.IntN(8) {
		case 0, 1:
			f.trade(price.String())
		case 2:
			err = errors.Join(f.ShiftMark(perpetual, decimal.New(random.Int64N(21)-10, -2)), f.ShiftMark(perpetual, decimal.Zero))
		case 3:
			err = f.Deleverage(alice, perpetual, dec("1"))
		case 4:
			o.Type, o.StopPrice, o.ReduceOnly = exchange.StopLoss, price, true
		case 5:
			o.Type, o.Price = exchange.Limit, price
		}
		if _, refused := f.Place(sim.PlaceRequest{Account: alice, Order: o}); err != nil || refused != nil && !errors.Is(refused, exchange.ErrOrderRejected) {
			t.Fatal(err, refused)
		}
	}
	cfg.DataDir = copyDir(t, cfg.DataDir)
	restarted := mustOpen(t, cfg)
	if err := restarted.Settle(perpetual); err != nil {
		t.Fatal(err)
	}
	if got := restarted.Free(alice, "USDT").InexactFloat64(); size != 0 || math.Abs(got-100_000-cash) > 1e-6 {
		t.Errorf("a position of %v and a wallet of %v, want 0 and %v", size, got, 100_000+cash)
	}
	for _, event := range []sim.JournalEvent{sim.JournalTrigger, sim.JournalExpire, sim.JournalLiquidation, sim.JournalADL, sim.JournalSettlement} {
		if events[event] == 0 {
			t.Errorf("the journal has no %s", event)
		}
	}
}

// 100 contracts at 100 with leverage 10 have a margin of 1,000.
func TestEntryNeedsItsMarginAndItsLossAtTheMarkPrice(t *testing.T) {
	for _, tt := range []struct {
		side               exchange.Side
		limit, shift, cost string
	}{
		{exchange.Buy, "", "0", "1005.5"},
		{exchange.Buy, "", "0.01", "1000.5"},
		{exchange.Buy, "", "-0.01", "1105.5"},
		{exchange.Sell, "", "0", "1000"},
		{exchange.Sell, "", "0.01", "1100"},
		{exchange.Buy, "99", "0", "990"},
		{exchange.Buy, "101", "0", "1110"},
	} {
		for missing, want := range map[string]error{"0": nil, "0.01": exchange.ErrInsufficientBalance} {
			cfg := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{mustSymbol(t, perpetual)}))
			cfg.Netting, cfg.PerpetualCommission = true, decimal.Zero
			cfg.Balances = map[string]decimal.Decimal{"USDT": dec(tt.cost).Sub(dec(missing))}
			f := &futures{Engine: mustOpen(t, cfg), t: t, clock: newClock()}
			f.trade("100")
			if err := f.ShiftMark(perpetual, dec(tt.shift)); err != nil {
				t.Fatal(err)
			}
			o := opening(tt.side, "100", 10)
			if tt.limit != "" {
				o.Type, o.Price = exchange.Limit, dec(tt.limit)
			}
			if _, err := f.Place(sim.PlaceRequest{Account: alice, Order: o}); !errors.Is(err, want) {
				t.Errorf("%+v, with %s missing: %v, want %v", tt, missing, err, want)
			}
		}
	}
}
