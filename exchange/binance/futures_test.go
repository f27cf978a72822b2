package binance_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// The tests of binanceserver check that the file has what Binance's SDK sends.
func TestFuturesOrdersHaveTheParametersOfTheSDK(t *testing.T) {
	withFutures(t, func(f *futures) {
		recorded, err := os.ReadFile("../sim/binanceserver/testdata/futures-sdk-requests.json")
		f.must(err)
		var want map[string]map[string]string
		f.must(json.Unmarshal(recorded, &want))
		for _, o := range []exchange.OrderRequest{entryOf("2"), stopOf("2", "95.5"), exitOf("5")} {
			got := map[string]string{}
			f.inject(http.MethodPost, want[o.ClientID]["path"], func(w http.ResponseWriter, r *http.Request, front http.Handler) {
				for name, values := range r.URL.Query() {
					got[name] = strings.Join(values, ",")
				}
				got["path"] = r.URL.Path
				front.ServeHTTP(w, r)
			})
			f.place(o)
			delete(got, "timestamp")
			delete(got, "signature")
			if !maps.Equal(got, want[o.ClientID]) {
				f.Errorf("sent %v, want %v", got, want[o.ClientID])
			}
		}
	})
}

func TestFuturesMarketData(t *testing.T) {
	withFutures(t, func(f *futures) {
		sink := &tradeLines{}
		ctx, cancel := context.WithTimeout(f.ctx, 10*time.Minute) // longer than two pings
		defer cancel()
		traded := make(chan struct{})
		time.AfterFunc(9*time.Minute, func() {
			defer close(traded)
			f.tradeAt("101", "2")
		})
		_ = f.client.StreamTrades(ctx, perpetual, sink)
		<-traded
		if want := "[connected LTCUSDT.P 2 101]"; fmt.Sprint(*sink) != want {
			f.Errorf("streamed %v, want %s", *sink, want)
		}
		if trades, err := f.client.TradesFrom(f.ctx, perpetual, 2, 10); err != nil || len(trades) != 1 || trades[0].ID != 2 || trades[0].Symbol != perpetual {
			f.Errorf("trades %+v, %v", trades, err)
		}
		time.Sleep(49 * time.Hour)
		f.tradeAt("102", "2")
		if trades, err := f.client.TradesFrom(f.ctx, perpetual, 1, 10); err != nil || len(trades) == 0 || trades[len(trades)-1].ID != 3 {
			f.Errorf("trades %+v, %v from one that is gone, want those that exist", trades, err)
		}
		f.must(f.front.Fund(perpetual, amountOf("-0.0003")))
		rates, err := f.client.FundingRates(f.ctx, perpetual, exchange.MicrosOf(time.Now())-exchange.Minute)
		if err != nil || len(rates) != 1 || !rates[0].Rate.Equal(amountOf("-0.0003")) || rates[0].Time%exchange.Minute != 0 {
			f.Errorf("rates %+v, %v", rates, err)
		}
		if _, err := f.client.Candles(f.ctx, "LTCUSDT", 1, 1); !errors.Is(err, exchange.ErrUnknownSymbol) {
			f.Errorf("a spot symbol: %v", err)
		}
		f.must(f.client.Ping(f.ctx))
		if rights, err := f.client.KeyRights(f.ctx); err != nil || !rights.Trade {
			f.Errorf("rights %+v, %v", rights, err)
		}
	})
}

type tradeLines []string

func (s *tradeLines) Connected(context.Context) error {
	*s = append(*s, "connected")
	return nil
}

func (s *tradeLines) Trade(_ context.Context, t *exchange.TradeEvent) error {
	*s = append(*s, fmt.Sprint(t.Symbol, " ", t.ID, " ", t.Price.Decimal()))
	return nil
}

func TestEntrySetsLeverageAndIsolatedMarginUnderTheLease(t *testing.T) {
	withFutures(t, func(f *futures) {
		lost := errors.New("no lease")
		f.config.Guard = func(context.Context, string, time.Time, time.Duration) error { return lost }
		f.restart()
		f.refused(entryOf("2"), lost, "")
		if f.requests("POST", "/fapi/v1/marginType")+f.requests("POST", "/fapi/v1/leverage") != 0 {
			f.Error("settings were changed without the lease")
		}
		f.config.Guard = nil
		f.restart()
		if u := f.place(entryOf("2")); u.Status != exchange.Filled || !u.QuoteQuantity.Equal(amountOf("200")) || len(u.Fills) != 1 {
			f.Errorf("entry %+v, want its fill and value", u)
		}
		a, err := f.client.Account(f.ctx)
		f.must(err)
		p := a.Positions
		if len(p) != 1 || p[0].Symbol != perpetual || !p[0].Size.Equal(amountOf("2")) || p[0].Cross || !p[0].Liquidation.IsPositive() {
			f.Errorf("account %+v", a)
		}
		usdt := a.Balances[slices.IndexFunc(a.Balances, func(b exchange.Balance) bool { return b.Asset == "USDT" })]
		if !usdt.Locked.Equal(amountOf("40")) || !usdt.Free.Equal(amountOf("959.9")) {
			f.Errorf("balance %+v, want a margin of 40 and a fee of 0.1", usdt)
		}
		f.place(exitOf("2"))
		f.place(entryOf("2"))
		if n := f.requests("POST", "/fapi/v1/marginType") + f.requests("POST", "/fapi/v1/leverage"); n != 2 {
			f.Errorf("%d changes of settings, want 2", n)
		}
	})
}

func TestAdditionChecksThePositionAndTheSettingsAndListsNoOrders(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.place(entryOf("2"))
		stop := stopOf("1", "90")
		stop.Precedes = &exchange.Entry{Quantity: stop.Quantity, Leverage: 5, Held: amountOf("3")}
		f.refused(stop, exchange.ErrNotFlat, "nothing is added")
		stop.Precedes.Held = amountOf("2")
		f.place(stop)
		lists := f.requests("GET", "/fapi/v1/openOrders") + f.requests("GET", "/fapi/v1/openAlgoOrders")
		if settings := f.requests("GET", "/fapi/v1/symbolConfig"); lists != 2 || settings != 3 {
			f.Errorf("%d lists of orders and %d reads of the settings, want the first entry's 2, and 3", lists, settings)
		}
	})
}

func TestEntryIsRefused(t *testing.T) {
	with := func(set binanceserver.Faults) func(*futures) { return func(f *futures) { f.faults(set) } }
	afterTrade := func(f *futures) {
		f.place(entryOf("2"))
		f.place(stopOf("2", "95"))
		f.place(exitOf("2"))
	}
	for name, c := range map[string]struct {
		before func(*futures)
		want   error
		text   string
	}{
		"beside the user's position": {func(f *futures) { f.must(f.front.TradeByHand(holder, perpetual, amountOf("-1"))) }, exchange.ErrNotFlat, "position"},
		"beside a stop that is left": {afterTrade, exchange.ErrNotFlat, `"stop"`},
		"beside a limit order": {func(f *futures) {
			o := entryOf("1")
			o.ClientID, o.Type, o.Price = "waiting", exchange.Limit, amountOf("99")
			f.place(o)
		}, exchange.ErrNotFlat, `"waiting"`},
		"in hedge mode":        {with(binanceserver.Faults{HedgeMode: true}), exchange.ErrOrderRejected, "one-way"},
		"in multi-assets mode": {with(binanceserver.Faults{MultiAssets: true}), exchange.ErrOrderRejected, "single-asset"},
		"in hedge mode since the last entry": {func(f *futures) {
			f.place(entryOf("2"))
			f.place(exitOf("2"))
			f.faults(binanceserver.Faults{HedgeMode: true})
		}, exchange.ErrOrderRejected, "one-way"},
		"too close to its liquidation": {with(binanceserver.Faults{MaintenanceRate: amountOf("0.051")}), exchange.ErrOrderRejected, "leverage of 4"},
		"if the position is not read":  {func(f *futures) { f.failAll("/fapi/v3/positionRisk") }, exchange.ErrUnavailable, ""},
		"if the leverage may be unset": {func(f *futures) { f.failAll("/fapi/v1/leverage") }, exchange.ErrUnavailable, "leverage"},
		"by the matching engine": {func(f *futures) {
			refuse := notExecuted(status(400, `{"code":-5028,"msg":"Timestamp for this request is outside of the ME recvWindow."}`))
			f.inject("POST", "/fapi/v1/order", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
				f.inject("POST", "/fapi/v1/order", refuse) // the client repeats the request once
				refuse(w, r, front)
			})
		}, exchange.ErrStaleTimestamp, ""},
		"for overload": {func(f *futures) {
			f.inject("POST", "/fapi/v1/order", notExecuted(status(503, `{"code":-1008,"msg":"Request throttled by system-level protection."}`)))
		}, exchange.ErrUnavailable, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withFutures(t, func(f *futures) {
				c.before(f)
				f.refused(entryOf("2"), c.want, c.text)
				if a, _ := f.client.Account(f.ctx); strings.Contains(name, "mode") && (!a.CanTrade || !strings.Contains(a.Obstacle, c.text)) {
					f.Errorf("account %+v, want the obstacle", a)
				}
			})
		})
	}
}

func TestEntriesLeaveTheLastRequestsToExits(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.must(f.front.TradeByHand(holder, perpetual, amountOf("2")))
		time.Sleep(time.Second) // into the minute
		for range 52 {          // 2,080 of 2,400
			_, err := f.client.OpenStops(f.ctx, "")
			f.must(err)
		}
		for range 40 {
			o := entryOf("2")
			o.Deadline = exchange.MicrosOf(time.Now()) + exchange.Second
			_, _ = f.client.PlaceOrder(f.ctx, o)
		}
		start := time.Now()
		if u := f.place(exitOf("2")); len(u.Fills) != 1 || time.Since(start) > 0 {
			f.Errorf("exit %+v after %s", u, time.Since(start))
		}
	})
}

func TestHistoryAndEntriesKeepToHalfOfTheRequestLimit(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.must(f.front.TradeByHand(holder, perpetual, amountOf("2")))
		ctx, cancel := context.WithCancel(exchange.WithHistory(f.ctx))
		var reading sync.WaitGroup
		defer reading.Wait()
		defer cancel()
		reading.Go(func() {
			for ctx.Err() == nil {
				_, _ = f.client.TradesFrom(ctx, perpetual, 0, 1)
			}
		})
		// minute checks the account every ten seconds, and spends the weight of each entry that is admitted.
		minute := func(entries int) (admitted, pages int) {
			before := f.requests("GET", "/fapi/v1/aggTrades")
			for i := range 120 {
				time.Sleep(499 * time.Millisecond)
				if i%20 == 10 {
					_, err := f.client.OpenOrders(exchange.WithRegular(f.ctx), "")
					f.must(err)
				}
				for ; admitted < entries && f.client.AdmitEntry(); admitted++ {
					_, err := f.client.Commission(f.ctx, perpetual)
					f.must(err)
				}
			}
			if used := f.front.FuturesWeight("127.0.0.1"); used > 1200 {
				f.Errorf("a weight of %d in a minute, want at most 1200", used)
			}
			return admitted, f.requests("GET", "/fapi/v1/aggTrades") - before
		}
		if _, pages := minute(0); pages < 15 {
			f.Errorf("%d pages of history in a minute, want at least 15", pages)
		}
		if admitted, pages := minute(100); admitted < 20 || pages > 6 {
			f.Errorf("%d entries and %d pages in a minute, want at least 20 entries before the pages", admitted, pages)
		}
		start := time.Now()
		_, err := f.client.TradesFrom(exchange.WithLowPriority(ctx), perpetual, 0, 1)
		f.must(err)
		f.place(stopOf("2", "95"))
		if f.place(exitOf("2")); time.Since(start) > 0 {
			f.Errorf("a read of low priority, a stop and an exit have waited %s", time.Since(start))
		}
	})
}

func TestExitsAreCutDownOrFindNoPosition(t *testing.T) {
	withFutures(t, func(f *futures) {
		late := entryOf("2")
		late.Deadline = exchange.MicrosOf(time.Now()) - exchange.Second
		f.refused(late, exchange.ErrStaleTimestamp, "")
		f.refused(entryOf("100"), exchange.ErrInsufficientBalance, "")
		f.refused(exitOf("2"), exchange.ErrNoPosition, "-2022")
		f.place(entryOf("2"))
		stop := f.place(stopOf("2", "95"))
		f.faults(binanceserver.Faults{ExitsBlocked: true})
		f.refused(exitOf("2"), exchange.ErrNoPosition, "-4118")
		f.restart()
		ref := exchange.OrderRef{Symbol: perpetual, ID: stop.ID}
		if o, err := f.client.CancelOrder(f.ctx, ref); err != nil || o.Status != exchange.Canceled || o.ClientID != "stop" || !o.Supersedes(&stop.Order) {
			f.Errorf("cancelled %+v, %v", o, err)
		}
		if _, err := f.client.CancelOrder(f.ctx, ref); !errors.Is(err, exchange.ErrUnknownOrder) {
			f.Errorf("cancelled twice: %v", err)
		}
		f.must(f.front.TradeByHand(holder, perpetual, amountOf("-1.99"))) // the rest is below the minimum value
		if u := f.place(exitOf("2")); u.Status != exchange.Filled || !u.OriginalQuantity.Equal(amountOf("0.01")) {
			f.Errorf("exit %+v, want it cut down", u)
		}
	})
}

func TestFuturesOrdersWithLostAnswersAreFound(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.inject("POST", "/fapi/v1/order", executedThen(status(503, `{"code":-1000,"msg":"Unknown error, please check your request or try again later."}`)))
		if u := f.place(entryOf("2")); len(u.Fills) != 1 {
			f.Errorf("entry %+v", u)
		}
		f.inject("POST", "/fapi/v1/algoOrder", executedThen(dropConnection))
		stop := f.place(stopOf("2", "95"))
		if again := f.place(stopOf("2", "95")); again.ID != stop.ID {
			f.Errorf("a second stop: %+v", again)
		}
		f.inject("DELETE", "/fapi/v1/algoOrder", executedThen(dropConnection))
		if o, err := f.client.CancelOrder(f.ctx, exchange.OrderRef{Symbol: perpetual, ClientID: "stop"}); err != nil || o.Status != exchange.Canceled {
			f.Errorf("cancelled %+v, %v", o, err)
		}
		// A final state without the value of its fills would never be corrected.
		f.inject("POST", "/fapi/v1/order", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			f.failAll(r.URL.Path)
			front.ServeHTTP(w, r)
		})
		if u := f.place(exitOf("2")); u.Status != exchange.New || u.ID == 0 {
			f.Errorf("exit %+v while queries fail", u)
		}
	})
}

func TestTriggeredStopIsOneOrderHoweverItIsReported(t *testing.T) {
	for _, set := range []binanceserver.Faults{{FillFirst: true}, {RenameTriggered: true}, {FillFirst: true, RenameTriggered: true}} {
		for _, wait := range []time.Duration{time.Second, 20 * 24 * time.Hour} {
			t.Run(fmt.Sprint("fill first ", set.FillFirst, ", renamed ", set.RenameTriggered, ", after ", wait), func(t *testing.T) {
				withFutures(t, func(f *futures) {
					f.faults(set)
					entry, stop := f.place(entryOf("2")), f.place(stopOf("2", "95"))
					time.Sleep(wait)
					f.restart()
					if set.RenameTriggered { // as every trader does when it starts
						_, err := f.client.OpenStops(f.ctx, "")
						f.must(err)
					}
					sink := f.stream()
					f.tradeAt("94", "1000")
					_, updates := sink.after()
					last, fills := stop.Order, []exchange.Fill(nil)
					for _, u := range updates {
						if u.ID != stop.ID || u.ClientID != "stop" || u.Type != exchange.StopLoss {
							f.Errorf("streamed another order: %+v", u)
						}
						if fills = append(fills, u.Fills...); u.Supersedes(&last) {
							last = u.Order
						}
					}
					f.wantTriggered("stream", stop.ID, last, fills)
					f.wantHistory(entry.ID, stop.ID)
				})
			})
		}
	}
}

func TestOrdersSinceHasAStopWhileItRestsAndOnceItIsTriggered(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.place(entryOf("2"))
		time.Sleep(time.Second)
		stop := f.place(stopOf("2", "95"))
		listed := func() (_ exchange.OrderUpdate, requests int64) {
			before := f.client.Stats().Requests
			all, err := f.client.OrdersSince(f.ctx, perpetual, exchange.MicrosOf(time.Now().Add(-time.Hour)))
			if err != nil || len(all) != 2 {
				f.Fatalf("orders %+v, %v; want the entry and the stop", all, err)
			}
			return all[1], f.client.Stats().Requests - before
		}
		if u, _ := listed(); u.ID != stop.ID || u.Status != exchange.New || !u.OriginalQuantity.Equal(amountOf("2")) {
			f.Errorf("%+v, want the open stop", u)
		}
		f.tradeAt("94", "1000")
		time.Sleep(time.Second)
		u, requests := listed()
		f.wantTriggered("list", stop.ID, u.Order, u.Fills)
		if requests != 3 {
			f.Errorf("%d requests, want only the lists of orders, stops and fills", requests)
		}
	})
}

// wantHistory checks what a client that knows nothing reads of an entry and its triggered stop.
func (f *futures) wantHistory(entry, stop int64) {
	f.restart()
	if bills := f.bills(exchange.BillCursor{}); len(bills) != 0 {
		f.Errorf("bills %+v", bills)
	}
	listed := f.requests("GET", "/fapi/v1/userTrades")
	billed, err := f.client.Fills(f.ctx, perpetual, stop)
	if err != nil || f.requests("GET", "/fapi/v1/userTrades") != listed {
		f.Errorf("%v, want the fills that were read with the bills, without a request", err)
	}
	f.restart()
	o, err := f.client.Order(f.ctx, exchange.OrderRef{Symbol: perpetual, ClientID: "stop"})
	f.must(err)
	f.wantTriggered("bills", stop, o, billed)
	fills, err := f.client.Fills(f.ctx, perpetual, stop)
	f.must(err)
	f.wantTriggered("query", stop, o, fills)
	f.restart()
	all, err := f.client.AllOrders(f.ctx, perpetual, 0, 1000)
	f.must(err)
	f.restart()
	fills, err = f.client.RecentFills(f.ctx, perpetual, 1000)
	if err != nil || len(all) != 2 || len(fills) != 2 || all[0].ID != entry || entry == stop {
		f.Fatalf("orders %+v, fills %+v, %v; want the entry and the stop", all, fills, err)
	}
	f.wantTriggered("lists", stop, all[1], fills[1:])
}

func (f *futures) wantTriggered(source string, id int64, o exchange.Order, fills []exchange.Fill) {
	f.Helper()
	if o.ID != id || o.Type != exchange.StopLoss || o.Status != exchange.Filled || !o.QuoteQuantity.Equal(amountOf("188")) || len(fills) != 1 || fills[0].OrderID != id {
		f.Errorf("%s: %+v with the fills %+v, want the filled stop", source, o, fills)
	}
}

func TestOrderStreamOutlivesItsListenKey(t *testing.T) {
	withFutures(t, func(f *futures) {
		sink := f.stream()
		time.Sleep(3 * time.Hour)
		if connected, _ := sink.after(); connected != 1 {
			f.Errorf("connected %d times in three hours", connected)
		}
		f.front.ExpireListenKeys()
		sink.after()
		f.must(f.front.TradeByHand(holder, perpetual, amountOf("1")))
		if connected, updates := sink.after(); connected != 2 || len(updates) == 0 || len(updates[len(updates)-1].Fills) != 1 {
			f.Errorf("connected %d times, updates %+v", connected, updates)
		}
		if f.requests("DELETE", "/fapi/v1/listenKey") > 0 {
			f.Error("the key of all nodes was deleted")
		}
	})
}

func TestBusyUsersFillsCostFewRequests(t *testing.T) {
	withFutures(t, func(f *futures) {
		const fills = 1100 // more than a page
		for i := range fills / 2 {
			f.must(f.front.TradeByHand(holder, perpetual, amountOf("0.1")))
			time.Sleep(time.Minute)
			closing := exitOf("0.1")
			closing.ClientID = fmt.Sprint("user", i)
			_, err := f.engine.Place(sim.PlaceRequest{Account: holder, Order: closing})
			f.must(err)
		}
		f.place(entryOf("2"))
		f.place(stopOf("2", "95"))
		f.restart()
		bills := f.bills(exchange.BillCursor{})
		if sent := f.client.Stats().Requests; len(bills) != fills || sent > 50 {
			f.Errorf("%d bills with %d requests, want %d with a few", len(bills), sent, fills)
		}
	})
}

func TestHourlyFundingIsReadOnceAndCheaply(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.faults(binanceserver.Faults{FundingInterval: time.Hour, FundingDelay: 4 * time.Second})
		ctx, cancel := context.WithCancel(f.ctx)
		done := make(chan struct{})
		go func() { defer close(done); f.front.RunFunding(ctx) }()
		defer func() { cancel(); <-done }()
		f.place(entryOf("2"))
		var cursor exchange.BillCursor
		var settled exchange.Micros
		payments := 0
		time.Sleep(2 * time.Second) // between the hour and its payment
		for range 180 {
			time.Sleep(time.Minute)
			bills, until, err := f.client.Bills(f.ctx, perpetual, cursor)
			f.must(err)
			for _, b := range bills {
				if payments, cursor.Funding = payments+1, b.ID; b.Time <= settled {
					f.Errorf("bill %+v, although none was to come up to %d", b, settled)
				}
			}
			settled = until
		}
		if incomes, fills := f.requests("GET", "/fapi/v1/income"), f.requests("GET", "/fapi/v1/userTrades"); payments != 3 || incomes != 4 || fills != 181 {
			f.Errorf("%d payments with %d requests for income and %d for fills, want 3, 4 and 181", payments, incomes, fills)
		}
	})
}

func FuzzDecodeFutures(f *testing.F) {
	const (
		order = `{"symbol":"LTCUSDT","orderId":7,"clientOrderId":"a","side":"SELL","type":"MARKET","status":"FILLED","origQty":"2","executedQty":"2","cumQuote":"9","updateTime":5}`
		stop  = `{"symbol":"LTCUSDT","algoId":7,"clientAlgoId":"a","side":"SELL","orderType":"STOP_MARKET","algoStatus":"NEW","quantity":"2","triggerPrice":"4","actualOrderId":""}`
	)
	for _, seed := range []string{
		order, stop, "[" + order + "]", "[" + stop + "]",
		`{"e":"ORDER_TRADE_UPDATE","o":{"s":"LTCUSDT","c":"a","S":"BUY","o":"LIQUIDATION","q":"2","p":"3","ap":"3","x":"CALCULATED","X":"FILLED","i":1,"l":"2","z":"2","L":"3","T":5,"t":4,"a":"0.5"}}`,
		`{"e":"ALGO_UPDATE","T":5,"o":{"caid":"a","aid":7,"o":"STOP_MARKET","s":"LTCUSDT","S":"SELL","q":"2","X":"TRIGGERED","ai":"8","tp":"4","p":"0"}}`,
		`{"stream":"x","data":{"e":"aggTrade","E":5,"s":"LTCUSDT","a":1,"p":"3","q":"2","nq":"2","T":5,"m":true}}`,
		`[{"symbol":"LTCUSDT","id":1,"orderId":7,"price":"3","qty":"2","buyer":true,"time":5,"positionAmt":"-2","asset":"USDT","balance":"3","crossWalletBalance":"-1"}]`,
		`[{"a":1,"p":"3","q":"2","T":5,"symbol":"LTCUSDT","fundingTime":60001,"fundingRate":"-0.01","brackets":[{"notionalCap":10,"initialLeverage":5,"maintMarginRatio":0.01}]}]`,
		`{"symbols":[{"symbol":"LTCUSDT","contractType":"PERPETUAL","baseAsset":"LTC","quoteAsset":"USDT","filters":[{"filterType":"MIN_NOTIONAL","notional":"5"}]}]}`,
	} {
		if _, _, accepted := binance.DecodeFutures([]byte(seed), perpetual); len(accepted) == 0 {
			f.Errorf("no decoder accepts %s", seed)
		}
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		orders, fills, _ := binance.DecodeFutures(body, perpetual)
		for _, o := range orders {
			if o.ID <= 0 || !exchange.IsPerpetual(o.Symbol) || !exchange.ValidSymbolName(o.Symbol) || o.Status == "" || o.Type == "" || o.ExecutedQuantity.IsNegative() {
				t.Errorf("order %+v", o)
			}
		}
		for _, fill := range fills {
			if fill.TradeID <= 0 || fill.OrderID <= 0 || !fill.Price.IsPositive() || !fill.Quantity.IsPositive() {
				t.Errorf("fill %+v", fill)
			}
		}
	})
}

func TestWeightInTheAnswerWithPricesIsIgnored(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.inject(http.MethodGet, "/fapi/v2/ticker/price", func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.Header().Set("X-MBX-USED-WEIGHT-1M", "2000")
			_, _ = w.Write([]byte("[]"))
		})
		_, err := f.client.Prices(f.ctx)
		f.must(err)
		for _, limit := range f.client.Stats().Limits {
			if limit.Used >= 2000 {
				f.Errorf("usage %+v", limit)
			}
		}
	})
}
