package okx

import (
	"cmp"
	"maps"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// OKX has its own ids for perpetuals, and counts them in contracts. This file translates the requests and answers of a futures
// account, so that the rest of the client sees only symbols and quantities of the base asset.

// inBase converts contracts to the base asset. It leaves an invalid number for the parser to report.
func (in instrument) inBase(contracts string) string {
	count, err := exchange.ParseAmount(contracts)
	if err != nil {
		return contracts
	}
	return count.Mul(in.contract).String()
}

// inContracts is the inverse of inBase, for a valid number.
func (in instrument) inContracts(quantity string) string {
	return decimal.RequireFromString(quantity).DivRound(in.contract, exchange.MaxPlaces).String()
}

// perpetual returns the instrument with a name or an instId, even if it is no longer listed.
func (c *Client) perpetual(nameOrID string) (instrument, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	in, ok := c.everListed[nameOrID]
	return in, ok
}

// toExchange returns a request with OKX's instId, instType and size.
func (c *Client) toExchange(r request) request {
	if !c.futures || !r.signed() {
		return r
	}
	in, known := c.perpetual(r.instrument())
	id := cmp.Or(in.id, wire.InstID(r.instrument()))
	r.params = maps.Clone(r.params)
	if r.params.Has("instId") {
		r.params.Set("instId", id)
	}
	if r.params.Has("instId") && r.params.Has("instType") {
		r.params.Set("instType", cmp.Or(in.instType, wire.Swap))
	}
	withID := func(fields map[string]string) map[string]string {
		fields = maps.Clone(fields)
		fields["instId"] = id
		return fields
	}
	switch body := r.body.(type) {
	case map[string]string:
		r.body = withID(body)
	case []map[string]string:
		r.body = []map[string]string{withID(body[0])}
	case *orderBody:
		if known { // otherwise it keeps a name that OKX refuses
			translated := *body
			translated.InstID = id
			translated.Size = in.inContracts(body.Size)
			r.body = &translated
		}
	}
	return r
}

// fromExchange replaces the instId and the sizes of an answer. A futures account gets errSkip for all but perpetuals.
func (c *Client) fromExchange(instID *string, sizes ...*string) error {
	if !c.futures {
		return nil
	}
	in, known := c.perpetual(*instID)
	if !known {
		return errSkip
	}
	*instID = in.Name
	for _, size := range sizes {
		*size = in.inBase(*size)
	}
	return nil
}

func (c *Client) decodeOrder(w wire.Order) (order, error) {
	if err := c.fromExchange(&w.InstID, &w.Size, &w.AccFillSize); err != nil {
		return order{}, err
	}
	o, err := parseOrder(w)
	if err != nil && !c.placedByOwnStop(w) {
		err = c.markForeign(err, w.ClOrdID, w.AlgoClOrdID)
	}
	return o, err
}

func (c *Client) decodeOrderFrame(w wire.Order) (orderFrame, error) {
	if err := c.fromExchange(&w.InstID, &w.Size, &w.AccFillSize, &w.FillSize); err != nil {
		return orderFrame{}, err
	}
	// Only bills identify the fills of liquidations. Fills with cross margin belong to another position.
	if c.futures && (w.TradeID == "0" || w.TradeMode == wire.Cross) {
		w.TradeID = ""
	}
	return parseOrderFrame(w)
}

func (c *Client) decodeAlgo(w wire.Algo) (algo, error) {
	if err := c.fromExchange(&w.InstID, &w.Size); err != nil {
		return algo{}, err
	}
	a, err := parseAlgo(w)
	return a, c.markForeign(err, w.AlgoClOrdID)
}

func (c *Client) decodeFill(w wire.Fill) (exchange.Fill, error) {
	if err := c.fromExchange(&w.InstID, &w.Size); err != nil {
		return exchange.Fill{}, err
	}
	return parseFill(w)
}
