package control

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/baskets"
	"hedgehog/node/app/effects"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/portfolio"
)

const (
	// defaultSignalTimeout is how long a signal waits for a leader. Charting services give up after three seconds.
	defaultSignalTimeout = 2500 * time.Millisecond
	// appliedPause is the pause between two looks at what this node has applied.
	appliedPause = 2 * time.Millisecond
)

// errSignalUnknown is returned if a signal could not be committed in time.
var errSignalUnknown = &service.Error{Kind: member.ErrNotReady, Text: "the cluster has no leader, so the signal may not be stored: send the same request again, to any node"}

// Signal stores a result of api.ReadSignal in the replicated log. It does not wait for the exchange. For a signal that is
// refused, it returns replicated.ErrConflict.
func (bs *Baskets) Signal(ctx context.Context, name string, s api.Signal) (api.SignalAnswer, error) {
	return bs.signal(ctx, name, access.CallerName(ctx, bs.member.Name()), s)
}

// signal is Signal with the name of the sender.
func (bs *Baskets) signal(ctx context.Context, name, source string, s api.Signal) (a api.SignalAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, bs.signalTimeout)
	defer cancel()
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = errSignalUnknown
		}
	}()
	c := replicated.SignalChange{Basket: name, Received: bs.exchangeTime()}
	b, err := bs.withWeights(ctx, name)
	if err != nil { // this node may be behind, and senders do not repeat after a 404
		_, err = bs.commit(ctx, replicated.Command{Upgrade: &replicated.UpgradeChange{Version: strategy.Oldest}}) // it changes nothing
		if err != nil && !errors.Is(err, effects.ErrDryRun) {
			return a, err
		}
		if b, err = bs.withWeights(ctx, name); err != nil {
			return a, err
		}
	}
	c.Unlinked = source == secretSource && s.LacksPrevious() && len(b.Follow.Perpetuals()) > 0
	if c.Signal, err = s.Resolve(bs.names(ctx, &b, b.Quote), b.Follow.Long()); err != nil {
		return a, service.Invalid("%v", err)
	}
	c.Source = source
	return bs.store(ctx, &c)
}

// store commits a signal, and returns its record.
func (bs *Baskets) store(ctx context.Context, c *replicated.SignalChange) (a api.SignalAnswer, err error) {
	result, err := bs.commit(ctx, replicated.Command{Signal: c})
	if err != nil {
		return a, err
	}
	a.Duplicate = result.Applied == 0
	if a.Record, _, err = bs.db.Signal(ctx, c.Basket, c.ID); err != nil {
		return a, err
	}
	if !a.Duplicate {
		bs.log.Info("signal received", "basket", c.Basket, "number", a.Number, "request_id", c.ID, "fate", a.Fate, "by", c.Source)
	}
	if a.Fate == portfolio.Refused {
		return a, &service.Error{Kind: replicated.ErrConflict, Text: fmt.Sprintf("signal %d is refused: %s", a.Number, a.Reason)}
	}
	return a, nil
}

// sellPart sends a portfolio the signal that sells what one of its positions holds beyond keep.
func (bs *Baskets) sellPart(ctx context.Context, p *strategy.Position, keep decimal.Decimal) error {
	part, _ := p.Held.Sub(keep).QuoRem(p.Held, exchange.UnitPlaces)
	s := portfolio.Signal{ID: rand.Text(), Source: "position close", Symbol: p.Symbol, Part: part, Keep: keep}
	a, err := bs.store(ctx, &replicated.SignalChange{Basket: p.Book, Received: bs.exchangeTime(), Signal: s})
	if err == nil && a.Fate == portfolio.Outdated {
		return &service.Error{Kind: replicated.ErrConflict, Text: fmt.Sprintf("signal %d is outdated: %s", a.Number, a.Reason)}
	}
	return err
}

// commit returns when a command is committed and this node has applied it.
func (bs *Baskets) commit(ctx context.Context, c replicated.Command) (replicated.Result, error) {
	result, err := bs.member.Propose(ctx, c)
	for err == nil {
		var applied uint64
		if applied, _, err = bs.db.Applied(ctx); err != nil || applied >= result.Index {
			break
		}
		err = exchange.Sleep(ctx, appliedPause)
	}
	return result, err
}

// withWeights returns a basket, or ErrNotFound unless it has weights.
func (bs *Baskets) withWeights(ctx context.Context, name string) (replicated.Basket, error) {
	b, _, err := bs.db.Basket(ctx, name)
	if err == nil && b.Follow == nil {
		err = &service.Error{Kind: service.ErrNotFound, Text: fmt.Sprintf("there is no portfolio %.50q: start one with 'hedgehog basket start' and --symbols or --weights", name)}
	}
	return b, err
}

// names returns what finds the symbols for a basket.
func (bs *Baskets) names(ctx context.Context, b *replicated.Basket, quote string) api.Names {
	perpetuals := b.Follow.Perpetuals()
	if slices.ContainsFunc(b.Symbols, exchange.IsPerpetual) {
		perpetuals = b.Symbols
	}
	return api.Names{Quote: quote, Perpetuals: perpetuals, Exists: func(symbol string) bool {
		if b.Follow != nil && b.Follow.Members[symbol] != nil {
			return true
		}
		_, stored := bs.db.Settings(ctx, symbol)
		_, listed := bs.symbols.Rules(symbol) // a new one may have no settings yet
		return stored == nil || listed == nil
	}}
}

// Signals returns the latest signals of a basket, newest first. The reason of an open one names its blockers.
func (bs *Baskets) Signals(ctx context.Context, name string, q api.SignalsQuery) ([]portfolio.Record, error) {
	b, err := bs.withWeights(ctx, name)
	if err != nil {
		return nil, err
	}
	all, err := bs.db.Signals(ctx, name, q.Limit)
	blocked := bs.why.BlockedMembers(ctx, &b)
	for _, symbol := range slices.Sorted(maps.Keys(blocked)) {
		for i := range all {
			if r := &all[i]; r.Number == b.Follow.Members[symbol].Signal && r.Fate == portfolio.Accepted {
				r.Reason = strings.TrimPrefix(fmt.Sprintf("%s; %s is blocked: %s", r.Reason, symbol, blocked[symbol]), "; ")
			}
		}
	}
	return append([]portfolio.Record{}, all...), err
}

// NewSecret replaces the secret that can send signals to a basket.
func (bs *Baskets) NewSecret(ctx context.Context, name string) (api.SignalSecret, error) {
	if _, err := bs.withWeights(ctx, name); err != nil {
		return api.SignalSecret{}, err
	}
	secret := access.NewToken()
	if _, err := bs.member.Change(ctx, replicated.Command{Secret: &replicated.SecretChange{Basket: name, Hash: access.HashOf(secret)}}); err != nil {
		return api.SignalSecret{}, err
	}
	bs.log.Info("secret of a basket replaced", "basket", name, "by", access.CallerName(ctx, bs.member.Name()))
	return api.SignalSecret{Secret: secret.Text()}, nil
}

// resolveWeights returns the fields of a change that only a basket with weights has, with symbols in place of names.
func (bs *Baskets) resolveWeights(ctx context.Context, before *replicated.Basket, c *api.BasketChange) (*portfolio.Change, error) {
	// After that, all symbols have settings.
	if err := bs.symbols.Await(ctx, func() error { _, err := bs.symbols.All(); return err }); err != nil && before.Follow == nil {
		return nil, err
	}
	quote := before.Quote
	if c.Quote != nil {
		quote = *c.Quote
	}
	change, err := c.Resolve(bs.names(ctx, before, quote))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	return &change, nil
}

// checkWeights returns an error if a basket with weights could not trade its new symbols, or lacks the money for a new budget.
func (bs *Baskets) checkWeights(ctx context.Context, q *inquiry, before *replicated.BasketState, after *replicated.Basket) error {
	switch {
	case !bs.mayTrade && before.Follow == nil:
		return errNoAccount
	case after.Name() == manual.Name:
		return fmt.Errorf("%w: %s is reserved for manual orders: choose another name", service.ErrSettings, manual.Name)
	}
	for _, symbol := range after.Members {
		if before.Follow != nil && before.Follow.Members[symbol] != nil {
			continue
		}
		if err := bs.checkSymbol(ctx, q, symbol, "portfolio", after.Quote); err != nil {
			return err
		}
	}
	return bs.checkBudget(ctx, q, before, after)
}

// checkBudget returns an error if a new budget puts in much more than the account has left, or takes out more than the basket has.
func (bs *Baskets) checkBudget(ctx context.Context, q *inquiry, before *replicated.BasketState, after *replicated.Basket) error {
	budget := after.Settings.Budget
	deposit := budget
	if before.Follow != nil {
		deposit = budget.Sub(before.Settings.Budget)
		if err := baskets.CheckWithdrawal(before, deposit.Neg()); err != nil {
			return fmt.Errorf("%w: budget %s: %w", service.ErrSettings, budget, err)
		}
	}
	if deposit.Sign() <= 0 {
		return nil
	}
	left, _, known, err := q.unspent(ctx, after.Quote, deposit)
	if !known || !deposit.GreaterThan(left) {
		return err
	}
	missing := deposit.Sub(left)
	if before.Follow != nil { // its own cash may be missing too
		cash, _ := baskets.ValueOf(before)
		missing = missing.Add(decimal.Max(decimal.Zero, cash))
	}
	if !isSmallGap(missing, budget) {
		return fmt.Errorf("%w: budget %s puts in %s %s, and the account has only %s that are not invested: choose a lower --budget",
			service.ErrSettings, budget, deposit, after.Quote, left.Round(8))
	}
	if before.Follow != nil { // budgetWarnings covers a new portfolio, but takes the gains of an existing one for free money
		q.warn(fmt.Sprintf("The higher budget puts in %s %s, and the account has only %s that are not invested, so entries can be "+
			"cut or refused. Lower the budget, or deposit %[2]s.", deposit, after.Quote, human.RoundMoney(left)))
	}
	return nil
}
