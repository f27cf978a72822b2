package wire_test

import (
	"errors"
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

func TestErrorsMatchTheSentinelsOfTheirCodes(t *testing.T) {
	sentinels := []error{
		exchange.ErrUnknownSymbol, exchange.ErrUnknownOrder, exchange.ErrDuplicateOrder, exchange.ErrOrderRejected,
		exchange.ErrInsufficientBalance, exchange.ErrUnknownOutcome, exchange.ErrStaleTimestamp, exchange.ErrUnauthorized,
		exchange.ErrRateLimited, exchange.ErrUnavailable, exchange.ErrRestrictedLocation,
	}
	for _, c := range []struct {
		name string
		err  wire.Error
		want []error
	}{
		{"an unknown symbol", wire.Error{Status: 400, Code: -1121}, []error{exchange.ErrUnknownSymbol, exchange.ErrOrderRejected}},
		{"an unknown order", wire.Error{Status: 400, Code: -2013, Message: "Order does not exist."}, []error{exchange.ErrUnknownOrder}},
		{"an order without fills of 90 days ago", wire.Error{Status: 400, Code: -2026, Message: "Order was archived."}, []error{exchange.ErrUnknownOrder}},
		{"the ids of two orders", wire.Error{Status: 400, Code: -2039, Message: "Client order ID is not correct for this order ID."}, []error{exchange.ErrUnknownOrder}},
		{"a cancel of an unknown order", wire.Error{Status: 400, Code: -2011, Message: "Unknown order sent."}, []error{exchange.ErrUnknownOrder}},
		{"a cancel rejected for another reason", wire.Error{Status: 400, Code: -2011, Message: "Order was not canceled due to cancel restrictions."}, nil},
		{"a duplicate order", wire.Error{Status: 400, Code: -2010, Message: "Duplicate order sent."}, []error{exchange.ErrDuplicateOrder, exchange.ErrOrderRejected}},
		{"insufficient balance", wire.Error{Status: 400, Code: -2010, Message: "Account has insufficient balance for requested action."},
			[]error{exchange.ErrInsufficientBalance, exchange.ErrOrderRejected}},
		{"a closed market", wire.Error{Status: 400, Code: -2010, Message: "Market is closed."}, []error{exchange.ErrOrderRejected}},
		{"a filter failure", *wire.FilterFailure("LOT_SIZE"), []error{exchange.ErrOrderRejected}},
		{"too many decimals", wire.Error{Status: 400, Code: -1111}, []error{exchange.ErrOrderRejected}},
		{"an illegal character", wire.Error{Status: 400, Code: -1100}, []error{exchange.ErrOrderRejected}},
		{"a missing parameter", wire.Error{Status: 400, Code: -1102}, []error{exchange.ErrOrderRejected}},
		{"a parameter that is not required", wire.Error{Status: 400, Code: -1106}, []error{exchange.ErrOrderRejected}},
		{"an invalid time in force", wire.Error{Status: 400, Code: -1115}, []error{exchange.ErrOrderRejected}},
		{"an invalid order type", wire.Error{Status: 400, Code: -1116}, []error{exchange.ErrOrderRejected}},
		{"an order of an OCO on the wrong side of the market", wire.Error{Status: 400, Code: -1197}, []error{exchange.ErrOrderRejected}},
		{"an invalid side", wire.Error{Status: 400, Code: -1117}, []error{exchange.ErrOrderRejected}},
		{"an invalid parameter", wire.Error{Status: 400, Code: -1130}, []error{exchange.ErrOrderRejected}},
		{"a stale timestamp", wire.Error{Status: 400, Code: -1021}, []error{exchange.ErrStaleTimestamp}},
		{"a wrong signature", wire.Error{Status: 400, Code: -1022}, []error{exchange.ErrUnauthorized}},
		{"missing permissions", wire.Error{Status: 401, Code: -1002}, []error{exchange.ErrUnauthorized}},
		{"a malformed key", wire.Error{Status: 401, Code: -2014}, []error{exchange.ErrUnauthorized}},
		{"an unknown key", wire.Error{Status: 401, Code: -2015}, []error{exchange.ErrUnauthorized}},
		{"too many requests", wire.Error{Status: 429, Code: -1003}, []error{exchange.ErrRateLimited}},
		{"too many orders", wire.Error{Status: 429, Code: -1015}, []error{exchange.ErrRateLimited}},
		{"a ban", wire.Error{Status: 418}, []error{exchange.ErrRateLimited}},
		{"a block by the firewall", wire.Error{Status: 403, Code: -1000}, []error{exchange.ErrRateLimited}},
		{"a location that is not served", wire.Error{Status: 451, Message: "Service unavailable."}, []error{exchange.ErrRestrictedLocation}},
		{"a disconnected backend", wire.Error{Status: 400, Code: -1001}, []error{exchange.ErrUnavailable}},
		{"a timeout", wire.Error{Status: 408, Code: -1007}, []error{exchange.ErrUnavailable}},
		{"a busy exchange", wire.Error{Status: 400, Code: -1008}, []error{exchange.ErrUnavailable}},
		{"an error of a gateway", wire.Error{Status: 502}, []error{exchange.ErrUnavailable}},
		{"an unread parameter", wire.Error{Status: 400, Code: -1104}, []error{exchange.ErrOrderRejected}},
		{"an OCO of two limit orders", wire.Error{Status: 400, Code: -1168}, []error{exchange.ErrOrderRejected}},
		{"an unsupported combination", wire.Error{Status: 400, Code: -1014}, []error{exchange.ErrOrderRejected}},
		{"an unsupported operation", wire.Error{Status: 400, Code: -1020}, []error{exchange.ErrOrderRejected}},
		{"a duplicate with the engine's general code", wire.Error{Status: 400, Code: -1010, Message: "Duplicate order sent."},
			[]error{exchange.ErrDuplicateOrder, exchange.ErrOrderRejected}},
		{"an unexpected answer of the backend", wire.Error{Status: 400, Code: -1006}, []error{exchange.ErrUnavailable}},
		{"a service that shuts down", wire.Error{Status: 400, Code: -1016}, []error{exchange.ErrUnavailable}},
		{"a type that cannot be reduce-only", wire.Error{Status: 400, Code: -2026, Futures: true}, []error{exchange.ErrOrderRejected}},
		{"locked keys", wire.Error{Status: 400, Code: -2017, Futures: true}, []error{exchange.ErrUnauthorized}},
		{"a key of the wrong type", wire.Error{Status: 400, Code: -4056, Futures: true}, []error{exchange.ErrUnauthorized}},
		{"an order that is late at the engine", wire.Error{Status: 400, Code: -5028, Futures: true}, []error{exchange.ErrStaleTimestamp}},
		{"a ticker without a window", wire.Error{Status: 400, Code: -2016}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := fmt.Errorf("place order: %w", &c.err)
			for _, sentinel := range sentinels {
				want := false
				for _, w := range c.want {
					want = want || w == sentinel
				}
				if got := errors.Is(err, sentinel); got != want {
					t.Errorf("errors.Is(%v, %q) = %t, want %t", err, sentinel, got, want)
				}
			}
		})
	}
}

func TestFilterReturnsTheViolatedFilter(t *testing.T) {
	if filter, broken := wire.FilterFailure("MIN_NOTIONAL").Filter(); !broken || filter != "MIN_NOTIONAL" {
		t.Errorf("filter %q, %t, want MIN_NOTIONAL", filter, broken)
	}
	for _, other := range []wire.Error{
		{Code: wire.CodeFilterFailure, Message: "Invalid quantity."},
		{Code: wire.CodeOrderRejected, Message: wire.MessageDuplicate},
		{Code: wire.CodeUnknown, Message: "Filter failure: LOT_SIZE"},
	} {
		if filter, broken := other.Filter(); broken {
			t.Errorf("%v returns filter %q, want none", &other, filter)
		}
	}
}

func TestFiltersOfTheAccountAreRecognized(t *testing.T) {
	for _, want := range []string{"MAX_NUM_ALGO_ORDERS", "MAX_NUM_ORDERS", "MAX_POSITION"} {
		e := wire.Error{Status: 400, Code: -2010, Message: "Filter failure: " + want}
		if got, ok := e.Filter(); !ok || got != want {
			t.Errorf("filter %q, %t, want %s", got, ok, want)
		}
	}
}

func TestErrorContainsMessageCodeAndStatus(t *testing.T) {
	err := &wire.Error{Status: 400, Code: wire.CodeOrderRejected, Message: wire.MessageDuplicate}
	if got, want := err.Error(), "Duplicate order sent (code -2010, status 400)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
