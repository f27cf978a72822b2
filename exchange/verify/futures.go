package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// The checks that are added to marketChecks at futures.
var (
	futuresMarketChecks    = []check{{"funding rates", fundingRates}, {"ids of aggregate trades", tradeIDs}}
	okxFuturesMarketChecks = []check{{"funding rates", fundingRates}, {"ids of trades", tradeIDs}}
)

// futuresChecks replace orderChecks at Binance's futures. They open and close positions.
var futuresChecks = []check{
	{"account", futuresAccount},
	{"commission", commission},
	{"entry, stop and exit", thenFlatten(roundTrip)},
	{"question 1, deadline of orders", thenFlatten(deadlineOfOrders)},
	{"question 2, deadline of stops", keepPosition(deadlineOfStops)},
	{"question 3, query of a new stop", keepPosition(queryOfNewStop)},
	{"question 4, two stops at once", keepPosition(twoStops)},
	{"question 5, exit beside a stop", keepPosition(exitBesideStop)},
	{"question 6, exit beyond the position", thenFlatten(oversizedExit)},
	{"question 7, triggered stop", thenFlatten(triggeredStop)},
	{"question 8, stop beside a take-profit", thenFlatten(stopBesideTakeProfit)},
	{"question 9, stop without a position", thenFlatten(stopWithoutPosition(afterEntry))},
	{"question 10, stop before its entry", thenFlatten(stopBeforeEntry)},
	{"question 11, stop beyond the position", thenFlatten(oversizedStop(afterEntry))},
}

const (
	// leverage is that of the checks' positions.
	leverage = 2
	// byHand ends the client order id of an order that stands for one of the user's.
	byHand = "-user"
)

// ownsOrder is the exchange.Config.OwnsOrder of the checks.
func ownsOrder(clientID string) bool {
	return strings.HasPrefix(clientID, idPrefix) && !strings.HasSuffix(clientID, byHand)
}

// keepPosition is thenFlatten, except that a passed check leaves its position to the next one, which saves fees.
func keepPosition(run func(context.Context, *session) error) func(context.Context, *session) error {
	return withCleanup(run, true)
}

// thenFlatten returns a check that leaves the symbol flat and without orders.
func thenFlatten(run func(context.Context, *session) error) func(context.Context, *session) error {
	return withCleanup(run, false)
}

func withCleanup(run func(context.Context, *session) error, keep bool) func(context.Context, *session) error {
	return func(ctx context.Context, s *session) error {
		s.short = false
		failed := run(ctx, s)
		if ctx.Err() != nil {
			defer time.Sleep(settleTime) // Run then looks again, for an order that was too new to be listed
		}
		if _, skipped := errors.AsType[skipError](failed); failed != nil && !skipped && !errors.Is(ctx.Err(), context.Canceled) {
			s.unexpected("no error", failed) // now, while the last request is the one that has failed
			failed = nil
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
		defer cancel()
		passed := failed == nil && s.result.passed()
		if _, err := s.cleanUp(ctx, keep && passed); err != nil {
			return s.stop(err)
		}
		if s.unanswered {
			return stopError{errOutcome}
		}
		return failed
	}
}

func fundingRates(ctx context.Context, s *session) error {
	source, ok := s.Exchange.(exchange.FundingSource)
	if !ok {
		return skipError("the client reads none")
	}
	rates, err := source.FundingRates(ctx, s.symbol.Name, exchange.MicrosOf(time.Now())-2*exchange.Day)
	if err != nil {
		return err
	}
	if len(rates) == 0 {
		return skipError("there are none in the last two days")
	}
	if i := slices.IndexFunc(rates, func(r exchange.FundingRate) bool { return r.Time%exchange.Hour != 0 }); i >= 0 {
		s.differ("rates for full hours", "one for %s", rates[i].Time.Time())
	}
	s.result.Note = fmt.Sprintf("%d in two days", len(rates))
	return nil
}

// tradeIDs looks for gaps in more trades than pastTrades does. Nodes take each gap for trades that they have missed.
func tradeIDs(ctx context.Context, s *session) error {
	newest, err := s.Exchange.TradesFrom(ctx, s.symbol.Name, 0, 1)
	if err != nil {
		return err
	}
	if len(newest) == 0 {
		return skipError("there are no trades yet")
	}
	var count, gaps, last int64
	for t, err := range exchange.TradeRange(ctx, s.Exchange, s.symbol.Name, max(newest[0].ID-5*exchange.TradePageSize+1, 1), newest[0].ID) {
		if err != nil {
			return err
		}
		if count > 0 && t.ID != last+1 {
			gaps++
		}
		count, last = count+1, t.ID
	}
	if s.result.Note = fmt.Sprintf("%d gaps in %d trades", gaps, count); gaps > 0 {
		s.differ("ids without gaps, by which nodes notice missed trades", "%s", s.result.Note)
	}
	return nil
}

func futuresAccount(ctx context.Context, s *session) error {
	if s.market.Sign() <= 0 {
		return stopError{fmt.Errorf("%s has no trades yet; choose another symbol", s.symbol.Name)}
	}
	a, err := s.Exchange.Account(ctx)
	switch {
	case err != nil:
		return s.stop(err)
	case a.Obstacle != "":
		return stopError{errors.New(strings.TrimSuffix(a.Obstacle, "."))}
	case !a.CanTrade:
		return stopError{errors.New("the account may not trade")}
	}
	open, err := s.api.resting(ctx)
	if err != nil {
		return s.stop(err)
	}
	size, err := s.size(ctx)
	if err != nil {
		return s.stop(err)
	}
	if len(open) > 0 || !size.IsZero() {
		return stopError{fmt.Errorf("the account has a position or open orders in %s, which the checks would disturb; choose another symbol", s.symbol.Name)}
	}
	if s.Confirmed != nil {
		s.cost = *s.Confirmed
	} else {
		s.cost, err = EstimateCost(ctx, s.Exchange, s.symbol.Name)
	}
	if err != nil {
		return s.stop(err)
	}
	s.plan = newPlan(s.symbol, s.market, false)
	s.plan.half = s.cost.half()
	s.plan.quantity = s.cost.quantity()
	need := s.cost.Balance()
	if freeBalance(a, s.symbol.QuoteAsset).LessThan(need) {
		return stopError{fmt.Errorf("the account has less than the %s %s that the orders need", need, s.symbol.QuoteAsset)}
	}
	s.result.Note = fmt.Sprintf("each position is %s %s, the market is at %s", s.plan.quantity, s.symbol.BaseAsset, s.market)
	return nil
}

// roundTrip trades as a node does, and then closes the position as its user might.
func roundTrip(ctx context.Context, s *session) error {
	sink := orderSink{make(sink[exchange.OrderUpdate], 100)} // updates arrive while orders are placed
	end, err := start(ctx, sink.sink, s.orderConnections(), func(ctx context.Context) error { return s.Exchange.StreamOrders(ctx, sink) })
	if err != nil {
		return err
	}
	defer end()
	if err := s.reservePosition(ctx); err != nil {
		return err
	}
	entry := s.order(exchange.Market)
	entry.Leverage = leverage
	entered, err := s.place(ctx, entry)
	if err == nil {
		_, err = s.awaitSize(ctx, s.plan.quantity.Equal)
	}
	if err != nil {
		return err
	}
	a, err := s.Exchange.Account(ctx)
	if err != nil {
		return err
	}
	if p := slices.DeleteFunc(a.Positions, func(p exchange.Position) bool { return p.Symbol != s.symbol.Name }); len(p) != 1 ||
		!p[0].Size.Equal(s.plan.quantity) || p[0].Cross || !p[0].Liquidation.IsPositive() || !p[0].Liquidation.LessThan(s.plan.low) {
		s.differ(fmt.Sprintf("an isolated position of %s with a liquidation price far below the market", s.plan.quantity), "%+v", p)
	}
	stop := s.order(exchange.StopLoss)
	stop.Side, stop.StopPrice, stop.ReduceOnly = exchange.Sell, s.plan.low, true
	placed, err := s.place(ctx, stop)
	if err != nil {
		return err
	}
	s.sameOrder("response", placed, stop, exchange.New)
	if _, err := await(ctx, func() (bool, error) { // question 3 measures this delay
		_, err := s.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: stop.Symbol, ClientID: stop.ClientID, Type: stop.Type})
		if errors.Is(err, exchange.ErrUnknownOrder) {
			return false, nil
		}
		return true, err
	}); err != nil {
		return err
	}
	if err := s.checkUpdates(ctx, sink.sink, map[int64]exchange.OrderRequest{placed.ID: stop}); err != nil {
		return err
	}
	closed, err := s.api.submit(ctx, with(s.exit(s.plan.quantity), "newClientOrderId", s.newID()+byHand))
	if err != nil {
		return err
	}
	return s.checkBills(ctx, entered, closed.OrderID)
}

// checkBills checks that the fills of the user's order are bills, and those of the entry are not.
func (s *session) checkBills(ctx context.Context, entry exchange.Order, users int64) error {
	source, ok := s.Exchange.(exchange.BillSource)
	if !ok {
		return skipError("the client reads no bills")
	}
	var billed map[int64]decimal.Decimal // by order
	found, err := await(ctx, func() (bool, error) {
		bills, _, err := source.Bills(ctx, s.symbol.Name, exchange.BillCursor{})
		if errors.Is(err, exchange.ErrUnknownOrder) { // a fill can be listed before its order
			return false, nil
		}
		billed = make(map[int64]decimal.Decimal)
		for _, b := range bills {
			if b.Fill != nil {
				billed[b.Fill.OrderID] = billed[b.Fill.OrderID].Add(b.Fill.Quantity)
			}
		}
		return billed[users].Equal(s.plan.quantity), err
	})
	if err == nil && (!found || !billed[entry.ID].IsZero()) {
		s.differ(fmt.Sprintf("within %s, Hedgehog notices that the user has closed %s, and takes none of its entry for the user's", lag, s.plan.quantity),
			"%s and %s", billed[users], billed[entry.ID])
	}
	return err
}
