package binanceserver

import (
	"errors"
	"net/http"

	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

// replaceParameters are those that orderParameters lacks.
const replaceParameters = " cancelReplaceMode cancelOrderId cancelOrigClientOrderId cancelNewClientOrderId cancelRestrictions " +
	"orderRateLimitExceededMode"

// replacementJSON has an answer or a *wire.Error for each part.
type replacementJSON struct {
	CancelResult     string `json:"cancelResult"`
	NewOrderResult   string `json:"newOrderResult"`
	CancelResponse   any    `json:"cancelResponse"`
	NewOrderResponse any    `json:"newOrderResponse"`
}

// replaceOrder cancels an order and places another one.
func (s *Server) replaceOrder(r *request) (any, error) {
	order := r.placeRequest(s)
	detail := r.detail(detailByDefault(order.Order.Type))
	mode := r.choice("cancelReplaceMode", invalid("cancelReplaceMode"), "STOP_ON_FAILURE", "ALLOW_FAILURE")
	cancel := sim.CancelRequest{
		Account: r.account, Ref: r.orderRef(order.Order.Symbol, "cancelOrderId", "cancelOrigClientOrderId"), Only: r.cancelRestriction(),
		ClientID: r.cancelID("cancelNewClientOrderId"), UserAgent: r.agent, Deadline: r.deadline,
	}
	cancelAnyway := r.has("orderRateLimitExceededMode") &&
		r.choice("orderRateLimitExceededMode", invalid("orderRateLimitExceededMode"), "DO_NOTHING", "CANCEL_ONLY") == "CANCEL_ONLY"
	if r.err != nil {
		return nil, r.err
	}
	r.inEngine = true
	done, err := s.replace(sim.ReplaceRequest{Cancel: cancel, Place: order, PlaceAnyway: mode == "ALLOW_FAILURE", CancelAnyway: cancelAnyway})
	if err != nil {
		return nil, err
	}
	answer := replacementJSON{CancelResult: "SUCCESS", NewOrderResult: "SUCCESS"}
	if done.CancelErr != nil {
		answer.CancelResult, answer.CancelResponse = "FAILURE", s.errorAnswer(done.CancelErr)
	} else {
		answer.CancelResponse = canceledAnswers(done.Cancelled, cancel.ClientID, r.unit)[0]
	}
	switch {
	case !done.Attempted:
		answer.NewOrderResult = "NOT_ATTEMPTED"
	case done.PlaceErr != nil:
		answer.NewOrderResult, answer.NewOrderResponse = "FAILURE", s.errorAnswer(done.PlaceErr)
	default:
		answer.NewOrderResponse = placedAnswer(&done.Placed, detail, r.unit)
	}
	if done.CancelErr == nil && done.PlaceErr == nil {
		return answer, nil
	}
	return nil, replaceError(done, answer)
}

// replaceError returns the error if a part of a request to replace an order has failed.
func replaceError(done sim.Replacement, answer replacementJSON) error {
	failure := refuse(wire.CodeReplacePartly, "Order cancel-replace partially failed.")
	failure.Status = http.StatusConflict
	if done.CancelErr != nil && (done.PlaceErr != nil || !done.Attempted) {
		failure = refuse(wire.CodeReplaceFailed, "Order cancel-replace failed.")
	}
	if limited := new(wire.Error); errors.As(done.PlaceErr, &limited) && limited.Code == wire.CodeTooManyOrders {
		failure.Status = http.StatusTooManyRequests
	}
	return &dataError{failure, answer}
}
