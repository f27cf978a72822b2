package okx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// newFillsAge is the age up to which getNewFills has the fills of an order, with an hour to spare.
const newFillsAge = 71 * time.Hour

// Fills implements exchange.Exchange.
func (c *Client) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	v, err := c.findFilled(ctx, symbol, orderID)
	if errors.Is(err, exchange.ErrUnknownOrder) {
		return nil, nil
	}
	var fills []exchange.Fill
	if err == nil {
		fills, err = c.fillsOf(ctx, v)
	}
	if err != nil {
		return nil, fmt.Errorf("fills of %s order %d: %w", symbol, orderID, err)
	}
	return fills, nil
}

func (c *Client) fillsOf(ctx context.Context, v view) ([]exchange.Fill, error) {
	var all []exchange.Fill
	for _, part := range v.parts {
		if part.ExecutedQuantity.IsZero() {
			continue
		}
		e, params := getNewFills, c.inMarket(v.Symbol)
		if c.now().Time().Sub(part.Time.Time()) > newFillsAge {
			e = getOldFills
		}
		params.Set("ordId", formatID(part.ID))
		fills, err := c.listFills(ctx, e, params, span{})
		if err != nil {
			return nil, err
		}
		for _, f := range fills {
			if f.OrderID != part.ID {
				return nil, e.badResponse(fmt.Errorf("fill of order %d: want %d", f.OrderID, part.ID))
			}
			f.OrderID = v.ID
			all = append(all, f)
		}
	}
	return sortFills(all), nil
}

// RecentFills implements exchange.Exchange. The exchange keeps fills for three months.
func (c *Client) RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	fills, err := c.recentFills(ctx, symbol, limit)
	if err != nil {
		return nil, fmt.Errorf("recent fills of %s: %w", symbol, err)
	}
	return fills, nil
}

func (c *Client) recentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, err
	}
	fills, err := c.listFills(ctx, getOldFills, c.inMarket(symbol), span{limit: limit})
	if err != nil || len(fills) == 0 {
		return nil, err
	}
	fills = sortFills(fills)
	fills = fills[max(0, len(fills)-limit):]
	algos, err := c.listAlgos(ctx, symbol, wire.StateEffective, span{limit: limit})
	if err != nil {
		return nil, err
	}
	for _, a := range algos {
		leg, known := a.triggeredLeg(nil)
		for i := range fills {
			if known && slices.Contains(a.children, fills[i].OrderID) {
				fills[i].OrderID = a.legs[leg].ID
			}
		}
	}
	return fills, nil
}

func (c *Client) listFills(ctx context.Context, e endpoint, params url.Values, s span) ([]exchange.Fill, error) {
	return list(ctx, c, e, params, s, func(w wire.Fill) string { return w.BillID }, c.decodeFill)
}

func sortFills(fills []exchange.Fill) []exchange.Fill {
	slices.SortStableFunc(fills, func(a, b exchange.Fill) int { return cmp.Compare(a.TradeID, b.TradeID) })
	return fills
}
