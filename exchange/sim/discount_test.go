package sim_test

import (
	"cmp"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

func TestCommissionsArePaidInBNBWhileThereIsEnough(t *testing.T) {
	cfg := testConfig(t)
	cfg.Info.Symbols = append(cfg.Info.Symbols, mustSymbol(t, "BNBUSDT"))
	cfg.Balances["BNB"] = dec("0.0002")
	cfg.DataDir = t.TempDir()
	e := mustOpen(t, cfg)
	e.PayCommissionsInBNB(true)
	if c, err := e.Commission(symbol); err != nil || c.DiscountAsset != "BNB" || !c.DiscountFactor.Equal(dec("0.75")) {
		t.Errorf("commission %+v, %v; want the discount", c, err)
	}
	fill := func(side exchange.Side) exchange.Fill {
		t.Helper()
		price, through := "0.5", "0.4"
		if side == exchange.Sell {
			through = "0.6"
		}
		id := mustPlace(t, e, request(alice, "", side, price, "100")).ID
		mustTrade(t, e, through, price)
		fills := e.Fills(alice, symbol, sim.FillQuery{OrderID: id})
		if len(fills) != 1 {
			t.Fatalf("fills %v, want one", fills)
		}
		return fills[0]
	}
	check := func(f exchange.Fill, commission, asset string) {
		t.Helper()
		if !f.Commission.Equal(dec(commission)) || f.CommissionAsset != asset {
			t.Errorf("commission %s %s, want %s %s", f.Commission, f.CommissionAsset, commission, asset)
		}
	}
	check(fill(exchange.Buy), "0.1", "XRP") // BNB has no price
	err := e.Trade(exchange.TradeEvent{Symbol: "BNBUSDT", ID: 1, Price: exchange.MustParseUnits("500"), Quantity: exchange.MustParseUnits("1"), TradeTime: exchange.MicrosOf(e.Now())})
	if err != nil {
		t.Fatal(err)
	}
	check(fill(exchange.Buy), "0.000075", "BNB") // 0.1 % of 50 USDT, less a quarter, at 500 USDT
	check(fill(exchange.Sell), "0.000075", "BNB")
	check(fill(exchange.Sell), "0.05", "USDT") // not enough BNB
	wantBalance(t, e, alice, "BNB", "0.00005", "0")
	wantBalance(t, e, alice, "XRP", "999.9", "0")
	wantBalance(t, e, alice, "USDT", "999.95", "0")
}

func TestCommissionWasTakenFromTheBNBThatAnOrderSpent(t *testing.T) {
	for _, tt := range []struct{ symbol, price, quantity, resting, left, asset string }{
		{"BNBUSDT", "500", "1", "", "0", "USDT"},
		{"BNBUSDT", "500", "0.9", "", "0.099325", "BNB"},
		{"BNBUSDT", "500", "1", "600", "0", "USDT"},
		{"BNBUSDT", "500", "0.9", "600", "0.09919", "BNB"}, // 0.075 % of 540 USDT, at the price before
		{"XRPBNB", "0.001", "1000", "", "0", "XRP"},
	} {
		cfg := testConfig(t)
		cfg.Info.Symbols = append(cfg.Info.Symbols, mustSymbol(t, tt.symbol))
		cfg.Balances["BNB"] = dec("1")
		e := mustOpen(t, cfg)
		e.PayCommissionsInBNB(true)
		trade := func(id int64, price string) {
			t.Helper()
			err := e.Trade(exchange.TradeEvent{Symbol: tt.symbol, ID: id, Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits("10000"), TradeTime: exchange.MicrosOf(e.Now())})
			if err != nil {
				t.Fatal(err)
			}
		}
		trade(1, tt.price)
		side := exchange.Sell
		if tt.symbol == "XRPBNB" {
			side = exchange.Buy
		}
		r := request(alice, "", side, cmp.Or(tt.resting, tt.price), tt.quantity)
		if r.Order.Symbol = tt.symbol; tt.resting == "" {
			r.Order.Type, r.Order.Price = exchange.Market, decimal.Zero
		}
		mustPlace(t, e, r)
		if tt.resting != "" {
			trade(2, "600.1")
		}
		fills := e.Fills(alice, tt.symbol, sim.FillQuery{})
		if len(fills) != 1 || fills[0].CommissionAsset != tt.asset {
			t.Fatalf("%+v: fills %+v, want one with a commission in %s", tt, fills, tt.asset)
		}
		wantBalance(t, e, alice, "BNB", tt.left, "0")
	}
}
