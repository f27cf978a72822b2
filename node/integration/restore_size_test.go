package integration_test

import (
	"flag"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

var laterOrders = flag.Int("later-orders", 1500, "let a grid place `N` orders after its backup")

// ordersAtExchange returns all orders of LTCUSDT.
func (r *restorable) ordersAtExchange() []sim.Order {
	return r.engine.AllOrders("hedgehog", "LTCUSDT", sim.OrderQuery{Limit: math.MaxInt})
}

// coinsAtExchange returns the account's LTC, free or locked.
func (r *restorable) coinsAtExchange() decimal.Decimal {
	account := orFail(sim.NewClient(r.engine, "hedgehog", "test").Account(r.t.Context()))(r.t)
	i := slices.IndexFunc(account.Balances, func(b exchange.Balance) bool { return b.Asset == "LTC" })
	if i < 0 {
		return decimal.Zero
	}
	return account.Balances[i].Free.Add(account.Balances[i].Locked)
}

// wantKnownMoney compares the only book's coins and profit with what the account has gained since it had some cash.
func (r *restorable) wantKnownMoney(cash, price decimal.Decimal) {
	r.t.Helper()
	var profits []api.Profit
	r.call("GET /profit", "", &profits)
	account := orFail(sim.NewClient(r.engine, "hedgehog", "test").Account(r.t.Context()))(r.t)
	usdt := account.Balances[slices.IndexFunc(account.Balances, func(b exchange.Balance) bool { return b.Asset == "USDT" })]
	coins := r.coinsAtExchange()
	gained := usdt.Free.Add(usdt.Locked).Add(coins.Mul(price)).Sub(cash)
	p := profits[0]
	if !p.Held.Equal(coins) || p.Realized.Add(*p.Unrealized).Sub(gained).Abs().GreaterThan(decimal.New(1, -2)) {
		r.t.Errorf("it knows %s LTC and a profit of %s + %s, want %s and %s", p.Held, p.Realized, p.Unrealized, coins, gained)
	}
}

// tradeAndRemoveGrid lets a grid trade BTCUSDT, sells its coins, and removes it.
func (r *restorable) tradeAndRemoveGrid() {
	r.t.Helper()
	const grid = `{"strategy":"grid","status":"on","budget":"500","params":{"lower":"75","upper":"101","levels":"10"}}`
	r.call("PATCH /symbols/BTCUSDT", `{"streaming":true,"book":"gone","trading":`+grid+`}`, nil)
	prices := func(prices ...string) {
		for _, price := range prices {
			r.tradeAt(r.t, map[string]exchange.Units{"BTCUSDT": exchange.MustParseUnits(price)})
		}
	}
	prices("100", "100", "76", "76", "96", "96")
	r.call("PATCH /symbols/BTCUSDT", `{"book":"gone","trading":{"status":"shutdown"}}`, nil)
	prices("110", "110")
	r.call("PATCH /symbols/BTCUSDT", `{"book":"gone","remove_book":true}`, nil)
	r.call("PATCH /symbols/BTCUSDT", `{"streaming":false}`, nil)
	if fills := r.engine.Fills("hedgehog", "BTCUSDT", sim.FillQuery{Limit: 100}); len(fills) < 10 {
		r.t.Fatalf("the removed grid has %d fills, want at least 10", len(fills))
	}
}

// wantTaxExport checks that the tax export has no gap, and the fills of the journal: earlier ones, and those since the latest start.
func (r *restorable) wantTaxExport(earlier []string) {
	r.t.Helper()
	file := r.change(r.t, "", http.MethodGet, "/api/v1/export?kind=fills&format=koinly", "")
	got := exportedFills(r.t, strings.NewReader(file))
	want := slices.Concat(earlier, r.journal.sorted())
	if !slices.Equal(got, want) {
		r.t.Errorf("the tax export has %d fills, want the journal's %d", len(got), len(want))
	}
	r.t.Logf("%d orders of LTCUSDT, and %d fills in the export", len(r.ordersAtExchange()), len(got))
}

func TestRestoredGridCatchesUpOnThousandsOfOrders(t *testing.T) {
	t.Parallel()
	withRestorable(t, func(r *restorable) {
		cash := r.cash()
		const grid = `{"strategy":"grid","status":"on","budget":"2500","params":{"lower":"75","upper":"101","levels":"50"}}`
		r.call("PATCH /symbols/LTCUSDT", `{"book":"grid","trading":`+grid+`}`, nil)
		r.price("100")
		r.price("88")
		time.Sleep(5 * time.Minute) // so that the open orders are older than what the book has to list
		r.price("88")
		r.backUp()
		without := r.cash()
		r.tradeAndRemoveGrid() // the backup does not know its symbol
		cash = cash.Add(r.cash().Sub(without))
		for want := len(r.ordersAtExchange()) + *laterOrders; len(r.ordersAtExchange()) < want; {
			before := len(r.ordersAtExchange())
			for _, price := range []string{"76", "76", "96", "96"} {
				r.price(price)
			}
			if len(r.ordersAtExchange()) == before {
				r.t.Fatalf("the exchange lists no more than %d orders", before)
			}
		}
		r.price("82")
		r.loseData()
		earlier := r.journal.sorted()
		r.start()
		placed := len(r.ordersAtExchange())
		time.Sleep(2 * time.Minute)
		r.price("82")
		r.wantKnownMoney(cash, decimal.New(82, 0))
		if later := r.ordersAtExchange()[placed:]; slices.ContainsFunc(later, func(o sim.Order) bool { return o.Side == exchange.Buy }) {
			r.t.Errorf("before the resume, it has placed %+v", later)
		}

		r.call("POST /halt", `{"level":"sell"}`, nil)
		r.price("82")
		r.price("82")
		if left := r.coinsAtExchange(); left.GreaterThan(decimal.New(1, -1)) {
			r.t.Errorf("%s LTC are not sold", left)
		}
		r.wantTaxExport(earlier)
	})
}

func TestStrategyThatKeepsFailingToStartIsCriticalAndKeepsAHaltFromSucceeding(t *testing.T) {
	t.Parallel()
	withRestorable(t, func(r *restorable) {
		r.call("PATCH /symbols/LTCUSDT", `{"book":"dca","trading":{"strategy":"dca","status":"on","budget":"1000"}}`, nil)
		r.price("100")
		r.backUp()
		r.loseData()
		storagetest.Exec(r.t, r.dir+"/data/hedgehog.db", `UPDATE books SET settings = json_set(settings, '$.strategy', 'gone@1')`)
		r.start()
		time.Sleep(2 * time.Minute)
		r.wantProblem(api.IssueRestarts, api.Critical, "LTCUSDT, strategy dca: it keeps failing to start")
		var left api.Unclaimed
		r.call("POST /halt/unclaimed", "{}", &left)
		if fmt.Sprint(left.Behind) != "[LTCUSDT/dca]" {
			r.t.Errorf("behind: %v, want the strategy", left.Behind)
		}
	})
}
