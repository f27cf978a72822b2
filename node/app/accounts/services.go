// Package accounts carries out the commands that concern the whole account: risk limits, halts, the permission for real money,
// and reconciliation.
package accounts

import (
	"context"
	"log/slog"

	"hedgehog/exchange"
	"hedgehog/node/app/monitor"
	"hedgehog/node/member"
	"hedgehog/node/trading"
	"hedgehog/node/trading/account"
	"hedgehog/node/trading/check"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Node has the parts of a node that the package uses.
type Node struct {
	Venue        string
	MayTrade     bool
	ExchangeTime func() exchange.Micros

	DB        *storage.DB
	Member    *member.Member
	Symbols   *symbols.Registry
	Risk      *trading.Risk
	Check     *check.Checker
	Client    exchange.Client
	Account   *account.Watcher
	Monitor   monitor.Services
	TestAlert func(context.Context) error
	Log       *slog.Logger
}

// Services has a type for each subject.
type Services struct {
	Account    *Account
	Reconciler *Reconciler
	RealMoney  *RealMoney
}

// New returns the services of a node.
func New(n Node) (s Services) {
	s.Account = &Account{
		exchangeTime: n.ExchangeTime, db: n.DB, member: n.Member, symbols: n.Symbols,
		client: n.Client, key: n.Account, log: n.Log,
	}
	s.Reconciler = &Reconciler{
		mayTrade: n.MayTrade, exchangeTime: n.ExchangeTime, db: n.DB, member: n.Member, risk: n.Risk, check: n.Check, lost: n.Monitor.Lost,
		log: n.Log,
	}
	s.RealMoney = &RealMoney{venue: n.Venue, account: s.Account, overview: n.Monitor.Overview, testAlert: n.TestAlert}
	return s
}
