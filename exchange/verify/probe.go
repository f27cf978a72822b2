package verify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// FuturesProbe reaches Binance's futures without the client's checks and remedies, which would hide the exchange's answers.
type FuturesProbe interface {
	// Probe sends one signed request. A timestamp or receive window in params overrides the default.
	Probe(ctx context.Context, method, path string, params url.Values) ([]byte, error)
	Clock() exchange.ClockEstimate
}

// The paths of ordinary orders and of stops.
const (
	orderPath = "/fapi/v1/order"
	stopPath  = "/fapi/v1/algoOrder"
)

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

	refusal wire.Code // why session.try has not placed it
}

// ref returns the path and the parameters with which the order is queried or cancelled.
func (o rawOrder) ref() (string, url.Values) {
	if o.AlgoID != 0 {
		return stopPath, url.Values{"clientAlgoId": {o.ClientAlgoID}} // its number may be unique only in its symbol
	}
	return orderPath, url.Values{"orderId": {strconv.FormatInt(o.OrderID, 10)}}
}

// probe sends a request about the symbol, and decodes the answer unless answer is nil. A request that changes something
// finishes even if ctx ends meanwhile, so that its outcome is known.
func (s *session) probe(ctx context.Context, method, path string, params url.Values, answer any) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if method != http.MethodGet {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
		defer cancel()
	}
	if path != stopPath || method == http.MethodPost { // queries and cancellations of stops have no symbol
		params.Set("symbol", strings.TrimSuffix(s.symbol.Name, exchange.PerpetualSuffix))
	}
	body, err := s.Futures.Probe(ctx, method, path, params)
	if method == http.MethodPost && err != nil && !refused(err) && !errors.Is(err, exchange.ErrRateLimited) {
		s.unanswered = true
	}
	// Unless the question has set the time, a late request has no answer. It must not pass for one that is refused.
	if late, ok := errors.AsType[*wire.Error](err); ok && expired(late.Code) && !params.Has("timestamp") {
		return fmt.Errorf("%s %s: %w", method, path, exchange.ErrStaleTimestamp)
	}
	if err != nil || answer == nil {
		return err
	}
	return json.Unmarshal(body, answer)
}

// refused reports whether the exchange has refused a request for its content or its time.
func refused(err error) bool {
	answer, ok := errors.AsType[*wire.Error](err)
	return ok && answer.Status == http.StatusBadRequest && answer.Code != wire.CodeUnexpectedResponse &&
		!errors.Is(err, exchange.ErrUnavailable) && !errors.Is(err, exchange.ErrRateLimited) && !errors.Is(err, exchange.ErrUnauthorized)
}

func expired(code wire.Code) bool {
	return code == wire.CodeTimestamp || code == wire.CodeEngineTimestamp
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

// with sets names and values in params, and returns them. An empty value deletes the name.
func with(params url.Values, pairs ...string) url.Values {
	for ; len(pairs) > 1; pairs = pairs[2:] {
		if params.Set(pairs[0], pairs[1]); pairs[1] == "" {
			params.Del(pairs[0])
		}
	}
	return params
}

// send places an ordinary order or a stop.
func (s *session) send(ctx context.Context, params url.Values) (o rawOrder, err error) {
	path := orderPath
	if params.Has("algoType") {
		path = stopPath
	}
	err = s.probe(ctx, http.MethodPost, path, params, &o)
	return o, err
}

// try is send for an order that may be refused, which is no error. It also returns the outcome as a text for a note.
func (s *session) try(ctx context.Context, params url.Values) (o rawOrder, text string, err error) {
	if o, err = s.send(ctx, params); !refused(err) {
		return o, "accepted", err
	}
	answer, _ := errors.AsType[*wire.Error](err)
	return rawOrder{refusal: answer.Code}, fmt.Sprintf("refused (%d, %.100s)", answer.Code, strings.TrimRight(answer.Message, ". ")), nil
}

func (o rawOrder) accepted() bool { return o.OrderID != 0 || o.AlgoID != 0 }

// query returns the state of an accepted order, and for how long the exchange has denied it.
func (s *session) query(ctx context.Context, placed rawOrder) (o rawOrder, unknownFor time.Duration, err error) {
	start := time.Now()
	found, err := await(ctx, func() (bool, error) {
		path, params := placed.ref()
		err := s.probe(ctx, http.MethodGet, path, params, &o)
		if refused(err) {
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

func (s *session) withdraw(ctx context.Context, o rawOrder) error {
	path, params := o.ref()
	return s.probe(ctx, http.MethodDelete, path, params, nil)
}

// resting returns the symbol's open orders and stops.
func (s *session) resting(ctx context.Context) (all []rawOrder, _ error) {
	for _, path := range []string{"/fapi/v1/openOrders", "/fapi/v1/openAlgoOrders"} {
		var open []rawOrder
		if err := s.probe(ctx, http.MethodGet, path, url.Values{}, &open); err != nil {
			return nil, err
		}
		all = append(all, open...)
	}
	return all, nil
}

// size returns the size of the symbol's position. It is negative if the position is opposite to the checks' own.
func (s *session) size(ctx context.Context) (size decimal.Decimal, err error) {
	var positions []struct {
		Amount string `json:"positionAmt"`
	}
	if err := s.probe(ctx, http.MethodGet, "/fapi/v3/positionRisk", url.Values{}, &positions); err != nil || len(positions) == 0 {
		return size, err
	}
	text, short := strings.CutPrefix(positions[0].Amount, "-")
	if size, err = exchange.ParseAmount(text); short {
		size = size.Neg()
	}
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
	if _, err := s.send(ctx, s.entry()); err != nil {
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
		open, unlisted := s.resting(ctx)
		own := 0
		for _, o := range open {
			if strings.HasPrefix(cmp.Or(o.ClientAlgoID, o.ClientOrderID), s.prefix) {
				own++
				_ = s.withdraw(ctx, o) // otherwise it is still there in the next round
			}
		}
		size, err := s.size(ctx)
		if size.Abs().GreaterThan(s.plan.quantity) {
			return false, fmt.Errorf("the position of %s is larger than the checks' own, so they leave it open", s.directed(size))
		}
		kept = keep && size.Equal(s.plan.quantity)
		settled := kept || size.IsZero()
		if err == nil && !settled {
			_, err = s.send(ctx, s.exit(size))
		}
		failed = errors.Join(unlisted, err)
		return failed == nil && own == 0 && settled, nil
	})
	if err == nil && !clean {
		err = errors.Join(errors.New("the position or an order is still open"), failed)
	}
	return kept, err
}
