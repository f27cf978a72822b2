package dca

import (
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// DealProgress is the progress of an open deal, and how the strategy's settings differ from its plan.
type DealProgress struct {
	Filled       int `json:"filled"`        // the number of safety orders that have filled
	SafetyOrders int `json:"safety_orders"` // the number of all of them, without added orders
	// What added orders have bought for, in the quote asset; margin for a perpetual. Missing if that is 0.
	Added decimal.Decimal `json:"added,omitzero"`
	// The added orders that have neither filled nor been withdrawn, each with the amount that it has left.
	Waiting []strategy.DealOrder `json:"waiting,omitempty"`
	// Whether it may still buy, unless trading is halted. That ends with a stop, a partial sale, an exit, or the start of its trail.
	Buys bool `json:"buys"`
	// What the next deal would have differently: target, trail, safety orders, budget, leverage or direction. The share of a basket's
	// member changes by itself, and is not compared.
	Differs []string `json:"differs,omitempty"`
}

// ProgressOf returns the progress of a position in a book, or nil unless the position is open and follows a deal.
func ProgressOf(s *strategy.Settings, p *strategy.Position) *DealProgress {
	if p.Deal == nil || p.End != 0 || Find(s.Strategy) == nil {
		return nil
	}
	isClosing := p.Exit != "" || p.HasDueSale()
	mayBuy := s.MayBuy(strategy.Conditions{}, p) && p.Short == directionOf(s).Short
	g := &DealProgress{Buys: mayBuy && !isClosing && adds(p, p.Deal), Differs: differences(s, p)}
	for _, leg := range filledLegs(p) {
		if IsSafetyOrder(leg) && !p.Last(exchange.Buy, leg).Live() {
			g.Filled++
		}
	}
	g.SafetyOrders = max(len(p.Deal.SafetyOrders), g.Filled) // a user can drop one that has filled
	for i, o := range p.Deal.Added {
		leg := strategy.FirstAddedLeg + i
		_, spent := executedIn(p, leg)
		isDone := p.Last(exchange.Buy, leg).Done()
		if p.Perpetual() {
			spent, isDone = exchange.Margin(spent, p.Leverage), hasAdded(p, leg)
		}
		g.Added = g.Added.Add(spent)
		if o.Price.IsPositive() && !isDone {
			g.Waiting = append(g.Waiting, strategy.DealOrder{Price: o.Price, Spend: o.Spend.Sub(spent)})
		}
	}
	return g
}

// IsSafetyOrder reports whether a leg is neither the first purchase nor added funds.
func IsSafetyOrder(leg int) bool { return leg > 0 && leg < strategy.FirstAddedLeg }

// differences returns DealProgress.Differs.
func differences(s *strategy.Settings, p *strategy.Position) (names []string) {
	next, err := withoutStart(strategy.Market{Symbol: exchange.Symbol{Name: p.Symbol}}, s)
	if err != nil { // such settings start no deal, and the book reports that
		return nil
	}
	if p.Short != next.direction.Short {
		return []string{"direction"}
	}
	next.SetBudget(p.Deal.Budget) // so that another budget does not count as other safety orders
	if p.Own != nil {
		next.deal = next.dealBeside(p.Own.Cost())
	}
	isSame := func(a, b strategy.DealOrder) bool { return a.Price.Equal(b.Price) && a.Spend.Equal(b.Spend) }
	setBudget := p.Deal.SetBudget
	if setBudget.IsZero() {
		setBudget = p.Deal.Budget
	}
	note := func(name string, differs bool) {
		if differs {
			names = append(names, name)
		}
	}
	note("target", !next.deal.ProfitTarget.Equal(p.Deal.ProfitTarget))
	note("trail", !next.deal.Trail.Equal(p.Deal.Trail))
	note("safety orders", !slices.EqualFunc(next.deal.SafetyOrders, p.Deal.SafetyOrders, isSame))
	note("budget", !s.Basket && !s.Budget.Equal(setBudget))
	note("leverage", p.Perpetual() && p.Leverage != s.EntryLeverage())
	return names
}

// Describe returns a text such as "target 1 %, 2 of 5 safety orders filled, 200.00 added; the settings now differ: budget".
func (g *DealProgress) Describe(d *strategy.Deal) string {
	parts := []string{"target " + human.Percent(d.ProfitTarget)}
	if d.Trail.IsPositive() {
		parts = append(parts, "trail "+human.Percent(d.Trail))
	}
	if g.SafetyOrders > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s filled", g.Filled, human.Count(g.SafetyOrders, "safety order")))
	} else {
		parts = append(parts, "no safety orders")
	}
	if g.Added.IsPositive() {
		parts = append(parts, human.Money(g.Added)+" added")
	}
	var waiting decimal.Decimal
	for _, o := range g.Waiting {
		waiting = waiting.Add(o.Spend)
	}
	switch {
	case !g.Buys:
		parts = append(parts, "buys no more")
	case len(g.Waiting) == 1:
		parts = append(parts, fmt.Sprintf("%s to add at %s", human.Money(waiting), g.Waiting[0].Price))
	case len(g.Waiting) > 1:
		parts = append(parts, fmt.Sprintf("%s to add in %d orders", human.Money(waiting), len(g.Waiting)))
	}
	text := strings.Join(parts, ", ")
	if len(g.Differs) > 0 {
		text += "; the settings now differ: " + strings.Join(g.Differs, ", ")
	}
	return text
}
