package control

import (
	"log/slog"

	"hedgehog/exchange"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/app/monitor"
	"hedgehog/node/member"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Node has the parts of a node that the package uses.
type Node struct {
	MayTrade     bool
	ExchangeTime func() exchange.Micros

	DB      *storage.DB
	Member  *member.Member
	Symbols *symbols.Registry
	Books   *trading.Books
	Client  exchange.Client
	Workers *worker.Pool
	Prices  *marketdata.LastPrices
	Monitor monitor.Services
	Log     *slog.Logger
}

// Services has a type for each subject.
type Services struct {
	Settings *Settings
	Baskets  *Baskets
}

// New returns the services of a node.
func New(n Node) (s Services) {
	s.Settings = &Settings{
		mayTrade: n.MayTrade, db: n.DB, member: n.Member, symbols: n.Symbols, books: n.Books,
		client: n.Client, prices: n.Prices, lost: n.Monitor.Lost, workers: n.Workers, exchangeTime: n.ExchangeTime,
	}
	s.Baskets = &Baskets{
		mayTrade: n.MayTrade, exchangeTime: n.ExchangeTime, db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, books: n.Books,
		client: n.Client, settings: s.Settings, why: n.Monitor.Why, log: n.Log,
	}
	return s
}
