package okx

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

// This file finds the open orders that prevent an entry. It reads only their names, so an unreadable order counts too.

const (
	// triggersAge is how long entries share the lists of triggerTypes. Those have the same rate limit as the list of stops.
	triggersAge = 5 * time.Second
	// triggersGrace is how much longer than a round trip an entry waits for these lists.
	triggersGrace = time.Second
)

// triggerTypes are the algo orders besides algoTypes that wait for a price. Each needs a request. The remaining types, such as
// icebergs, show through the orders that they place.
var triggerTypes = []string{wire.TypeTrigger, wire.TypeTrailing}

// waitingOrders returns a symbol's normal orders.
func (c *Futures) waitingOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	id := func(w wire.Order) string { return w.OrdID }
	return list(ctx, c.Client, getOpenOrders, c.inMarket(symbol), span{}, id, func(w wire.Order) (exchange.Order, error) {
		return namedOrder(w.OrdID, w.ClOrdID), nil
	})
}

// waitingStops returns a symbol's algo orders of algoTypes.
func (c *Futures) waitingStops(ctx context.Context, symbol string) ([]exchange.Order, error) {
	params := c.inMarket(symbol)
	params.Set("ordType", algoTypes)
	id := func(w wire.Algo) string { return w.AlgoID }
	return list(ctx, c.Client, getOpenAlgos, params, span{}, id, func(w wire.Algo) (exchange.Order, error) {
		return namedOrder(w.AlgoID, w.AlgoClOrdID), nil
	})
}

// waitingTriggers returns an instrument's algo orders of triggerTypes, as far as they can be read without holding up the entry.
// room is how many requests the rate limit leaves beside those of the entries.
func (c *Futures) waitingTriggers(ctx context.Context, in instrument, room int) (orders []exchange.Order) {
	all, err := c.triggers.get(ctx, "", time.Now().Add(-triggersAge), func() ([]wire.Algo, error) {
		if room < len(triggerTypes) {
			return nil, exchange.ErrRateLimited
		}
		clock, err := c.link.Clock.Current(ctx)
		if err != nil {
			return nil, err
		}
		listed := c.listTriggers(ctx, clock.RoundTrip()+triggersGrace)
		return listed, ctx.Err()
	})
	if err != nil {
		c.log.Debug("trigger orders and trailing stops not read", "symbol", in.Name, "error", err)
	}
	for _, w := range all {
		if w.InstID == in.id {
			orders = append(orders, namedOrder(w.AlgoID, w.AlgoClOrdID))
		}
	}
	return orders
}

// listTriggers returns the account's newest page of each of triggerTypes. It asks once, and leaves out a list that fails.
func (c *Futures) listTriggers(ctx context.Context, timeout time.Duration) []wire.Algo {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	lists := make([][]wire.Algo, len(triggerTypes))
	var reading errgroup.Group
	for i, kind := range triggerTypes {
		reading.Go(func() error {
			resp, err := c.send(ctx, request{endpoint: getOpenAlgos, params: url.Values{"ordType": {kind}}})
			if err == nil {
				lists[i], err = decodeList(resp.data, asIs[wire.Algo])
			}
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		c.log.Warn("trigger orders or trailing stops not read, entering without this check", "error", err)
	}
	return slices.Concat(lists...)
}

// namedOrder returns an order that has only its ids.
func namedOrder(id, clientID string) exchange.Order {
	number, _ := strconv.ParseInt(id, 10, 64) // with an invalid one, it is still an order
	return exchange.Order{ID: number, ClientID: decodeID(clientID, number)}
}
