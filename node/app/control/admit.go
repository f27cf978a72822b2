package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/caution"
	"hedgehog/strategy/portfolio"
)

// cautionBook returns what the rules of package caution need to know of a book in some symbols. A basket may have none yet.
func (st *Settings) cautionBook(ctx context.Context, b *strategy.Settings, notes scriptNotes, symbols ...string) caution.Book {
	definition, err := builtin.Find(b.Strategy)
	if b.Strategy == portfolio.Name { // a script with this name has a version
		definition = &portfolio.Definition
	} else if err != nil {
		definition = &strategy.Definition{AtMarket: notes.atMarket} // to load a script would take a process
	}
	first := ""
	if len(symbols) > 0 {
		first = symbols[0]
	}
	perpetual := slices.ContainsFunc(symbols, exchange.IsPerpetual)
	return caution.Book{Definition: definition, Perpetual: perpetual, Fee: st.books.Fees.Stored(ctx, first)}
}

// admit returns an error if a result of ResolveChange introduces a setting that would not do what it says.
func (st *Settings) admit(ctx context.Context, before, after strategy.Settings, symbols ...string) error {
	book := st.cautionBook(ctx, &after, st.scriptNotes(ctx, after.Strategy), symbols...)
	if err := book.Check(before, after); err != nil {
		return fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	return nil
}

// checkPlaces returns an error if changed books of a symbol would have more orders than the exchange allows.
func (st *Settings) checkPlaces(ctx context.Context, symbol string, changed ...strategy.Settings) error {
	rules, err := st.symbols.Rules(symbol)
	if err != nil {
		return nil // a start needs the rules for other checks too, and a stop must work without them
	}
	stored, err := st.db.Replicated.Settings(ctx, symbol)
	if err != nil && !errors.Is(err, replicated.ErrUnknownSymbol) {
		return err
	}
	after, positions := slices.Clone(changed), make(map[string]int)
	for _, b := range stored.Books {
		state, _, err := st.db.Replicated.Book(ctx, symbol, b.Book)
		if err != nil {
			return err
		}
		positions[b.Book] = state.Totals.Positions
		if !slices.ContainsFunc(changed, func(c strategy.Settings) bool { return c.Book == b.Book }) {
			after = slices.Insert(after, len(after)-len(changed), b)
		}
	}
	if err := caution.CheckPlaces(stored.Books, after, positions, &rules); err != nil {
		return fmt.Errorf("%s: %w: %w", symbol, service.ErrSettings, err)
	}
	return nil
}

// resolveTakeProfit returns a change of books in which profit_target replaces a take-profit that stands for it.
// A stopped strategy cannot move the sales of its open positions, so there it stays an exit.
func (st *Settings) resolveTakeProfit(ctx context.Context, symbol string, change json.RawMessage,
	books []strategy.Settings) (json.RawMessage, error) {
	var target decimal.Decimal
	hasOthers, hasPositions := false, false
	for _, before := range books {
		after, err := before.Merge(change)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
		}
		definition, err := builtin.Find(after.Strategy)
		if err != nil || !caution.MeansTarget(definition, &before, &after) {
			hasOthers = true
			continue
		}
		holds := st.holds(ctx, symbol, before.Book)
		if holds && (after.Status == strategy.Off || after.Status == strategy.Stopping) {
			hasOthers = true
			continue
		}
		target = after.TakeProfit
		if _, err := (caution.Book{Definition: definition}).WithTarget(&before, after); err != nil {
			return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
		}
		hasPositions = hasPositions || holds || before.Status == strategy.On // it can buy before the change arrives
	}
	switch {
	case target.IsZero():
		return change, nil
	case hasOthers:
		return nil, fmt.Errorf("%w: take_profit means something else to each of its strategies: choose one with --book", service.ErrSettings)
	}
	change = withParam(change, strategy.ProfitTarget, encode(target))
	change = withField(change, "take_profit", encode(decimal.Zero))
	if !hasPositions {
		return change, nil
	}
	until := (st.exchangeTime()/exchange.Second + 1) * exchange.Second // so that the symbols of a request share a command
	return withField(change, "deal_target", encode(strategy.DealTarget{Until: until, Profit: target})), nil
}

// holds reports whether a book may have an open position. symbol is empty for a basket.
func (st *Settings) holds(ctx context.Context, symbol, book string) bool {
	open, err := st.db.Replicated.OpenPositions(ctx, symbol)
	return err != nil || slices.ContainsFunc(open, func(p *strategy.Position) bool { return p.Book == book })
}

// place returns the result of caution.Place for a book after a change.
func (st *Settings) place(ctx context.Context, q *inquiry, symbol string, after strategy.Settings,
	below decimal.Decimal) (strategy.Settings, error) {
	if below.IsZero() && !caution.AwaitsRange(&after) {
		return after, nil
	}
	market, err := q.market(symbol)
	if err != nil {
		return after, err
	}
	state, _, err := st.db.Replicated.Book(ctx, symbol, after.Book)
	if err != nil {
		return after, err
	}
	placed, err := caution.Place(after, below, market, state.Memory)
	if err != nil {
		return after, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	return placed, nil
}

// withPrices returns a change of one grid with the prices of caution.Place. below is a result of caution.CutStopPercent.
func (st *Settings) withPrices(ctx context.Context, q *inquiry, symbol string, change json.RawMessage, below decimal.Decimal,
	books []strategy.Settings) (json.RawMessage, error) {
	if len(books) > 1 && !below.IsZero() {
		return nil, fmt.Errorf("%w: a stop price in percent is for one grid: choose it with --book", service.ErrSettings)
	}
	after, err := books[0].Merge(change)
	if err != nil || len(books) > 1 { // checkBook reports an error
		return change, nil
	}
	placed, err := st.place(ctx, q, symbol, after, below)
	if err != nil {
		return nil, err
	}
	if caution.AwaitsRange(&after) {
		change = withParam(change, "lower", encode(placed.Params["lower"]))
		change = withParam(change, "upper", encode(placed.Params["upper"]))
		change = withParam(change, "width", encode(nil))
	}
	if !below.IsZero() {
		change = withField(change, "stop_price", encode(placed.StopPrice))
	}
	return change, nil
}

// withParam returns a valid change with another value of a parameter.
func withParam(change json.RawMessage, name string, value json.RawMessage) json.RawMessage {
	var given struct{ Params json.RawMessage }
	_ = json.Unmarshal(change, &given) // it is valid
	if len(given.Params) == 0 || string(given.Params) == "null" {
		given.Params = json.RawMessage("{}")
	}
	return withField(change, "params", withField(given.Params, name, value))
}

// encode returns the JSON of a value that cannot fail to have one.
func encode(value any) json.RawMessage {
	encoded, _ := json.Marshal(value)
	return encoded
}
