package verify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"hedgehog/exchange/decimal"
)

// futuresAPI sends the questions' requests for the symbol. Orders and answers have the names of Binance's API, which okxAPI translates.
type futuresAPI interface {
	// submit places an ordinary order or a stop, without the client's checks. It finishes even if ctx ends meanwhile.
	submit(ctx context.Context, params url.Values) (rawOrder, error)
	lookUp(ctx context.Context, placed rawOrder) (rawOrder, error)
	withdraw(ctx context.Context, placed rawOrder) error
	// resting returns the open orders and stops.
	resting(ctx context.Context) ([]rawOrder, error)
	// position returns the size, which is negative for a short position.
	position(ctx context.Context) (decimal.Decimal, error)
	// refusal returns nil unless err says that the exchange has refused the request itself.
	refusal(err error) *refusal
}

// refusal is the exchange's reason to refuse a request.
type refusal struct {
	code, message string
	expired       bool // its deadline has passed
	pricePassed   bool // a stop would be triggered at once
}

// rawOrder is an ordinary order or a stop, as Binance sends it.
type rawOrder struct {
	OrderID       int64  `json:"orderId"`
	ClientOrderID string `json:"clientOrderId"`
	Status        string `json:"status"`
	Quantity      string `json:"origQty"`
	UpdateTime    int64  `json:"updateTime"`

	AlgoID        int64           `json:"algoId"`
	ClientAlgoID  string          `json:"clientAlgoId"`
	AlgoStatus    string          `json:"algoStatus"`
	ActualOrderID json.RawMessage `json:"actualOrderId"` // a text, empty until the stop is triggered
	CreateTime    int64           `json:"createTime"`

	refusal refusal // why session.try has not placed it
}

// directed negates a size or a change of the price while the checks' position is short.
func (s *session) directed(d decimal.Decimal) decimal.Decimal {
	if s.short {
		return d.Neg()
	}
	return d
}

// side returns the side of an order that adds a signed quantity to session.size.
func (s *session) side(change decimal.Decimal) string {
	if s.directed(change).IsPositive() {
		return "BUY"
	}
	return "SELL"
}

// entry returns the parameters of a market order that opens the checks' position.
func (s *session) entry() url.Values {
	return url.Values{"newClientOrderId": {s.newID()}, "side": {s.side(s.plan.quantity)}, "type": {"MARKET"},
		"quantity": {s.plan.quantity.String()}, "newOrderRespType": {"RESULT"}}
}

// exit returns the parameters of a market order that reduces a position of a signed size; see session.size.
func (s *session) exit(size decimal.Decimal) url.Values {
	return with(s.entry(), "reduceOnly", "true", "side", s.side(size.Neg()), "quantity", size.Abs().String())
}

// stopAt returns the parameters of a stop for the position, as Hedgehog places it.
func (s *session) stopAt(price decimal.Decimal) url.Values {
	return url.Values{"clientAlgoId": {s.newID()}, "algoType": {"CONDITIONAL"}, "side": {s.side(s.plan.quantity.Neg())},
		"type": {"STOP_MARKET"}, "triggerPrice": {price.String()}, "quantity": {s.plan.quantity.String()}, "reduceOnly": {"true"}}
}

// halfStopAt is stopAt for half of the position.
func (s *session) halfStopAt(price decimal.Decimal) url.Values {
	return with(s.stopAt(price), "quantity", s.plan.half.String())
}

// saleAt returns the parameters of a limit order that reduces the position by a quantity.
func (s *session) saleAt(price, quantity decimal.Decimal) url.Values {
	return with(s.exit(quantity), "type", "LIMIT", "timeInForce", "GTC", "price", price.String())
}

// farSale is saleAt for the whole position, at a profit that the price will not reach.
func (s *session) farSale() url.Values {
	if s.short {
		return s.saleAt(s.plan.low, s.plan.quantity)
	}
	return s.saleAt(s.plan.high, s.plan.quantity)
}

// with sets names and values in params, and returns them. An empty value deletes the name.
func with(params url.Values, pairs ...string) url.Values {
	for ; len(pairs) > 1; pairs = pairs[2:] {
		if params.Set(pairs[0], pairs[1]); pairs[1] == "" {
			params.Del(pairs[0])
		}
	}
	return params
}

// try is futuresAPI.submit for an order that may be refused, which is no error. It also returns the outcome as a text for a note.
func (s *session) try(ctx context.Context, params url.Values) (o rawOrder, text string, err error) {
	o, err = s.api.submit(ctx, params)
	why := s.api.refusal(err)
	if why == nil {
		return o, "accepted", err
	}
	return rawOrder{refusal: *why}, fmt.Sprintf("refused (%.20s, %.100s)", why.code, strings.TrimRight(why.message, ". ")), nil
}

func (o rawOrder) accepted() bool { return o.OrderID != 0 || o.AlgoID != 0 }

// query returns the state of an accepted order, and for how long the exchange has denied it.
func (s *session) query(ctx context.Context, placed rawOrder) (o rawOrder, unknownFor time.Duration, err error) {
	start := time.Now()
	found, err := await(ctx, func() (bool, error) {
		o, err = s.api.lookUp(ctx, placed)
		if s.api.refusal(err) != nil {
			unknownFor = time.Since(start) + time.Nanosecond
			return false, nil
		}
		return true, err
	})
	if err == nil && !found {
		err = fmt.Errorf("order %d is still unknown %s after it was accepted", cmp.Or(placed.AlgoID, placed.OrderID), lag)
	}
	return o, unknownFor, err
}

// size returns the size of the symbol's position. It is negative if the position is opposite to the checks' own.
func (s *session) size(ctx context.Context) (decimal.Decimal, error) {
	size, err := s.api.position(ctx)
	return s.directed(size), err
}

// awaitSize waits until the position has a size. Reads lag, so until then flatten could miss an order that has filled.
func (s *session) awaitSize(ctx context.Context, reached func(decimal.Decimal) bool) (size decimal.Decimal, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
	defer cancel()
	done, _ := await(ctx, func() (bool, error) { // a failed read is repeated
		size, err = s.size(ctx)
		return err == nil && reached(size), nil
	})
	if s.unanswered = s.unanswered || !done; err == nil && !done {
		err = fmt.Errorf("the position is still %s after %s", size, lag)
	}
	return size, err
}

// hold leaves a whole position without orders. It opens one only if necessary.
func (s *session) hold(ctx context.Context) error {
	kept, err := s.cleanUp(ctx, true)
	if err != nil || kept {
		return err
	}
	return s.open(ctx)
}

// open opens the position.
func (s *session) open(ctx context.Context) error {
	if err := s.reservePosition(ctx); err != nil {
		return err
	}
	if _, err := s.api.submit(ctx, s.entry()); err != nil {
		return err
	}
	_, err := s.awaitSize(ctx, s.plan.quantity.Equal)
	return err
}

// flatten closes the position, and cancels the orders that the checks have placed.
func (s *session) flatten(ctx context.Context) error {
	_, err := s.cleanUp(ctx, false)
	return err
}

// cleanUp is flatten, except that a whole position stays if keep is true.
func (s *session) cleanUp(ctx context.Context, keep bool) (kept bool, _ error) {
	var failed error
	clean, err := await(ctx, func() (bool, error) {
		open, unlisted := s.api.resting(ctx)
		own := 0
		for _, o := range open {
			if strings.HasPrefix(cmp.Or(o.ClientAlgoID, o.ClientOrderID), s.prefix) {
				own++
				_ = s.api.withdraw(ctx, o) // otherwise it is still there in the next round
			}
		}
		size, err := s.size(ctx)
		if size.Abs().GreaterThan(s.plan.quantity) {
			return false, fmt.Errorf("the position of %s is larger than the checks' own, so they leave it open", s.directed(size))
		}
		kept = keep && size.Equal(s.plan.quantity)
		settled := kept || size.IsZero()
		if err == nil && !settled {
			_, err = s.api.submit(ctx, s.exit(size))
		}
		failed = errors.Join(unlisted, err)
		return failed == nil && own == 0 && settled, nil
	})
	if err == nil && !clean {
		err = errors.Join(errors.New("the position or an order is still open"), failed)
	}
	return kept, err
}
