package app

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/baskets"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/manual"
	"hedgehog/strategy/script"
)

// Baskets returns all baskets. It needs no other node.
func (app *App) Baskets(ctx context.Context) ([]api.Basket, error) {
	stored, err := app.db.Replicated.Baskets(ctx)
	if err != nil {
		return nil, err
	}
	return app.describeBaskets(ctx, stored...)
}

func (app *App) describeBaskets(ctx context.Context, stored ...replicated.BasketState) ([]api.Basket, error) {
	all := make([]api.Basket, len(stored))
	if len(stored) == 0 {
		return all, nil
	}
	prices, err := app.db.Replicated.SymbolRisks(ctx)
	if err != nil {
		return nil, err
	}
	for i := range stored {
		ranking, err := app.db.Replicated.Ranking(ctx, stored[i].Name())
		if err != nil {
			return nil, err
		}
		all[i] = baskets.Describe(&stored[i], ranking, prices)
	}
	return all, nil
}

// storedBasket returns a basket, or a new one if it does not exist.
func (app *App) storedBasket(ctx context.Context, name string) (b replicated.BasketState, exists bool, err error) {
	all, err := app.db.Replicated.Baskets(ctx)
	if i := slices.IndexFunc(all, func(b replicated.BasketState) bool { return b.Name() == name }); i >= 0 {
		return all[i], true, nil
	}
	return replicated.BasketState{Basket: replicated.NewBasket(name)}, false, err
}

// StartBasket starts a basket or changes it. The leader then chooses its members.
func (app *App) StartBasket(ctx context.Context, name string, c api.BasketChange) (api.Basket, error) {
	before, exists, err := app.storedBasket(ctx, name)
	if err != nil {
		return api.Basket{}, err
	}
	change := replicated.BasketChange{Name: name, Quote: c.Quote, Top: c.Top, Without: c.Without, Minutes: c.Minutes, Hold: c.Hold, Trading: c.Trading}
	after, err := change.Merge(before.Basket)
	if err != nil {
		return api.Basket{}, fmt.Errorf("%w: %w", ErrSettings, err)
	}
	if !exists {
		var given struct{ Budget *decimal.Decimal }
		if json.Unmarshal(c.Trading, &given) != nil || given.Budget == nil {
			return api.Basket{}, fmt.Errorf("%w: the new basket %s needs a budget: choose one with --budget", ErrSettings, name)
		}
		if change.Trading, err = app.complete(before.Settings, c.Trading); err != nil {
			return api.Basket{}, err
		}
		after, _ = change.Merge(before.Basket) // initial parameters are valid
	}
	if before.Hold != after.Hold || before.Quote != after.Quote || !changesOnlyExits(before.Settings, after.Settings) {
		if err := app.checkBasket(ctx, &after); err != nil {
			return api.Basket{}, err
		}
	}
	return app.changeBasket(ctx, change)
}

// StopBasket stops a basket's purchases. Its positions end as usual.
func (app *App) StopBasket(ctx context.Context, name string) (api.Basket, error) {
	_, exists, err := app.storedBasket(ctx, name)
	if err != nil {
		return api.Basket{}, err
	}
	if !exists {
		return api.Basket{}, &requestError{ErrNotFound, fmt.Sprintf("there is no basket %.50q: to see all, use 'hedgehog basket'", name)}
	}
	return app.changeBasket(ctx, replicated.BasketChange{Name: name, Stop: true})
}

func (app *App) changeBasket(ctx context.Context, c replicated.BasketChange) (api.Basket, error) {
	c.Time = app.exchangeTime()
	if _, err := app.member.Change(ctx, replicated.Command{Basket: &c}); err != nil {
		return api.Basket{}, fmt.Errorf("basket %s: %w", c.Name, err)
	}
	app.log.Info("basket changed", "basket", c.Name, "on", !c.Stop, "by", app.callerName(ctx))
	b, _, err := app.storedBasket(ctx, c.Name)
	if err != nil {
		return api.Basket{}, err
	}
	described, err := app.describeBaskets(ctx, b)
	if err != nil {
		return api.Basket{}, err
	}
	return described[0], nil
}

// sampleSymbols is the number of symbols in which the settings of a basket are tried.
const sampleSymbols = 3

// checkBasket returns an error if a basket could not trade. Its members are not known yet, so its settings must fit one of a
// few symbols.
func (app *App) checkBasket(ctx context.Context, b *replicated.Basket) error {
	if !app.config.MayTrade {
		return errNoAccount
	}
	if b.Name() == manual.Name || b.Settings.Strategy == manual.Name {
		return fmt.Errorf("%w: %s is for orders by hand: choose another name and strategy", ErrSettings, manual.Name)
	}
	definition, closeStrategy, err := script.Find(ctx, app.db.Replicated, b.Settings.Strategy, nil)
	if err == nil {
		defer closeStrategy()
		_, err = definition.Complete(b.Settings.Params)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSettings, err)
	}
	var listed []exchange.Symbol
	if err := app.symbols.Await(ctx, func() (err error) { listed, err = app.symbols.All(); return err }); err != nil {
		return err
	}
	listed = slices.DeleteFunc(listed, func(s exchange.Symbol) bool { return s.QuoteAsset != b.Quote })
	if len(listed) == 0 {
		return fmt.Errorf("%w: quote %s: the exchange has no symbol with this quote asset", ErrSettings, b.Quote)
	}
	listed = slices.DeleteFunc(listed, func(s exchange.Symbol) bool { return s.Halted() != "" })
	if err := app.fitsAny(ctx, definition, b.Book(), listed[:min(len(listed), sampleSymbols)]); err != nil {
		return fmt.Errorf("%w: each symbol gets the budget of %s divided by --hold %d; %w", ErrSettings, b.Settings.Budget, b.Hold, err)
	}
	return app.checkMoney(ctx, b.Settings.Budget, b.Quote)
}

// fitsAny returns an error if there are symbols, and a book could trade none of them.
func (app *App) fitsAny(ctx context.Context, d *strategy.Definition, book strategy.Settings, symbols []exchange.Symbol) (failed error) {
	for _, s := range symbols {
		market, err := app.parts.Market(ctx, s.Name)
		if err == nil {
			_, err = d.Instance(book, market)
		}
		if err == nil {
			return nil
		}
		failed = fmt.Errorf("in %s, for example: %w", s.Name, err)
	}
	return failed
}

// ChooseMembers chooses the members of the baskets until ctx ends. It runs on the leader.
func (app *App) ChooseMembers(ctx context.Context) error {
	from := baskets.Exchange{Now: app.exchangeTime, Symbols: app.symbols.All, Candles: app.client.Candles, Account: app.parts.Account}
	return baskets.New(app.db.Replicated, app.member, from, app.log).Run(ctx)
}

// basketIssues returns the problems of the baskets.
func (app *App) basketIssues(ctx context.Context) ([]api.Issue, error) {
	all, err := app.db.Replicated.Baskets(ctx)
	var issues []api.Issue
	for i := range all {
		issues = append(issues, baskets.Issues(&all[i], app.exchangeTime())...)
	}
	return issues, err
}

// exchangeTime returns the estimated time of the exchange's clock.
func (app *App) exchangeTime() exchange.Micros {
	return exchange.MicrosOf(app.client.Clock().Exchange(app.config.Now()))
}
