package app

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/problems"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// looserStops is the one rule for stops: it returns a warning for each held position whose stop a change weakens, other than by
// naming that exit, and adds lostExits. Call it before the change is committed. before are the symbol's books that
// the change concerns.
//
// Only settings can weaken a stop: prices, purchases and scripts' decisions move one only as its setting says.
func (st *Settings) looserStops(ctx context.Context, symbol string, change json.RawMessage, before ...strategy.Settings) (warnings []string) {
	open, err := st.db.Replicated.OpenPositions(ctx, symbol)
	if err != nil {
		return []string{fmt.Sprintf("%s: its stops could not be checked: look at 'hedgehog positions %[1]s'.", symbol)}
	}
	rules, _ := st.symbols.LastRules(ctx, symbol) // without them, prices are not rounded
	for _, book := range before {
		asked, errAsked := book.Merge(withField(change, "script_exits", nil))
		after, errAfter := book.Merge(change)
		if errAsked != nil || errAfter != nil {
			continue // the commit fails, too
		}
		for _, p := range open {
			if p.Book != book.Book {
				continue
			}
			if how := p.LooserStop(&asked.Exits, &after.Exits, &rules); how != "" {
				warnings = append(warnings, fmt.Sprintf("%s: position %s %s, because its script declares other exits now. To keep an exit, set its flag, as in %s.",
					symbol, api.PositionSubject(p.Book, p.Number), how, problems.StopCommand(symbol, book.Book, book.Basket)))
			}
		}
		if after.Strategy != book.Strategy || !reflect.DeepEqual(after.Params, book.Params) {
			warnings = append(warnings, st.lostExits(ctx, &rules, &after, open)...)
		}
	}
	return warnings
}

// lostExits returns a warning for each open position of a book that the exits of its new script do not fit.
func (st *Settings) lostExits(ctx context.Context, rules *exchange.Symbol, book *strategy.Settings, open []*strategy.Position) (warnings []string) {
	open = slices.DeleteFunc(slices.Clone(open), func(p *strategy.Position) bool { return p.Book != book.Book })
	if len(open) == 0 {
		return nil
	}
	definition, closeStrategy, err := findStrategy(ctx, st.workers, st.db.Replicated, book.Strategy)
	if err != nil {
		return nil // the check of the change reports it
	}
	defer closeStrategy()
	instance, err := definition.Instance(*book, strategy.Market{Symbol: *rules, Leverage: book.Leverage})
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

// looserBookStops is looserStops for a change of symbols. It returns the warnings by symbol.
func (st *Settings) looserBookStops(ctx context.Context, c *replicated.SettingsChange) map[string][]string {
	if len(c.Trading) == 0 {
		return nil
	}
	warnings := make(map[string][]string)
	for _, symbol := range c.Symbols {
		s, err := st.db.Replicated.Settings(ctx, symbol)
		books := slices.DeleteFunc(s.Books, func(b strategy.Settings) bool { return c.Book != "" && b.Book != c.Book || c.Skips(b) })
		if err != nil {
			warnings[symbol] = notChecked("whether the change weakens a stop of "+symbol, err)
		} else if len(books) > 0 {
			warnings[symbol] = st.looserStops(ctx, symbol, c.Trading, books...)
		}
	}
	return warnings
}

// looserBasketStops is looserStops for a change of a basket.
func (st *Settings) looserBasketStops(ctx context.Context, b *replicated.BasketState, change json.RawMessage) (warnings []string) {
	for _, symbol := range slices.Sorted(maps.Keys(b.Books)) {
		if len(change) > 0 && b.Totals[symbol].Positions > 0 {
			warnings = append(warnings, st.looserStops(ctx, symbol, change, b.Books[symbol])...)
		}
	}
	return warnings
}
