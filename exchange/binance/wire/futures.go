package wire

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
)

// The error codes of the futures API that its clients handle.
const (
	CodeKeysLocked          Code = -2017
	CodeBalanceInsufficient Code = -2018
	CodeMarginInsufficient  Code = -2019
	CodeWouldTrigger        Code = -2021
	CodeReduceOnlyRejected  Code = -2022
	CodeLeverageTooLow      Code = -2028 // the last of the rejections from CodeBalanceInsufficient on
	CodeQuantityTooLarge    Code = -4005
	CodeSameMarginType      Code = -4046
	CodeKeyType             Code = -4056
	CodePublicKey           Code = -4057
	CodePositionSide        Code = -4061 // the order does not fit the account's position mode
	CodeDuplicateClientID   Code = -4116
	CodeReduceOnlyMargin    Code = -4118
	CodeMinNotional         Code = -4164
	CodeOutsidePriceBand    Code = -4131 // the book's best price is too far from the mark price for a market order
	CodeTriggerPassed       Code = -4142 // as CodeWouldTrigger
	CodeTradesTooOld        Code = -4166
	CodeEngineTimestamp     Code = -5028 // the receive window has ended before the matching engine
)

// futuresError is an Error of the futures API.
type futuresError struct{ Code Code }

// Is is Error.Is for the codes that only the futures API has.
func (e futuresError) Is(target error) bool {
	switch target {
	case exchange.ErrDuplicateOrder:
		return e.Code == CodeDuplicateClientID
	case exchange.ErrInsufficientBalance:
		return e.Code == CodeBalanceInsufficient || e.Code == CodeMarginInsufficient
	case exchange.ErrNoPosition:
		return e.Code == CodeReduceOnlyRejected || e.Code == CodeReduceOnlyMargin
	case exchange.ErrUnauthorized:
		return slices.Contains([]Code{CodeKeysLocked, CodeKeyType, CodePublicKey}, e.Code)
	case exchange.ErrOrderRejected: // the codes from -4000 on are about filters and execution
		inRange := e.Code <= CodeBalanceInsufficient && e.Code >= CodeLeverageTooLow || e.Code <= -4000
		return inRange && !e.Is(exchange.ErrStaleTimestamp) && !e.Is(exchange.ErrUnauthorized)
	case exchange.ErrStaleTimestamp:
		return e.Code == CodeEngineTimestamp
	default:
		return false
	}
}

// Overloaded reports whether the futures API has answered that it has not executed the request, in spite of its status 503.
func (e *Error) Overloaded() bool {
	return e.Futures && (e.Code == CodeBusy || strings.TrimSuffix(e.Message, ".") == "Service Unavailable")
}

// errDated is the reason for leaving out a future with a delivery date.
var errDated = errors.New("not a perpetual")

// ParseFuturesInfo is ParseExchangeInfo for GET /fapi/v1/exchangeInfo. It returns the perpetuals, with names such as BTCUSDT.P.
func ParseFuturesInfo(document []byte) (exchange.ExchangeInfo, error) {
	info, err := parseInfo(document, parsePerpetual)
	info.Skipped = slices.DeleteFunc(info.Skipped, func(s exchange.SkippedSymbol) bool { return errors.Is(s.Reason, errDated) })
	for i := range info.Skipped {
		info.Skipped[i].Name += exchange.PerpetualSuffix
	}
	return info, err
}

// year2100 is in milliseconds. A perpetual's delivery date is in that year until its delisting is announced.
const year2100 = 4102444800000

func parsePerpetual(s symbolJSON) (exchange.Symbol, error) {
	switch {
	case !strings.Contains(s.ContractType, "PERPETUAL") || s.Symbol == "":
		return exchange.Symbol{}, errDated
	case s.ContractType == "TRADIFI_PERPETUAL": // they need an agreement, and their markets close
		return exchange.Symbol{}, fmt.Errorf("perpetuals on shares and commodities are %w", exchange.ErrSymbolNotSupported)
	}
	s.Symbol += exchange.PerpetualSuffix
	// The price band limits only limit prices, which Hedgehog does not send. On spot it also limits stop prices.
	s.Filters = slices.DeleteFunc(s.Filters, func(f filterJSON) bool { return f.Type == "PERCENT_PRICE" })
	for i := range s.Filters {
		f := &s.Filters[i]
		f.MinNotional, f.ApplyToMarket, f.MaxNumOrders, f.MaxNumAlgoOrders = f.Notional, rawFlag(true), f.Limit, f.Limit
	}
	symbol, err := parseSymbol(s)
	// An invalid date is ignored, since the symbol's positions could otherwise not be closed.
	if date, _ := strconv.ParseInt(strings.Trim(string(s.DeliveryDate), `"`), 10, 64); date > 0 && date < year2100 {
		symbol.Delisting = exchange.MicrosOfMillis(date)
	}
	return symbol, err
}
