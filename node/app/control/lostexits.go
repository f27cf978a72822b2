package control

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// lostExits returns a warning for each open position of a book that the exits of its script do not fit after a change of the
// script or its parameters. Call it before the change is committed.
func (st *Settings) lostExits(ctx context.Context, symbol string, before *strategy.Settings, change json.RawMessage) (warnings []string) {
	book, err := before.Merge(change)
	if err != nil || book.Strategy == before.Strategy && reflect.DeepEqual(book.Params, before.Params) {
		return nil // with an error, the commit fails too
	}
	open, err := st.db.Replicated.OpenPositions(ctx, symbol)
	if open = slices.DeleteFunc(open, func(p *strategy.Position) bool { return p.Book != book.Book }); len(open) == 0 {
		return problems.NotChecked("whether the exits fit the positions of "+symbol, err)
	}
	definition, closeStrategy, err := st.workers.FindStrategy(ctx, st.db.Replicated, book.Strategy)
	if err != nil {
		return nil // the check of the change reports it
	}
	defer closeStrategy()
	rules, _ := st.symbols.LastRules(ctx, symbol) // without them, prices are not rounded
	instance, err := definition.Instance(book, strategy.Market{Symbol: rules, Leverage: book.Leverage})
	script, ok := instance.(interface {
		CheckExit(*strategy.Position) error
	})
	if err != nil || !ok {
		return nil
	}
	for _, p := range open {
		if err := script.CheckExit(p); err != nil {
			warnings = append(warnings, fmt.Sprintf("%s: %s may never sell position %s: %v.", p.Symbol, book.Strategy, api.PositionSubject(p.Book, p.Number), err))
		}
	}
	return warnings
}

// lostBookExits is lostExits for a change of symbols. It returns the warnings by symbol.
func (st *Settings) lostBookExits(ctx context.Context, c *replicated.SettingsChange) map[string][]string {
	if len(c.Trading) == 0 {
		return nil
	}
	warnings := make(map[string][]string)
	for _, symbol := range c.Symbols {
		s, err := st.db.Replicated.Settings(ctx, symbol)
		warnings[symbol] = problems.NotChecked("whether the exits fit the positions of "+symbol, err)
		for _, b := range s.Books {
			if (c.Book == "" || b.Book == c.Book) && !c.Skips(b) {
				warnings[symbol] = append(warnings[symbol], st.lostExits(ctx, symbol, &b, c.Trading)...)
			}
		}
	}
	return warnings
}

// lostBasketExits is lostExits for a change of a basket.
func (st *Settings) lostBasketExits(ctx context.Context, b *replicated.BasketState, change json.RawMessage) (warnings []string) {
	for _, symbol := range slices.Sorted(maps.Keys(b.Books)) {
		if len(change) > 0 && b.Totals[symbol].Positions > 0 {
			warnings = append(warnings, st.lostExits(ctx, symbol, new(b.Books[symbol]), change)...)
		}
	}
	return warnings
}
