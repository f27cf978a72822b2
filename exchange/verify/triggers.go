package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/okx/wire"
)

// triggerWait is how long the market has to reach a trigger price.
const triggerWait = time.Minute

// renewAfter is how long an OCO waits before a new one replaces it. A fast market can have driven it far from the price.
const renewAfter = 15 * time.Second

func triggeredOCO(ctx context.Context, s *session) error {
	return s.withCoins(ctx, func(quantity decimal.Decimal) error {
		a, orders, err := s.trigger(ctx, quantity)
		if err != nil {
			return err
		}
		if len(orders) != 1 {
			return fmt.Errorf("the OCO is %s and has placed %d orders: want one", a.State, len(orders))
		}
		o := orders[0]
		if a.Tag == "" || a.ActualSide == "" {
			s.differ("the OCO has its tag, with which Hedgehog finds the take-profit, and says what was triggered", "tag %q, actualSide %q", a.Tag, a.ActualSide)
		}
		if o.AlgoID != a.AlgoID {
			s.differ("the new order has the algoId "+a.AlgoID+", with which Hedgehog books its fills at once", "%q", o.AlgoID)
		}
		if id, _ := strconv.ParseInt(o.OrdID, 10, 64); id&okx.ProfitOffset != 0 {
			s.differ("order ids that end in a small counter, since Hedgehog adds 2048 to an OCO's id for its second order", "%s", o.OrdID)
		}
		s.result.Note = fmt.Sprintf("the new order names its OCO, so its fills are booked; tag %q, algoClOrdId %q, clOrdId %q", o.Tag, o.AlgoClOrdID, o.ClOrdID)
		return nil
	})
}

func stopWithoutCoins(ctx context.Context, s *session) error {
	return s.withCoins(ctx, func(quantity decimal.Decimal) error {
		free, err := s.freeCoins(ctx)
		if err != nil {
			return err
		}
		lock := s.order(exchange.Limit)
		lock.Side, lock.Price, lock.Quantity = exchange.Sell, s.plan.high, s.symbol.FloorQuantity(free.Sub(quantity.Div(decimal.NewFromInt(2))))
		if _, err := s.place(ctx, lock); rejectsOrder(err) {
			return skipError("the account's coins do not fit into one order; choose another symbol")
		} else if err != nil {
			return err
		}
		a, orders, err := s.trigger(ctx, quantity)
		switch {
		case errors.Is(err, exchange.ErrInsufficientBalance):
			s.result.Note = "it is rejected when it is placed, so it reserves its coins"
		case err != nil:
			return err
		case len(orders) == 0:
			s.result.Note = fmt.Sprintf("it fails with code %s and sells nothing, so manual orders must not lock the coins of positions", a.FailCode)
		default:
			s.result.Note = fmt.Sprintf("it sells %s of %s, so manual orders must not lock the coins of positions", orders[0].Size, quantity)
		}
		return nil
	})
}

// stopWithoutMargin checks the trade mode of stop orders. OKX documents cash, but other programs report that it is rejected.
func stopWithoutMargin(ctx context.Context, s *session) error {
	mode, err := s.OKX.AccountMode(ctx)
	if err != nil {
		return err
	}
	placed, err := s.place(ctx, s.order(exchange.StopLossLimit))
	if err != nil {
		return fmt.Errorf("in account mode %.10s: %w", mode, err)
	}
	var a wire.Algo
	if _, err = await(ctx, func() (bool, error) {
		if a, _, err = s.OKX.Triggered(ctx, placed.ID); errors.Is(err, exchange.ErrUnknownOrder) {
			return false, nil
		}
		return true, err
	}); err != nil {
		return err
	}
	if a.InstType != wire.Spot || a.TradeMode != wire.Cash {
		s.differ("a stop-loss of the spot market with the trade mode cash, which never borrows", "instType %q, tdMode %q", a.InstType, a.TradeMode)
	}
	s.result.Note = fmt.Sprintf("account mode %.10s accepts it with the trade mode %.10s", mode, a.TradeMode)
	return s.cancelOpen(ctx)
}

// withCoins is withPurchase for a few coins. It calls f with a quantity of them.
func (s *session) withCoins(ctx context.Context, f func(quantity decimal.Decimal) error) error {
	market := s.order(exchange.Market)
	quantity := market.Quantity.Mul(decimal.NewFromInt(2))
	market.Quantity = quantity.Mul(decimal.NewFromInt(2)) // the fee takes some
	return s.withPurchase(ctx, market, func(exchange.Order) error { return f(quantity) })
}

// withPurchase places an order that buys at once, and calls f with it. Then it cancels all orders, and sells what is left of the coins.
func (s *session) withPurchase(ctx context.Context, purchase exchange.OrderRequest, f func(exchange.Order) error) error {
	before, err := s.freeCoins(ctx)
	if err != nil {
		return err
	}
	bought, err := s.place(ctx, purchase)
	if err != nil {
		return err
	}
	failed := f(bought)
	if err := s.cancelOpen(ctx); err != nil {
		return err
	}
	after, err := s.freeCoins(ctx)
	if left := s.symbol.FloorQuantity(after.Sub(before)); err == nil && !left.LessThan(s.plan.quantity) {
		sale := s.order(exchange.Market)
		sale.Side, sale.Quantity = exchange.Sell, left
		_, err = s.place(ctx, sale)
	}
	return cmp.Or(err, failed)
}

func (s *session) freeCoins(ctx context.Context) (decimal.Decimal, error) {
	a, err := s.Exchange.Account(ctx)
	return freeBalance(a, s.symbol.BaseAsset), err
}

// trigger places an OCO that sells close to the market on both sides, and waits until it is triggered.
func (s *session) trigger(ctx context.Context, quantity decimal.Decimal) (a wire.Algo, orders []wire.Order, err error) {
	id, err := s.placeNear(ctx, quantity)
	placed := time.Now()
	for end := placed.Add(triggerWait); err == nil; {
		var done bool
		done, err = await(ctx, func() (bool, error) {
			if a, orders, err = s.OKX.Triggered(ctx, id); errors.Is(err, exchange.ErrUnknownOrder) {
				return false, nil
			}
			return a.State != wire.StateLive && (a.State != wire.StateEffective || len(orders) > 0), err
		})
		if done {
			break
		}
		if err == nil && time.Now().After(end) {
			err = skipError(fmt.Sprintf("the price has not moved in %s; choose another symbol", triggerWait))
		}
		overdue := a.State == wire.StateLive && time.Since(placed) >= renewAfter
		if err == nil && overdue {
			id, err = s.renewNear(ctx, id, quantity)
			placed = time.Now()
		}
	}
	return a, orders, err
}

// renewNear replaces the OCO whose stop-loss has the id, and returns the new id. It returns the same id if the OCO has been triggered.
func (s *session) renewNear(ctx context.Context, id int64, quantity decimal.Decimal) (int64, error) {
	_, err := s.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: s.symbol.Name, ID: id, Type: exchange.StopLoss})
	switch {
	case errors.Is(err, exchange.ErrUnknownOrder):
		return id, nil
	case err != nil:
		return id, err
	default:
		return s.placeNear(ctx, quantity)
	}
}

// placeNear returns the id of the OCO's stop-loss. The price can move before it arrives, so each attempt is further from it,
// until the distance exceeds 2 %.
func (s *session) placeNear(ctx context.Context, quantity decimal.Decimal) (id int64, err error) {
	for ticks := int64(2); ; ticks *= 4 {
		var last []exchange.TradeEvent
		if last, err = s.Exchange.TradesFrom(ctx, s.symbol.Name, 0, 1); err != nil || len(last) == 0 {
			return 0, cmp.Or[error](err, skipError("there are no trades"))
		}
		price, distance := s.symbol.FloorPrice(last[0].Price.Decimal()), s.symbol.Filters.TickSize.Mul(decimal.NewFromInt(ticks))
		leg := func(kind exchange.OrderType, stop decimal.Decimal) exchange.OrderRequest {
			return exchange.OrderRequest{Symbol: s.symbol.Name, ClientID: s.newID(), Side: exchange.Sell, Type: kind, Quantity: quantity, StopPrice: stop}
		}
		var stop exchange.OrderUpdate
		_, stop, err = s.Exchange.PlaceOCO(ctx, exchange.OCORequest{
			ClientID: s.newID(), Above: leg(exchange.TakeProfit, price.Add(distance)), Below: leg(exchange.StopLoss, price.Sub(distance)),
		})
		s.noteOutcome(err)
		near := distance.IsPositive() && distance.Mul(decimal.NewFromInt(50)).LessThan(price)
		if !near || !rejectsOrder(err) || errors.Is(err, exchange.ErrInsufficientBalance) {
			return stop.ID, err
		}
	}
}
