package control

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

const (
	// maxPerpetualGrids is the number of grids whose purchases the request limit of any exchange admits in a fast market. At Binance,
	// five use about 900 of the 1,200 that a cluster allows itself in a minute, and ten miss half of their purchases.
	maxPerpetualGrids = 5
	// dealsPerGrid is the number of deals that need about as many requests as one grid.
	dealsPerGrid = 5
)

// perpetualLoad is what runs in perpetuals and adds to its positions.
type perpetualLoad struct{ grids, deals int }

func (l perpetualLoad) inGrids() int { return l.grids + l.deals/dealsPerGrid }

// checkGridLimit returns ErrSettings if a change leaves grids in perpetuals with too little of the exchange's request limit.
func (st *Settings) checkGridLimit(ctx context.Context, q *inquiry, c *entryChange) error {
	if c.basket == nil && !exchange.IsPerpetual(c.symbol) {
		return nil
	}
	state, err := st.db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Wallet != nil { // paper trading has no such limit
		return err
	}
	stored, err := st.db.Replicated.AllSettings(ctx)
	if err != nil {
		return err
	}
	changed := changedSymbols(stored, q.together, c)
	before := perpetualLoad{countGrids(stored), st.countDeals(ctx, nil, nil)}
	after := perpetualLoad{countGrids(slices.Concat(stored, changed)), st.countDeals(ctx, changed, c.basket)}
	grows := after.grids > before.grids || after.inGrids() > before.inGrids()
	if !grows || after.grids == 0 || after.inGrids() <= maxPerpetualGrids {
		return nil
	}
	const limit = "%w: the exchange's request limit serves at most %d grids in perpetuals, "
	if after.deals < dealsPerGrid {
		return fmt.Errorf(limit+"and this would make %d: stop one first, or start fewer", service.ErrSettings, maxPerpetualGrids, after.grids)
	}
	return fmt.Errorf(limit+"where %d deals of dca count as one. This would make %d beside %d deals: stop some first, or start fewer",
		service.ErrSettings, maxPerpetualGrids, dealsPerGrid, after.grids, after.deals)
}

// changedSymbols returns the settings after the change of a book, for its symbol and the others of the same command.
func changedSymbols(stored []replicated.Settings, together []string, c *entryChange) (changed []replicated.Settings) {
	if c.basket != nil {
		return nil
	}
	for _, symbol := range append(slices.Clip(together), c.symbol) {
		s := replicated.Settings{Symbol: symbol}
		if at := slices.IndexFunc(stored, func(other replicated.Settings) bool { return other.Symbol == symbol }); at >= 0 {
			s.Books = slices.Clone(stored[at].Books)
		}
		_, hasBook := s.Book(c.after.Book)
		for i, b := range s.Books {
			resumesOther := c.exists && !hasBook // a command without a book changes whichever the symbol has
			after, err := b.Merge(c.trading)
			if err == nil && (b.Book == c.after.Book || resumesOther) { // the check of that symbol reports an error
				s.Books[i] = after
			}
		}
		if !hasBook && !c.exists {
			s.Books = append(s.Books, *c.after)
		}
		changed = append(changed, s)
	}
	return changed
}

// countGrids returns the number of perpetuals in which a grid runs. Later settings of a symbol replace earlier ones.
func countGrids(settings []replicated.Settings) int {
	running := make(map[string]bool)
	for _, s := range settings {
		delete(running, s.Symbol)
		if exchange.IsPerpetual(s.Symbol) && slices.ContainsFunc(s.Books, runsPerpetualGrid) {
			running[s.Symbol] = true
		}
	}
	return len(running)
}

func runsPerpetualGrid(book strategy.Settings) bool {
	return builtin.Scales(&book) && book.Status == strategy.On
}
