package node

import (
	"context"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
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

// playMoney returns the balances of an account with play money: the wallet that the cluster began with,
// and what its books have made of it.
func playMoney(ctx context.Context, db *storage.DB, wallet map[string]decimal.Decimal) ([]exchange.Balance, error) {
	safety, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	if safety.Account.Wallet != nil {
		wallet = safety.Account.Wallet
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
