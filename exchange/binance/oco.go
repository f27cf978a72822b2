package binance

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/link"
)

// PlaceOCO places the two orders of an OCO. It handles failed requests as PlaceOrder does,
// and queries both orders by their client order ids: unlike the query for order lists, that
// does not read a database of the exchange that lags behind.
func (c *Client) PlaceOCO(ctx context.Context, o exchange.OCORequest) (above, below exchange.OrderUpdate, err error) {
	fail := func(err error) (above, below exchange.OrderUpdate, _ error) {
		return above, below, fmt.Errorf("place OCO %q %s: %w", o.ClientID, o.Above.Symbol, err)
	}
	if err := o.Validate(); err != nil {
		return fail(fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err))
	}
	both, err := place(ctx, c.core, placement[pair]{
		request: request{
			method:   http.MethodPost,
			path:     "/api/v3/orderList/oco",
			params:   ocoParams(o),
			cost:     cost{weight: 1, orders: 2, buys: o.Above.Side == exchange.Buy, highPriority: true},
			signed:   true,
			guarded:  o.Above.Symbol,
			deadline: o.Above.Deadline,
		},
		clientID: o.ClientID,
		decode:   func(body []byte) (pair, error) { return decodePair(body, o) },
		same: func(p pair) bool {
			return link.SameTerms(p.above.Order, o.Above) && link.SameTerms(p.below.Order, o.Below) &&
				p.above.ListID == p.below.ListID && p.above.ListID != exchange.NoList
		},
		find: func(ctx context.Context) (pair, error) { return c.findPair(ctx, o) },
	})
	if err != nil {
		return fail(fmt.Errorf("%s, %s: %w", link.Terms(o.Above), link.Terms(o.Below), err))
	}
	return both.above, both.below, nil
}

// pair holds the two orders of an OCO.
type pair struct{ above, below exchange.OrderUpdate }

func ocoParams(o exchange.OCORequest) url.Values {
	params := url.Values{
		"symbol":            {o.Above.Symbol},
		"side":              {string(o.Above.Side)},
		"quantity":          {o.Above.Quantity.String()},
		"listClientOrderId": {listID(o)},
		"newOrderRespType":  {"FULL"},
	}
	for leg, order := range map[string]exchange.OrderRequest{"above": o.Above, "below": o.Below} {
		params.Set(wire.LegParameter(leg, "clientOrderId"), order.ClientID)
		setType(params, order, leg)
	}
	return params
}

// listID returns the client id of the order list. The exchange may refuse a list with the id of one of
// its orders, so such a list gets another one, which is the same if the OCO is placed again.
func listID(o exchange.OCORequest) string {
	if o.ClientID != o.Above.ClientID && o.ClientID != o.Below.ClientID {
		return o.ClientID
	}
	sum := sha256.Sum256([]byte(o.Above.ClientID + " " + o.Below.ClientID))
	return "oco-" + hex.EncodeToString(sum[:16]) // 36 characters, the maximum
}

// decodePair decodes the response to placing an OCO.
func decodePair(body []byte, o exchange.OCORequest) (p pair, err error) {
	var list struct {
		Reports []json.RawMessage `json:"orderReports"`
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return pair{}, err
	}
	for _, report := range list.Reports {
		update, err := decodePlaced(report)
		switch {
		case err != nil:
			return pair{}, err
		case update.ClientID == o.Above.ClientID:
			p.above = update
		case update.ClientID == o.Below.ClientID:
			p.below = update
		}
	}
	return p, nil
}

// findPair queries the two orders of an OCO. It returns exchange.ErrUnknownOrder if neither
// exists.
func (c *Client) findPair(ctx context.Context, o exchange.OCORequest) (p pair, err error) {
	var errAbove, errBelow error
	p.above, errAbove = c.orderWithFills(ctx, exchange.OrderRef{Symbol: o.Above.Symbol, ClientID: o.Above.ClientID})
	p.below, errBelow = c.orderWithFills(ctx, exchange.OrderRef{Symbol: o.Below.Symbol, ClientID: o.Below.ClientID})
	aboveUnknown, belowUnknown := errors.Is(errAbove, exchange.ErrUnknownOrder), errors.Is(errBelow, exchange.ErrUnknownOrder)
	switch {
	case aboveUnknown && belowUnknown:
		return pair{}, errAbove
	case errAbove != nil && !aboveUnknown:
		return pair{}, errAbove
	case errBelow != nil && !belowUnknown:
		return pair{}, errBelow
	case aboveUnknown && link.SameTerms(p.below.Order, o.Below), belowUnknown && link.SameTerms(p.above.Order, o.Above):
		// The exchange accepts both or none, so it has not told about the other one yet.
		return pair{}, errHalfFound
	default:
		return p, nil
	}
}

var errHalfFound = errors.New("the exchange knows only one of the two orders")
