package okx_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

func TestMaximumOfMarketOrdersIsConvertedToTheQuoteAsset(t *testing.T) {
	const unavailable = `503 {"code":"50001","msg":"Maintenance.","data":[]}`
	for name, c := range map[string]struct{ quote, limits, tickers, want string }{
		"none":                {"EUR", `"maxMktSz":""`, "", "0"},
		"invalid":             {"USDT", `"maxMktSz":"x","maxMktAmt":"-1"`, "", "0"},
		"maxMktAmt":           {"USDT", `"maxMktAmt":"1000","maxStopSz":"2000"`, unavailable, "980"},
		"maxMktSz":            {"USDC", `"maxMktAmt":"2000000"`, "", "980000"},
		"maxStopSz":           {"USDT", `"maxMktAmt":"1000","maxStopSz":"500"`, "", "490"},
		"a price in dollars":  {"BTC", `"maxMktAmt":"3000"`, `[{"instId":"BTC-USDT","last":"60000"},{"instId":"NEW-USDT","last":""}]`, "0.0454"},
		"a price of dollars":  {"EUR", `"maxMktAmt":"3000"`, `[{"instId":"USDC-EUR","last":"0.8"}]`, "2180"},
		"no price":            {"EUR", `"maxMktAmt":"3000"`, "", "2000"},
		"prices are not read": {"EUR", `"maxMktAmt":"3000"`, unavailable, "2000"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				listed := with(strings.ReplaceAll(solEUR, "EUR", c.quote), c.limits)
				x := &canned{answers: map[string]string{"public/instruments": "[" + listed + "]", "market/tickers": c.tickers}}
				info, err := x.client(t).ExchangeInfo(t.Context())
				must(t, err)
				want(t, info.Symbols[0].Filters.MarketMaxNotional, nil, c.want)
			})
		})
	}
}

func TestMaximumOfMarketOrdersIgnoresSmallMovesOfTheQuoteAsset(t *testing.T) {
	x := &canned{answers: map[string]string{"public/instruments": "[" + with(solEUR, `"maxMktAmt":"1100"`) + "]"}}
	c := x.client(t)
	for _, step := range [][2]string{{"1", "1000"}, {"1.05", "1000"}, {"0.95", "1000"}, {"", "1000"}, {"1.25", "800"}, {"1", "1000"}} {
		x.answers["market/tickers"] = `[{"instId":"EUR-USDT","last":"` + step[0] + `"}]`
		info, err := c.ExchangeInfo(t.Context())
		must(t, err)
		want(t, info.Symbols[0].Filters.MarketMaxNotional, nil, step[1])
	}
}

func TestOrdersAboveThePublishedMaximumAreRejected(t *testing.T) {
	m := serve(t)
	ctx, early := t.Context(), newClient(t, m.config)
	_, err := early.ExchangeInfo(ctx)
	must(t, err)
	limited := exchangetest.Symbol()
	limited.Filters.MarketMaxNotional = dec("6")
	must(t, m.engine.SetSymbol(limited))
	m.trade("1", "1000")
	m.trade("0.5", "1") // the average price does not count

	c := newClient(t, m.config)
	info, err := c.ExchangeInfo(ctx)
	must(t, err)
	stop := oco(m.symbol.Name, "0.4", "0.6").Below
	if err := c.TestOrder(ctx, stop); !errors.Is(err, exchange.ErrOrderRejected) {
		t.Errorf("the client lets a stop for 8 pass: %v", err)
	}
	sale := exchange.OrderRequest{Symbol: m.symbol.Name, ClientID: "a", Side: exchange.Sell, Type: exchange.Market, Quantity: dec("12.1")}
	for _, o := range []exchange.OrderRequest{stop, sale} {
		if _, err := early.PlaceOrder(ctx, o); !errors.Is(err, exchange.ErrOrderRejected) || !strings.Contains(err.Error(), "51201") {
			t.Errorf("%s: error %v, want the exchange's rejection", o.Type, err)
		}
	}
	sale.Quantity = info.Symbols[0].MarketLimit(dec("0.5"))
	u, err := c.PlaceOrder(ctx, sale)
	want(t, []any{u.Status, u.ExecutedQuantity}, err, "[FILLED 11.7]")
}

func TestStopAboveAnUnpublishedMaximumFailsWhenItIsTriggered(t *testing.T) {
	m := serve(t)
	ctx, c := t.Context(), newClient(t, m.config)
	must(t, m.engine.SetMarketMaximum(exchangetest.Symbol().Name, dec("6")))
	m.trade("0.5", "1000")
	_, stop, err := c.PlaceOCO(ctx, oco(m.symbol.Name, "0.4", "0.6"))
	must(t, err)
	m.trade("0.4", "1000")
	o, err := c.Order(ctx, exchange.OrderRef{Symbol: stop.Symbol, ID: stop.ID})
	want(t, []any{o.Status, o.ExecutedQuantity, o.ExpiryReason}, err, "[EXPIRED 0 triggered, but its order was rejected with code 51201]")
	sale := exchange.OrderRequest{Symbol: m.symbol.Name, ClientID: "a", Side: exchange.Sell, Type: exchange.Market, Quantity: dec("20")}
	if _, err := c.PlaceOrder(ctx, sale); !errors.Is(err, exchange.ErrOrderRejected) {
		t.Errorf("a sale for 8: %v", err)
	}
	sale.Quantity = dec("15")
	u, err := c.PlaceOrder(ctx, sale)
	want(t, u.Status, err, "FILLED")
}
