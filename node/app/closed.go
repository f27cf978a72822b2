package app

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// closedPositions returns the latest positions that have bought something and ended.
func (ps *Positions) closedPositions(ctx context.Context, q api.PositionsQuery) ([]*api.Position, error) {
	stored, err := ps.db.LatestFinished(ctx, q.Symbol, q.Book, q.Limit)
	if err != nil {
		return nil, err
	}
	rules, err := ps.rulesOf(ctx, stored)
	if err != nil {
		return nil, err
	}
	positions := make([]*api.Position, len(stored))
	for i, p := range stored {
		positions[i] = &api.Position{Position: *p, BaseAsset: rules[p.Symbol].BaseAsset}
	}
	return positions, nil
}

// Fills returns what the orders of positions have bought and sold, newest first. Unlike Market.Fills, it needs no other
// node.
func (ps *Positions) Fills(ctx context.Context, q api.PositionFillsQuery) ([]api.PositionFill, error) {
	if err := checkSymbol(ctx, ps.symbols, q.Symbol); err != nil {
		return nil, err
	}
	// The open ones are read first, so that one which ends meanwhile is not missed.
	open, err := ps.db.Positions(ctx, q.Symbol, true)
	if err != nil {
		return nil, err
	}
	closed, err := ps.db.LatestFinished(ctx, q.Symbol, q.Book, q.Limit)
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
	slices.SortFunc(fills, func(a, b api.PositionFill) int {
		return cmp.Or(cmp.Compare(b.TimeUS, a.TimeUS), cmp.Compare(b.ClientID, a.ClientID))
	})
	return fills[:min(q.Limit, len(fills))], nil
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
			Symbol: p.Symbol, Book: p.Book, Position: p.Number, ClientID: o.ClientID, Side: o.Side, TimeUS: o.UpdateTime,
			Price: value.DivRound(quantity, exchange.UnitPlaces), Quantity: quantity, BaseAsset: rules.BaseAsset, QuoteAsset: rules.QuoteAsset,
		}
		if o.Side == exchange.Sell {
			f.Profit = new(p.Realized(o))
		}
		if o.Leg > strategy.MaxLeg {
			f.Exit = p.Exit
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
