package okx_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/networktest"
	"hedgehog/exchange"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/paper"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
)

const swap = "BTC-USDT.P"

// swapMarket is a simulated OKX in virtual time, with BTCUSDT and its perpetual.
type swapMarket struct {
	t      *testing.T
	engine *sim.Engine
	config exchange.Config
	trades int64
	// answers replace the data in responses about swaps, by the end of the path. An empty one never arrives.
	answers sync.Map
}

func withSwaps(t *testing.T, test func(*testing.T, *swapMarket)) {
	withPerpetual(t, "BTCUSDT.P", "SWAP", test)
}

// withPerpetual is withSwaps for any perpetual. The answers are those to queries that contain the instType.
func withPerpetual(t *testing.T, name, instType string, test func(*testing.T, *swapMarket)) {
	synctest.Test(t, func(t *testing.T) {
		spot, err := sim.SymbolFor("BTCUSDT")
		must(t, err)
		perpetual, err := sim.SymbolFor(name)
		must(t, err)
		m := &swapMarket{t: t}
		m.engine, err = sim.New(sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{spot, perpetual})))
		must(t, err)
		server, err := okxserver.New(okxserver.DefaultConfig(), m.engine, quiet)
		must(t, err)
		web := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch data, ok := m.answers.Load(strings.TrimPrefix(r.URL.Path, "/api/v5/")); {
			case !ok || !strings.Contains(r.URL.RawQuery, instType):
				server.Handler(http.NotFoundHandler()).ServeHTTP(w, r)
			case data == "":
				<-r.Context().Done()
			default:
				_, _ = fmt.Fprintf(w, `{"code":"0","data":%s}`, data)
			}
		})}
		var network networktest.Network
		listener, err := network.Listen(t.Context(), "127.0.0.1:9090")
		must(t, err)
		go func() { _ = web.Serve(listener) }()
		t.Cleanup(func() {
			server.Close()
			must(t, errors.Join(web.Close(), m.engine.Close()))
		})
		m.config = okx.At("http://127.0.0.1:9090")
		m.config.Dial = network.Dial
		test(t, m)
	})
}

// client returns the client that the registry has for an exchange, connected to the simulated one.
func (m *swapMarket) client(name string) exchange.Client {
	entry, err := registry.Find(name)
	must(m.t, err)
	c, err := entry.NewClient(m.config, quiet)
	must(m.t, err)
	m.t.Cleanup(c.Close)
	return c
}

func (m *swapMarket) trade(symbol, price string) {
	m.trades++
	t := exchange.Trade{ID: m.trades, Time: exchange.MicrosOf(time.Now()), Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits("0.25")}
	must(m.t, m.engine.Trade(t.Event(symbol)))
}

func TestOnlyPaperTradingListsSwaps(t *testing.T) {
	withSwaps(t, func(t *testing.T, m *swapMarket) {
		m.config.APIKey, m.config.Secret, m.config.Passphrase = okxserver.DefaultAPIKey, okxserver.DefaultAPISecret, okxserver.DefaultPassphrase
		order := exchange.OrderRequest{Symbol: swap, ClientID: "a", Side: exchange.Sell, Type: exchange.Market, Quantity: dec("1"), Leverage: 2}
		for name, listed := range map[string]string{"okx": "[BTC-USDT]", "okx-demo": "[BTC-USDT]", "paper-okx": "[BTC-USDT BTC-USDT.P]"} {
			c := m.client(name)
			info, err := c.ExchangeInfo(t.Context())
			want(t, info.Names(), err, listed)
			if _, err := c.PlaceOrder(t.Context(), order); !errors.Is(err, exchange.ErrUnknownSymbol) && !errors.Is(err, exchange.ErrNoKey) {
				t.Errorf("%s: order for a perpetual: %v", name, err)
			}
		}
	})
}

func TestContractsAreConvertedToTheBaseAsset(t *testing.T) {
	withSwaps(t, func(t *testing.T, m *swapMarket) {
		const sizes = `"state":"live","ctMult":"1","tickSz":"0.000000001","lotSz":"0.1","minSz":"0.2","maxLmtSz":"100000000","maxMktSz":"3000"`
		m.answers.Store("public/instruments", `[
			{"instId":"PEPE-USDT-SWAP","ctType":"linear","ctVal":"10000000","ctValCcy":"PEPE","settleCcy":"USDT",`+sizes+`},
			{"instId":"BAD-USDT-SWAP","ctType":"linear","ctVal":"","ctValCcy":"BAD","settleCcy":"USDT",`+sizes+`},
			{"instId":"BTC-USD_UM-SWAP","ctType":"linear","ctVal":"0.01","ctValCcy":"BTC","settleCcy":"USD",`+sizes+`},
			{"instId":"BTC-USD-SWAP","ctType":"inverse","ctVal":"100","ctValCcy":"USD","settleCcy":"BTC",`+sizes+`}]`)
		m.answers.Store("market/history-trades", `[{"instId":"PEPE-USDT-SWAP","tradeId":"7","px":"0.00001","sz":"2.5","side":"buy","ts":"946684800000"}]`)
		m.answers.Store("market/history-candles", `[["946684740000","0.00001","0.00001","0.00001","0.00001","3","30000000","300","1"]]`)
		c := m.client("paper-okx")
		trades, err := c.TradesFrom(t.Context(), "PEPE-USDT.P", 0, 1)
		must(t, err)
		want(t, fmt.Sprint(trades[0].Symbol, " ", trades[0].Quantity), nil, "PEPE-USDT.P 25000000")
		candles, err := c.CandlesBefore(t.Context(), "PEPE-USDT.P", 1, exchange.MicrosOf(time.Now()))
		must(t, err)
		want(t, candles[0].Volume, nil, "30000000")
		info, err := c.ExchangeInfo(t.Context())
		want(t, fmt.Sprint(info.Names(), len(info.Skipped)), err, "[BTC-USDT PEPE-USDT.P] 1")
		s, err := info.Symbol("PEPE-USDT.P")
		want(t, []any{s.BaseAsset, s.QuoteAsset, s.Filters.StepSize, s.Filters.MinQuantity, s.Filters.MarketMaxQuantity, s.Filters.MarketMaxNotional},
			err, "[PEPE USDT 1000000 2000000 30000000000 0]")
	})
}

func TestFailingSwapsLeaveSpotAlone(t *testing.T) {
	for _, answer := range []string{"", `"garbage"`} {
		withSwaps(t, func(t *testing.T, m *swapMarket) {
			c := m.client("paper-okx")
			m.trade("BTCUSDT", "100")
			m.trade("BTCUSDT.P", "101")
			expect := func(text string) {
				t.Helper()
				ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
				defer cancel()
				info, err := c.ExchangeInfo(ctx)
				must(t, err)
				prices, err := c.Prices(ctx)
				want(t, fmt.Sprint(info.Names(), info.PerpetualsErr != nil, prices), errors.Join(err, ctx.Err()), text)
			}
			m.answers.Store("public/instruments", answer)
			expect("[BTC-USDT] true map[BTC-USDT:100]")
			m.answers.Clear()
			expect("[BTC-USDT BTC-USDT.P] false map[BTC-USDT:100 BTC-USDT.P:101]")
			for _, answer := range []string{answer, "[]"} {
				m.answers.Store("public/instruments", answer)
				m.answers.Store("market/tickers", answer)
				expect("[BTC-USDT BTC-USDT.P] false map[BTC-USDT:100]")
			}
		})
	}
}

func TestFundingRatesArePagedAndValidated(t *testing.T) {
	withSwaps(t, func(t *testing.T, m *swapMarket) {
		c, from := m.client("paper-okx"), exchange.MicrosOf(time.Now())-70*exchange.Day
		rates, err := c.FundingRates(t.Context(), swap, from)
		want(t, len(rates), err, "211")
		for i, r := range rates {
			want(t, r.Time-from == exchange.Micros(8*i)*exchange.Hour, nil, "true")
		}
		const item = `{"instId":"BTC-USDT-SWAP","fundingTime":"946684800000","fundingRate":"0.1","realizedRate":"-0.0000123456789012"}`
		m.answers.Store("public/funding-rate-history", "["+item+"]")
		rates, err = c.FundingRates(t.Context(), swap, from)
		must(t, err)
		want(t, rates[0].Rate, nil, "-0.0000123456789012")
		for _, bad := range []string{item + "," + item, strings.Replace(item, "-0.", "-1.", 1), strings.Replace(item, "BTC", "ETH", 1)} {
			m.answers.Store("public/funding-rate-history", "["+bad+"]")
			if rates, err := c.FundingRates(t.Context(), swap, from); err == nil {
				t.Errorf("%s gives %v", bad, rates)
			}
		}
	})
}

// tradeChannel is a TradeSink that gets nil for a connection.
type tradeChannel chan *exchange.TradeEvent

func (c tradeChannel) Connected(ctx context.Context) error { return c.Trade(ctx, nil) }

func (c tradeChannel) Trade(_ context.Context, t *exchange.TradeEvent) error {
	c <- t
	return nil
}

func TestPaperShortReceivesFundingAndIsStopped(t *testing.T) {
	paperShort(t, swap)
	paperShort(t, "BTC-USDC.P")
}

func paperShort(t *testing.T, swap string) {
	name := strings.Replace(swap, "-", "", 1)
	withPerpetual(t, name, "", func(t *testing.T, m *swapMarket) {
		time.Sleep(7*time.Hour + 58*time.Minute)
		c, err := paper.New(paper.DefaultConfig(), m.client("paper-okx"), quiet)
		must(t, err)
		t.Cleanup(c.Close)
		_, err = c.ExchangeInfo(t.Context())
		must(t, err)
		var streaming sync.WaitGroup
		t.Cleanup(streaming.Wait)
		trades := make(tradeChannel, 10)
		streaming.Go(func() { _ = c.StreamTrades(t.Context(), swap, trades) })
		<-trades
		trade := func(price string) {
			time.Sleep(time.Second)
			m.trade(name, price)
			got := <-trades
			want(t, []any{got.Symbol, got.Price, got.Quantity}, nil, "["+swap+" "+price+" 0.25]")
		}
		trade("40000")
		entry, err := c.PlaceOrder(t.Context(), exchange.OrderRequest{Symbol: swap, Side: exchange.Sell, Type: exchange.Market, Quantity: dec("0.1"), Leverage: 2})
		want(t, entry.QuoteQuantity, err, "4000")
		_, err = c.PlaceOrder(t.Context(), exchange.OrderRequest{
			Symbol: swap, ClientID: "stop", Side: exchange.Buy, Type: exchange.StopLoss, StopPrice: dec("42000"), Quantity: dec("0.1"), ReduceOnly: true,
		})
		must(t, err)
		trade("41000")
		time.Sleep(5 * time.Minute)
		bills, _, err := c.Bills(t.Context(), swap, exchange.BillCursor{})
		want(t, len(bills), err, "1")
		want(t, bills[0].Funding, nil, "0.41") // 0.1 × 41,000 × 0.01 %; an assumed rate would be paid
		trade("42100")
		orders, err := c.AllOrders(t.Context(), swap, 0, 10)
		want(t, len(orders), err, "2")
		want(t, []any{orders[1].Status, orders[1].QuoteQuantity}, nil, "[FILLED 4210]")
	})
}

func TestSwapsGetTheirMarginTiersAndDelisting(t *testing.T) {
	for answer, wanted := range map[string]string{
		`[{"instFamily":"BTC-USDT","maxSz":"5000","mmr":"0.05"},{"instFamily":"BTC-USDT","maxSz":"1000","mmr":"0.004"}]`: "[{0 10 0.004} {0 50 0.05}]",
		`[{"instFamily":"BTC-USDT","maxSz":"1000","mmr":"1"}]`:                                                           "[]",
		`[{"instFamily":"ETH-USDT","maxSz":"1000","mmr":"0.004"}]`:                                                       "[]",
	} {
		withSwaps(t, func(t *testing.T, m *swapMarket) {
			m.answers.Store("public/position-tiers", answer)
			m.answers.Store("public/instruments", `[{"instId":"BTC-USDT-SWAP","ctType":"linear","ctVal":"0.01","ctValCcy":"BTC","settleCcy":"USDT",
				"state":"live","tickSz":"0.1","lotSz":"1","minSz":"1","maxLmtSz":"100000","expTime":"1800000000000"}]`)
			c := m.client("paper-okx")
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_ = c.Run(ctx)
			info, err := c.ExchangeInfo(t.Context())
			must(t, err)
			s, err := info.Symbol(swap)
			want(t, s.Tiers, err, wanted)
			want(t, s.Delisting.Millis(), err, "1800000000000")
		})
	}
}

func TestXPerpsHaveMarketData(t *testing.T) {
	const xperp = "BTC-USDC.P"
	withPerpetual(t, "BTCUSDC.P", "", func(t *testing.T, m *swapMarket) {
		m.trade("BTCUSDC.P", "101")
		c := m.client("paper-okx")
		candles, err := c.Candles(t.Context(), xperp, 1, 1)
		must(t, err)
		want(t, candles[0].Volume, nil, "0.25")
		trades, err := c.TradesFrom(t.Context(), xperp, 0, 1)
		must(t, err)
		want(t, trades[0].Quantity, nil, "0.25")
		prices, err := c.Prices(t.Context())
		want(t, prices, err, "map[BTC-USDC.P:101]")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_ = c.Run(ctx) // it reads the tiers
		info, err := c.ExchangeInfo(t.Context())
		must(t, err)
		s, err := info.Symbol(xperp)
		want(t, []any{s.QuoteAsset, len(s.Tiers), s.Delisting == 0}, err, "[USDC 1 true]")
	})
}

func TestACoinHasItsEarliestXPerpWhichIsDelistedInItsLastMonth(t *testing.T) {
	withPerpetual(t, "BTCUSDT.P", "FUTURES", func(t *testing.T, m *swapMarket) {
		time.Sleep(time.Until(time.Date(2031, 1, 1, 0, 0, 0, 0, time.UTC)))
		row := func(coin, rule, category string, days int) string {
			expiry := time.Now().AddDate(0, 0, days)
			return fmt.Sprintf(`{"instId":"%s-USD_UM_XPERP-%s","ctValCcy":%[1]q,"ruleType":%[3]q,"instCategory":%q,"expTime":"%d","ctType":"linear",
				"ctVal":"0.0001","settleCcy":"USD","state":"live","tickSz":"0.1","lotSz":"1","minSz":"1","maxLmtSz":"100000"}`,
				coin, expiry.Format("060102"), rule, category, expiry.UnixMilli())
		}
		rows := []string{
			row("BTC", "xperp", "1", 1800), row("BTC", "xperp", "1", 29), row("ETH", "xperp", "1", 31),
			row("SOL", "normal", "1", 90), row("PLTR", "xperp", "3", 1800),
		}
		m.answers.Store("public/instruments", "["+strings.Join(rows, ",")+"]")
		info, err := m.client("paper-okx").ExchangeInfo(t.Context())
		want(t, info.Names(), err, "[BTC-USDC.P BTC-USDT BTC-USDT.P ETH-USDC.P]")
		want(t, info.Symbols[1].Delisting.Time().UTC().Format(time.DateOnly), nil, "2031-01-30")
		want(t, info.Symbols[3].Delisting == 0, nil, "true")
	})
}
