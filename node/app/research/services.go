package research

import (
	"log/slog"
	"path/filepath"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/history/backtests"
	"hedgehog/node/history/imports"
	"hedgehog/node/member"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Node has the parts of a node that the package uses.
type Node struct {
	DB       *storage.DB
	Member   *member.Member
	Symbols  *symbols.Registry
	Workers  *worker.Pool
	Imports  *imports.Runner
	History  *marketdata.History
	DataDir  string
	Slippage decimal.Decimal
	Now      func() time.Time
	Log      *slog.Logger
}

// Services has a type for each subject. The node must call Research.Run.
type Services struct {
	Research   *Research
	Strategies *Strategies
}

// New returns the services of a node.
func New(n Node) (s Services) {
	micros := func() exchange.Micros { return exchange.MicrosOf(n.Now()) }
	s.Research = &Research{
		db: n.DB, history: n.History, member: n.Member, symbols: n.Symbols, workers: n.Workers, imports: n.Imports, slippage: n.Slippage,
		log: n.Log,
		backtests: backtests.New(backtests.Config{
			Dir: filepath.Join(n.DataDir, "backtests"), MaxWaiting: backtestsWaiting, MaxBacktests: backtestsKept, Now: micros,
		}, n.Workers, n.Log),
		searches: backtests.NewSearches(n.Workers, micros, n.Log),
	}
	s.Strategies = &Strategies{now: n.Now, db: n.DB.Replicated, member: n.Member, workers: n.Workers, log: n.Log}
	return s
}
