package wire

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"hedgehog/exchange"
)

// Code is an error code of the exchange.
type Code int

// The error codes that the client handles or the simulated exchange sends.
const (
	CodeUnknown            Code = -1000
	CodeDisconnected       Code = -1001
	CodeUnauthorized       Code = -1002
	CodeTooManyRequests    Code = -1003
	CodeUnexpectedResponse Code = -1006
	CodeTimeout            Code = -1007
	CodeBusy               Code = -1008
	CodeEngineError        Code = -1010 // with the messages of CodeOrderRejected and CodeCancelRejected
	CodeFilterFailure      Code = -1013
	CodeOrderComposition   Code = -1014
	CodeTooManyOrders      Code = -1015
	CodeShuttingDown       Code = -1016
	CodeUnsupported        Code = -1020
	CodeTimestamp          Code = -1021
	CodeSignature          Code = -1022
	CodeIllegalChars       Code = -1100
	CodeTooManyParameters  Code = -1101
	CodeMandatoryMissing   Code = -1102
	CodeUnknownParameter   Code = -1103
	CodeUnreadParameters   Code = -1104
	CodeParameterEmpty     Code = -1105
	CodeNotRequired        Code = -1106
	CodePrecision          Code = -1111
	CodeInvalidTIF         Code = -1115
	CodeInvalidOrderType   Code = -1116
	CodeInvalidSide        Code = -1117
	CodeInvalidSymbol      Code = -1121
	CodeInvalidParameter   Code = -1130
	CodeOCOType            Code = -1158
	CodeBuyLimitAbove      Code = -1165 // in an OCO, as the next ones
	CodeSellLimitBelow     Code = -1166
	CodeBuyStopBelow       Code = -1196
	CodeSellStopAbove      Code = -1197
	CodeBuyProfitAbove     Code = -1198
	CodeSellProfitBelow    Code = -1199
	CodeOrderRejected      Code = -2010
	CodeCancelRejected     Code = -2011
	CodeNoSuchOrder        Code = -2013
	CodeKeyFormat          Code = -2014
	CodeKeyRejected        Code = -2015
	CodeReplacePartly      Code = -2021 // only one part of a cancelReplace has succeeded
	CodeReplaceFailed      Code = -2022
	CodeOrderArchived      Code = -2026
	CodeOrderIDMismatch    Code = -2039
	CodeNoReferencePrice   Code = -2043
)

// Error messages. Several errors share a code and differ only in their message.
const (
	MessageDuplicate           = "Duplicate order sent."
	MessageInsufficientBalance = "Account has insufficient balance for requested action."
	MessageMarketClosed        = "Market is closed."
	MessageWouldTake           = "Order would immediately match and take."
	MessageWouldTrigger        = "Stop price would trigger immediately."
	MessageListPrices          = "The relationship of the prices for the orders is not correct."
	MessageNoLiquidity         = "Order book liquidity is less than symbol minimum quantity."
	MessageMayNotTrade         = "This account may not place or cancel orders."
	MessageUnknownOrder        = "Unknown order sent."
	MessageNoSuchOrder         = "Order does not exist."
	filterFailure              = "Filter failure: "
)

// Error is an error response of the exchange.
type Error struct {
	Status  int    `json:"-"` // HTTP status
	Code    Code   `json:"code"`
	Message string `json:"msg"`
	// Futures reports whether the error is from the futures API, where some codes have another meaning.
	Futures bool `json:"-"`
}

// FilterFailure returns the error for an order that violates the named filter.
func FilterFailure(filter string) *Error {
	return &Error{Status: 400, Code: CodeFilterFailure, Message: filterFailure + filter}
}

// Error returns the exchange's message with the code and the HTTP status.
func (e *Error) Error() string {
	return fmt.Sprintf("%s (code %d, status %d)", strings.TrimSuffix(e.Message, "."), e.Code, e.Status)
}

// Filter returns the name of the filter that the order violates. ok is false for errors
// of other kinds. Filters that depend on the account, such as MAX_NUM_ALGO_ORDERS, come with CodeOrderRejected.
func (e *Error) Filter() (name string, ok bool) {
	if e.Code == CodeQuantityTooLarge {
		return "MARKET_LOT_SIZE", true
	}
	name, ok = strings.CutPrefix(e.Message, filterFailure)
	if !ok || !slices.Contains([]Code{CodeFilterFailure, CodeOrderRejected, CodeEngineError}, e.Code) {
		return "", false
	}
	return name, true
}

// As converts an error about the API key to an *exchange.KeyError.
func (e *Error) As(target any) bool {
	key, ok := target.(**exchange.KeyError)
	if !ok || !e.Is(exchange.ErrUnauthorized) {
		return false
	}
	*key = &exchange.KeyError{Field: exchange.KeyRejected, Err: e}
	switch e.Code {
	case CodeKeyFormat:
		(*key).Field = exchange.KeyMalformed
	case CodeSignature:
		(*key).Field = exchange.KeySecret
	}
	return true
}

// Is reports whether e corresponds to target, a sentinel of package exchange.
func (e *Error) Is(target error) bool {
	if e.Futures && (futuresError{e.Code}).Is(target) {
		return true
	}
	switch target {
	case exchange.ErrUnknownSymbol:
		return e.Code == CodeInvalidSymbol
	case exchange.ErrUnknownOrder:
		archived := e.Code == CodeOrderArchived && !e.Futures // only orders without fills are
		missing := e.Code == CodeNoSuchOrder || e.Code == CodeOrderIDMismatch
		return archived || missing || e.engineSays(CodeCancelRejected, MessageUnknownOrder)
	case exchange.ErrDuplicateOrder:
		return e.engineSays(CodeOrderRejected, MessageDuplicate)
	case exchange.ErrInsufficientBalance:
		return e.engineSays(CodeOrderRejected, MessageInsufficientBalance)
	case exchange.ErrPriceReached:
		return e.engineSays(CodeOrderRejected, MessageListPrices, MessageWouldTake)
	case exchange.ErrOrderRejected:
		switch e.Code {
		case CodeEngineError, CodeFilterFailure, CodeOrderComposition, CodeUnsupported, CodeOrderRejected,
			CodeReplacePartly, CodeReplaceFailed:
			return true
		}
		return e.Code <= CodeIllegalChars && e.Code >= CodeSellProfitBelow // these are about a request's parameters
	case exchange.ErrStaleTimestamp:
		return e.Code == CodeTimestamp
	case exchange.ErrUnauthorized:
		return e.Code == CodeSignature || e.Code == CodeKeyFormat || e.Code == CodeKeyRejected || e.Code == CodeUnauthorized
	case exchange.ErrRestrictedLocation:
		return e.Status == http.StatusUnavailableForLegalReasons
	case exchange.ErrRateLimited:
		// The exchange's firewall answers with status 403.
		return e.Code == CodeTooManyRequests || e.Code == CodeTooManyOrders || e.Status == 429 || e.Status == 418 || e.Status == 403
	case exchange.ErrUnavailable:
		codes := []Code{CodeDisconnected, CodeUnexpectedResponse, CodeTimeout, CodeBusy, CodeShuttingDown}
		return e.Status >= 500 || slices.Contains(codes, e.Code)
	default:
		return false
	}
}

// engineSays reports whether e has one of the matching engine's messages for a code.
func (e *Error) engineSays(code Code, messages ...string) bool {
	return (e.Code == code || e.Code == CodeEngineError) && slices.Contains(messages, e.Message)
}
