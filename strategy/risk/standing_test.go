package risk_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// lot is a position with a buy order.
type lot struct {
	symbol       string
	held, buying int64 // in USDT, at the price 1
	market       bool
}

// account has lots, oldest first. The id of an order is the index of its lot.
type account struct {
	rules  risk.Rules
	asset  risk.Asset // but for the sums
	basket *risk.Basket
	lots   []lot
}

func (a *account) limit(l strategy.AssetLimits) {
	a.rules.Limits.Assets = map[string]strategy.AssetLimits{"USDT": l}
}

// ledger returns the sums of the lots, and their positions, youngest first.
func (a *account) ledger() (*risk.Ledger, []*strategy.Position) {
	asset := a.asset
	l := &risk.Ledger{Assets: map[string]*risk.Asset{"USDT": &asset}, Symbols: make(map[string]*risk.Symbol), Books: make(map[risk.BookKey]*risk.Book)}
	var open []*strategy.Position
	for i, lot := range slices.Backward(a.lots) {
		if lot.held == 0 && lot.buying == 0 {
			continue
		}
		held, buying, key := decimal.NewFromInt(lot.held), decimal.NewFromInt(lot.buying), risk.BookKey{Symbol: lot.symbol, Name: "grid"}
		p := &strategy.Position{Symbol: lot.symbol, Book: "grid", Held: held}
		if lot.buying > 0 {
			o := exchange.Order{Symbol: lot.symbol, ClientID: fmt.Sprint(i), Side: exchange.Buy, Type: exchange.Limit, Price: d("1"), OriginalQuantity: buying}
			if lot.market {
				o.Type = exchange.Market
			}
			p.Orders = []strategy.Order{{Order: o, State: strategy.Open, SendBy: exchange.Micros(i)}}
		}
		open = append(open, p)
		if l.Books[key] == nil {
			l.Books[key], l.Symbols[lot.symbol] = &risk.Book{Totals: strategy.Totals{Asset: "USDT"}}, new(risk.Symbol)
		}
		t := &l.Books[key].Totals
		before := *t
		t.Cash, t.Held, t.Invested, t.Buying = t.Cash.Sub(held), t.Held.Add(held), t.Invested.Add(held), t.Buying.Add(buying)
		t.Used, t.Positions = t.Invested.Add(t.Buying), t.Positions+1
		asset.ReplaceTotals(l.Symbols[lot.symbol], &before, t)
	}
	if a.basket != nil {
		usage := *a.basket
		for _, b := range l.Books {
			usage.Add(&b.Totals)
			b.Basket = &usage
		}
	}
	return l, open
}

// revoked returns the reasons by order, as the cluster finds them. It fails if a shortcut has missed one.
func (a *account) revoked(fatal func(...any)) map[string]*strategy.Refusal {
	l, open := a.ledger()
	skipped := a.basket == nil && !a.rules.Restricts(l.Assets) || a.rules.AllowsAll(l)
	all := make(map[string]*strategy.Refusal)
	for _, reasons := range a.rules.Revoked(l, open) {
		maps.Copy(all, reasons)
	}
	if skipped && len(all) > 0 {
		fatal("the sums allow all orders, but these are refused: ", all)
	}
	return all
}

func TestStandingRulesRevokeTheYoungestOrders(t *testing.T) {
	for name, tt := range map[string]struct {
		change     func(*account)
		want, kind string
	}{
		"no limits":     {func(*account) {}, "", ""},
		"budget":        {func(a *account) { a.limit(strategy.AssetLimits{Budget: d("300")}) }, "2 3", risk.Budget},
		"slack":         {func(a *account) { a.limit(strategy.AssetLimits{Budget: d("495.05"), SymbolBudget: d("298")}) }, "", ""},
		"beyond slack":  {func(a *account) { a.limit(strategy.AssetLimits{Budget: d("495")}) }, "3", risk.Budget},
		"symbol budget": {func(a *account) { a.limit(strategy.AssetLimits{SymbolBudget: d("200")}) }, "3", risk.SymbolBudget},
		"smaller order fits": {func(a *account) {
			a.limit(strategy.AssetLimits{Budget: d("350")})
			a.lots[3].buying = 50
		}, "2", risk.Budget},
		"market order stays": {func(a *account) {
			a.limit(strategy.AssetLimits{Budget: d("300")})
			a.lots[3].market = true
		}, "1 2", risk.Budget},
		"positions":              {func(a *account) { a.rules.Limits.Positions = 2 }, "1 2", risk.Positions},
		"all positions fit":      {func(a *account) { a.rules.Limits.Positions = 4 }, "", ""},
		"halt":                   {func(a *account) { a.rules.Halt = strategy.HaltBuying }, "0 1 2 3", risk.Halted},
		"real money":             {func(a *account) { a.rules.Money = strategy.RealMoney }, "0 1 2 3", risk.RealMoney},
		"loss":                   {func(a *account) { a.limit(strategy.AssetLimits{DailyLoss: d("1")}); a.asset.Lost = risk.DailyLoss }, "0 1 2 3", risk.DailyLoss},
		"places of a basket":     {func(a *account) { a.basket = &risk.Basket{Hold: 1, Budget: d("900")} }, "0 2", risk.BasketFull},
		"basket that is used up": {func(a *account) { a.basket = &risk.Basket{Hold: 2, Budget: d("600")} }, "", ""},
		"budget of a basket": {func(a *account) {
			a.basket, a.lots[0].held = &risk.Basket{Hold: 2, Budget: d("500")}, 100
		}, "3", risk.BasketBudget},
		"coins of other books":      {func(a *account) { a.asset.Held, a.asset.Outside = d("1"), []decimal.Decimal{d("499")} }, "3", risk.HeldCoins},
		"one reading is too low":    {func(a *account) { a.asset.Held, a.asset.Outside = d("1"), []decimal.Decimal{d("500"), d("400")} }, "", ""},
		"no book holds these coins": {func(a *account) { a.limit(strategy.AssetLimits{}); a.asset.Outside = []decimal.Decimal{d("0")} }, "", ""},
		"rules of entry": {func(a *account) {
			a.rules.Limits = strategy.Limits{OrdersPerMinute: 1, Distance: d("0.01"), PriceAge: 1}
			a.limit(strategy.AssetLimits{Reserve: d("1000")})
			a.rules.Wallet, a.asset.Outside, a.asset.Orders = map[string]decimal.Decimal{}, []decimal.Decimal{d("0")}, 5
		}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := &account{lots: []lot{{symbol: "A", buying: 100}, {symbol: "B", buying: 100}, {symbol: "A", buying: 100}, {symbol: "B", held: 100, buying: 100}}}
			tt.change(a)
			got := a.revoked(t.Fatal)
			if ids := strings.Join(slices.Sorted(maps.Keys(got)), " "); ids != tt.want {
				t.Errorf("revoked %v, want %q", got, tt.want)
			}
			for id, reason := range got {
				if risk.Kind(reason) != tt.kind {
					t.Errorf("order %s: %q, want a reason about %s", id, reason, tt.kind)
				}
			}
		})
	}
}

// Otherwise orders would be cancelled and placed without end.
func TestWhatIsRevokedIsRefusedAndTheRestStays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		amount := func(name string, most int64) decimal.Decimal {
			return decimal.NewFromInt(max(0, rapid.Int64Range(-most, most).Draw(t, name)))
		}
		a := &account{lots: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) lot {
			return lot{symbol: rapid.SampledFrom([]string{"A", "B", "C"}).Draw(t, "symbol"),
				held: rapid.SampledFrom([]int64{0, 0, 30}).Draw(t, "held"), buying: rapid.Int64Range(0, 100).Draw(t, "buying")}
		}), 1, 8).Draw(t, "lots")}
		a.limit(strategy.AssetLimits{Budget: amount("budget", 600), SymbolBudget: amount("symbol budget", 300)})
		a.rules.Limits.Positions = int(amount("positions", 8).IntPart())
		a.asset.Held, a.asset.Outside = amount("held", 1), []decimal.Decimal{amount("outside", 900)}
		if hold := amount("hold", 3); hold.Sign() > 0 {
			a.basket = &risk.Basket{Hold: int(hold.IntPart()), Budget: amount("basket", 600).Add(d("50"))}
		}
		revoked, placed := a.revoked(t.Fatal), slices.Clone(a.lots)
		for i := range a.lots {
			if revoked[fmt.Sprint(i)] != nil {
				a.lots[i].buying = 0
			}
		}
		if again := a.revoked(t.Fatal); len(again) > 0 {
			t.Fatalf("after %v, also revoked: %v", revoked, again)
		}
		for i, lot := range placed {
			if revoked[fmt.Sprint(i)] != nil && a.place(lot) == nil {
				t.Fatalf("order %d was revoked (%s), and is allowed as a new one", i, revoked[fmt.Sprint(i)])
			}
		}
	})
}

// place returns the log's reason for refusing the order of a lot.
func (a *account) place(lot lot) *strategy.Refusal {
	l, _ := a.ledger()
	rules, key := a.rules, risk.BookKey{Symbol: lot.symbol, Name: "grid"}
	before, symbol := strategy.BookState{NextNumber: 1, Totals: strategy.Totals{Asset: "USDT"}}, new(risk.Symbol)
	if b := l.Books[key]; b != nil {
		before.Totals, symbol = b.Totals, l.Symbols[lot.symbol]
	}
	if a.basket != nil {
		others := *a.basket
		for other, b := range l.Books {
			if other != key {
				others.Add(&b.Totals)
			}
		}
		rules.Basket = &others
	}
	value := decimal.NewFromInt(lot.buying)
	p := &strategy.Position{Orders: []strategy.Order{{State: strategy.Pending, Order: exchange.Order{ClientID: "x", Side: exchange.Buy, Price: d("1"), OriginalQuantity: value}}}}
	step := strategy.Step{BookState: before, Orders: []string{"x"}, Positions: []*strategy.Position{p}}
	step.Totals.Buying, step.Totals.Used = step.Totals.Buying.Add(value), step.Totals.Used.Add(value)
	if lot.held == 0 {
		p.Number, step.Totals.Positions = 1, step.Totals.Positions+1
	}
	return rules.Apply(&step, &before, &step.Totals, symbol, l.Assets)["x"]
}
