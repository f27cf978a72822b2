package parts

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/trading"
	"hedgehog/strategy/trader"
)

// ErrNoTrader is returned if no trader of a book runs on this node.
var ErrNoTrader = errors.New("no trader of the book runs on this node: look at 'hedgehog status'")

// traderPause is the time between two looks for a trader that is starting.
const traderPause = 23 * time.Millisecond

// Trader returns the trader of a book, or ErrNoTrader.
func (r *Runner) Trader(symbol, book string) (*trading.Trader, error) {
	if t, ok := r.view(symbol).traders.Load(book); ok {
		return t.(*trading.Trader), nil
	}
	return nil, fmt.Errorf("%.40q of %s: %w", book, symbol, ErrNoTrader)
}

// AwaitTrader is Trader, but waits until ctx ends if the trader has not started yet.
func (r *Runner) AwaitTrader(ctx context.Context, symbol, book string) (*trading.Trader, error) {
	for {
		t, err := r.Trader(symbol, book)
		if err == nil {
			return t, nil
		}
		if exchange.Sleep(ctx, traderPause) != nil {
			return nil, err
		}
	}
}

// TraderOf returns the trader that has placed an order, or ErrNoTrader.
func (r *Runner) TraderOf(symbol, clientID string) (*trading.Trader, error) {
	cluster, _ := r.member.Cluster()
	id, err := trader.ParseOrderID(clientID)
	for _, t := range r.view(symbol).running() {
		book := t.Status().Book
		if err == nil && trader.SameBook(id.Prefix, trader.Prefix(cluster, 0, symbol, book)) || trader.IsB596399(clientID, book) {
			return t, nil
		}
	}
	return nil, ErrNoTrader
}
