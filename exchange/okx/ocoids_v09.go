package okx

import (
	"context"

	"hedgehog/exchange"
)

// Up to release 0.9, the second order of an OCO had the id after that of the algo order, which OKX can give to another order.
// Stored orders and positions have these ids, so such OCOs keep them. Their tags start with other letters.
const (
	tagMakerV09      = 'M'
	tagTakeProfitV09 = 'T'
	profitOffsetV09  = 1
)

// tagKind returns the first letter for the tag of a new OCO.
func (c *Client) tagKind(profit exchange.OrderType) byte {
	maker, other := byte(tagMaker), byte(tagTakeProfit)
	if c.cfg.FormerOCOIDs {
		maker, other = tagMakerV09, tagTakeProfitV09
	}
	if profit == exchange.LimitMaker {
		return maker
	}
	return other
}

// profitID returns the id of the second order of an OCO whose tag starts with kind. Those of other programs are stored with
// the ids of release 0.9 too.
func profitID(algoID int64, kind byte) int64 {
	if kind == tagMaker || kind == tagTakeProfit {
		return algoID + ProfitOffset
	}
	return algoID + profitOffsetV09
}

// findFilled is find for a caller that has only an id and wants fills. If two orders have the id, it prefers one with fills.
func (c *Client) findFilled(ctx context.Context, symbol string, id int64) (view, error) {
	ref := exchange.OrderRef{Symbol: symbol, ID: id}
	v, err := c.find(ctx, ref)
	if a, ok := c.knownAlgo(id - profitOffsetV09); ok && err == nil && v.ExecutedQuantity.IsZero() && v.ListID != a.id && a.has(ref) {
		ref.ClientID = a.legs[1].ClientID
		return c.find(ctx, ref)
	}
	return v, err
}
