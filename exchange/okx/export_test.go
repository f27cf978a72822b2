package okx

import (
	"context"
	"net/http"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// Unlimit lifts the client's rate limits, so that tests need not wait for them.
func (c *Client) Unlimit() { c.limits.factor = 1000 }

func (c *Client) OrderUpdates(ctx context.Context, data []byte) ([]exchange.OrderUpdate, error) {
	return c.orderUpdates(ctx, data)
}

// DecodeAll passes data to every decoder, and returns the orders that it has.
func DecodeAll(data []byte) (orders []exchange.Order) {
	_, _ = decodeFrame(data)
	_, _ = openEnvelope(postOrder, link.Response{Status: http.StatusOK, Body: data})
	_, _ = decodeList(data, parseFill)
	_, _ = decodeList(data, parseTrade)
	_, _ = decodeList(data, parseBalances)
	_, _ = decodeList(data, parseInstrument)
	_, _ = decodeList(data, func(w wire.Instrument) (instrument, error) { return parseSwap("A-B.P", w) })
	_, _ = decodeList(data, func(w wire.Candle) (exchange.Candle, error) { return parseCandle(w, "A-B", 1) })
	frames, _ := decodeList(data, parseOrderFrame)
	var children []order
	for _, f := range frames {
		orders, children = append(orders, f.Order), append(children, f.order)
	}
	algos, _ := decodeList(data, parseAlgo)
	for _, a := range algos {
		for _, v := range a.views(children) {
			orders = append(orders, v.Order)
		}
	}
	return orders
}
