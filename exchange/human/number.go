package human

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

var (
	errNumber   = errors.New("want a decimal number such as 0.001")
	errComma    = errors.New("want a number without a comma, such as 0.5 or 1_000")
	errPercent  = errors.New("want an amount or a price, not a percentage: for 5% of a budget of 500, type 25")
	errFraction = errors.New("want a percentage such as 0.5% or a fraction such as 0.005")
	errInt      = errors.New("want a whole number")
	errUint     = errors.New("want a whole number, 0 or more")
	errBool     = errors.New("want true or false")
)

// number matches the sign of a number, and its digits before and after the point.
var number = regexp.MustCompile(`^(?:\+|(-))?(\d+(?:_\d+)*)?(\.\d+(?:_\d+)*)?$`)

// ParseNumber parses a decimal number such as 0.5, .5 or 1_000, within the limits of exchange.ParseAmount.
func ParseNumber(text string) (decimal.Decimal, error) {
	if strings.Contains(text, ",") {
		return decimal.Decimal{}, errComma
	}
	digits, percent := strings.CutSuffix(strings.TrimSpace(text), "%")
	m := number.FindStringSubmatch(strings.TrimSpace(digits))
	if m == nil || m[2]+m[3] == "" {
		return decimal.Decimal{}, errNumber
	}
	if percent {
		return decimal.Decimal{}, errPercent
	}
	if m[2] == "" {
		m[2] = "0"
	}
	n, err := exchange.ParseAmount(strings.ReplaceAll(m[1]+m[2]+m[3], "_", ""))
	if err != nil {
		return n, errNumber
	}
	return n, nil
}

// ParseFraction parses a number that can also be a percentage: 0.005 and 0.5% are the same.
func ParseFraction(text string) (decimal.Decimal, error) {
	digits, percent := strings.CutSuffix(strings.TrimSpace(text), "%")
	n, err := ParseNumber(digits)
	if percent {
		n = n.Shift(-2)
	}
	if err != nil || exchange.CheckAmount("", n) != nil {
		return decimal.Decimal{}, errFraction
	}
	return n, nil
}

// Percent formats a fraction as a percentage with all its digits: 0.005 is "0.5 %".
func Percent(fraction decimal.Decimal) string { return fraction.Shift(2).String() + " %" }

// Money formats an amount of money with two decimals, or with three significant digits if it is small.
func Money(d decimal.Decimal) string { return d.StringFixed(moneyPlaces(d)) }

// RoundMoney rounds an amount as Money does.
func RoundMoney(d decimal.Decimal) decimal.Decimal { return d.Round(moneyPlaces(d)) }

func moneyPlaces(d decimal.Decimal) int32 {
	places := int32(2)
	for limit := decimal.New(1, 0); !d.IsZero() && places < exchange.UnitPlaces && d.Abs().LessThan(limit); places++ {
		limit = limit.Shift(-1)
	}
	return places
}

// Count formats a number with a noun whose plural ends in s: "1 minute", "15 minutes".
func Count[N ~int | ~int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.FormatInt(int64(n), 10) + " " + noun
}

// ParseInt parses a whole number such as 42 or 1_000. Leading zeros mean nothing: 010 is ten. Other bases
// need their prefix, as in 0x2A.
func ParseInt(text string) (int64, error) {
	n, err := strconv.ParseInt(withoutZeros(text), 0, 64)
	if err != nil {
		return 0, errInt
	}
	return n, nil
}

// ParseUint is ParseInt for numbers that cannot be negative.
func ParseUint(text string) (uint64, error) {
	n, err := strconv.ParseUint(withoutZeros(text), 0, 64)
	if err != nil {
		return 0, errUint
	}
	return n, nil
}

var leadingZeros = regexp.MustCompile(`^(?:\+|(-))?(?:0[0_]*)?(\d)`)

// withoutZeros removes the leading zeros with which strconv would take a number for octal.
func withoutZeros(text string) string {
	return leadingZeros.ReplaceAllString(strings.TrimSpace(text), "$1$2")
}

// ParseBool parses true, yes, on or 1, and false, no, off or 0, in any case.
func ParseBool(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "t", "yes", "on", "1":
		return true, nil
	case "false", "f", "no", "off", "0":
		return false, nil
	}
	return false, errBool
}
