package exchange

import (
	"context"
	"time"

	"hedgehog/exchange/decimal"
)

// Client is an Exchange that is reached over the network, and what a node needs to run it. It
// connects when its methods are called.
type Client interface {
	Exchange
	BillSource
	// KeyRights returns what the API key may do, or ErrNotSupported if the exchange does not report it.
	KeyRights(ctx context.Context) (KeyRights, error)
	// LowestSale returns the lowest price at which the exchange executes sell orders of the symbol at the
	// moment, or 0 if there is none. A stop-loss that triggers below it expires without selling.
	LowestSale(ctx context.Context, symbol string) (decimal.Decimal, error)
	// Run measures the exchange's clock at regular intervals until ctx ends, and returns the cause.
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

// Pinger tests the connections of a Client to its exchange. While the exchange has asked for a pause, as with a ban,
// its methods send nothing and fail.
type Pinger interface {
	// Ping sends one cheap request that changes nothing. With an API key it is signed, and has the receive window of an
	// order. If it arrives after that, it returns ErrTooSlow, and the client cancels no stop orders until the next Ping.
	Ping(ctx context.Context) error
	// PingStreams returns an error if a stream has lost its connection and has no new one yet. While no trades are
	// streamed, it opens a test connection about once a minute.
	PingStreams(ctx context.Context) error
}

// Replacer is an Exchange that can cancel an order and place its successor with one request.
type Replacer interface {
	// ReplaceOrder cancels an open order without fills, with the other order of its OCO, and places o only if that succeeds. So of
	// several requests for the same order, at most one places its successor.
	//
	// Its errors mean the same for o as those of PlaceOrder. After ErrOrderRejected, the order may have been cancelled all the same.
	ReplaceOrder(ctx context.Context, cancel OrderRef, o OrderRequest) (OrderUpdate, error)
}

// OrderLimiter is an Exchange whose rate limits can delay orders for more than a few seconds.
type OrderLimiter interface {
	// OrderDelay returns how long the two sell orders of an OCO would have to wait now, or 0. It does not block.
	OrderDelay() time.Duration
}

// PingOrder is the client order id that Pinger.Ping queries. No order has it.
const PingOrder = "ping"

// ClientStats is the state of a Client, with counters since its creation.
type ClientStats struct {
	Requests    int64 // REST requests sent
	Connections int64 // websockets opened
	BadFrames   int64 // invalid messages received on websockets

	Limits []LimitUsage
	// PausedFor is how long the client still pauses all requests because the exchange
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
