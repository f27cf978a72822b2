package control

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/app/effects"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/app/monitor"
	"hedgehog/node/app/unclaimed"
	"hedgehog/node/member"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading"
	"hedgehog/node/trading/account"
	"hedgehog/node/trading/check"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Node has the parts of a node that the package uses.
type Node struct {
	Venue         string
	MayTrade      bool
	SignalTimeout time.Duration // 0: the default
	ExchangeTime  func() exchange.Micros

	DB        *storage.DB
	Member    *member.Member
	Symbols   *symbols.Registry
	Books     *trading.Books
	Risk      *trading.Risk
	Check     *check.Checker
	Client    exchange.Client
	Workers   *worker.Pool
	Account   *account.Watcher
	Unclaimed *unclaimed.Search
	Effects   *effects.Forecaster
	Prices    *marketdata.LastPrices
	Monitor   monitor.Services
	TestAlert func(context.Context) error
	Log       *slog.Logger
}

// Services has a type for each subject.
type Services struct {
	Settings   *Settings
	Baskets    *Baskets
	Manual     *Manual
	Claims     *Claims
	Account    *Account
	Reconciler *Reconciler
	RealMoney  *RealMoney
}

// New returns the services of a node. Each calls only those that are made before it.
func New(n Node) (s Services) {
	lost := n.Monitor.Lost
	s.Settings = &Settings{
		mayTrade: n.MayTrade, db: n.DB, member: n.Member, symbols: n.Symbols, books: n.Books,
		client: n.Client, prices: n.Prices, lost: lost, workers: n.Workers, exchangeTime: n.ExchangeTime,
	}
	s.Baskets = &Baskets{
		mayTrade: n.MayTrade, exchangeTime: n.ExchangeTime, db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, books: n.Books,
		client: n.Client, settings: s.Settings, why: n.Monitor.Why, log: n.Log, signalTimeout: cmp.Or(n.SignalTimeout, defaultSignalTimeout),
	}
	s.Manual = &Manual{
		baskets:  s.Baskets,
		mayTrade: n.MayTrade, db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, books: n.Books,
		risk: n.Risk, client: n.Client, lost: lost, settings: s.Settings, effects: n.Effects,
	}
	s.Claims = &Claims{
		mayTrade: n.MayTrade, db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, books: n.Books,
		risk: n.Risk, client: n.Client, unclaimed: n.Unclaimed, check: n.Check, lost: lost, manual: s.Manual, log: n.Log,
	}
	s.Account = &Account{
		exchangeTime: n.ExchangeTime, db: n.DB, member: n.Member, symbols: n.Symbols,
		client: n.Client, key: n.Account, log: n.Log,
	}
	s.Reconciler = &Reconciler{
		mayTrade: n.MayTrade, exchangeTime: n.ExchangeTime, db: n.DB, member: n.Member, risk: n.Risk, check: n.Check, lost: lost,
		log: n.Log,
	}
	s.RealMoney = &RealMoney{venue: n.Venue, account: s.Account, overview: n.Monitor.Overview, testAlert: n.TestAlert}
	return s
}
