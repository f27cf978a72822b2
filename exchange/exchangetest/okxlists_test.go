package exchangetest_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/protocol"
)

const (
	openAlgosPath  = "/api/v5/trade/orders-algo-pending"
	openOrdersPath = "/api/v5/trade/orders-pending"
)

// openOKXWithRows returns OKX's futures with a price. If rows returns any for a request, they are the answer. SWAP stands for the instId.
func openOKXWithRows(t *testing.T, rows func(*http.Request) string) (v *venue) {
	v = openVenue(t, protocolOf(protocol.OKXFutures), options{line: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(latency)
		if text := rows(r); text != "" {
			_, _ = io.WriteString(w, `{"code":"0","data":[`+strings.ReplaceAll(text, "SWAP", v.symbol.BaseAsset+"-USDT-SWAP")+`]}`)
		} else {
			v.server.ServeHTTP(w, r)
		}
	})})
	v.trade("10", "1000")
	return v
}

func TestOKXFuturesReadAllBillsOfABurst(t *testing.T) {
	t.Parallel()
	const burst = 250
	for name, wait := range map[string]time.Duration{"last week": time.Minute, "archive": 8 * 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := openVenue(t, protocolOf(xPerps), options{})
				v.trade("10", "1000")
				must(t, v.tradeByHand(v.server, v.listed, dec("1")))
				time.Sleep(2 * time.Hour)
				client := v.newClient()
				earlier, _, err := client.Bills(t.Context(), v.symbol.Name, exchange.BillCursor{})
				must(t, err)
				began := exchange.MicrosOf(time.Now())
				for range burst {
					time.Sleep(time.Millisecond)
					must(t, v.tradeByHand(v.server, v.listed, dec("1")))
				}
				time.Sleep(wait)

				bills, _, err := client.Bills(t.Context(), v.symbol.Name, exchange.BillCursor{Forced: earlier[0].ID})
				must(t, err)
				incomes, err := client.Incomes(t.Context(), began)
				must(t, err)
				funding := len(v.engine.Bills(account, v.listed, exchange.BillCursor{}))
				if len(bills) != burst+funding || len(incomes) != burst+funding {
					t.Errorf("%d bills and %d incomes, want %d fills and %d funding payments", len(bills), len(incomes), burst, funding)
				}
			})
		})
	}
}

// OKX does not document the bill of a penalty, so the cases have each likely form.
func TestOKXFuturesAddAPenaltyToItsLiquidationOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		penalty string
		age     time.Duration // the liquidations are one and two seconds old
		want    string
	}{
		"in the margin":      {`"ordId":"8","posBalChg":"-5"`, time.Second, "[0.1 5.1]"},
		"in the fee":         {`"ordId":"8","fee":"-5"`, time.Second, "[0.1 5.1]"},
		"in several fields":  {`"ordId":"8","pnl":"-5","posBalChg":"-7","balChg":"2"`, time.Second, "[0.1 5.1]"},
		"of the earlier one": {`"ordId":"7","pnl":"-5"`, time.Second, "[5.1 0.1]"},
		"without an order":   {`"pnl":"-5"`, 2 * time.Second, "[5.1 0.1]"},
		"of an unlisted one": {`"pnl":"-5"`, 10 * time.Minute, "[0.1 0.1]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var rows string
				v := openOKXWithRows(t, func(r *http.Request) string {
					return map[string]string{"/api/v5/account/bills": rows}[r.URL.Path]
				})
				now := time.Now()
				row := func(id int, age time.Duration, fields string) string {
					const common = `"instId":"SWAP","ccy":"USDT","mgnMode":"isolated","type":"5"`
					return fmt.Sprintf(`{"billId":"%d","ts":"%d",%s,%s}`, id, now.Add(-age).UnixMilli(), common, fields)
				}
				const fill = `"subType":"107","px":"10","sz":"300","fee":"-0.1"`
				rows = row(3, c.age, `"subType":"109",`+c.penalty) + "," +
					row(2, time.Second, fill+`,"ordId":"8"`) + "," + row(1, 2*time.Second, fill+`,"ordId":"7"`)
				client := v.newClient()
				for _, after := range []exchange.BillCursor{{}, {Forced: 2, Again: exchange.MicrosOf(now) - exchange.Minute}} {
					bills, _, err := client.Bills(t.Context(), v.symbol.Name, after)
					must(t, err)
					var fees []string
					for _, b := range bills {
						fees = append(fees, b.Fill.Commission.String())
					}
					if fmt.Sprint(fees) != c.want {
						t.Errorf("after %+v, the fees are %s, want %s", after, fees, c.want)
					}
				}
			})
		})
	}
}

func TestOKXFuturesOpenNothingBesideATriggerOrderOrTrailingStop(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"trigger", "move_order_stop"} {
		for instID, want := range map[string]error{"SWAP": exchange.ErrNotFlat, "BTC-USDT": nil} {
			synctest.Test(t, func(t *testing.T) {
				var cancelled atomic.Bool
				v := openOKXWithRows(t, func(r *http.Request) string {
					if r.URL.Query().Get("ordType") != kind || cancelled.Load() {
						return ""
					}
					return fmt.Sprintf(`{"algoId":"7","instId":%q,"ordType":%q,"state":"live"}`, instID, kind)
				})
				client := v.newClient()
				if _, err := client.PlaceOrder(t.Context(), v.protectedEntry()); !errors.Is(err, want) {
					t.Fatalf("%s in %s: error %v, want %v", kind, instID, err, want)
				}
				if want != nil {
					cancelled.Store(true)
					time.Sleep(5 * time.Second)
					must(t, failure(client.PlaceOrder(t.Context(), v.protectedEntry())))
				}
			})
		}
	}
}

func TestOKXFuturesListNoOrdersBeforeAnAddition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var lists atomic.Int64
		v := openOKXWithRows(t, func(r *http.Request) string {
			if r.URL.Path == openAlgosPath || r.URL.Path == openOrdersPath {
				lists.Add(1)
			}
			return ""
		})
		client := v.newClient()
		must(t, failure(client.PlaceOrder(t.Context(), v.protectedEntry())))
		before := lists.Load()
		addition := v.protectedEntry()
		addition.ClientID, addition.Stop.ClientID = "addition", "second"
		addition.Stop.Entry = &exchange.Entry{Held: addition.Quantity}
		must(t, failure(client.PlaceOrder(t.Context(), addition)))
		if got := lists.Load() - before; before == 0 || got != 0 {
			t.Errorf("%d lists for the first entry, and %d for the addition", before, got)
		}
	})
}

// asksForTriggers reports whether r lists trigger orders or trailing stops.
func asksForTriggers(r *http.Request) bool {
	return r.URL.Path == openAlgosPath && !strings.Contains(r.URL.RawQuery, "conditional")
}

func TestOKXFuturesEnterIfTriggerOrdersCannotBeRead(t *testing.T) {
	t.Parallel()
	timeOfEntry := func(answer func(*http.Request) string) (took time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			v := openOKXWithRows(t, func(r *http.Request) string {
				if asksForTriggers(r) {
					return answer(r)
				}
				return ""
			})
			client := v.newClient()
			must(t, failure(client.ExchangeInfo(t.Context())))
			began := time.Now()
			must(t, failure(client.PlaceOrder(t.Context(), v.protectedEntry())))
			took = time.Since(began)
		})
		return took
	}
	usual := timeOfEntry(func(*http.Request) string { return "" })
	broken := timeOfEntry(func(*http.Request) string { return "<html>" })
	hanging := timeOfEntry(func(r *http.Request) string {
		<-r.Context().Done()
		return ""
	})
	if broken > usual || hanging > usual+time.Second {
		t.Errorf("an entry takes %s, but %s with broken lists and %s with hanging ones", usual, broken, hanging)
	}
}

func TestOKXFuturesCheckAdmittedEntriesInOneRoundTripAndLeaveRoomForStops(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ nodes, polls int }{{1, 0}, {2, 0}, {3, 0}, {3, 1}, {5, 0}, {7, 0}} {
		nodes := c.nodes
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var lists []time.Time
			var ofTriggers atomic.Int32
			v := openOKXWithRows(t, func(r *http.Request) string {
				if asksForTriggers(r) {
					ofTriggers.Add(1)
				}
				if r.URL.Path == openAlgosPath {
					mu.Lock()
					defer mu.Unlock()
					lists = append(lists, time.Now())
				}
				return ""
			})
			must(t, v.tradeByHand(v.server, v.listed, dec("1"))) // so each entry ends after its checks
			client := v.newClient()
			must(t, failure(client.Positions(t.Context())))
			client.ShareLimits(nodes, nodes)
			time.Sleep(3 * time.Second)
			for range c.polls { // a routine read has just used a part of the limit
				must(t, failure(client.OpenOrders(t.Context(), v.symbol.Name)))
			}

			began, admitted := time.Now(), 0
			for client.AdmitEntry() {
				admitted++
			}
			var entries sync.WaitGroup
			for range admitted {
				entries.Go(func() {
					if _, err := client.PlaceOrder(t.Context(), v.protectedEntry()); !errors.Is(err, exchange.ErrNotFlat) {
						t.Errorf("%d nodes: error %v, want the user's position", nodes, err)
					}
				})
			}
			synctest.Wait()
			must(t, failure(client.OpenOrders(t.Context(), v.symbol.Name)))
			entries.Wait()
			if took := time.Since(began); took >= time.Second {
				t.Errorf("%d nodes: the checks took %s", nodes, took)
			}
			mu.Lock()
			defer mu.Unlock()
			if last := slices.MaxFunc(lists, time.Time.Compare).Sub(began); last > latency || ofTriggers.Load() > 2 {
				t.Errorf("%d nodes: the last list came after %s, and %d were of triggers", nodes, last, ofTriggers.Load())
			}
		})
	}
}

func TestOKXSkipsAnUnreadableOrderOnlyIfItIsTheUsers(t *testing.T) {
	t.Parallel()
	const (
		common = `"instId":"SWAP","side":"sell","sz":"1","cTime":"946685000000","uTime":"946685000000"`
		order  = `{"ordId":"8","ordType":"limit","px":"11",` + common
		stop   = `{"algoId":"7","ordType":"conditional","slTriggerPx":"9","slOrdPx":"-1",` + common
		noLegs = `{"algoId":"7","ordType":"oco",` + common
		child  = order + `,"algoId":"7","source":"7"`
	)
	for name, c := range map[string]struct {
		algo, order string
		fails       bool
	}{
		"user's algo order":      {algo: noLegs + `,"state":"live"}`},
		"user's order":           {order: order + `,"state":"new_state"}`},
		"parent of user's order": {algo: noLegs + `,"state":"effective"}`, order: child + `,"state":"live"}`},
		"child of user's stop":   {algo: stop + `,"state":"effective","ordId":"8"}`, order: child + `,"state":"new_state"}`},

		"own stop":  {algo: noLegs + `,"state":"live","algoClOrdId":"stop"}`, fails: true},
		"own order": {order: order + `,"state":"new_state","clOrdId":"exit"}`, fails: true},
		"child of own stop": {
			algo: stop + `,"state":"effective","ordId":"8","algoClOrdId":"stop"}`, order: child + `,"state":"new_state"}`, fails: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := openOKXWithRows(t, func(r *http.Request) string {
					if asksForTriggers(r) {
						return ""
					}
					return map[string]string{
						openAlgosPath: c.algo, "/api/v5/trade/order-algo": c.algo, openOrdersPath: c.order, "/api/v5/trade/order": c.order,
					}[r.URL.Path]
				})
				client := v.newClient()
				if _, err := client.OpenOrders(t.Context(), v.symbol.Name); (err != nil) != c.fails {
					t.Errorf("open orders: error %v; want one: %t", err, c.fails)
				}
				if _, err := client.PlaceOrder(t.Context(), v.protectedEntry()); !errors.Is(err, exchange.ErrNotFlat) {
					t.Errorf("entry: error %v, want the open order", err)
				}
			})
		})
	}
}
