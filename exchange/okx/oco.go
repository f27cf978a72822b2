package okx

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// pair has the orders of an OCO in the order of algo.legs: the stop-loss, then the other one.
type pair [2]exchange.OrderUpdate

// PlaceOCO implements exchange.Exchange. The client order ids of the two orders may differ only in their last 14 characters.
// The OCO has that of its stop-loss; o.ClientID is not sent.
func (c *Client) PlaceOCO(ctx context.Context, o exchange.OCORequest) (above, below exchange.OrderUpdate, err error) {
	both, err := c.placeOCO(ctx, o)
	switch {
	case err != nil:
		return above, below, fmt.Errorf("place OCO %q %s %s, %s: %w", o.ClientID, o.Above.Symbol, link.Terms(o.Above), link.Terms(o.Below), err)
	case o.Above.Side == exchange.Buy:
		return both[0], both[1], nil
	default:
		return both[1], both[0], nil
	}
}

func (c *Client) placeOCO(ctx context.Context, o exchange.OCORequest) (pair, error) {
	if err := o.Validate(); err != nil {
		return pair{}, fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err)
	}
	stop, profit := o.Below, o.Above
	if stop.Side == exchange.Buy {
		stop, profit = profit, stop
	}
	for _, leg := range []exchange.OrderRequest{stop, profit} {
		if err := c.check(ctx, leg); err != nil {
			return pair{}, err
		}
	}
	kind := c.tagKind(profit.Type)
	r, err := ocoRequest(stop, profit, kind)
	if err != nil {
		return pair{}, fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err)
	}
	return link.Place(ctx, c.link, link.Placement[pair]{
		Symbol: stop.Symbol, ClientID: stop.ClientID,
		Send: func(ctx context.Context) (pair, error) {
			id, err := c.submit(ctx, r)
			return pair{c.accepted(stop, id, id), c.accepted(profit, profitID(id, kind), id)}, err
		},
		Same: func(p pair) bool { return link.SameTerms(p[0].Order, stop) && link.SameTerms(p[1].Order, profit) },
		Find: func(ctx context.Context) (pair, error) { return c.findPair(ctx, stop.ClientID) },
	})
}

func ocoRequest(stop, profit exchange.OrderRequest, kind byte) (r request, err error) {
	r = orderRequest(stop)
	b := r.body.(*orderBody)
	b.OrdType = wire.TypeOCO
	b.addLeg(profit)
	b.Tag, err = encodeTag(kind, b.AlgoClOrdID, escaper.Replace(profit.ClientID))
	return r, err
}

// findPair queries the OCO whose stop-loss has the client order id.
func (c *Client) findPair(ctx context.Context, clientID string) (p pair, err error) {
	a, err := c.queryAlgo(ctx, "algoClOrdId", escaper.Replace(clientID))
	if err != nil {
		return p, err
	}
	views, err := c.resolve(ctx, a, nil)
	for i := 0; err == nil && i < len(views); i++ {
		p[i].Order = views[i].Order
		p[i].Fills, err = c.fillsOf(ctx, views[i])
	}
	return p, err
}
