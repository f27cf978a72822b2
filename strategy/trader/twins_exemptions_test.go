package trader_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

// problemExplains has the differences that a problem of each purpose accounts for.
var problemExplains = map[trader.Purpose]difference{
	trader.Deciding:   otherSelling, // the stories' scripts are warned only of sales without effect
	trader.Buying:     otherBuying,
	trader.Selling:    otherSelling | otherProtection, // the stop is cancelled for the sale, or is a part of its OCO
	trader.Protecting: otherProtection,
}

// explainedBy returns the differences that problems account for. An invalid purchase accounts for none, since no run can place it.
func explainedBy(problems trader.Blockers) (kinds difference) {
	for _, problem := range problems {
		if problem.Purpose != trader.Buying || errors.Is(problem.Err, exchange.ErrOrderRejected) {
			kinds |= problemExplains[problem.Purpose]
		}
	}
	return kinds
}

// exemption is a reason why two runs may differ in some ways.
type exemption struct {
	reason  string
	allows  difference
	applies bool
}

// exemptions returns all exemptions, and whether they apply after minute n.
func exemptions(original, other *storyRun, n int) []exemption {
	want, got, before := original.outcomes[n], other.outcomes[n], original.outcomes[max(n-1, 0)]
	s, how := other.story, other.detour
	step := s.minutes[n].step.kind
	smallTrades := how.name == "fills in parts" || step == touchStep
	entersAtPrice := s.book == "naive" || s.book == "dca"
	filling, hasBought := want.filling || got.filling || before.filling, want.purchases > before.purchases
	differsByTouch := !exceeds(math.Abs(want.held-got.held), touchQuantity)
	soldOut := want.held < smallQuantity && want.fills > before.fills
	return []exemption{
		{"the user sees an error or a problem", want.explained | got.explained, true},
		{"a script was warned that its sale leaves coins", otherSelling,
			how.spelling == quantityForAll && other.had(n, saleProblem)},
		{"a purchase is partly filled", otherBuying,
			filling || smallTrades && hasBought},
		{"a small trade that fills a purchase triggers its stop only if the book hears of the fill first", otherSales,
			step == touchStep && hasBought && differsByTouch},
		{"an outdated stop sells only what small trades take, and the position keeps the rest", otherSales,
			how.name == "fills in parts" && hasBought && want.stopped > before.stopped},
		{"a new entry starts from the present price", otherBuying,
			entersAtPrice && (how.cancelsBuys || original.settings.BuyTimeout > 0)},
		{"all stop orders are in use", otherProtection,
			max(want.stops(), got.stops(), before.stops()) >= other.symbol.Filters.MaxNumAlgoOrders},
		{"the user cancels a sale that the script no longer repeats", otherSellOrders,
			how.spelling == saleSaidOnce && step == cancelStep},
		{"the story itself has a refused purchase, which delays others and is retried", otherBuying,
			original.had(n, refusedPurchase)},
		{"a deadline passes just before the comparison in one run", otherBuying | otherSelling,
			(want.justChanged || got.justChanged) && s.hasDeadline()},
		{"a script's market purchase depends on whether its market sale is faster", otherPurchases,
			s.buysAndSellsAtOnce(n)},
		{"a new stop or target counts only when the buy order is placed again", otherSelling | otherProtection,
			how.cancelsBuys && s.changesOwnExits(n)},
		{"a setting sells before the next one is given", otherSales | otherBuying, // the next one can be the pause
			how.inSteps && original.filledIn(n, changesSeveral)},
		{"a limit sale at the present price cannot form an OCO", otherProtection,
			want.atLimit},
		{"a small trade fills one of several orders at the same price", otherBuyOrders | otherSellOrders | otherStops,
			original.filledIn(n, touchesSharedPrice)},
		{"a grid follows the small trade that has sold its last coins only if it hears of the fill before the next trade", otherBuyOrders,
			s.book == "grid" && step == touchStep && soldOut},
		{"the rest of a limit sale is below the minimum order, so it cannot be placed again", otherBuying,
			want.sellsDust() || got.sellsDust()},
		{"naive adds a chunk only if it sees the trade that triggers its stop before the stop's fill", otherBuyOrders,
			s.book == "naive" && want.stopped > 0},
	}
}

func (o outcome) sellsDust() bool { return o.selling && o.held < smallQuantity/2 }

func touchesSharedPrice(s step, o outcome) bool { return s.kind == touchStep && o.sharedPrice }
func changesSeveral(s step, _ outcome) bool     { return len(s.settings) > 1 }

// filledIn reports whether an order has filled in a minute of some kind, up to the last one.
func (r *storyRun) filledIn(last int, kind func(step, outcome) bool) bool {
	for n := 1; n <= last; n++ {
		if kind(r.story.minutes[n].step, r.outcomes[n]) && r.outcomes[n].fills > r.outcomes[n-1].fills {
			return true
		}
	}
	return false
}

func saleProblem(o outcome) bool     { return o.explained.has(otherSales) }
func refusedPurchase(o outcome) bool { return o.refusedPurchase }

// had reports whether a minute up to the last one has had an outcome of some kind.
func (r *storyRun) had(last int, kind func(outcome) bool) bool {
	return slices.ContainsFunc(r.outcomes[:last+1], kind)
}

func TestBudgetMessageExcusesOnlyPurchases(t *testing.T) {
	s := story{book: scriptBook, minutes: []minute{
		startWith(settingValues{"stop_loss": "0.1"}), returns(scriptCall{buy: true, amount: 900}),
		returns(scriptCall{buy: true, leg: 1, amount: 400, price: 95}),
	}}
	change := func(settings settingValues) func(runMinute) {
		return func(m runMinute) { m.at(22, func() { m.change(settings) }) }
	}
	closePosition := func(m runMinute) { m.at(56, func() { m.takeStep(step{kind: closeStep}) }) }
	loseStop := func(m runMinute) {
		m.at(57.999, func() { // too late for the book to notice
			_, err := m.client.CancelOrder(context.Background(), exchange.OrderRef{Symbol: m.symbol.Name, ClientID: m.openOrders()[0].ClientID})
			m.must(err)
		})
	}
	original := tell(t, s, twin{})
	if got := original.outcomes[2]; !strings.Contains(got.told, "budget") {
		t.Fatalf("%s, want a message about the budget", got)
	}
	for _, test := range []struct {
		take   func(runMinute)
		what   string
		exempt bool
	}{
		{change(settingValues{"budget": "1500"}), "the user sees an error or a problem", true},
		{change(settingValues{"stop_loss": "0"}), "other stops, a missing stop", false},
		{change(settingValues{"stop_loss": "0.2"}), "other stops", false},
		{change(settingValues{"take_profit": "0.2"}), "other sell orders", false},
		{closePosition, "other sales", false},
		{loseStop, "a shown stop does not rest", false},
	} {
		got := judge(original, tell(t, s, twin{minutes: 1 << 2, detour: detour{take: test.take}}))
		if want := (verdict{minute: 2, what: test.what, exempt: test.exempt}); got != want {
			t.Errorf("verdict %+v, want %+v", got, want)
		}
	}
}
