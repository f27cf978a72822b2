package trading

import (
	"log/slog"
	"time"

	"hedgehog/data/bus"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/node/process/metrics"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
	"hedgehog/strategy/trader"
)

// Node has the settings and the parts of the node on which books run.
type Node struct {
	// MayTrade says that the node has an exchange account.
	MayTrade bool
	// Paper says that the account uses play money.
	Paper bool
	// Announced is closed when the node's account is committed. Traders wait for it, because the checks of real money
	// and of the wallet need the account.
	Announced <-chan struct{}
	// RecvWindow is how long after its timestamp the exchange may accept an order.
	RecvWindow time.Duration
	// Traits are those of Client.
	Traits exchange.AccountTraits
	// SendTimeout is how long after the decision an order may be sent; 0: the traders' default.
	SendTimeout time.Duration
	// SlowStep is the time for a commit beyond which the node holds back purchases.
	SlowStep time.Duration
	// RecoverAfter is how long books wait after the cluster was recovered.
	RecoverAfter time.Duration
	Now          func() time.Time
	// ExchangeTime returns the estimated time of the exchange's clock.
	ExchangeTime func() exchange.Micros
	// KeyRejected is called when the exchange has refused an order because of the API key. It may be nil.
	KeyRejected func()
	// StaggerStep is node.Environment.StaggerStep.
	StaggerStep func(place int)
	// AwaitTurn is node.Environment.AwaitTurn.
	AwaitTurn func(book string, call int)
	// InspectBook is node.Environment.InspectBook.
	InspectBook func(trader.Live)

	DB      *storage.DB
	Client  exchange.Client
	Member  *member.Member
	Symbols *symbols.Registry
	Bus     *bus.Bus
	Metrics *metrics.Metrics
	Log     *slog.Logger
}

func (n *Node) micros() exchange.Micros { return exchange.MicrosOf(n.Now()) }

// Markets are the symbols that a node trades. Its methods are safe for concurrent use.
type Markets interface {
	// Traded returns the symbols for whose books Books.Trade runs, sorted.
	Traded() []string
	// Quote returns the latest price of a symbol.
	Quote(symbol string) streamer.Quote
}
