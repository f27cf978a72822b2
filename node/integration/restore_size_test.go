package integration_test

import (
	"flag"
	"fmt"
	"math"
	"slices"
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
		for before := len(r.ordersAtExchange()); len(r.ordersAtExchange()) < before+*laterOrders; {
			for _, price := range []string{"76", "76", "96", "96"} {
				r.price(price)
			}
		}
		r.price("82")
		r.loseData()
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
