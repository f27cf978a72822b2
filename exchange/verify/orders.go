package verify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// orderChecks need the account. Each cancels its orders.
var orderChecks = []check{
	{"account", account},
	{"commission", commission},
	{"test orders", testOrders},
	{"unknown symbol in orders", unknownSymbolInOrders},
	{"orders against the filters", filters},
	{"stop price outside the price band", stopOutsideBand},
	{"order beyond the balance", balance},
	{"limit order", limitOrder},
	{"duplicate client order id", duplicateID},
	{"unknown order", unknownOrder},
	{"limit maker and stop-loss limit", otherTypes},
	{"OCO", oco},
	{"order after its receive window", lateOrder},
	{"order updates", orderUpdates},
}

func testOrders(ctx context.Context, s *session) error {
	if err := s.Exchange.TestOrder(ctx, s.order(exchange.Market)); err != nil {
		return err
	}
	o := s.order(exchange.Limit)
	if err := s.Exchange.TestOrder(ctx, o); err != nil {
		return err
	}
	_, err := s.Exchange.Order(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID})
	s.wantError("query of a test order", err, exchange.ErrUnknownOrder)
	return nil
}

func unknownSymbolInOrders(ctx context.Context, s *session) error {
	o, unlisted := s.order(exchange.Limit), s.unlisted()
	o.Symbol = unlisted
	_, err := s.place(ctx, o)
	s.wantError("order", err, exchange.ErrUnknownSymbol)
	s.wantError("test order", s.Exchange.TestOrder(ctx, o), exchange.ErrUnknownSymbol)
	_, err = s.Exchange.OpenOrders(ctx, unlisted)
	s.wantError("open orders", err, exchange.ErrUnknownSymbol)
	_, err = s.Exchange.AllOrders(ctx, unlisted, 0, 10)
	s.wantError("all orders", err, exchange.ErrUnknownSymbol)
	_, err = s.Exchange.Commission(ctx, unlisted)
	s.wantError("commission", err, exchange.ErrUnknownSymbol)
	return nil
}

func filters(ctx context.Context, s *session) error {
	f, half := s.symbol.Filters, decimal.New(5, -1)
	for _, c := range []struct {
		what, filter string
		change       func(*exchange.OrderRequest)
	}{
		{"a price between two ticks", "PRICE_FILTER", func(o *exchange.OrderRequest) { o.Price = o.Price.Sub(f.TickSize.Mul(half)) }},
		{"a quantity between two steps", "LOT_SIZE", func(o *exchange.OrderRequest) { o.Quantity = o.Quantity.Add(f.StepSize.Mul(half)) }},
		{"less than the minimum value", f.NotionalFilter, func(o *exchange.OrderRequest) {
			o.Quantity = decimal.Max(s.symbol.FloorQuantity(o.Quantity.Mul(half)), f.MinQuantity)
		}},
	} {
		o := s.order(exchange.Limit)
		c.change(&o)
		if -o.Price.Exponent() > max(int32(s.symbol.QuoteAssetPrecision), s.symbol.PriceScale().Places()) || -o.Quantity.Exponent() > int32(s.symbol.BaseAssetPrecision) ||
			s.symbol.CheckOrder(&o, exchange.MarketState{}) == nil {
			continue // the symbol's rules do not allow such an order, or do not forbid it
		}
		s.wantFilter("test order with "+c.what, s.Exchange.TestOrder(ctx, o), c.filter)
		_, err := s.place(ctx, o)
		s.wantFilter("order with "+c.what, err, c.filter)
	}
	return nil
}

// stopOutsideBand asks whether the price band applies to stop prices. It uses a buy order, which needs no coins.
func stopOutsideBand(ctx context.Context, s *session) error {
	f, o := s.symbol.Filters, s.order(exchange.StopLossLimit)
	o.StopPrice = s.symbol.FloorPrice(s.market.Mul(f.BidMultiplierUp).Mul(decimal.New(12, -1))) // the band follows the average price
	if f.BidMultiplierUp.IsZero() {
		s.result.Note = "the symbol's rules have no such band"
		return nil
	}
	if s.symbol.CheckOrder(&o, exchange.MarketState{}) != nil {
		return skipError("the symbol's rules have no valid price above the band; choose another symbol")
	}
	_, err := s.place(ctx, o)
	s.wantFilter("order with a stop price outside the band", err, f.PercentPriceFilter)
	return nil
}

func limitOrder(ctx context.Context, s *session) error {
	request := s.order(exchange.Limit)
	placed, err := s.place(ctx, request)
	if err != nil {
		return err
	}
	s.checkCount("X-MBX-ORDER-COUNT-10S")
	s.checkCount("X-MBX-ORDER-COUNT-1D")
	s.sameOrder("response", placed, request, exchange.New)
	byID := exchange.OrderRef{Symbol: placed.Symbol, ID: placed.ID}
	byClient := exchange.OrderRef{Symbol: placed.Symbol, ClientID: placed.ClientID}
	for _, ref := range []exchange.OrderRef{byID, byClient} {
		queried, err := s.Exchange.Order(ctx, ref)
		if err != nil {
			return err
		}
		s.sameOrder("query of "+ref.String(), queried, request, exchange.New)
	}
	isPlaced := func(o exchange.Order) bool { return o.ID == placed.ID }
	for _, symbol := range []string{placed.Symbol, ""} {
		open, err := s.Exchange.OpenOrders(ctx, symbol)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(open, isPlaced) {
			s.differ(fmt.Sprintf("order %d is among the open orders of %q", placed.ID, symbol), "it is not")
		}
	}
	listed, err := await(ctx, func() (bool, error) {
		all, err := s.Exchange.AllOrders(ctx, placed.Symbol, placed.ID, 10)
		return slices.ContainsFunc(all, isPlaced), err
	})
	if err != nil {
		return err
	}
	if !listed {
		s.differ(fmt.Sprintf("order %d is among all orders within %s", placed.ID, lag), "it is not")
	}
	return s.cancel(ctx, byClient, request)
}

// cancel cancels an order and checks that it is cancelled.
func (s *session) cancel(ctx context.Context, ref exchange.OrderRef, request exchange.OrderRequest) error {
	cancelled, err := s.Exchange.CancelOrder(ctx, ref)
	if err != nil {
		return err
	}
	s.sameOrder("response to cancel "+ref.String(), cancelled, request, exchange.Canceled)
	queried, err := s.Exchange.Order(ctx, ref)
	if err != nil {
		return err
	}
	s.sameOrder("query after cancel "+ref.String(), queried, request, exchange.Canceled)
	_, err = s.Exchange.CancelOrder(ctx, ref)
	s.wantError("cancel "+ref.String()+" again", err, exchange.ErrUnknownOrder)
	return nil
}

// sameOrder checks that an order has the terms of the request and the status.
func (s *session) sameOrder(what string, o exchange.Order, r exchange.OrderRequest, status exchange.Status) {
	if o.ID <= 0 || o.Symbol != r.Symbol || o.ClientID != r.ClientID || o.Side != r.Side || o.Type != r.Type || o.Status != status ||
		!o.Price.Equal(r.Price) || !o.StopPrice.Equal(r.StopPrice) || !o.OriginalQuantity.Equal(r.Quantity) || !o.ExecutedQuantity.IsZero() {
		s.differ(fmt.Sprintf("%s: the order %+v with status %s", what, r, status), "%+v", o)
	}
}

func duplicateID(ctx context.Context, s *session) error {
	request := s.order(exchange.Limit)
	first, err := s.place(ctx, request)
	if err != nil {
		return err
	}
	other := request
	other.Price = other.Price.Sub(s.symbol.Filters.TickSize)
	other.Quantity = other.Quantity.Add(s.symbol.Filters.StepSize)
	_, err = s.place(ctx, other)
	s.wantError("another order with the client order id of an open one", err, exchange.ErrDuplicateOrder)
	// For an identical order, both the error and the open order are allowed.
	if again, err := s.place(ctx, request); err != nil {
		s.wantError("the same order again", err, exchange.ErrDuplicateOrder)
	} else if again.ID != first.ID {
		s.differ(fmt.Sprintf("the same order again is order %d", first.ID), "order %d", again.ID)
	}
	ref := exchange.OrderRef{Symbol: first.Symbol, ID: first.ID}
	if err := s.cancel(ctx, ref, request); err != nil {
		return err
	}
	second, err := s.place(ctx, request)
	if err != nil {
		return fmt.Errorf("a new order with the client order id of a cancelled one: %w", err)
	}
	if second.ID <= first.ID {
		s.differ(fmt.Sprintf("an order id above %d", first.ID), "%d", second.ID)
	}
	ref.ID = second.ID
	return s.cancel(ctx, ref, request)
}

func unknownOrder(ctx context.Context, s *session) error {
	ref := exchange.OrderRef{Symbol: s.symbol.Name, ClientID: s.newID()}
	_, err := s.Exchange.Order(ctx, ref)
	s.wantError("query", err, exchange.ErrUnknownOrder)
	_, err = s.Exchange.CancelOrder(ctx, ref)
	s.wantError("cancel", err, exchange.ErrUnknownOrder)
	return nil
}

func otherTypes(ctx context.Context, s *session) error {
	for _, kind := range []exchange.OrderType{exchange.LimitMaker, exchange.StopLossLimit} {
		request := s.order(kind)
		placed, err := s.place(ctx, request)
		if err != nil {
			return err
		}
		s.sameOrder("response", placed, request, exchange.New)
		if err := s.cancel(ctx, exchange.OrderRef{Symbol: placed.Symbol, ID: placed.ID}, request); err != nil {
			return err
		}
	}
	return nil
}

func oco(ctx context.Context, s *session) error {
	for _, cancelled := range []int{0, 1} {
		request, above, below, err := s.placeOCO(ctx)
		if err != nil {
			return err
		}
		requests, orders := []exchange.OrderRequest{request.Above, request.Below}, []exchange.Order{above, below}
		for i, o := range orders {
			s.sameOrder("response", o, requests[i], exchange.New)
		}
		if above.ListID == exchange.NoList || above.ListID != below.ListID {
			s.differ("both orders have the id of their list", "%d and %d", above.ListID, below.ListID)
		}
		if err := s.cancel(ctx, exchange.OrderRef{Symbol: s.symbol.Name, ID: orders[cancelled].ID}, requests[cancelled]); err != nil {
			return err
		}
		other := 1 - cancelled
		queried, err := s.Exchange.Order(ctx, exchange.OrderRef{Symbol: s.symbol.Name, ClientID: orders[other].ClientID})
		if err != nil {
			return err
		}
		s.sameOrder("the other order after one is cancelled", queried, requests[other], exchange.Canceled)
	}
	return nil
}

// lateOrder checks the rule that keeps two nodes from trading the same symbol.
func lateOrder(ctx context.Context, s *session) error {
	if s.Late == nil {
		return skipError("the exchange is in the same process")
	}
	_, err := s.placeWith(ctx, s.Late, s.order(exchange.Limit))
	s.wantError("an order that arrives after its receive window", err, exchange.ErrStaleTimestamp)
	return nil
}

func orderUpdates(ctx context.Context, s *session) error {
	sink := orderSink{make(sink[exchange.OrderUpdate], 100)} // updates arrive while orders are placed
	end, err := start(ctx, sink.sink, s.orderConnections(), func(ctx context.Context) error { return s.Exchange.StreamOrders(ctx, sink) })
	if err != nil {
		return err
	}
	defer end()
	single := s.order(exchange.Limit)
	placed, err := s.place(ctx, single)
	if err != nil {
		return err
	}
	pair, above, below, err := s.placeOCO(ctx)
	if err != nil {
		return err
	}
	for _, o := range []exchange.Order{placed, above} {
		if _, err := s.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}); err != nil {
			return err
		}
	}
	requests := map[int64]exchange.OrderRequest{placed.ID: single, above.ID: pair.Above, below.ID: pair.Below}
	return s.checkUpdates(ctx, sink.sink, requests)
}

// checkUpdates waits until the orders with the ids have been reported as new and as cancelled.
func (s *session) checkUpdates(ctx context.Context, updates sink[exchange.OrderUpdate], requests map[int64]exchange.OrderRequest) error {
	type state struct {
		id     int64
		status exchange.Status
	}
	missing := map[state]bool{}
	for id := range requests {
		missing[state{id, exchange.New}], missing[state{id, exchange.Canceled}] = true, true
	}
	timeout := time.After(lag)
	for len(missing) > 0 {
		select {
		case u := <-updates:
			if u == nil {
				return skipError("the connection was lost")
			}
			if request, own := requests[u.ID]; own {
				s.sameOrder("update", u.Order, request, u.Status)
				delete(missing, state{u.ID, u.Status})
			}
		case <-timeout:
			_, _ = s.Exchange.ServerTime(ctx) // Traffic notices if the line stalls
			s.differ(fmt.Sprintf("updates to %s and %s of %d orders within %s", exchange.New, exchange.Canceled, len(requests), lag), "missing: %v", missing)
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// orderConnections returns the number of websockets of the order stream.
func (s *session) orderConnections() int {
	if s.OKX != nil {
		return 2 // algo orders have their own
	}
	return 1
}
