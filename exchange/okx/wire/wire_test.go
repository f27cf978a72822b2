package wire_test

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

// The signatures were computed with openssl.
func TestSign(t *testing.T) {
	if got := wire.Sign("secret", "2020-12-08T09:08:57.715Z", "GET", "/api/v5/account/balance?ccy=BTC", ""); got != "wpDvCwYCprcMQsQkxWJiWy+YADoQE4ep+OEKKLimMoY=" {
		t.Errorf("request: %s", got)
	}
	if got := wire.SignLogin("secret", "1538054050"); got != "Gj2hQIVKFcXbiwCak8SmVOu5mxPCizWDdmUAhbx8Z+s=" {
		t.Errorf("login: %s", got)
	}
}

func TestErrorsWrapSentinels(t *testing.T) {
	sentinels := []error{
		exchange.ErrUnknownSymbol, exchange.ErrUnknownOrder, exchange.ErrDuplicateOrder, exchange.ErrOrderRejected, exchange.ErrInsufficientBalance,
		exchange.ErrStaleTimestamp, exchange.ErrUnauthorized, exchange.ErrRateLimited, exchange.ErrUnavailable, exchange.ErrPriceReached,
	}
	for _, c := range []struct {
		status   int
		code     string
		executed bool
		want     []error
	}{
		{200, "51008_1000", false, []error{exchange.ErrInsufficientBalance, exchange.ErrOrderRejected}},
		{200, "51155", false, []error{exchange.ErrOrderRejected}},
		{200, "51279", false, []error{exchange.ErrPriceReached, exchange.ErrOrderRejected}},
		{200, "51400", false, []error{exchange.ErrUnknownOrder}},
		{200, "51016", false, []error{exchange.ErrDuplicateOrder}},
		{200, "51068", false, []error{exchange.ErrDuplicateOrder}},
		{200, "51051", false, []error{exchange.ErrOrderRejected}},
		{200, "51030", false, []error{exchange.ErrOrderRejected}},
		{200, "50011", false, []error{exchange.ErrRateLimited}},
		{429, "", false, []error{exchange.ErrRateLimited}},
		{401, "50102", false, []error{exchange.ErrStaleTimestamp}},
		{401, "50105", false, []error{exchange.ErrUnauthorized}},
		{503, "50001", false, []error{exchange.ErrUnavailable}},
		{400, "50004", true, []error{exchange.ErrUnavailable}},
		{200, "51149", true, []error{exchange.ErrUnavailable}},
		{502, "51008", true, []error{exchange.ErrUnavailable}},
		{200, "5", false, nil},
	} {
		err := &wire.Error{Status: c.status, Code: c.code}
		if err.MayHaveExecuted() != c.executed {
			t.Errorf("status %d, code %s: MayHaveExecuted is %t", c.status, c.code, !c.executed)
		}
		for _, s := range sentinels {
			if got := errors.Is(err, s); got != slices.Contains(c.want, s) {
				t.Errorf("status %d, code %s is %q: %t", c.status, c.code, s, got)
			}
		}
	}
}
