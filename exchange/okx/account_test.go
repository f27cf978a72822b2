package okx_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/verify"
)

// instruments returns a list like solEUR with the symbols.
func instruments(symbols ...string) string {
	var list []string
	for _, symbol := range symbols {
		base, quote, _ := strings.Cut(symbol, "-")
		list = append(list, strings.NewReplacer("SOL", base, "EUR", quote).Replace(solEUR))
	}
	return "[" + strings.Join(list, ",") + "]"
}

func TestSymbolThatTheAccountMayNotTrade(t *testing.T) {
	const refused = `401 {"code":"50110","msg":"Not from there."}`
	x := &canned{answers: map[string]string{"public/instruments": instruments("SOL-EUR", "SOL-USDT")}}
	c := x.client(t)
	for _, step := range [][2]string{
		{refused, "TRADING TRADING"},
		{instruments("SOL-EUR"), "TRADING RESTRICTED"},
		{refused, "TRADING RESTRICTED"},
		{"[]", "TRADING RESTRICTED"},
		{strings.Replace(instruments("SOL-EUR", "SOL-USDT"), `["EUR"]`, `["USDC"]`, 1), "RESTRICTED TRADING"},
	} {
		x.answers["account/instruments"] = step[0]
		info, err := c.ExchangeInfo(t.Context())
		must(t, err)
		want(t, info.Symbols[0].Status+" "+info.Symbols[1].Status, nil, step[1])
	}
	info, err := x.client(t, func(c *exchange.Config) { c.APIKey, c.Secret = "", "" }).ExchangeInfo(t.Context())
	must(t, err)
	want(t, info.Symbols[0].Status, nil, "TRADING")
}

func TestVerifyChoosesAQuoteAssetOfTheAccount(t *testing.T) {
	all := instruments("BTC-EUR", "BTC-USDC", "BTC-USDT")
	for _, c := range []struct{ offered, holds, want string }{
		{all, "EUR", "BTC-USDT"},
		{instruments("BTC-EUR", "BTC-USDC"), "EUR", "BTC-EUR"},
		{instruments("BTC-EUR", "BTC-USDC"), "USDT", "BTC-USDC"},
	} {
		x := &canned{answers: map[string]string{
			"public/instruments": all, "account/instruments": c.offered, "account/config": `[{"uid":"1"}]`, "account/trade-fee": `[{"maker":"0","taker":"0"}]`,
			"account/balance": `[{"details":[{"ccy":"` + c.holds + `","availBal":"100"}]}]`,
		}}
		want(t, verify.OKXSymbol(t.Context(), x.client(t), "USDT"), nil, c.want)
	}
}

func TestEveryRefusalOfAnOrderIsARejection(t *testing.T) {
	for code, advice := range map[string]string{
		"54109": "choose Trade once", "51155": "choose another one", "50052": "choose another one", "50124": "create a new key",
		"50027": "ask its support", "51024_1": "ask its support", "50032": "allow it", "50033": "allow it", "50030": "permission Trade",
		"50060": "identity verification", "54092": "disclaimer", "54094": "cool-off", "54018": "", "50122": "", "51030": "", "59999": "",
	} {
		for _, answer := range []string{
			`200 {"code":"1","msg":"","data":[{"ordId":"","sCode":"` + code + `","sMsg":"refused"}]}`, `200 {"code":"` + code + `","msg":"refused","data":[]}`,
		} {
			c := (&canned{answers: map[string]string{"POST trade/order": answer, "POST trade/order-algo": answer}}).client(t)
			for _, name := range []string{"order", "stop-loss", "OCO"} {
				if err := changes[name](t.Context(), c); !errors.Is(err, exchange.ErrOrderRejected) || !strings.Contains(err.Error(), advice) {
					t.Errorf("%s with %s: error %v, want a rejection with %q", name, answer, err, advice)
				}
			}
		}
	}
	for _, code := range []string{"50011", "50013", "50036", "50110", "50121", "51149"} { // they say nothing against the order
		x := &canned{answers: map[string]string{"POST trade/order": `200 {"code":"1","data":[{"sCode":"` + code + `"}]}`}}
		if _, err := x.client(t).PlaceOrder(t.Context(), buy); err == nil || errors.Is(err, exchange.ErrOrderRejected) {
			t.Errorf("%s: error %v", code, err)
		}
	}
}

func TestDelistedSymbolIsForgotten(t *testing.T) {
	x := &canned{answers: map[string]string{}}
	c := x.client(t)
	must(t, c.TestOrder(t.Context(), buy))
	x.answers["public/instruments"] = instruments("SOL-USDC")
	_, err := c.ExchangeInfo(t.Context())
	must(t, err)
	if err := c.TestOrder(t.Context(), buy); !errors.Is(err, exchange.ErrUnknownSymbol) {
		t.Errorf("error %v", err)
	}
}

// events is a sink that sends "connected" and the symbols of trades.
type events chan string

func (e events) Connected(context.Context) error {
	e <- "connected"
	return nil
}

func (e events) Trade(_ context.Context, t *exchange.TradeEvent) error {
	e <- t.Symbol
	return nil
}

func TestUnknownSymbolDoesNotSilenceTheOthers(t *testing.T) {
	m := serve(t)
	symbols := make([]exchange.Symbol, 9)
	for i := range symbols {
		var err error
		symbols[i], err = sim.SymbolFor(fmt.Sprintf("S%d-USDT", i))
		must(t, err)
	}
	m.engine.SetInfo(sim.InfoFor(symbols))
	c := newClient(t, m.config)
	_, err := c.ExchangeInfo(t.Context())
	must(t, err)
	listed := []exchange.Symbol{symbols[0], symbols[1], symbols[3], symbols[4], symbols[5], symbols[6], symbols[7]}
	m.engine.SetInfo(sim.InfoFor(listed))

	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	var streams sync.WaitGroup
	defer streams.Wait()
	defer stop()
	sink := make(events, 100)
	for _, s := range symbols {
		streams.Go(func() { _ = c.StreamTrades(ctx, s.Name, sink) })
	}
	await := func(event string) {
		t.Helper()
		select {
		case got := <-sink:
			want(t, got, nil, event)
		case <-ctx.Done():
			t.Fatalf("no event %s", event)
		}
	}
	for range symbols {
		await("connected")
	}
	for _, s := range listed {
		must(t, m.engine.Trade(exchange.Trade{ID: 1, Time: exchange.MicrosOf(m.engine.Now()), Price: 1e8, Quantity: 1e8}.Event(s.Name)))
		await(s.Name)
	}
}

func TestAustraliaAndTurkeyHaveTheirHosts(t *testing.T) {
	for name, hosts := range map[string]string{
		"okx-au": "https://us.okx.com wss://wsus.okx.com", "okx-au-demo": "https://us.okx.com wss://wsuspap.okx.com",
		"okx-tr": "https://tr.okx.com wss://ws.okx.com", "okx-tr-demo": okx.Global.Demo().RESTURL + " wss://wspap.okx.com",
	} {
		e, err := registry.Find(name)
		want(t, e.Config.RESTURL+" "+e.Config.StreamURL, err, hosts)
	}
}
