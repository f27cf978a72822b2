package trading

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// newStoringFees returns Fees with a database, and a function that stores commission rates in it.
func newStoringFees(t *testing.T) (f *Fees, put func(exchange.Commission)) {
	t.Helper()
	db := storagetest.New(t)
	f, index := newFees(newNode()), uint64(0)
	f.node.DB = db
	return f, func(c exchange.Commission) {
		t.Helper()
		command, err := replicated.Command{Commission: &replicated.Commission{Commission: c, ReadTime: exchange.MicrosOf(f.node.Now())}}.Encode()
		if err != nil {
			t.Fatal(err)
		}
		index++
		if _, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: index, Term: 1, Data: command}}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCommissionsAreReadOnceADay(t *testing.T) {
	f, put := newStoringFees(t)
	now := time.Now()
	f.node.Now = func() time.Time { return now }
	read := func(symbol string) {
		t.Helper()
		put(exchange.Commission{Symbol: symbol})
	}
	next := make(map[string]time.Time)
	want := func(want string) {
		t.Helper()
		if got, err := f.outdatedCommission(t.Context(), []string{"A", "B"}, next); got != want || err != nil {
			t.Errorf("outdated is %q, %v, want %q", got, err, want)
		}
	}
	want("A")
	read("A") // by this node or another
	want("B")
	next["B"] = now.Add(time.Hour) // after a failure
	want("")
	now = now.Add(time.Hour)
	want("B")
	read("B")
	want("")
	now = now.Add(23 * time.Hour)
	want("A")
	read("A")
	want("")
}

// commissions is an exchange that knows the rates of some symbols.
type commissions struct {
	exchange.Client
	bySymbol map[string]exchange.Commission
}

func (c commissions) Commission(ctx context.Context, symbol string) (exchange.Commission, error) {
	if rates, ok := c.bySymbol[symbol]; ok {
		return rates, nil
	}
	<-ctx.Done() // there is no response
	return exchange.Commission{}, context.Cause(ctx)
}

// The rates of each new symbol were read for its trader, and again to store them.
func TestRatesOfANewSymbolWereReadTwice(t *testing.T) {
	f, now := newFees(newNode()), time.Now()
	f.node.Now = func() time.Time { return now }
	for _, step := range []struct {
		after      time.Duration
		rate, want int64
	}{{0, 1, 1}, {time.Minute, 2, 1}, {commissionAge, 3, 3}} {
		now = now.Add(step.after)
		f.node.Client = commissions{bySymbol: map[string]exchange.Commission{"A": {Standard: exchange.CommissionRates{Taker: decimal.New(step.rate, -3)}}}}
		if got, err := f.readCommission(t.Context(), "A"); err != nil || !got.Highest().Equal(decimal.New(step.want, -3)) {
			t.Errorf("after %s the rate is %s, %v, want 0.00%d", step.after, got.Highest(), err, step.want)
		}
	}
}

// Strategies calculated with the general rate of the account, so that a sale could bring less than the purchase had cost.
func TestFeeIncludesSpecialRatesAndTaxes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rate := func(places int32) exchange.CommissionRates {
			return exchange.CommissionRates{Taker: decimal.New(1, places)}
		}
		rates := func(symbol string) exchange.Commission {
			return exchange.Commission{Symbol: symbol, Standard: rate(-3), Special: rate(-2), Tax: exchange.CommissionRates{Seller: decimal.New(1, -1)}}
		}
		f, put := newStoringFees(t)
		f.node.Client = commissions{bySymbol: map[string]exchange.Commission{
			"NEW": rates("NEW"), "BAD": {Standard: exchange.CommissionRates{Buyer: decimal.New(1, 0)}},
		}}
		put(rates("STORED"))
		account := &exchange.Account{MakerCommission: decimal.New(1, -3), TakerCommission: decimal.New(2, -3)}
		for symbol, want := range map[string]string{"STORED": "0.111", "NEW": "0.111", "UNKNOWN": "0.002", "BAD": "0.002"} {
			if got := f.fee(t.Context(), symbol, account); got.String() != want {
				t.Errorf("fee in %s is %s, want %s", symbol, got, want)
			}
		}
	})
}

func TestChangedFeeOfPlayMoneyIsStoredAtOnce(t *testing.T) {
	f, put := newStoringFees(t)
	rates := func(symbol string, taker int64) exchange.Commission {
		return exchange.Commission{Symbol: symbol, Standard: exchange.CommissionRates{Taker: decimal.New(taker, -4)}}
	}
	put(rates("A", 35))
	put(rates("B", 10))
	f.node.Paper, f.node.Client = true, commissions{bySymbol: map[string]exchange.Commission{"A": rates("A", 35), "B": rates("B", 35)}}
	if got, err := f.outdatedCommission(t.Context(), []string{"A", "B"}, make(map[string]time.Time)); got != "B" || err != nil {
		t.Errorf("outdated is %q, %v, want B", got, err)
	}
}
