package api_test

import (
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestKeepAfterASaleFromTenCoins(t *testing.T) {
	for quantity, want := range map[string]string{ // "": refused
		"50%": "5", " 25 % ": "7.5", "0.5": "9.5", "100%": "0", "10": "0", "99.9999999999999999999%": "0.0000000000000001",
		"": "", "%": "", "0": "", "0%": "", "-5%": "", "101%": "", "50": "", "half": "",
	} {
		if keep, err := api.KeepAfter(decimal.New(10, 0), quantity); (err != nil) != (want == "") || err == nil && keep.String() != want {
			t.Errorf("%q: %s, %v; want %q", quantity, keep, err, want)
		}
	}
}
