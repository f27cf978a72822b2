package exchange

import (
	"errors"
	"time"
)

// Traits are the differences between exchanges that callers of a Client must know. Each field is named for its consequence.
// Package exchangetest checks them.
type Traits struct {
	MarketTraits
	AccountTraits
}

// MarketTraits describe an exchange's market data. They also apply to paper trading on its prices.
type MarketTraits struct {
	// TradeIDs has no default.
	TradeIDs TradeIDs
	// Archive has the past trades; empty: none.
	Archive Archive
	// SlowHistory reports whether the API returns only a few hundred past trades a second.
	SlowHistory bool
	// CostlyHistory reports whether reading past trades or candles can use up the request limit. Long reads then leave room for others.
	CostlyHistory bool
}

// AccountTraits describe an exchange's orders, balances and positions. Paper trading has its own.
type AccountTraits struct {
	// FillsHaveTradeIDs reports whether a fill has the id of its trade in the market data. It can then stand in for that trade.
	FillsHaveTradeIDs bool
	// Replaces reports whether the client has ReplaceOrder.
	Replaces bool
	// UnlockedStops reports whether stop orders and OCOs may leave their coins in Balance.Free.
	UnlockedStops bool
	// StopsApart reports whether the client has OpenStops.
	StopsApart bool
	// PagedOrders reports whether a request for the open orders of all symbols costs no more than one for a single symbol.
	PagedOrders bool
	// SlowOrders reports whether the API returns only a few hundred past orders a second. Nodes then ask each other first.
	SlowOrders bool
	// OrdersKept is for how long Client.OrdersSince surely finds an executed order; 0: forever.
	OrdersKept time.Duration
	// LowRequestLimit reports whether routine reads must be rare, and wait for AdmitPoll. Entries wait for AdmitEntry.
	LowRequestLimit bool
	// LateChanges is for how long requests of a symbol's former owner could change orders, where the exchange does not promise
	// that they expire earlier; 0: they do. The new owner lists the open orders again after that time.
	LateChanges time.Duration

	// OnlyPerpetuals reports whether the account is apart from the user's spot account, with its own wallet and right to trade.
	OnlyPerpetuals bool
	// SharedPosition reports whether the account has one position in each perpetual, which the user can also trade.
	// Account.Positions then lists all that are open.
	SharedPosition bool
	// EarlyStops reports whether a reduce-only stop is accepted without a position, and stays. Each entry then follows its stop.
	EarlyStops bool
	// AttachedStops reports whether an entry can carry its stop, in OrderRequest.Stop. Each entry then does.
	AttachedStops bool
	// BillsHaveOwnIDs reports whether a Bill.ID differs from the trade id of its fill. A BillCursor then says nothing about streamed fills.
	BillsHaveOwnIDs bool
	// MarginInBalance reports whether Balance.Locked includes the margin of positions.
	MarginInBalance bool
}

// TradeIDs is how an exchange numbers the trades of a symbol. Streams, books and the database need ids that rise by 1, to tell new
// trades from repeated ones and to notice gaps.
type TradeIDs int

const (
	// UnorderedTrades have other ids, such as hashes. No node runs on them.
	UnorderedTrades TradeIDs = iota
	// SingleTrades have one id each.
	SingleTrades
	// AggregateTrades have one id for all that a taker's order has traded at one price. They cannot be stored beside single ones.
	AggregateTrades
)

// Validate returns an error if a node cannot run on an exchange with the traits.
func (t Traits) Validate() error {
	if t.TradeIDs != SingleTrades && t.TradeIDs != AggregateTrades {
		return errors.New("trait TradeIDs: want consecutive ids of single or aggregate trades")
	}
	return nil
}

// Archive names a public archive of past trades. Package history reads it.
type Archive string

// The archives.
const (
	BinanceArchive Archive = "binance"
	OKXArchive     Archive = "okx"
)

// HasPerpetuals reports whether the trades, candles and funding rates of perpetuals can be read from the archive.
func (a Archive) HasPerpetuals() bool { return a == BinanceArchive }
