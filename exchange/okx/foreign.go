package okx

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"hedgehog/exchange/okx/wire"
)

// errForeign is part of the error for an unreadable order of the user or of another program. Lists leave such an order out. An
// unreadable order of the cluster fails its list, since it would otherwise count as ended.
var errForeign = errors.New("order of the user")

// skipForeign returns convert for a list of orders.
func skipForeign[W, T any](c *Client, convert func(W) (T, error)) func(W) (T, error) {
	return func(w W) (T, error) {
		item, err := convert(w)
		if errors.Is(err, errForeign) {
			c.log.Warn("skipping an order that cannot be read", "error", err)
			return item, errSkip
		}
		return item, err
	}
}

// markForeign adds errForeign to the error of parsing an order, unless one of its encoded client order ids may be the cluster's.
func (c *Client) markForeign(err error, clientIDs ...string) error {
	if err == nil || errors.Is(err, errSkip) {
		return err
	}
	isOwn := func(encoded string) bool { return c.owns(decodeID(encoded, 0)) }
	if c.cfg.OwnsOrder == nil || slices.ContainsFunc(clientIDs, isOwn) {
		return err
	}
	return fmt.Errorf("%w: %w", errForeign, err)
}

// placedByOwnStop reports whether the client knows the algo order that has placed w as the cluster's.
func (c *Client) placedByOwnStop(w wire.Order) bool {
	id, _ := strconv.ParseInt(w.AlgoID, 10, 64) // an invalid one is not found
	a, known := c.knownAlgo(id)
	return known && c.owns(a.legs[0].ClientID)
}

func (c *Client) owns(clientID string) bool {
	return c.cfg.OwnsOrder != nil && c.cfg.OwnsOrder(clientID)
}
