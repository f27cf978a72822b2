package monitor

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/trader"
)

// LostCoins reads what the cluster knows of the coins and orders that a restore has left without a book.
type LostCoins struct {
	db        *replicated.DB
	member    *member.Member
	symbols   *symbols.Registry
	canSearch bool // this node can search the account for them
}

// State returns what the search after a restore has found. It is zero if the cluster was never restored or recovered.
func (l *LostCoins) State(ctx context.Context) (r problems.Restore, err error) {
	if _, r.Current = l.member.Cluster(); r.Current <= 1 {
		return problems.Restore{}, nil
	}
	r.Unclaimed, err = l.db.Unclaimed(ctx)
	r.Searching, r.Rules = l.canSearch && (r.Generation != r.Current || r.Final == 0), make(map[string]exchange.Symbol)
	for i := 0; err == nil && i < len(r.Coins); i++ {
		r.Rules[r.Coins[i].Symbol], err = l.symbols.LastRules(ctx, r.Coins[i].Symbol)
	}
	return r, err
}

// IsLost reports whether an order is known to be from before a restore, and to have no book.
func (l *LostCoins) IsLost(ctx context.Context, ref exchange.OrderRef) bool {
	id, foreign := trader.ParseOrderID(ref.ClientID)
	restored, err := l.State(ctx)
	if foreign != nil || err != nil || !restored.Covers(ref.Symbol, id) {
		return false
	}
	for p, err := range l.db.SelectPositions(ctx, ref.Symbol, "", 0) {
		if err != nil || slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == ref.ClientID }) {
			return false
		}
	}
	return true
}

// Warnings returns a warning if a strategy trades a symbol with unclaimed coins.
func (l *LostCoins) Warnings(ctx context.Context, s replicated.Settings) []string {
	restored, err := l.State(ctx)
	if err != nil {
		return problems.NotChecked("whether coins are left from before a restore", err)
	}
	coins, ok := restored.Of(s.Symbol)
	if !ok || !slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Status == strategy.On && b.Book != manual.Name }) {
		return nil
	}
	return []string{fmt.Sprintf("%s has coins or orders from before the cluster was restored (open orders: %d). No strategy takes them over, so it buys in addition: "+
		"use 'hedgehog position adopt %[1]s' or 'hedgehog position release %[1]s'", s.Symbol, coins.Open)}
}

// RestoreDifferences returns the problems of a restore as differences between the books and the account.
func RestoreDifferences(r *problems.Restore) (differences []api.Difference) {
	for _, i := range r.Issues() {
		coins, _ := r.Of(i.Symbol) // the notice has no symbol
		differences = append(differences, api.Difference{Asset: r.Rules[i.Symbol].BaseAsset, Symbol: i.Symbol, Amount: coins.Quantity.Sub(coins.Missing), Problem: i.Severity == api.Critical, Text: i.Text})
	}
	return differences
}
