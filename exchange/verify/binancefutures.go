package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"net/http"
	"net/url"
	"strconv"
	"strings"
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

// binanceAPI is the futuresAPI of Binance.
type binanceAPI struct{ *session }

func (s binanceAPI) submit(ctx context.Context, params url.Values) (o rawOrder, err error) {
	path := orderPath
	if params.Has("algoType") {
		path = stopPath
	}
	err = s.probe(ctx, http.MethodPost, path, params, &o)
	return o, err
}

func (s binanceAPI) withdraw(ctx context.Context, o rawOrder) error {
	path, params := o.ref()
	return s.probe(ctx, http.MethodDelete, path, params, nil)
}

func (s binanceAPI) resting(ctx context.Context) (all []rawOrder, _ error) {
	for _, path := range []string{"/fapi/v1/openOrders", "/fapi/v1/openAlgoOrders"} {
		var open []rawOrder
		if err := s.probe(ctx, http.MethodGet, path, url.Values{}, &open); err != nil {
			return nil, err
		}
		all = append(all, open...)
	}
	return all, nil
}

func (s binanceAPI) position(ctx context.Context) (size decimal.Decimal, err error) {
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
	return size, err
}

func (s binanceAPI) lookUp(ctx context.Context, placed rawOrder) (o rawOrder, err error) {
	path, params := placed.ref()
	err = s.probe(ctx, http.MethodGet, path, params, &o)
	return o, err
}

func (binanceAPI) refusal(err error) *refusal {
	if !refused(err) || isObstacle(err) {
		return nil
	}
	answer, _ := errors.AsType[*wire.Error](err)
	return &refusal{
		code: fmt.Sprintf("%d", answer.Code), message: answer.Message,
		expired: expired(answer.Code), pricePassed: answer.Code == wire.CodeWouldTrigger || answer.Code == wire.CodeTriggerPassed,
	}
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
func (s binanceAPI) probe(ctx context.Context, method, path string, params url.Values, answer any) error {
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
	notExecuted := refused(err) || isObstacle(err) || errors.Is(err, exchange.ErrRateLimited)
	if method == http.MethodPost && err != nil && !notExecuted {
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
	return ok && answer.Status == http.StatusBadRequest && answer.Code != wire.CodeUnknown &&
		!errors.Is(err, exchange.ErrUnavailable) && !errors.Is(err, exchange.ErrRateLimited) && !errors.Is(err, exchange.ErrUnauthorized)
}

func expired(code wire.Code) bool {
	return code == wire.CodeTimestamp || code == wire.CodeEngineTimestamp
}
