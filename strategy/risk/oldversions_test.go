package risk_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// refusingLedgers returns a ledger for each message. All refuse an order for 2 at 9.
func refusingLedgers(v strategy.ClusterVersion) (all []*ledger) {
	add := func(limits strategy.AssetLimits) *ledger {
		l := newLedger(limits)
		l.rules.Version = v
		l.assets["USDT"] = new(risk.Asset)
		all = append(all, l)
		return l
	}
	var none strategy.AssetLimits
	add(none).rules.Money = strategy.RealMoney
	add(none).rules.Halt = strategy.HaltBuying
	add(none).rules.Tasks = true
	l := add(none)
	l.rules.Tasks, l.rules.Floor = true, new(d("0"))
	add(none).rules.Basket = &risk.Basket{Hold: 2, Open: 3, Budget: d("40"), Used: d("7")}
	add(none).rules.Basket = &risk.Basket{Hold: 2, Open: 1, Budget: d("20"), Used: d("7")}
	add(none).rules.Limits.PriceAge = strategy.Minute / 2
	add(none).rules.Limits.Distance = d("0.025")
	l = add(none)
	l.rules.Limits.Positions, l.assets["USDT"].Positions = 2, 3
	l = add(none)
	l.rules.Limits.OrdersPerMinute = 1
	_ = l.buy("1", "10")
	_ = add(strategy.AssetLimits{Budget: d("20.50")}).buy("1", "10")
	_ = add(strategy.AssetLimits{SymbolBudget: d("21")}).buy("1", "10")
	add(strategy.AssetLimits{Reserve: d("5")})
	add(strategy.AssetLimits{Reserve: d("5")}).assets["USDT"].Outside = []decimal.Decimal{d("20")}
	l = add(none)
	l.rules.Wallet = map[string]decimal.Decimal{"USDT": d("17")}
	clear(l.assets)
	add(none).assets["USDT"] = &risk.Asset{Held: d("4"), Outside: []decimal.Decimal{d("15")}}
	for _, limits := range []strategy.AssetLimits{{DailyLoss: d("5")}, {Drawdown: d("5")}} {
		for _, losses := range [][]string{{"6"}, {"6", "3"}} { // V02 allows the order after a recovery
			l = add(limits)
			for _, loss := range losses {
				_ = l.buy("1", "10")
				l.assets["USDT"].Midnight, l.assets["USDT"].High = d(loss), d(loss)
			}
		}
	}
	return all
}

// The file was recorded with the rules of release 0.5. Its texts are replicated state and must never change.
func TestOldClustersStoreTheTextsOfTheirRelease(t *testing.T) {
	var got []byte
	for _, v := range []strategy.ClusterVersion{strategy.V02, strategy.V03, strategy.V05} {
		for _, l := range refusingLedgers(v) {
			if r := l.buy("2", "9"); r != nil {
				got = fmt.Appendf(got, "%d %s\n", v, mustMarshal(t, r.Stored()))
			}
		}
	}
	if want, err := os.ReadFile("testdata/refusals.txt"); err != nil || string(got) != string(want) {
		t.Errorf("got\n%s\nwant\n%s%v", got, want, err)
	}
}

func mustMarshal(t *testing.T, v any) []byte {
	t.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestStoredValuesGiveTheAnswersOfRelease05(t *testing.T) {
	old := refusingLedgers(strategy.V05)
	reworded := strings.NewReplacer(", which resets the limits of losses", "", " places and ", " slots and ")
	for i, l := range refusingLedgers(strategy.V06) {
		stored, read := mustMarshal(t, l.buy("2", "9").Stored()), new(strategy.Refusal)
		if err := cmp.Or(json.Unmarshal(stored, read), read.Validate()); err != nil || stored[0] != '{' {
			t.Fatalf("stored %s, %v; want an object", stored, err)
		}
		if got, want := mustMarshal(t, read), reworded.Replace(string(mustMarshal(t, old[i].buy("2", "9")))); string(got) != want {
			t.Errorf("%s is shown as %s, want %s", stored, got, want)
		}
	}
}

func TestOnlyRealPerpetualsNeedLimitsAndOnlyFromV12(t *testing.T) {
	var none strategy.AssetLimits
	both := strategy.AssetLimits{Budget: d("100"), Drawdown: d("10")}
	for _, c := range []struct {
		version  strategy.ClusterVersion
		money    strategy.Money
		limits   strategy.AssetLimits
		leverage int
		want     string
	}{
		{strategy.V11, strategy.RealMoney, none, 10, ""},
		{strategy.V12, strategy.TestMoney, none, 10, ""},
		{strategy.V12, strategy.RealMoney, none, 0, ""},
		{strategy.V12, strategy.RealMoney, none, 1, risk.MissingLimit},
		{strategy.V12, strategy.RealMoney, both, 3, ""},
		{strategy.V12, strategy.RealMoney, both, 4, risk.Leverage},
	} {
		l := newLedger(c.limits)
		l.rules.Money, l.rules.RealMoneyAllowed = c.money, true
		l.rules.Version, l.terms.Leverage = c.version, c.leverage
		if got := l.buy("1", "10"); risk.Kind(got) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
