package accounts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/registry"
	"hedgehog/node/api"
	"hedgehog/node/app/monitor"
	"hedgehog/node/app/problems"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/trading/account"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// Account shows the exchange account, and changes its risk limits and the emergency stop.
type Account struct {
	exchangeTime func() exchange.Micros
	db           *storage.DB
	member       *member.Member
	symbols      *symbols.Registry
	client       exchange.Client
	key          *account.Watcher // nil: the node has no API key
	log          *slog.Logger
}

// Get returns the account with its limits and the state of the emergency stop.
func (ac *Account) Get(ctx context.Context) (api.Account, error) {
	safety, err := ac.db.Replicated.RiskState(ctx)
	if err != nil {
		return api.Account{}, err
	}
	return ac.describe(safety), nil
}

// SetLimits replaces the risk limits.
func (ac *Account) SetLimits(ctx context.Context, l strategy.Limits) (api.Account, error) {
	before, err := ac.Get(ctx)
	if err != nil {
		return api.Account{}, err
	}
	after, err := ac.commitAccount(ctx, replicated.Command{Limits: &l})
	after.Warnings = blockedEntryWarnings(&before, &l)
	return after, err
}

// blockedEntryWarnings names the entries of perpetuals that an account's next limits begin to refuse.
func blockedEntryWarnings(a *api.Account, next *strategy.Limits) (texts []string) {
	const held = " Open positions keep their exits, but a portfolio that resizes one closes it and cannot reopen it."
	for _, asset := range a.Limits.BoundedAssets() {
		if registry.RealFutures(a.Exchange) && !next.Assets[asset].Bounded() {
			texts = append(texts, fmt.Sprintf("Without a budget and a loss limit for %s, its entries are refused.", asset)+held)
		}
	}
	if most := next.LeverageAt(a.Money); next.Leverage != nil && most < a.Limits.LeverageAt(a.Money) {
		texts = append(texts, fmt.Sprintf("Entries with a leverage above %d are refused.", most)+held)
	}
	return texts
}

// Halt stops trading in the whole cluster, or resumes it. When it has returned, the log accepts no order
// that opens or enlarges a position; those that it accepted before are sent within a second or never.
func (ac *Account) Halt(ctx context.Context, h api.Halt) (api.Account, error) {
	at := ac.exchangeTime() // baskets compare it with the times of signals
	// Nodes with different replicas order halts and resumes by their times. But a sale must not reject future signals.
	if h.Level != strategy.HaltSell {
		at = max(at, ac.member.Halts().Latest().Time+1)
	}
	account, err := ac.commitAccount(ctx, replicated.Command{Halt: &replicated.Halt{Level: h.Level, Reason: h.Reason, By: h.By, Time: at}})
	if errors.Is(err, member.ErrNotReady) { // one of the attempts may have succeeded
		return account, fmt.Errorf("the outcome is unknown, and other nodes may still be trading: try again on one of them: %w", err)
	}
	if err != nil {
		return account, err
	}
	if account.Halt.TimeUS != at { // this node is behind, for example because another has relayed the halt
		account.Halt = api.Halt{Level: h.Level, Reason: h.Reason, By: h.By, TimeUS: at}
	}
	if h.Level == strategy.NotHalted {
		ac.log.Info("trading resumed", "by", h.By)
		account.Warnings = ac.resumeWarnings(ctx)
	} else {
		ac.log.Warn("trading halted", "halt", h.Level, "by", h.By, "reason", h.Reason)
	}
	return account, nil
}

// resumeWarnings names the portfolios that buy nothing although trading is allowed again.
func (ac *Account) resumeWarnings(ctx context.Context) []string {
	all, err := ac.db.Replicated.Baskets(ctx)
	warnings := problems.NotChecked("whether the portfolios have weights", err)
	for i := range all {
		for _, issue := range problems.OfWeights(&all[i].Basket) {
			warnings = append(warnings, issue.Text)
		}
	}
	return warnings
}

func (ac *Account) commitAccount(ctx context.Context, c replicated.Command) (api.Account, error) {
	if _, err := ac.member.Change(ctx, c); err != nil {
		return api.Account{}, err
	}
	safety, err := ac.db.Replicated.RiskState(ctx)
	return ac.describe(safety), err
}

func (ac *Account) describe(s replicated.RiskState) api.Account {
	a := monitor.DescribeAccount(s, ac.symbols.Generated())
	if ac.key != nil {
		if known, ok := ac.key.Account(); ok {
			a.Fees = &api.Fees{Maker: known.MakerCommission, Taker: known.TakerCommission}
		}
	}
	return a
}

// hasNoID reports whether this node has read the account, and the exchange has given no id.
func (ac *Account) hasNoID() bool {
	if ac.key == nil {
		return false
	}
	known, ok := ac.key.Account()
	return ok && known.ID == ""
}

// Equity returns the profit over time, oldest first.
func (ac *Account) Equity(ctx context.Context, query api.EquityQuery) ([]api.EquityPoint, error) {
	stored, err := ac.db.Replicated.Equity(ctx, replicated.EquityFilter{Since: query.SinceUS, Until: query.UntilUS, Sparse: query.Sparse, Limit: query.Skip + query.Limit})
	if err != nil {
		return nil, err
	}
	stored = service.OldestFirst(stored, query.Page, query.Limit, func(p replicated.EquityPoint) exchange.Micros { return p.Time })
	points := make([]api.EquityPoint, 0, len(stored))
	for _, p := range stored {
		points = append(points, api.EquityPoint{TimeUS: p.Time, Asset: p.Asset, Realized: p.Realized, Unrealized: p.Unrealized})
	}
	return points, nil
}

// Balances returns the balances of the account, sorted by asset, with what the books hold.
func (ac *Account) Balances(ctx context.Context) ([]api.Balance, error) {
	held, err := ac.db.Holdings(ctx)
	if err != nil {
		return nil, err
	}
	margins, err := ac.db.Replicated.Margins(ctx)
	if err != nil {
		return nil, err
	}
	account, err := ac.client.Account(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the account: %w", err)
	}
	selling, err := ac.sellingOnPaper(ctx)
	if err != nil {
		return nil, err
	}
	balances := []api.Balance{}
	for _, b := range account.Balances {
		if locked := decimal.Min(selling[b.Asset], b.Free); locked.IsPositive() {
			b.Free, b.Locked = b.Free.Sub(locked), b.Locked.Add(locked)
		}
		margin := margins[b.Asset].Initial.Add(margins[b.Asset].Funding)
		if ac.client.Traits().MarginInBalance && !margin.IsZero() { // the exchange's own figure is locked; it can differ by fees
			margin, b.Locked = b.Locked, decimal.Zero
		}
		if !b.Free.IsZero() || !b.Locked.IsZero() || !margin.IsZero() || !held[b.Asset].IsZero() {
			balances = append(balances, api.Balance{Asset: b.Asset, Free: b.Free, Locked: b.Locked, Books: held[b.Asset], Margin: margin})
			delete(held, b.Asset)
		}
	}
	for asset, quantity := range held {
		if !quantity.IsZero() {
			balances = append(balances, api.Balance{Asset: asset, Books: quantity})
		}
	}
	slices.SortFunc(balances, func(a, b api.Balance) int { return strings.Compare(a.Asset, b.Asset) })
	return balances, nil
}

// sellingOnPaper returns the coins in sell orders if the account has play money. Its client reports them as free: the log can still
// have an order that was cancelled, and a trader must be able to sell its coins at once.
func (ac *Account) sellingOnPaper(ctx context.Context) (map[string]decimal.Decimal, error) {
	safety, err := ac.db.Replicated.RiskState(ctx)
	if err != nil || safety.Account.Wallet == nil {
		return nil, err
	}
	return ac.db.Selling(ctx, false)
}
