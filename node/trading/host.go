package trading

import (
	"context"
	"errors"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/lease"
	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/process/metrics"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// bookHost is the node as the Host of a book.
type bookHost struct {
	books   *Books
	book    string
	market  strategy.Market // at the start of the trader
	decided func(tradeID int64)
}

func (h bookHost) OpenOrders(ctx context.Context) ([]exchange.Order, exchange.Micros, error) {
	return h.books.Account.openOrdersOf(ctx, h.market.Symbol.Name)
}

func (h bookHost) Fee(ctx context.Context) decimal.Decimal {
	return h.books.Fees.storedFee(ctx, h.market.Symbol.Name, h.market.Fee)
}

func (h bookHost) Rules(ctx context.Context) (exchange.Symbol, error) {
	h.books.node.Symbols.Reread(ctx)
	return h.books.node.Symbols.Rules(h.market.Symbol.Name)
}

func (h bookHost) Decided(tradeID int64) { h.decided(tradeID) }

func (h bookHost) Refused(kind string) { h.books.node.Metrics.ObserveRefusal(kind) }

// stepLog is the Log of a symbol's books under an epoch.
type stepLog struct {
	node   *Node
	group  *groupCommit
	symbol string
	epoch  uint64
}

// Commit commits a step, and then publishes the positions that it has changed.
func (l stepLog) Commit(ctx context.Context, s strategy.Step, audits []*replicated.Audit) (refused map[string]*strategy.Refusal, err error) {
	s.Epoch = int64(l.epoch)
	change := &replicated.StepChange{Node: l.node.Member.Name(), Step: s, Audits: audits}
	change.Compressed = change.HasManyOrders()
	result, err := l.commitInParts(ctx, change)
	if err != nil {
		return nil, err
	}
	for _, p := range s.Positions {
		if err := l.node.Bus.Publish(ctx, bus.Positions(l.symbol), p); err != nil {
			return nil, err
		}
	}
	return result.Refused, nil
}

// commitInParts commits a step of any size.
func (l stepLog) commitInParts(ctx context.Context, change *replicated.StepChange) (replicated.Result, error) {
	parts, last, err := change.Split(consensus.MaxCommandSize)
	if err != nil {
		return replicated.Result{}, err
	}
	for _, part := range parts {
		if _, err := l.group.propose(ctx, replicated.Command{StepPart: part}); err != nil {
			return replicated.Result{}, err
		}
	}
	return l.group.commit(ctx, last)
}

// meteredClient is the exchange client with metrics of placed orders.
type meteredClient struct {
	exchange.Client
	node *Node
}

// PlaceOrder places an order and counts its outcome.
func (m meteredClient) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	sent := m.node.Now()
	update, err := m.Client.PlaceOrder(ctx, o)
	m.observe(&o, sent, err)
	return update, err
}

// ReplaceOrder replaces an order and counts the outcome.
func (m meteredClient) ReplaceOrder(ctx context.Context, cancel exchange.OrderRef, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	sent := m.node.Now()
	update, err := m.Client.ReplaceOrder(ctx, cancel, o)
	m.observe(&o, sent, err)
	return update, err
}

// PlaceOCO places an OCO and counts its outcome as that of one order.
func (m meteredClient) PlaceOCO(ctx context.Context, o exchange.OCORequest) (above, below exchange.OrderUpdate, err error) {
	sent := m.node.Now()
	above, below, err = m.Client.PlaceOCO(ctx, o)
	m.observe(&o.Above, sent, err)
	return above, below, err
}

func (m meteredClient) observe(o *exchange.OrderRequest, sent time.Time, err error) {
	m.node.Metrics.ObserveOrder(string(o.Side), outcomeOf(err), m.node.Now().Sub(sent))
	if errors.Is(err, exchange.ErrOrderRejected) && !errors.Is(err, exchange.ErrInsufficientBalance) && !errors.Is(err, exchange.ErrNotFlat) {
		m.node.Symbols.Refresh() // the rules may have changed
	}
	if (errors.Is(err, exchange.ErrUnauthorized) || errors.Is(err, exchange.ErrRestrictedLocation)) && m.node.KeyRejected != nil {
		m.node.KeyRejected()
	}
}

// outcomeOf returns the outcome for an error of PlaceOrder.
func outcomeOf(err error) metrics.Outcome {
	var filter *exchange.FilterError
	switch {
	case err == nil:
		return metrics.Placed
	case errors.Is(err, exchange.ErrUnknownOutcome): // whatever else it wraps
		return metrics.Unknown
	case errors.Is(err, lease.ErrNoLease):
		return metrics.NoLease
	case errors.As(err, &filter):
		return metrics.Filtered
	case errors.Is(err, exchange.ErrOrderRejected), errors.Is(err, exchange.ErrDuplicateOrder),
		errors.Is(err, exchange.ErrRestrictedLocation):
		return metrics.Rejected
	case errors.Is(err, exchange.ErrRateLimited):
		return metrics.RateLimited
	case errors.Is(err, exchange.ErrUnavailable):
		return metrics.Unavailable
	default:
		return metrics.Failed
	}
}
