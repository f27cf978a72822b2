package exchangetest

import (
	"context"
	"errors"
	"testing"

	"hedgehog/exchange"
)

func fillsMarketOrders(ctx context.Context, t *testing.T, f Fixture) {
	trade := f.Trade("0.5", "1000")
	for _, c := range []struct {
		side                exchange.Side
		asset, commission   string
		freeBase, freeQuote string
	}{
		{exchange.Buy, "币安人生", "0.1", "1099.9", "950"},
		{exchange.Sell, "USDT", "0.05", "999.9", "999.95"},
	} {
		o := f.request("market-"+string(c.side), c.side, exchange.Market)
		o.Quantity = dec("100")
		update := f.mustPlace(ctx, t, o)
		if update.Status != exchange.Filled || len(update.Fills) != 1 {
			t.Fatalf("%s: %+v", c.side, update)
		}
		wantAmount(t, "executed", update.ExecutedQuantity, "100")
		wantAmount(t, "quote quantity", update.QuoteQuantity, "50")
		wantAmount(t, "limit price", update.Price, "0")
		fill := update.Fills[0]
		if fill.TradeID != trade || fill.OrderID != update.ID || fill.CommissionAsset != c.asset || fill.Maker {
			t.Errorf("%s: fill %+v", c.side, fill)
		}
		wantAmount(t, "price of the fill", fill.Price, "0.5")
		wantAmount(t, "commission", fill.Commission, c.commission)
		queried := f.state(ctx, t, update.ID)
		if queried.Type != exchange.Market || queried.Status != exchange.Filled || queried.ListID != exchange.NoList {
			t.Errorf("%s: queried %+v", c.side, queried)
		}
		if fills, err := f.Exchange.Fills(ctx, f.Symbol.Name, update.ID); err != nil || len(fills) != 1 {
			t.Errorf("%s: queried fills %+v, %v, want one", c.side, fills, err)
		}
		f.wantBalance(ctx, t, "币安人生", c.freeBase, "0")
		f.wantBalance(ctx, t, "USDT", c.freeQuote, "0")
	}
}

func fillsMarketableLimits(ctx context.Context, t *testing.T, f Fixture) {
	for _, c := range []struct {
		order         exchange.OrderRequest
		market, quote string // the fill's price, and the balance afterwards
	}{
		{f.stop("buy", exchange.Buy, exchange.Limit, "0", "0.502", "100"), "0.5", "950"},
		{f.stop("sell", exchange.Sell, exchange.Limit, "0", "0.498", "100"), "0.5", "999.95"},
		{f.stop("buy-stop", exchange.Buy, exchange.StopLossLimit, "0.55", "0.56", "100"), "0.55", "944.95"},
		{f.stop("sell-stop", exchange.Sell, exchange.StopLossLimit, "0.45", "0.44", "100"), "0.45", "989.905"},
	} {
		f.Trade("0.5", "1000")
		placed := f.mustPlace(ctx, t, c.order)
		if c.order.Type.HasStopPrice() {
			f.Trade(c.market, "1000")
		}
		if o := f.state(ctx, t, placed.ID); o.Status != exchange.Filled || !o.Price.Equal(c.order.Price) {
			t.Errorf("%s: %+v", c.order.ClientID, o)
		}
		if fills, err := f.Exchange.Fills(ctx, f.Symbol.Name, placed.ID); err != nil || len(fills) != 1 || fills[0].Maker || !fills[0].Price.Equal(dec(c.market)) {
			t.Errorf("%s: fills %+v, %v, want one as taker at %s", c.order.ClientID, fills, err, c.market)
		}
		f.wantBalance(ctx, t, "USDT", c.quote, "0")
	}
}

func fillsQuoteAmounts(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.3", "1000")
	for _, side := range []exchange.Side{exchange.Buy, exchange.Sell} {
		o := f.request("quote-"+string(side), side, exchange.Market)
		o.QuoteAmount = dec("10")
		update := f.mustPlace(ctx, t, o)
		if update.Status != exchange.Filled {
			t.Errorf("%s: %+v", side, update.Order)
		}
		wantAmount(t, "quantity", update.OriginalQuantity, "33.3")
		wantAmount(t, "executed", update.ExecutedQuantity, "33.3")
		wantAmount(t, "quote quantity", update.QuoteQuantity, "9.99")
	}
}

func expiresMarketOrders(ctx context.Context, t *testing.T, f Fixture) {
	o := f.request("too-early", exchange.Buy, exchange.Market)
	o.Quantity = dec("100")
	update := f.mustPlace(ctx, t, o)
	if update.Status != exchange.Expired || len(update.Fills) != 0 {
		t.Errorf("before the first trade: %+v", update)
	}
	o.Quantity, o.QuoteAmount = dec("0"), dec("50")
	_, err := f.Exchange.PlaceOrder(ctx, o)
	wantError(t, "a quote amount before the first trade", err, exchange.ErrOrderRejected)
	f.wantBalance(ctx, t, "USDT", "1000", "0")
	if open, err := f.Exchange.OpenOrders(ctx, f.Symbol.Name); err != nil || len(open) != 0 {
		t.Errorf("open orders %v, %v, want none", open, err)
	}
}

func rejectsMarketOrdersByFilter(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	for _, c := range []struct{ name, quantity, amount, filter string }{
		{"a quantity that is not a multiple of the step size", "100.05", "0", "LOT_SIZE"},
		{"a quantity above the maximum for market orders", "500.1", "0", "MARKET_LOT_SIZE"},
		{"a quantity below the minimum notional at the average price", "9.9", "0", "NOTIONAL"},
		{"a quote amount below the minimum notional", "0", "4.99", "NOTIONAL"},
	} {
		if f.OwnLimits && c.filter != "LOT_SIZE" {
			continue
		}
		o := f.request("filtered", exchange.Buy, exchange.Market)
		o.Quantity, o.QuoteAmount = dec(c.quantity), dec(c.amount)
		_, err := f.Exchange.PlaceOrder(ctx, o)
		f.wantFilter(t, c.name, err, c.filter)
	}
	if f.AnyBalance {
		return
	}
	o := f.request("too-much", exchange.Buy, exchange.Market)
	o.QuoteAmount = dec("1000.1")
	_, err := f.Exchange.PlaceOrder(ctx, o)
	wantError(t, "more than the balance", err, exchange.ErrInsufficientBalance)
}

func rejectsOtherFields(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	for name, change := range map[string]func(*exchange.OrderRequest){
		"an unknown type":                 func(o *exchange.OrderRequest) { o.Type = "ICEBERG" },
		"a market order with a price":     func(o *exchange.OrderRequest) { o.Type = exchange.Market },
		"a limit order with a stop price": func(o *exchange.OrderRequest) { o.StopPrice = dec("0.3") },
		"a limit order with an amount":    func(o *exchange.OrderRequest) { o.QuoteAmount = dec("10") },
	} {
		o := f.order("other", exchange.Buy, "0.4", "25")
		change(&o)
		_, err := f.Exchange.PlaceOrder(ctx, o)
		wantError(t, name, err, exchange.ErrOrderRejected)
	}
}

func rejectsTakingLimitMaker(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	for _, c := range []struct {
		side         exchange.Side
		taking, good string
	}{{exchange.Buy, "0.5001", "0.5"}, {exchange.Sell, "0.4999", "0.5"}} {
		o := f.request("maker-"+string(c.side), c.side, exchange.LimitMaker)
		o.Price, o.Quantity = dec(c.taking), dec("25")
		if !f.MakersExpire {
			_, err := f.Exchange.PlaceOrder(ctx, o)
			wantError(t, string(c.side), err, exchange.ErrOrderRejected)
		} else if update := f.mustPlace(ctx, t, o); update.Status != exchange.Expired || !update.ExecutedQuantity.IsZero() {
			t.Errorf("%s: %+v", c.side, update.Order)
		}
		o.Price = dec(c.good)
		if update := f.mustPlace(ctx, t, o); update.Status != exchange.New {
			t.Errorf("%s: %+v", c.side, update.Order)
		}
	}
}

// wantFilter fails the test unless err says that an order violates the filter.
func (f Fixture) wantFilter(tb testing.TB, name string, err error, filter string) {
	tb.Helper()
	wantError(tb, name, err, exchange.ErrOrderRejected)
	var broken *exchange.FilterError
	if !errors.As(err, &broken) {
		tb.Errorf("%s: error %v, want a *FilterError", name, err)
	} else if broken.Filter != filter || broken.Symbol != f.Symbol.Name {
		tb.Errorf("%s: filter %s of %s, want %s", name, broken.Filter, broken.Symbol, filter)
	}
}

func (f Fixture) wantBalance(ctx context.Context, tb testing.TB, asset, free, locked string) {
	tb.Helper()
	b := f.balance(ctx, tb, asset)
	wantAmount(tb, "free "+asset, b.Free, free)
	wantAmount(tb, "locked "+asset, b.Locked, locked)
}
