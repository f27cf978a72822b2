package replicated_test

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestStoredNamesAreBounded(t *testing.T) {
	for name, valid := range map[string]bool{"dip": true, "a\x1b[2J": false, strings.Repeat("x", strategy.MaxName+1): false} {
		for _, p := range []*strategy.Position{{EntryName: name}, {ExitName: name}, {DueSales: []strategy.DueSale{{Name: name}}}} {
			p.Symbol, p.Book = "XRPUSDT", "own"
			state := strategy.BookState{Symbol: p.Symbol, Book: p.Book, Epoch: 1, Revision: 1, NextNumber: 1, Totals: strategy.Totals{Asset: "USDT"}}
			c := replicated.Command{Step: &replicated.StepChange{Node: "n1", Step: strategy.Step{BookState: state, Positions: []*strategy.Position{p}}}}
			if _, err := c.Encode(); (err == nil) != valid {
				t.Errorf("%+v: %v", p, err)
			}
		}
	}
}

func TestStoredDecisionsAreBounded(t *testing.T) {
	for _, d := range []strategy.Decision{
		{Action: strings.Repeat("ü", strategy.MaxTermText)},
		{Terms: make([]strategy.Term, strategy.MaxTerms+1)},
		{Terms: []strategy.Term{{Depth: strategy.MaxTermDepth + 1}}},
		{Terms: []strategy.Term{{Detail: "\xff"}}},
	} {
		p := &strategy.Position{Symbol: "XRPUSDT", Book: "grid", ExitDecision: &d}
		state := strategy.BookState{Symbol: p.Symbol, Book: p.Book, Epoch: 1, Revision: 1, NextNumber: 1, Totals: strategy.Totals{Asset: "USDT"}}
		c := replicated.Command{Step: &replicated.StepChange{Node: "n1", Step: strategy.Step{BookState: state, Positions: []*strategy.Position{p}}}}
		if _, err := c.Encode(); !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("%+v: %v, want ErrInvalid", d, err)
		}
		p.ExitDecision = d.Bounded()
		if _, err := c.Encode(); err != nil {
			t.Errorf("%+v: %v", p.ExitDecision, err)
		}
	}
}
