package okxserver

import (
	"errors"
	"net/http"

	"hedgehog/exchange"
	engine "hedgehog/exchange/binance/wire"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// refusal returns an error that comes with status 200.
func refusal(code, message string) *wire.Error {
	return &wire.Error{Status: http.StatusOK, Code: code, Message: message}
}

func unauthorized(code, message string) *wire.Error {
	return &wire.Error{Status: http.StatusUnauthorized, Code: code, Message: message}
}

func invalid(parameter string) *wire.Error {
	return &wire.Error{Status: http.StatusBadRequest, Code: wire.CodeParameter, Message: "Parameter " + parameter + " error"}
}

func syntaxError() *wire.Error {
	return &wire.Error{Status: http.StatusBadRequest, Code: wire.CodeJSON, Message: "JSON syntax error"}
}

func tooManyRequests() *wire.Error {
	return &wire.Error{Status: http.StatusTooManyRequests, Code: wire.CodeRateLimit, Message: "Too Many Requests"}
}

func timestampExpired() *wire.Error {
	return unauthorized(wire.CodeTimestampExpired, "Timestamp request expired.")
}

func unknownOutcome() *wire.Error {
	return &wire.Error{
		Status: http.StatusBadRequest, Code: wire.CodeTimeout,
		Message: "API endpoint request timeout. (does not mean that the request was successful or failed, please check the request result).",
	}
}

func cancelFailed() *wire.Error {
	return refusal(wire.CodeCancelFailed, "Order cancellation failed as the order has been filled, canceled or does not exist.")
}

// translate returns OKX's error for err. The errors of the Engine are those of Binance.
func translate(err error) *wire.Error {
	if refused, ok := errors.AsType[*wire.Error](err); ok {
		return refused
	}
	if errors.Is(err, sim.ErrClaimed) {
		return exitsPending()
	}
	if errors.Is(err, exchange.ErrNoPosition) {
		return noPosition()
	}
	cause, ok := errors.AsType[*engine.Error](err)
	if !ok || errors.Is(err, exchange.ErrUnavailable) {
		return &wire.Error{Status: http.StatusInternalServerError, Code: wire.CodeSystemError, Message: "System error. Try again later."}
	}
	switch filter, _ := cause.Filter(); {
	case errors.Is(err, exchange.ErrUnknownSymbol):
		return unknownInstrument()
	case errors.Is(err, exchange.ErrUnknownOrder):
		return unknownOrder()
	case errors.Is(err, exchange.ErrDuplicateOrder):
		return refusal(wire.CodeDuplicateOrder, "Client order ID already exists.")
	case errors.Is(err, exchange.ErrInsufficientBalance):
		return insufficientBalance()
	case errors.Is(err, exchange.ErrStaleTimestamp):
		return timestampExpired()
	case cause.Message == engine.MessageMarketClosed:
		return refusal(wire.CodeSuspended, "Trading of the instrument is suspended.")
	case filter == "LOT_SIZE":
		return belowMinimum()
	case filter == "MARKET_LOT_SIZE":
		return refusal(wire.CodeTooManyContracts, "Market order amount exceeds the maximum amount.")
	case filter == exchange.MarketNotionalFilter:
		return refusal(wire.CodeMarketTooLarge, "The value of a market order exceeds the limit.")
	case filter == "MAX_NUM_ORDERS", filter == "MAX_NUM_ALGO_ORDERS":
		return refusal(wire.CodeTooManyOrders, "Order count exceeds the limit.")
	default:
		return refusal(wire.CodeParameter, "Parameter error: "+cause.Message)
	}
}

func unknownInstrument() *wire.Error {
	return refusal(wire.CodeUnknownInstrument, "Instrument ID, Instrument ID code, or Spread ID doesn't exist.")
}

func unknownOrder() *wire.Error { return refusal(wire.CodeUnknownOrder, "Order does not exist") }

func insufficientBalance() *wire.Error {
	return refusal(wire.CodeBalance, "Order failed. Insufficient balance in account.")
}

func belowMinimum() *wire.Error {
	return refusal(wire.CodeBelowMinimum, "Your order should meet or exceed the minimum order amount.")
}

func noPosition() *wire.Error {
	return refusal(wire.CodeNoPosition, "Order failed because you don't have any positions in this direction for this contract to reduce or close.")
}

func exitsPending() *wire.Error {
	return refusal(wire.CodeExitsPending, "Cancel the pending reduce-only orders first.")
}

func wrongAccountMode() *wire.Error {
	return refusal(wire.CodeAccountMode, "You can't complete this request under your current account mode.")
}
