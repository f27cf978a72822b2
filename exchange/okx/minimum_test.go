package okx_test

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange"
)

func TestMinimumValueIsADollarInTheQuoteAsset(t *testing.T) {
	for _, c := range []struct{ quote, tickers, want string }{
		{"USDT", "", "1"},
		{"BTC", `[{"instId":"BTC-USDT","last":"60000"}]`, "0.000019"},
		{"TRY", `[{"instId":"USDT-TRY","last":"40"}]`, "44"},
		{"BTC", "", "0"}, // a guess could make whole positions dust
	} {
		listed := with(strings.ReplaceAll(solEUR, "EUR", c.quote), `"maxMktSz":""`)
		x := &canned{answers: map[string]string{"public/instruments": "[" + listed + "]", "market/tickers": c.tickers}}
		info, err := x.client(t).ExchangeInfo(t.Context())
		must(t, err)
		want(t, info.Symbols[0].Filters.MinNotional, nil, c.want)
	}
}

func TestRestBelowADollarWasNoDust(t *testing.T) {
	m := serve(t)
	m.trade("0.5", "1000")
	ctx, c := t.Context(), newClient(t, m.config)
	info, err := c.ExchangeInfo(ctx)
	must(t, err)
	for quantity, sellable := range map[string]bool{"1.9": false, "2": true} {
		sale := exchange.OrderRequest{Symbol: m.symbol.Name, ClientID: "a", Side: exchange.Sell, Type: exchange.Market, Quantity: dec(quantity)}
		stop := sale
		stop.ClientID, stop.Type, stop.StopPrice = "b", exchange.StopLoss, dec("0.4")
		for _, o := range []exchange.OrderRequest{sale, stop} {
			_, err := c.PlaceOrder(ctx, o)
			if refused := errors.Is(err, exchange.ErrOrderRejected) && strings.Contains(err.Error(), "51020"); refused == sellable {
				t.Errorf("%s of %s: error %v", o.Type, quantity, err)
			}
		}
		if info.Symbols[0].Sellable(sale.Quantity, dec("0.5")) != sellable {
			t.Errorf("%s: want sellable %t", quantity, sellable)
		}
	}
}
