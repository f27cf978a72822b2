package trader

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestOnlyOpenPositionsHaveALotAndUseTheBudget(t *testing.T) {
	first := &position{Position: strategy.Position{Lot: 1, Number: 7, Held: decimal.New(1, 0), Cost: decimal.New(10, 0)}}
	second := &position{Position: strategy.Position{Lot: 2, Number: 6, Held: decimal.New(1, 0), Cost: decimal.New(20, 0)}}
	var s positionSet
	s.insert(second)
	s.insert(first)
	wantBoth := func() {
		t.Helper()
		if len(s.views) != 2 || s.views[0] != &first.Position || s.ofLot(1) != first || len(s.ended) > 0 || s.usedBudget(false).IntPart() != 30 {
			t.Errorf("positions %+v use %s, want both by lot, and 30", s.views, s.usedBudget(false))
		}
	}
	wantBoth()
	first.End, first.changed = 1, true
	s.move(first)
	if len(s.views) != 1 || s.ofLot(1) != nil || s.withNumber(7) != first || s.usedBudget(false).IntPart() != 20 {
		t.Errorf("positions %+v use %s, want the second, and 20", s.views, s.usedBudget(false))
	}
	first.End = 0
	s.move(first)
	wantBoth()
}

func TestProfitOfAPartialSaleFreesBudgetOnlyIfItIsReinvested(t *testing.T) {
	n := decimal.NewFromInt
	for price, reinvested := range map[int64]int64{190: 50, 60: 700} {
		p := new(position)
		p.Apply(&exchange.Fill{Side: exchange.Buy, Quantity: n(10), Price: n(100)}, &exchange.Symbol{})
		p.Apply(&exchange.Fill{Side: exchange.Sell, Quantity: n(5), Price: n(price)}, &exchange.Symbol{})
		var s positionSet
		s.insert(p)
		if without, with := s.usedBudget(false), s.usedBudget(true); !without.Equal(n(500)) || !with.Equal(n(reinvested)) {
			t.Errorf("sold at %d: %s in use, and %s with reinvestment; want 500 and %d", price, without, with, reinvested)
		}
	}
}

// A new owner finds such an order in the log.
func TestOrderOfUnknownOutcomeUsesTheBudget(t *testing.T) {
	buy := exchange.Order{Side: exchange.Buy, Type: exchange.Limit, Price: decimal.New(3, 0), OriginalQuantity: decimal.New(200, 0)}
	var s positionSet
	s.insert(&position{Position: strategy.Position{Orders: []strategy.Order{{Order: buy, State: strategy.Unknown}}}})
	if used := s.usedBudget(false); used.IntPart() != 600 {
		t.Errorf("%s is in use, want 600", used)
	}
}

func TestEndedPositionIsKeptUntilItsOrdersAreSettled(t *testing.T) {
	late := strategy.Order{Order: exchange.Order{ClientID: "a"}, State: strategy.Missing}
	p := &position{changed: true, Position: strategy.Position{End: 1, Orders: []strategy.Order{late}}}
	var s positionSet
	s.insert(p)
	if changed := s.takeChanged(); len(changed) != 1 || len(s.takeChanged()) > 0 {
		t.Errorf("changed %+v, want the position, once", changed)
	}
	found, o := s.find("a")
	if found != p {
		t.Fatal("the position is forgotten while its order can appear")
	}
	o.State, p.changed = strategy.Closed, true
	if changed := s.takeChanged(); len(changed) != 1 || len(s.ended) > 0 {
		t.Errorf("changed %+v and %d ended, want the position for the last time", changed, len(s.ended))
	}
}

func TestOnlyForgottenPositionsAreReused(t *testing.T) {
	for name, tt := range map[string]struct {
		state  strategy.OrderState
		reused bool
	}{
		"settled":          {state: strategy.Closed, reused: true},
		"order can appear": {state: strategy.Missing},
	} {
		var s positionSet
		ended := s.blank()
		ended.End, ended.Held = 1, decimal.New(1, 0)
		ended.Orders = append(ended.Orders, strategy.Order{State: tt.state})
		s.insert(ended)
		s.takeChanged()
		next := s.blank()
		if (next == ended) != tt.reused || next.End != 0 || !next.Held.IsZero() || len(next.Orders) > 0 || s.blank() == next {
			t.Errorf("%s: got %+v, reused: %v, want a blank position, reused: %v", name, next.Position, next == ended, tt.reused)
		}
	}
}
