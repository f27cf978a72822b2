package exchange

import (
	"context"
	"time"

	"hedgehog/exchange/decimal"
)

// Client is an Exchange that is reached over the network, and what a node needs to run it. It
// connects when its methods are called. link.Defaults has the methods that only some exchanges need.
type Client interface {
	Exchange
	BillSource
	FundingSource
	// Traits returns how the exchange differs from others. They never change.
	Traits() Traits

	// ReplaceOrder cancels an open order without fills, with the other order of its OCO, and places o only if that succeeds. So of
	// several requests for the same order, at most one places its successor. Without the trait Replaces, it returns ErrNotSupported.
	//
	// Its errors mean the same for o as those of PlaceOrder. After ErrOrderRejected, the order may have been cancelled all the same.
	ReplaceOrder(ctx context.Context, cancel OrderRef, o OrderRequest) (OrderUpdate, error)
	// OpenStops is OpenOrders for the orders with a stop price only, and costs less of the rate limit. Without the trait StopsApart,
	// it returns ErrNotSupported.
	OpenStops(ctx context.Context, symbol string) ([]Order, error)
	// OrdersSince returns the orders of symbol that were created at or after a time and that the exchange still lists, oldest first,
	// with their fills. It reads lists, however many pages they have. They can lag by seconds, so a new order can lack fills.
	OrdersSince(ctx context.Context, symbol string, since Micros) ([]OrderUpdate, error)
	// EndedOrders reads many orders of one symbol with few requests. It takes their last known states, and returns those that have ended,
	// each with all its fills, in the order of their ends. It leaves out any of which its lists do not prove that, and the caller queries
	// them. A client whose lists save no requests returns none.
	EndedOrders(ctx context.Context, orders []Order) ([]OrderUpdate, error)
	// Positions returns Account.Positions with one request. Without the trait SharedPosition, it returns ErrNotSupported.
	Positions(ctx context.Context) ([]Position, error)
	// Incomes returns the changes of a futures wallet since a time. Without the trait SharedPosition, it returns ErrNotSupported.
	Incomes(ctx context.Context, since Micros) ([]Income, error)
	// KeyRights returns what the API key may do, or ErrNotSupported if the exchange does not report it.
	KeyRights(ctx context.Context) (KeyRights, error)
	// LowestSale returns the lowest price at which the exchange executes sell orders of the symbol at the
	// moment, or 0 if there is none. A stop-loss that triggers below it expires without selling.
	LowestSale(ctx context.Context, symbol string) (decimal.Decimal, error)

	// OrderDelay returns how long the two sell orders of an OCO would have to wait for a rate limit now. It may return 0 if that never
	// takes more than a few seconds. It does not block.
	OrderDelay() time.Duration
	// AdmitEntry reports whether the request limit has room for an entry now, and reserves it. It does not block.
	AdmitEntry() bool
	// AdmitPoll is AdmitEntry for a routine read of a symbol's open orders and bills.
	AdmitPoll() bool
	// DelaysPurchase reports whether a purchase should wait for the order limits now, if a number of orders go ahead of it in its symbol,
	// and a number elsewhere. It reserves nothing, and does not block.
	DelaysPurchase(symbol string, ahead, elsewhere int) bool

	// Ping sends one cheap request that changes nothing. With an API key it is signed, and has the receive window of an
	// order. If it arrives after that, it returns ErrTooSlow, and the client cancels no stop orders until the next Ping.
	// While the exchange has asked for a pause, as with a ban, Ping and PingStreams send nothing and fail.
	// After a Ping without an error, the clock has been measured.
	Ping(ctx context.Context) error
	// PingStreams returns an error if a stream has lost its connection and has no new one yet. While no trades are
	// streamed, it opens a test connection about once a minute.
	PingStreams(ctx context.Context) error

	// Run measures the exchange's clock and reads the margin tiers at regular intervals until ctx ends, and returns the cause.
	Run(ctx context.Context) error
	// Close closes idle connections. It does not interrupt calls; cancel their contexts for that.
	Close()
	// Clock returns the latest estimate of the exchange's clock, or the zero estimate if the clock
	// has not been measured yet.
	Clock() ClockEstimate
	// Stats returns the current state of the client.
	Stats() ClientStats
	// ShareLimits divides the exchange's rate limits among several clients, so that they do not
	// exceed them together. account is the number of clients that place orders for the same
	// account, and address the number of those with the same public IP address. Both include this
	// client; numbers below 1 count as 1. By default, a client uses all.
	ShareLimits(account, address int)
}

// PingOrder is the client order id that Client.Ping queries. No order has it.
const PingOrder = "ping"

// ClientStats is the state of a Client, with counters since its creation.
type ClientStats struct {
	Requests    int64 // REST requests sent
	Connections int64 // websockets opened
	BadFrames   int64 // invalid messages received on websockets

	Limits []LimitUsage
	// PausedFor is how long the client still pauses requests because the exchange
	// asked for it; 0 if it does not.
	PausedFor time.Duration
}

// LimitUsage is a rate limit with its usage in the current interval, by this client and by
// others with the same IP address or account.
type LimitUsage struct {
	RateLimit
	Used int
	// Share is how much of the limit this client may use, and Own how much of that it has
	// used; see Client.ShareLimits.
	Share, Own int
}
