package integration_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

const orderLimitText = "the exchange's order limit"

// startGrids starts grids of 100 levels below the price.
func (r *farRun) startGrids(symbols []string) {
	r.send("POST /symbols/start", `{"symbols":["`+strings.Join(symbols, `","`)+`"],"trading":{"strategy":"grid","budget":"3100",`+
		`"params":{"lower":"60","upper":"100","levels":"100"}}}`)
}

func (r *farRun) count(kind orderKind) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range r.orders {
		if kind(o) {
			n++
		}
	}
	return n
}

func TestThirtyGridsWaitQuietlyForTheOrderLimit(t *testing.T) {
	for protocol, want := range map[string]int{"binance-limits": 300, "okx": 3000} {
		t.Run(protocol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r, rateLimited := newFarRun(t, protocol, 30, 1), new(atomic.Bool)
				r.startOn(&watchedLine{rateLimited: rateLimited})
				r.startGrids(r.symbols)
				time.Sleep(65 * time.Second)
				placed, refused := r.count(isOpenBuy), strings.Count(r.log.String(), "order not placed")
				if placed < want || refused > 0 || rateLimited.Load() {
					t.Errorf("%d purchases were placed and %d refused, want %d and none; a limit was exceeded: %t",
						placed, refused, want, rateLimited.Load())
				}
				_, overview := r.call("GET /overview", "")
				waits := want < 3000
				if n := bytes.Count(overview, []byte("Purchases wait for "+orderLimitText)); n > 1 || waits != (n == 1) {
					t.Errorf("%d problems name the order limit, while purchases wait: %t", n, waits)
				}
			})
		})
	}
}

func TestDealsPlaceAllSafetyOrdersAsTheOrderLimitAllows(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance-limits", 6, 1).start()
		r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"dca","budget":"950",`+
			`"params":{"safety_orders":"30","deviation":"0.005","step_scale":"1","volume_scale":"1"}}}`)
		time.Sleep(50 * time.Second)
		if placed, refused := r.count(isOpenBuy), strings.Count(r.log.String(), "order not placed"); placed != 180 || refused > 0 {
			t.Errorf("%d safety orders were placed and %d refused, want 180 and none", placed, refused)
		}
	})
}

func TestOtherPurchasesDoNotWaitBehindGrids(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance-limits", 11, 1).start()
		r.startGrids(r.symbols[1:])
		time.Sleep(time.Until(time.Now().Truncate(10 * time.Second).Add(23 * time.Second)))

		began := time.Now()
		status, answer := r.call("POST /orders", `{"symbol":FIRST,"side":"BUY","quantity":"1"}`)
		if status == http.StatusOK || !bytes.Contains(answer, []byte("rate limited until")) || time.Since(began) > 2*time.Second {
			t.Errorf("a manual purchase gets the status %d after %s: %s", status, time.Since(began), answer)
		}

		r.send("POST /symbols/start", `{"symbols":[FIRST],"trading":{"strategy":"dca","budget":"1000"}}`)
		time.Sleep(2 * time.Second)
		if why, err := r.Why(t.Context(), r.symbols[0]); err != nil || !strings.Contains(fmt.Sprint(why), orderLimitText) {
			t.Errorf("why does not name the order limit: %+v, %v", why, err)
		}
		time.Sleep(8 * time.Second)
		if r.count(func(o sim.JournalEntry) bool { return isBought(o) && o.Type == exchange.Market }) != 1 {
			t.Error("the market purchase was not made in the next interval of the limit")
		}
	})
}

func TestLongWaitForTheOrderLimitSendsOneNotice(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		symbols := coinSymbols(7)
		r := startProblemRun(t, problemCase{others: symbols})
		for _, symbol := range symbols {
			userSends("PATCH /symbols/"+symbol, `{"streaming":true,"book":"grid","trading":{"strategy":"grid","status":"on","budget":"1000",`+
				`"params":{"lower":"0.3","upper":"0.501","levels":"100"}}}`)(r)
		}
		time.Sleep(3 * time.Minute)
		r.wantOnly("SIMULATED", "NOTICE: overload: Purchases wait for "+orderLimitText, "SIMULATED", "Solved: overload, purchases")
	})
}

// useUpOrderLimit has another program of the user place and cancel as many orders as the exchange accepts in this interval.
func (r *farRun) useUpOrderLimit(symbol string) {
	program := sim.NewClient(r.exchange.engine, "hedgehog", "test")
	for i := 0; ; i++ {
		id := fmt.Sprint("other-", time.Now().UnixMilli(), "-", i)
		if _, err := program.PlaceOrder(r.t.Context(), exchange.OrderRequest{
			Symbol: symbol, ClientID: id, Side: exchange.Buy, Type: exchange.Limit, Price: decimal.New(50, 0), Quantity: decimal.New(1, 0),
		}); err != nil {
			return
		}
		orFail(program.CancelOrder(r.t.Context(), exchange.OrderRef{Symbol: symbol, ClientID: id}))(r.t)
	}
}

func TestSalesThatTheOrderLimitDelaysRaiseAnAlert(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance-limits", 2, 1).start()
		r.send("POST /symbols/start", `{"symbols":[FIRST],"trading":{"strategy":"grid","budget":"1000","stop_price":"60",`+
			`"params":{"lower":"75","upper":"100","levels":"5"}}}`)
		time.Sleep(10 * time.Second)
		r.price.Store(55)
		for range 3000 { // fills and each new interval make room
			r.useUpOrderLimit(r.listed[1])
			time.Sleep(10 * time.Millisecond)
		}
		var overview api.Overview
		if _, answer := r.call("GET /overview", ""); json.Unmarshal(answer, &overview) != nil {
			t.Fatalf("overview: %s", answer)
		}
		namesLimit := func(i api.Issue) bool {
			byExchange := strings.Contains(i.Text, "Too many new orders") // otherwise the client has not sent the latest attempt
			return i.Severity != api.Notice && (byExchange || strings.Contains(i.Text, link.OrderLimitUsedUp))
		}
		if !slices.ContainsFunc(overview.Issues, namesLimit) {
			t.Errorf("after 30 seconds, no problem names the limit on orders: %+v", overview.Issues)
		}
		time.Sleep(10 * time.Second)
		isSold := func(o sim.JournalEntry) bool {
			return o.Side == exchange.Sell && o.Type == exchange.Market && !isOpen(o)
		}
		if bought, sold := r.count(isBought), r.count(isSold); bought == 0 || sold < bought {
			t.Errorf("%d of %d lots are sold once the limit has room", sold, bought)
		}
	})
}
