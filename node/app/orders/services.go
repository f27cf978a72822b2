// Package orders carries out what users do with single orders and positions: manual orders, sales of positions, and claims of coins
// that have no book.
//
// Such a command needs the running trader, so it is forwarded to the symbol's owner (owner.go).
package orders

import (
	"log/slog"

	"hedgehog/exchange"
	"hedgehog/node/app/control"
	"hedgehog/node/app/effects"
	"hedgehog/node/app/monitor"
	"hedgehog/node/app/signals"
	"hedgehog/node/app/unclaimed"
	"hedgehog/node/member"
	"hedgehog/node/trading"
	"hedgehog/node/trading/check"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
)

// Node has the parts of a node that the package uses.
type Node struct {
	MayTrade bool

	DB        *replicated.DB
	Member    *member.Member
	Symbols   *symbols.Registry
	Books     *trading.Books
	Risk      *trading.Risk
	Check     *check.Checker
	Client    exchange.Client
	Unclaimed *unclaimed.Search
	Effects   *effects.Forecaster
	Lost      *monitor.LostCoins
	Settings  *control.Settings
	Signals   *signals.Signals
	Log       *slog.Logger
}

// Services has a type for each subject.
type Services struct {
	Manual *Manual
	Claims *Claims
}

// New returns the services of a node.
func New(n Node) (s Services) {
	s.Manual = &Manual{
		mayTrade: n.MayTrade, db: n.DB, member: n.Member, symbols: n.Symbols, books: n.Books,
		risk: n.Risk, client: n.Client, lost: n.Lost, settings: n.Settings, signals: n.Signals, effects: n.Effects,
	}
	s.Claims = &Claims{
		mayTrade: n.MayTrade, db: n.DB, member: n.Member, symbols: n.Symbols, books: n.Books,
		risk: n.Risk, client: n.Client, unclaimed: n.Unclaimed, check: n.Check, lost: n.Lost, manual: s.Manual, log: n.Log,
	}
	return s
}
