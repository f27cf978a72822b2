package exchangetest_test

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/keycheck"
	"hedgehog/exchange/okx"
	simfault "hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/exchange/sim/protocol"
)

// withOKX returns the options that configure OKX's server. configure may be nil.
func withOKX(configure func(*okxserver.Config)) options {
	if configure == nil {
		return options{}
	}
	return options{configure: func(c *protocol.Config, _ *exchange.Config) { configure(&c.OKX) }}
}

// protectedEntry buys 20 with a stop at 9.
func (v *venue) protectedEntry() exchange.OrderRequest {
	o := v.requests("entry")[0]
	o.Stop = &exchange.AttachedStop{ClientID: "stop", StopPrice: dec("9")}
	return o
}

func TestOKXFuturesPassSuiteWithEachContractSize(t *testing.T) {
	t.Parallel()
	for _, size := range []string{"0.0001", "0.01", "1", "1000000"} {
		sized := withOKX(func(c *okxserver.Config) {
			c.Contracts = map[string]decimal.Decimal{exchangetest.Symbol().BaseAsset: dec(size)}
		})
		t.Run(size, func(t *testing.T) {
			exchangetest.RunPerpetuals(t, func(t *testing.T) exchangetest.PerpetualFixture {
				return openVenue(t, protocolOf(xPerps), sized).perpetualFixture()
			})
		})
	}
}

func TestOKXAttachesAStopToEachEntryOfAPosition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		v := openVenue(t, protocolOf(xPerps), options{})
		v.trade("10", "1000")
		client := v.newClient().(*okx.Futures)
		_, err := client.PlaceOrder(t.Context(), v.protectedEntry())
		must(t, err)
		first := v.engine.Position(account, v.listed).Size
		addition := v.protectedEntry()
		addition.ClientID, addition.Quantity = "addition", dec("5")
		addition.Stop = &exchange.AttachedStop{ClientID: "second", StopPrice: dec("9.5")}
		_, _, err = client.Probe().Place(t.Context(), addition, time.Second)
		must(t, err)
		for _, step := range []struct {
			price string
			size  decimal.Decimal
		}{{"10", first.Add(dec("5"))}, {"9.4", first}, {"8.9", decimal.Zero}} {
			v.trade(step.price, "1000")
			if size := v.engine.Position(account, v.listed).Size; !size.Equal(step.size) {
				t.Errorf("a position of %s at a price of %s, want %s", size, step.price, step.size)
			}
		}
	})
}

func TestOKXFuturesOpenNothingAndNameTheObstacle(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		configure func(*okxserver.Config)
		faults    simfault.Set
		change    func(*exchange.OrderRequest)
		want      string
		ofAccount bool
	}{
		"spot mode":   {configure: func(c *okxserver.Config) { c.AccountMode = 1 }, want: "account mode Futures", ofAccount: true},
		"margin mode": {configure: func(c *okxserver.Config) { c.AccountMode = 3 }, want: "account mode Futures", ofAccount: true},
		"settlement":  {configure: func(c *okxserver.Config) { c.SettleCurrency = "USDG" }, want: "settlement currency USDC", ofAccount: true},
		"region":      {configure: func(c *okxserver.Config) { c.QuoteAssets = []string{"USDT"} }, want: "account's region"},

		"hedge mode":        {faults: simfault.Set{HedgeMode: true}, want: "position mode One-way", ofAccount: true},
		"only cross margin": {faults: simfault.Set{IsolatedRefused: true}, want: "margin mode Isolated"},
		"ignored leverage":  {faults: simfault.Set{SettingsIgnored: true}, want: "does not confirm"},

		"account's leverage": {change: func(o *exchange.OrderRequest) { o.Leverage = 11 }, want: "leverage of"},
		"passed stop":        {change: func(o *exchange.OrderRequest) { o.Stop.StopPrice = dec("11") }, want: exchange.ErrPriceMoved.Error()},
		"stop between ticks": {change: func(o *exchange.OrderRequest) { o.Stop.StopPrice = dec("9.00001") }, want: "PRICE_FILTER"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := openVenue(t, protocolOf(xPerps), withOKX(c.configure))
				v.server.ChangeFaults(func(f *simfault.Set) { *f = c.faults })
				v.trade("10", "1000")
				client := v.newClient()
				entry := v.protectedEntry()
				if c.change != nil {
					c.change(&entry)
				}
				_, err := client.PlaceOrder(t.Context(), entry)
				if err == nil || !strings.Contains(err.Error(), c.want) || len(v.orders()) > 0 {
					t.Errorf("error %v and the orders %s, want %q and none", err, describe(v.orders()), c.want)
				}
				a, err := client.Account(t.Context())
				must(t, err)
				if !a.CanTrade || strings.Contains(a.Obstacle, c.want) != c.ofAccount {
					t.Errorf("account %+v; want the obstacle: %t", a, c.ofAccount)
				}
			})
		})
	}
}

func TestOKXFuturesReportWhetherTheAttachedStopHasFailed(t *testing.T) {
	t.Parallel()
	for _, fails := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			v := openVenue(t, protocolOf(protocol.OKXFutures), withOKX(func(c *okxserver.Config) { c.SettleCurrency = "USDG" })) // not for swaps
			v.server.ChangeFaults(func(f *simfault.Set) { f.AttachedStopsFail = fails })
			v.trade("10", "1000")
			client := v.newClient()
			u, err := client.PlaceOrder(t.Context(), v.protectedEntry())
			must(t, err)
			_, err = client.Order(t.Context(), exchange.OrderRef{Symbol: u.Symbol, ClientID: "stop"})
			if u.StopFailed != fails || errors.Is(err, exchange.ErrUnknownOrder) != fails {
				t.Errorf("entry %+v, and the error %v for its stop; want a failure: %t", u, err, fails)
			}
		})
	}
}

// The simulated exchange has none of these positions and bills.
func TestOKXFuturesKeepCrossMarginAndOtherMarketsApart(t *testing.T) {
	t.Parallel()
	const fill = `"instId":"SWAP","ccy":"USDT","px":"10","sz":"300","fee":"-0.1","ts":"946685000000"`
	answers := map[string]string{
		"/api/v5/account/positions": `{"instId":"SWAP","mgnMode":"cross","pos":"700"},
			{"instId":"SWAP","mgnMode":"isolated","posSide":"short","pos":"300"}, {"instId":"BTC-USDT","mgnMode":"isolated","pos":"1"}`,
		"/api/v5/account/bills": `{"billId":"4","type":"5","subType":"105","tradeId":"-9","mgnMode":"isolated",` + fill + `},
			{"billId":"3","type":"6","subType":"160","mgnMode":"isolated",` + fill + `},
			{"billId":"2","type":"2","subType":"1","mgnMode":"cross",` + fill + `},
			{"billId":"1","type":"1","subType":"11","ccy":"USDT","ts":"946685000000"}`,
	}
	synctest.Test(t, func(t *testing.T) {
		var v *venue
		v = openVenue(t, protocolOf(protocol.OKXFutures), options{line: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if rows, ok := answers[r.URL.Path]; ok {
				_, _ = io.WriteString(w, `{"code":"0","data":[`+strings.ReplaceAll(rows, "SWAP", v.symbol.BaseAsset+"-USDT-SWAP")+`]}`)
			} else {
				v.server.ServeHTTP(w, r)
			}
		})})
		client := v.newClient()
		positions, err := client.Positions(t.Context())
		if len(positions) != 1 || !positions[0].Size.Equal(dec("-3")) {
			t.Errorf("positions %+v, %v; want the isolated one", positions, err)
		}
		bills, _, err := client.Bills(t.Context(), v.symbol.Name, exchange.BillCursor{})
		if len(bills) != 1 || !bills[0].Liquidation || bills[0].Fill.Side != exchange.Buy {
			t.Errorf("bills %+v, %v; want its liquidation", bills, err)
		}
		incomes, err := client.Incomes(t.Context(), exchange.MicrosOf(time.Now())-exchange.Hour)
		var symbols []string
		for _, income := range incomes {
			symbols = append(symbols, income.Symbol)
		}
		if !slices.Equal(symbols, []string{"", "", v.symbol.Name, v.symbol.Name}) {
			t.Errorf("incomes %+v, %v; want a symbol only for the isolated position", incomes, err)
		}
	})
}

// An exit waits for them.
func TestOKXFuturesReadTheBillsOfANewPositionWithOneRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		v := openVenue(t, protocolOf(xPerps), options{})
		v.trade("10", "1000")
		client := v.newClient()
		must(t, failure(client.PlaceOrder(t.Context(), v.protectedEntry())))
		before := client.Stats().Requests
		_, _, err := client.Bills(t.Context(), v.symbol.Name, exchange.BillCursor{})
		if sent := client.Stats().Requests - before; sent != 1 || err != nil {
			t.Errorf("%d requests, error %v", sent, err)
		}
	})
}

func TestAccountThatIsOfferedNoPerpetualIsReported(t *testing.T) {
	t.Parallel()
	for quote, reported := range map[string]bool{"USDC": false, "EUR": true} {
		synctest.Test(t, func(t *testing.T) {
			v := openVenue(t, protocolOf(xPerps), withOKX(func(c *okxserver.Config) { c.QuoteAssets = []string{quote} }))
			report, err := keycheck.Check(t.Context(), v.newClient(), keycheck.Options{WarnOfNoOffer: true})
			must(t, err)
			namesTest := func(f keycheck.Finding) bool { return strings.Contains(f.Text, "appropriateness test") }
			advised := slices.ContainsFunc(report.Findings, namesTest)
			if advised != reported || report.Has(keycheck.AccountLimited) != reported {
				t.Errorf("with symbols in %s, the findings are %+v", quote, report.Findings)
			}
		})
	}
}
