package exchange

import (
	"errors"
	"fmt"
	"slices"
)

// Errors to test for with errors.Is.
var (
	// ErrUnknownSymbol is returned when the exchange does not list the symbol.
	ErrUnknownSymbol = errors.New("unknown symbol")

	// ErrSymbolNotSupported is the reason of a SkippedSymbol that is valid, but that Hedgehog cannot trade.
	ErrSymbolNotSupported = errors.New("not supported by Hedgehog")

	// ErrUnknownOrder is returned when the order does not exist, or when it can no
	// longer be cancelled.
	ErrUnknownOrder = errors.New("unknown order")

	// ErrDuplicateOrder is returned when an open order already has the client
	// order id.
	ErrDuplicateOrder = errors.New("duplicate order")

	// ErrOrderRejected is returned when the exchange rejects an order and would
	// reject it again.
	ErrOrderRejected = errors.New("order rejected")

	// ErrInsufficientBalance is returned when the account's free balance does not
	// cover the order. Such an error is also an ErrOrderRejected.
	ErrInsufficientBalance = errors.New("insufficient balance")

	// ErrPriceReached is returned when the market has already reached the price of a sale that
	// must wait for it, such as the upper order of an OCO. Such an error is also an ErrOrderRejected.
	ErrPriceReached = errors.New("price already reached")

	// ErrPriceMoved is returned when an entry is not sent because the price has left its limits; see Entry.
	ErrPriceMoved = errors.New("the price has moved since the entry was sized")

	// ErrUnknownOutcome is returned when a request to place or cancel an order may have
	// been executed, or may be executed later; see Exchange.PlaceOrder.
	ErrUnknownOutcome = errors.New("outcome unknown")

	// ErrStaleTimestamp is returned when a signed request reached the exchange
	// after its receive window or with a timestamp in the future, and for an order whose
	// deadline has passed.
	ErrStaleTimestamp = errors.New("timestamp outside of the receive window")
	// ErrMissedDeadline is returned when the client has used up an order's deadline before sending it, for reads, settings or a
	// new connection. With a new deadline, the order can leave at once. Such an error is also an ErrStaleTimestamp.
	ErrMissedDeadline = fmt.Errorf("deadline missed: %w", ErrStaleTimestamp)
	// ErrTooSlow is returned when requests take longer to reach the exchange than the receive window of orders allows.
	ErrTooSlow = errors.New("the exchange is too slow")

	// ErrUnauthorized is returned when the API key, its permissions or the signature
	// do not allow the request, and when no key is configured.
	ErrUnauthorized = errors.New("not authorized")

	// ErrRestrictedLocation is returned when the exchange does not serve the country or data
	// centre of this machine. It then refuses every request, and has executed none of them.
	ErrRestrictedLocation = errors.New("restricted location")

	// ErrNotSupported is returned when the exchange does not have the requested function.
	ErrNotSupported = errors.New("not supported by the exchange")

	// ErrRateLimited is returned when a request would exceed, or has exceeded, a rate
	// limit of the exchange.
	ErrRateLimited = errors.New("rate limited")

	// ErrUnavailable is returned when the exchange cannot be reached or cannot
	// process requests at the moment. Queries can be repeated later.
	ErrUnavailable = errors.New("exchange unavailable")
)

// Transient reports whether a request has failed because the exchange or the line to it was slow, busy or down. The same request
// can succeed as soon as that is over.
func Transient(err error) bool {
	causes := []error{ErrStaleTimestamp, ErrTooSlow, ErrUnavailable, ErrUnknownOutcome, ErrRateLimited, ErrPriceMoved}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// FilterError is returned when an order violates a filter of its symbol. It is also an
// ErrOrderRejected.
type FilterError struct {
	Symbol string
	Filter string // the exchange's name of the filter, such as "LOT_SIZE"
	Reason string // the violation with its values; empty if the exchange reported none
}

// Error returns the symbol, the filter and, if known, the reason.
func (e *FilterError) Error() string {
	if e.Reason == "" {
		return e.Symbol + ": filter " + e.Filter
	}
	return e.Symbol + ": filter " + e.Filter + ": " + e.Reason
}

// Is reports whether target is ErrOrderRejected.
func (e *FilterError) Is(target error) bool { return target == ErrOrderRejected }

// ObstacleError is a refusal for a property of the API key or the account that only the user can change, such as a setting.
type ObstacleError struct {
	Err    error  // the exchange's answer, or ErrOrderRejected if the request was not sent
	Advice string // what the obstacle is, and what to do
}

// RejectFor returns the ErrOrderRejected for an order that an obstacle keeps from being sent.
func RejectFor(obstacle string) error { return &ObstacleError{Err: ErrOrderRejected, Advice: obstacle} }

// Error returns the text of Err with the advice.
func (e *ObstacleError) Error() string { return e.Err.Error() + ": " + e.Advice }

// Unwrap returns Err.
func (e *ObstacleError) Unwrap() error { return e.Err }

// KeyField is the reason why an exchange does not accept an API key.
type KeyField int

// The reasons of a KeyError.
const (
	KeyRejected   KeyField = iota // the key does not exist, or may not be used for this or from here
	KeyMissing                    // no key is configured
	KeyMalformed                  // Config.APIKey is not a key of the exchange
	KeySecret                     // Config.Secret does not belong to the key
	KeyPassphrase                 // Config.Passphrase does not belong to the key
)

// KeyError is an ErrUnauthorized that says what is wrong with the API key.
type KeyError struct {
	Field KeyField
	Err   error // the exchange's answer
	// Advice is a sentence that says what to do about KeyRejected at this exchange. It can be empty.
	Advice string
}

// Error returns the text of Err.
func (e *KeyError) Error() string { return e.Err.Error() }

// Unwrap returns ErrUnauthorized and Err.
func (e *KeyError) Unwrap() []error { return []error{ErrUnauthorized, e.Err} }

// ErrNoKey is returned for signed requests when no API key is configured.
var ErrNoKey error = &KeyError{Field: KeyMissing, Err: fmt.Errorf("%w: no API key is configured", ErrUnauthorized)}
