package monitor

import (
	"log/slog"
	"time"

	"golang.org/x/sync/semaphore"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api/access"
	"hedgehog/node/app/admin"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/app/problems"
	"hedgehog/node/app/reports"
	"hedgehog/node/member"
	"hedgehog/node/parts"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading"
	"hedgehog/node/trading/account"
	"hedgehog/node/trading/check"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Node has the parts of a node that the package uses.
type Node struct {
	Version, Zone, Profile       string
	DataDir                      string
	Exchange, Venue, ExchangeURL string
	Slippage                     decimal.Decimal
	Started                      time.Time
	Now                          func() time.Time
	ExchangeTime                 func() exchange.Micros

	DB         *storage.DB
	Member     *member.Member
	Symbols    *symbols.Registry
	Parts      *parts.Runner
	Books      *trading.Books
	Check      *check.Checker
	Client     exchange.Client
	Bus        *bus.Bus
	Events     *admin.Events
	Workers    *worker.Pool
	Access     *access.Authenticator
	Account    *account.Watcher
	MarketData marketdata.Services
	CanSearch  bool // for coins that a restore has left without a book
	Outputs    func() problems.Outputs
	Log        *slog.Logger
}

// Services has a type for each subject. The node must call Overview.Run.
type Services struct {
	Lost      *LostCoins
	Status    *Status
	Positions *Positions
	Why       *Why
	Reports   *Reports
	Overview  *Overview
	Metrics   *Metrics
}

// New returns the services of a node. Each calls only those that are made before it.
func New(n Node) (s Services) {
	s.Lost = &LostCoins{db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, canSearch: n.CanSearch}
	s.Status = &Status{
		version: n.Version, dataDir: n.DataDir, exchange: n.Exchange, exchangeURL: n.ExchangeURL, started: n.Started,
		now: n.Now, db: n.DB, member: n.Member, symbols: n.Symbols, parts: n.Parts, books: n.Books, access: n.Access,
		account: n.Account, replays: n.MarketData.Replays, exchangeTime: n.ExchangeTime, outputs: n.Outputs, log: n.Log,
	}
	s.Positions = &Positions{
		now: n.Now, db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, books: n.Books, check: n.Check,
		status: s.Status, exchangeTime: n.ExchangeTime, clock: n.Client.Clock, traits: n.Client.Traits, log: n.Log,
	}
	s.Why = &Why{
		db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, parts: n.Parts, books: n.Books, exchangeTime: n.ExchangeTime,
		positions: s.Positions, log: n.Log,
	}
	candles := n.MarketData.Candles
	s.Reports = &Reports{
		now: n.Now, db: n.DB.Replicated, positions: s.Positions, computing: semaphore.NewWeighted(1), slippage: n.Slippage,
		prices: reports.NewPrices(candles, n.DB.Market), workers: reports.NewWorkers(n.Workers, candles, n.MarketData.History.FetchQuietly),
	}
	s.Overview = &Overview{
		started: n.Started, now: n.Now, db: n.DB.Replicated, member: n.Member, symbols: n.Symbols, check: n.Check, lost: s.Lost,
		exchangeTime: n.ExchangeTime, status: s.Status, positions: s.Positions, log: n.Log,
	}
	s.Metrics = &Metrics{
		version: n.Version, zone: n.Zone, profile: n.Profile, venue: n.Venue, now: n.Now, db: n.DB, member: n.Member,
		symbols: n.Symbols, parts: n.Parts, client: n.Client, bus: n.Bus, watched: n.Events.Watched(), status: s.Status,
		positions: s.Positions, overview: s.Overview,
	}
	return s
}
