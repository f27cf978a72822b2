package monitor

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// closedRows is the default of api.PositionsQuery.Limit for closed positions.
const closedRows = 100

// withEnded returns a page of the positions that have ended, and on the first one the open ones too, sorted by start time.
func (ps *Positions) withEnded(ctx context.Context, q api.PositionsQuery, open []*strategy.Position) ([]*strategy.Position, error) {
	if q.Page != (api.Page{}) {
		open = nil
	}
	limit := max(1, min(cmp.Or(q.Limit, api.MaxRows), api.MaxRows-len(open)))
	all, err := ps.db.EndedPositions(ctx, replicated.EndedFilter{Symbol: q.Symbol, Until: q.UntilUS, Skip: q.Skip, Limit: limit})
	all = append(all, open...)
	slices.SortStableFunc(all, func(a, b *strategy.Position) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Book, b.Book), cmp.Compare(a.Number, b.Number))
	})
	// One that has ended meanwhile is there twice, first as it is now.
	return slices.CompactFunc(all, func(a, b *strategy.Position) bool {
		return a.Symbol == b.Symbol && a.Book == b.Book && a.Number == b.Number
	}), err
}

// closedPositions returns the latest positions that have bought something and ended.
func (ps *Positions) closedPositions(ctx context.Context, q api.PositionsQuery) ([]*api.Position, error) {
	if q.Exit != "" { // no index has it
		ctx = sqlite.InLane(ctx, sqlite.Searches)
	}
	stored, err := ps.db.EndedPositions(ctx, replicated.EndedFilter{
		Symbol: q.Symbol, Book: q.Book, FinishedOnly: true, Until: q.UntilUS, Skip: q.Skip, Limit: cmp.Or(q.Limit, closedRows),
		Since: q.SinceUS, Exit: q.Exit,
	})
	if err != nil {
		return nil, err
	}
	rules, err := ps.rulesOf(ctx, stored)
	if err != nil {
		return nil, err
	}
	positions := make([]*api.Position, len(stored))
	for i, p := range stored {
		positions[i] = describePosition(p, rules[p.Symbol])
	}
	return positions, nil
}

// describePosition returns a position with the figures that need no current price.
func describePosition(p *strategy.Position, rules *exchange.Symbol) *api.Position {
	described := &api.Position{Position: *p, BaseAsset: rules.BaseAsset, FeesPaid: p.Commission()}
	described.BoughtAt, described.SoldAt = p.FillPrices()
	return described
}

// Fills returns what the orders of positions have bought and sold, newest first. Unlike Market.Fills, it needs no other
// node.
func (ps *Positions) Fills(ctx context.Context, q api.PositionFillsQuery) ([]api.PositionFill, error) {
	if err := marketdata.CheckSymbol(ctx, ps.symbols, q.Symbol); err != nil {
		return nil, err
	}
	words, err := service.ParseSearch(q.Search)
	if err != nil {
		return nil, err
	}
	// The open ones are read first, so that one which ends meanwhile is not missed.
	open, err := ps.db.OpenPositions(ctx, q.Symbol)
	if err != nil {
		return nil, err
	}
	closed, err := ps.db.EndedPositions(ctx, replicated.EndedFilter{
		Symbol: q.Symbol, Book: q.Book, FinishedOnly: true, Until: q.UntilUS, Limit: q.Skip + q.Limit,
	}, positionWords(words)...)
	if err == nil && q.UntilUS != 0 {
		var later []*strategy.Position
		later, err = ps.db.FinishedAfter(ctx, q.Symbol, q.Book, q.UntilUS)
		closed = append(closed, later...)
	}
	if err != nil {
		return nil, err
	}
	stored := slices.Concat(closed, slices.DeleteFunc(open, func(p *strategy.Position) bool { return q.Book != "" && p.Book != q.Book }))
	rules, err := ps.rulesOf(ctx, stored)
	if err != nil {
		return nil, err
	}
	fills, seen := []api.PositionFill{}, make(map[positionKey]bool)
	for _, p := range stored {
		if key := (positionKey{p.Symbol, p.Book, p.Number}); !seen[key] {
			seen[key] = true
			fills = append(fills, fillsOf(p, rules[p.Symbol])...)
		}
	}
	fills = slices.DeleteFunc(fills, func(f api.PositionFill) bool { return !findsFill(words, f) })
	slices.SortFunc(fills, func(a, b api.PositionFill) int {
		return cmp.Or(cmp.Compare(b.TimeUS, a.TimeUS), cmp.Compare(b.ClientID, a.ClientID))
	})
	return service.NewestFirst(fills, q.Page, q.Limit, func(f api.PositionFill) exchange.Micros { return f.TimeUS }), nil
}

// fillsOf returns what each order of a position has executed.
func fillsOf(p *strategy.Position, rules *exchange.Symbol) (fills []api.PositionFill) {
	for i := range p.Orders {
		o := &p.Orders[i]
		quantity, value := o.Booked()
		if quantity.IsZero() {
			continue
		}
		f := api.PositionFill{
			Symbol: p.Symbol, Book: p.Book, Position: p.Number, ClientID: o.ClientID, Side: o.Side, Terms: p.Terms, TimeUS: o.UpdateTime,
			Price: exchange.AveragePrice(value, quantity), Quantity: quantity, BaseAsset: rules.BaseAsset, QuoteAsset: rules.QuoteAsset,
		}
		if !o.Opens() {
			f.Profit = new(p.Realized(o))
		}
		if o.Role() == strategy.RolePart {
			f.Exit = strategy.ExitManual
		} else if o.Role() != strategy.RoleStrategy {
			f.Exit, f.Forced = p.Exit, p.ForcedBy(o)
		}
		fills = append(fills, f)
	}
	return fills
}

// rulesOf returns the rules of the positions' symbols.
func (ps *Positions) rulesOf(ctx context.Context, positions []*strategy.Position) (map[string]*exchange.Symbol, error) {
	all := make(map[string]*exchange.Symbol)
	for _, p := range positions {
		if all[p.Symbol] == nil {
			rules, err := ps.symbols.LastRules(ctx, p.Symbol)
			if err != nil {
				return nil, err
			}
			all[p.Symbol] = &rules
		}
	}
	return all, nil
}
