package app

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
	"hedgehog/strategy/manual"
	"hedgehog/strategy/trader"
)

const issueSearching = "searching for coins"

// Paths to which forwardToOwner sends claims.
const (
	adoptPath   = "/api/v1/positions/adopt"
	releasePath = "/api/v1/positions/release"
)

// restoreState is what the cluster knows of the coins that a restore has left without a book. It is zero if there was none.
type restoreState struct {
	replicated.Unclaimed
	generation int64 // of the cluster
	searching  bool
}

func (app *App) restoreState(ctx context.Context) (restoreState, error) {
	_, generation := app.member.Cluster()
	if generation <= 1 || app.member.Version() < replicated.EvidenceVersion {
		return restoreState{}, nil
	}
	found, err := app.db.Replicated.Unclaimed(ctx)
	return restoreState{found, generation, app.unclaimed != nil && (found.Generation != generation || found.Final == 0)}, err
}

// covers reports whether the search has looked at an order of a symbol with unclaimed coins.
func (r restoreState) covers(symbol string, id trader.OrderID) bool {
	coins, ok := r.Of(symbol)
	return ok && id.Generation() >= coins.Oldest && id.Generation() < r.generation
}

// withoutLostOrders returns a report without the findings about orders that a claim cancels. Their advice to cancel them
// one by one would leave the coins without a stop-loss, and unclaimedIssues names their symbols.
func (r restoreState) withoutLostOrders(report *audit.Report) *audit.Report {
	rest := *report
	rest.Findings = slices.DeleteFunc(slices.Clone(rest.Findings), func(f audit.Finding) bool {
		id, ok := f.OrderWithoutBook()
		return ok && r.covers(f.Symbol, id)
	})
	return &rest
}

// isLost reports whether an order is known to be from before a restore, and to have no book.
func (app *App) isLost(ctx context.Context, ref exchange.OrderRef) bool {
	id, foreign := trader.ParseOrderID(ref.ClientID)
	restored, err := app.restoreState(ctx)
	if foreign != nil || err != nil || !restored.covers(ref.Symbol, id) {
		return false
	}
	open, err := app.db.Replicated.Positions(ctx, ref.Symbol, false)
	return err == nil && !slices.ContainsFunc(open, func(p *strategy.Position) bool {
		return slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == ref.ClientID })
	})
}

// unclaimedWarnings returns a warning if a strategy trades a symbol with unclaimed coins.
func (app *App) unclaimedWarnings(ctx context.Context, s replicated.Settings) []string {
	restored, _ := app.restoreState(ctx) // the overview reports the error
	coins, ok := restored.Of(s.Symbol)
	if !ok || !slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Status == strategy.On && b.Book != manual.Name }) {
		return nil
	}
	return []string{fmt.Sprintf("%s has coins or orders from before the cluster was restored (open orders: %d). No strategy takes them over, so it buys in addition: "+
		"use 'hedgehog position adopt %[1]s' or 'hedgehog position release %[1]s'", s.Symbol, coins.Open)}
}

// unclaimedIssues returns a critical issue for each symbol with coins that a restore has left without a book, and a
// notice until the search for them has ended.
func (app *App) unclaimedIssues(ctx context.Context, found restoreState) ([]api.Issue, error) {
	var issues []api.Issue
	if found.searching {
		issues = append(issues, api.Issue{Severity: api.Notice, Kind: issueSearching,
			Text: "The cluster was restored or recovered, and is searching the account for coins that its books lack: look again in a minute."})
	}
	for _, c := range found.Coins {
		rules, err := app.symbols.LastRules(ctx, c.Symbol)
		if err != nil {
			return nil, err
		}
		text := fmt.Sprintf("%s: before the cluster was restored, it bought %s %s for %s %s that no book holds", c.Symbol, c.Quantity, rules.BaseAsset, c.Cost, rules.QuoteAsset)
		if c.Missing.Sign() > 0 {
			text = fmt.Sprintf("%s: the account has %s %s that no book holds, of %s that the cluster bought before it was restored", c.Symbol, c.Quantity.Sub(c.Missing), rules.BaseAsset, c.Quantity)
		}
		switch {
		case c.Quantity.IsZero():
			text = fmt.Sprintf("%s: orders from before the cluster was restored can still buy %s that no book will hold", c.Symbol, rules.BaseAsset)
		case c.Open > 0:
			text += fmt.Sprintf(" (open orders: %d)", c.Open)
		}
		issues = append(issues, api.Issue{Severity: api.Critical, Kind: string(audit.Coins), Symbol: c.Symbol, Since: found.Final,
			Text: text + fmt.Sprintf(": move them to the book manual with 'hedgehog position adopt %s', or keep them as your own with 'hedgehog position release %[1]s'.", c.Symbol)})
	}
	return issues, nil
}

// unclaimedDifferences returns unclaimedIssues as differences between the books and the account.
func (app *App) unclaimedDifferences(ctx context.Context, found restoreState) ([]api.Difference, error) {
	issues, err := app.unclaimedIssues(ctx, found)
	var differences []api.Difference
	for _, i := range issues {
		coins, _ := found.Of(i.Symbol)
		rules, _ := app.symbols.LastRules(ctx, i.Symbol) // the notice has no symbol
		differences = append(differences, api.Difference{Asset: rules.BaseAsset, Symbol: i.Symbol, Amount: coins.Quantity.Sub(coins.Missing), Problem: i.Severity == api.Critical, Text: i.Text})
	}
	return differences, err
}

// AdoptCoins moves the coins of a symbol that a restore has left without a book to the book for orders by hand, as a
// position at their cost. It cancels the orders that no book has.
func (app *App) AdoptCoins(ctx context.Context, r api.ClaimRequest) (api.Claim, error) {
	return app.claim(ctx, r, true)
}

// ReleaseCoins is AdoptCoins, but leaves the coins to the user.
func (app *App) ReleaseCoins(ctx context.Context, r api.ClaimRequest) (api.Claim, error) {
	return app.claim(ctx, r, false)
}

func (app *App) claim(ctx context.Context, r api.ClaimRequest, adopt bool) (api.Claim, error) {
	if _, err := app.symbols.Settings(ctx, r.Symbol); err != nil {
		return api.Claim{}, err
	}
	found, err := app.db.Replicated.Unclaimed(ctx)
	if err != nil {
		return api.Claim{}, err
	}
	_, generation := app.member.Cluster()
	coins, ok := found.Of(r.Symbol)
	switch {
	case !ok:
		return api.Claim{}, &requestError{ErrNotFound, fmt.Sprintf("no restore has left coins of %s without a book: 'hedgehog status' shows the symbols that have some", r.Symbol)}
	case found.Generation != generation || found.Final == 0:
		return api.Claim{}, fmt.Errorf("%w: orders of the former cluster can still arrive: try again in a minute", replicated.ErrConflict)
	case app.unclaimed == nil:
		return api.Claim{}, errNoAccount
	case !adopt && coins.Open == 0:
		return app.claimHere(ctx, coins, false)
	}
	if member.Caller(ctx) == "" { // so that the symbol has an owner
		if err := app.openManualBook(ctx, r.Symbol); err != nil {
			return api.Claim{}, err
		}
	}
	path := map[bool]string{true: adoptPath, false: releasePath}[adopt]
	return forwardToOwner(ctx, app, r.Symbol, path, r, func(ctx context.Context) (api.Claim, error) { return app.claimHere(ctx, coins, adopt) })
}

// claimHere carries out a claim. The coins stay unclaimed until the last step, and each step can be repeated.
func (app *App) claimHere(ctx context.Context, coins replicated.UnclaimedCoins, adopt bool) (api.Claim, error) {
	rules, err := app.symbols.LastRules(ctx, coins.Symbol)
	if err != nil {
		return api.Claim{}, err
	}
	if adopt || coins.Open > 0 { // then this node has its lease, and no stop-loss is cancelled in vain
		if _, err := app.parts.AwaitTrader(ctx, coins.Symbol, manual.Name); err != nil {
			return api.Claim{}, err
		}
	}
	left, err := app.unclaimed.Settle(ctx, &rules, coins)
	if err != nil {
		return api.Claim{}, err
	}
	claim := api.Claim{
		Symbol: coins.Symbol, BaseAsset: rules.BaseAsset, QuoteAsset: rules.QuoteAsset,
		Quantity: left.Quantity, Cost: left.Cost, Missing: left.Missing, Canceled: left.Canceled,
	}
	if adopt {
		if err := app.adopt(ctx, &claim, coins.Since); err != nil {
			return api.Claim{}, err
		}
		safety, err := app.db.Replicated.RiskState(ctx)
		if err != nil {
			return api.Claim{}, err
		}
		claim.Selling = claim.Position != nil && safety.Halt.Level == strategy.HaltSell
	}
	_, generation := app.member.Cluster()
	_, err = app.member.Change(ctx, replicated.Command{Unclaimed: &replicated.UnclaimedChange{
		Unclaimed: replicated.Unclaimed{Generation: generation}, Ended: []string{coins.Symbol},
	}})
	return claim, err
}

// adopt opens the position of a claim for coins that were bought at a time, unless an earlier attempt has done so.
func (app *App) adopt(ctx context.Context, claim *api.Claim, bought exchange.Micros) error {
	stored, err := app.db.Replicated.Positions(ctx, claim.Symbol, false)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(stored, func(p *strategy.Position) bool { return p.Book == manual.Name && trader.IsAdopted(p, bought) }); i >= 0 {
		*claim = api.Claim{Symbol: claim.Symbol, BaseAsset: claim.BaseAsset, QuoteAsset: claim.QuoteAsset, Quantity: stored[i].Bought, Cost: stored[i].Cost, Position: stored[i]}
		return nil
	}
	if claim.Quantity.IsZero() {
		return nil
	}
	t, err := app.parts.AwaitTrader(ctx, claim.Symbol, manual.Name)
	if err != nil {
		return err
	}
	var opened *strategy.Position // may change after an error: Do does not wait when ctx has ended
	quantity, cost := claim.Quantity, claim.Cost
	err = t.Do(ctx, func(b *trader.Book, now exchange.Micros) (err error) {
		opened, err = b.Adopt(now, bought, quantity, cost)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %w: try again, or keep the coins with 'hedgehog position release %s'", replicated.ErrConflict, err, claim.Symbol)
	}
	claim.Position = opened
	return nil
}
