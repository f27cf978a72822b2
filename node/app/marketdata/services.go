package marketdata

import (
	"log/slog"
	"time"

	"golang.org/x/sync/semaphore"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/history/copies"
	"hedgehog/node/member"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
	"hedgehog/storage/sqlite"
)

// Node has the parts of a node that the package uses.
type Node struct {
	DB      *storage.DB
	Member  *member.Member
	Symbols *symbols.Registry
	Client  exchange.Client
	Bus     *bus.Bus
	Workers *worker.Pool
	Copies  *copies.Copier
	Now     func() time.Time
	Log     *slog.Logger
}

// Services has a type for each subject. The node must call Tickers.Run.
type Services struct {
	Prices  *LastPrices
	History *History
	Market  *Market
	Tickers *Tickers
	Replays *Replays
	// Candles reads the exchange's candles at the pace of Market's cache.
	Candles exchange.CandleSource
}

// New returns the services of a node.
func New(n Node) (s Services) {
	s.Prices = &LastPrices{client: n.Client}
	s.History = &History{copier: n.Copies, db: n.DB.Market}
	s.Market = &Market{
		db: n.DB, member: n.Member, symbols: n.Symbols, log: n.Log, candles: newCandleCache(n.Client, n.Now), prices: s.Prices,
		computing: semaphore.NewWeighted(1), exporting: semaphore.NewWeighted(sqlite.MaxDownloads), workers: n.Workers, history: s.History,
	}
	s.Tickers = newTickers(n.Client, n.DB.Replicated.AllSettings, n.Now, n.Log)
	s.Replays = &Replays{db: n.DB, history: s.History, symbols: n.Symbols, bus: n.Bus, log: n.Log}
	s.Candles = pacedSource{n.Client, s.Market.candles.pace}
	return s
}
