package exchange_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestParseAmountPreservesTheNumber(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`-?[0-9]{1,20}(\.[0-9]{1,20})?`).Draw(t, "number")
		got, err := exchange.ParseAmount(text)
		if err != nil {
			t.Fatal(err)
		}
		if want := decimal.RequireFromString(text); !got.Equal(want) || got.Exponent() != want.Exponent() {
			t.Fatalf("ParseAmount(%s) = %s", text, got)
		}
		if err := exchange.CheckAmount("budget", got); err != nil {
			t.Fatal(err)
		}
	})
}

func TestParseAmountRejectsInvalidNumbers(t *testing.T) {
	for _, text := range []string{
		"", "-", ".", "-.", ".5", "-.5", "5.", "1.2.3", "--1", "1-", "+1", " 1", "1,5", "0x10", "NaN", "Infinity", "five",
		"1e3", "1e309", "1e1000000000", "-1e-1000000000", strings.Repeat("9", 41), "0." + strings.Repeat("0", 40), strings.Repeat("9", 1<<20),
	} {
		if d, err := exchange.ParseAmount([]byte(text)); !errors.Is(err, exchange.ErrAmount) {
			t.Errorf("ParseAmount(%.50q) returns exponent %d, error %v; want ErrAmount", text, d.Exponent(), err)
		}
	}
}

// The error must not contain the whole number: 1e1000000000 has a billion digits.
func TestCheckAmountLimitsTheSize(t *testing.T) {
	decoded := func(text string) (d decimal.Decimal) {
		if err := json.Unmarshal([]byte(text), &d); err != nil {
			t.Fatal(err)
		}
		return d
	}
	for _, text := range []string{"1000", "-0.00000001", "1e-8", strings.Repeat("9", 40), "0." + strings.Repeat("0", 39) + "1"} {
		if err := exchange.CheckAmount("budget", decoded(text)); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
	sevens := strings.Repeat("7", 10_000)
	for want, d := range map[string]decimal.Decimal{
		"budget 1e309: ":                       decoded("1e309"),
		"budget 1e1000000000: ":                decimal.New(1, 1_000_000_000),
		"budget -1e-1000000000: ":              decimal.New(-1, -1_000_000_000),
		"budget " + sevens[:40] + "…e0: ":      decoded(sevens),
		"budget " + sevens[:40] + "…e-10000: ": decoded("0." + sevens),
	} {
		if err := exchange.CheckAmount("budget", d); !errors.Is(err, exchange.ErrAmount) || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("error %v, want prefix %q", err, want)
		}
	}
}
