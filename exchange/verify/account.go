package verify

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func account(ctx context.Context, s *session) error {
	if s.market.Sign() <= 0 {
		return stopError{fmt.Errorf("%s has no trades yet; choose another symbol", s.symbol.Name)}
	}
	s.plan = newPlan(s.symbol, s.market, s.OKX != nil)
	if err := s.symbol.CheckOrder(new(s.order(exchange.Limit)), exchange.MarketState{AveragePrice: s.market}); err != nil {
		return stopError{fmt.Errorf("no order far from the market is possible; choose another symbol: %w", err)}
	}
	a, err := s.Exchange.Account(ctx)
	if err != nil {
		return s.stop(err)
	}
	if !a.CanTrade {
		return stopError{errors.New("the account may not trade")}
	}
	_, others, err := s.openOrders(ctx)
	if err != nil {
		return s.stop(err)
	}
	if others > 0 {
		return stopError{fmt.Errorf("the account has %d open orders of %s, which the checks would cancel; choose another symbol", others, s.symbol.Name)}
	}
	need := s.plan.low.Mul(s.plan.quantity).Mul(decimal.NewFromInt(maxOpen))
	if free := freeBalance(a, s.symbol.QuoteAsset); free.LessThan(need) {
		return stopError{fmt.Errorf("the account has less than the %s %s that the orders need", need, s.symbol.QuoteAsset)}
	}
	s.result.Note = fmt.Sprintf("each order buys %s %s at %s, the market is at %s", s.plan.quantity, s.symbol.BaseAsset, s.plan.low, s.market)
	return nil
}

func freeBalance(a exchange.Account, asset string) decimal.Decimal {
	for _, b := range a.Balances {
		if b.Asset == asset {
			return b.Free
		}
	}
	return decimal.Decimal{}
}

func commission(ctx context.Context, s *session) error {
	c, err := s.Exchange.Commission(ctx, s.symbol.Name)
	if err != nil {
		return err
	}
	if err := c.Validate(); err != nil || c.Symbol != s.symbol.Name {
		s.differ("valid fee rates of "+s.symbol.Name, "rates of %q, %s", c.Symbol, result(err))
	}
	return nil
}

func balance(ctx context.Context, s *session) error {
	if s.AnyBalance {
		return skipError("orders are accepted whatever the balance is")
	}
	a, err := s.Exchange.Account(ctx)
	if err != nil {
		return err
	}
	o := s.order(exchange.Limit)
	free := freeBalance(a, s.symbol.QuoteAsset)
	o.Quantity = s.symbol.FloorQuantity(free.Mul(decimal.New(11, -1)).Div(o.Price)).Add(s.symbol.Filters.StepSize)
	if s.symbol.CheckOrder(&o, exchange.MarketState{}) != nil {
		return skipError("the balance is larger than the largest order")
	}
	_, err = s.place(ctx, o)
	s.wantError("an order for 10 % more than the balance", err, exchange.ErrInsufficientBalance, exchange.ErrOrderRejected)
	return nil
}
