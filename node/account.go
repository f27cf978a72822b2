package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// account returns the node's account. The exchange knows the id of one with an API key. prices are those of the exchange sim.
func (n *Node) account(prices sim.Prices) replicated.Account {
	a := replicated.Account{Exchange: n.exchange.Name}
	switch {
	case n.exchange.Generated:
		a.Money, a.Wallet, a.ID = strategy.Simulated, n.config.Wallet, prices.String()
	case n.exchange.Paper:
		a.Money, a.Wallet = strategy.Paper, n.config.Wallet
	case n.exchange.Simulated:
		a.Money = strategy.Simulated
	case n.exchange.TestMoney:
		a.Money = strategy.TestMoney
	default:
		a.Money = strategy.RealMoney
	}
	return a
}

// switching reports whether the node starts before or during a change of the account.
func (n *Node) switching(ctx context.Context, db *storage.DB) (bool, error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return false, err
	}
	origin, err := db.Market.Origin(ctx)
	otherExchange := state.Account.Exchange != "" && state.Account.Exchange != n.exchange.Name
	return n.config.NewAccount || otherExchange || origin.Account != state.Account.Switch.Time, err
}

// CheckExchange returns an error if a data directory belongs to another exchange, so that a node needs --new-account. It
// returns nil if the exchange is unknown or the database cannot be read.
func CheckExchange(ctx context.Context, dataDir, nameOrURL string) error {
	x, err := registry.Find(nameOrURL)
	if err != nil {
		return nil
	}
	db, err := storage.OpenReadOnly(ctx, Config{DataDir: dataDir}.databasePath())
	if err != nil {
		return nil
	}
	defer func() { _ = db.Close() }()
	state, err := db.Replicated.RiskState(ctx)
	if stored := state.Account.Exchange; err == nil && stored != "" && stored != x.Name {
		return fmt.Errorf("%s belongs to the exchange %s: to switch to %s, run 'hedgehog setup', or start the node once with --new-account; see docs/trading/accounts.md",
			dataDir, stored, x.Name)
	}
	return nil
}

// playMoney returns the balances of an account with play money: the wallet that the cluster began with,
// and what its books have made of it.
func playMoney(ctx context.Context, db *storage.DB, wallet map[string]decimal.Decimal) ([]exchange.Balance, error) {
	safety, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	if safety.Account.Wallet != nil {
		wallet = safety.Account.PlayMoney()
	}
	held, err := db.Holdings(ctx)
	if err != nil {
		return nil, err
	}
	margins, err := db.Replicated.Margins(ctx)
	if err != nil {
		return nil, err
	}
	balances := make(map[string]exchange.Balance)
	add := func(asset string, free, locked decimal.Decimal) {
		b := balances[asset]
		balances[asset] = exchange.Balance{Asset: asset, Free: b.Free.Add(free), Locked: b.Locked.Add(locked)}
	}
	for asset, amount := range wallet {
		add(asset, amount, decimal.Zero)
	}
	for asset, a := range safety.Assets {
		add(asset, a.Cash.Sub(a.Buying).Sub(margins[asset].Funding), a.Buying)
	}
	for asset, quantity := range held {
		add(asset, quantity, decimal.Zero)
	}
	return slices.SortedFunc(maps.Values(balances), func(a, b exchange.Balance) int { return strings.Compare(a.Asset, b.Asset) }), nil
}
