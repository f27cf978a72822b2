package exchange

import (
	"errors"
	"fmt"

	"hedgehog/exchange/decimal"
)

// maxDigits limits the digits of an amount from outside. The exchange's amounts have up
// to 20 digits on either side of the point.
const maxDigits = 40

// ErrAmount is returned for text or a number that is not a valid amount.
var ErrAmount = errors.New("want a decimal number such as 0.001, of at most 40 digits and without an exponent")

// ParseAmount parses a plain decimal number: an optional minus sign, digits, and an
// optional point between them. It returns ErrAmount for anything else. Exponents and
// more than 40 digits are refused because arithmetic with a number such as
// 1e1000000000 would exhaust the memory.
func ParseAmount[T string | []byte](text T) (decimal.Decimal, error) {
	n, digits, places, ok := parsePlain(text)
	switch {
	case !ok:
		return decimal.Decimal{}, ErrAmount
	case digits > maxInt64Digits:
		return decimal.NewFromString(string(text))
	default:
		return decimal.New(n, int32(-places)), nil
	}
}

// parsePlain parses a plain decimal number of up to maxDigits digits. It returns the
// number without its point, the number of digits, and how many of them are decimal
// places. n is valid only for numbers of up to maxInt64Digits digits.
func parsePlain[T string | []byte](text T) (n int64, digits, places int, ok bool) {
	point := -1 // number of digits before the point
	negative := len(text) > 0 && text[0] == '-'
	for i := range len(text) {
		switch c := text[i]; {
		case c >= '0' && c <= '9' && digits < maxDigits:
			n = n*10 + int64(c-'0')
			digits++
		case c == '.' && point < 0 && digits > 0 && i < len(text)-1:
			point = digits
		case i > 0 || !negative:
			return 0, 0, 0, false
		}
	}
	if negative {
		n = -n
	}
	if point >= 0 {
		places = digits - point
	}
	return n, digits, places, digits > 0
}

// CheckAmount returns an error that names the field and its value if d could not be the
// result of ParseAmount. Amounts decoded in another way, such as by encoding/json, must
// pass CheckAmount before they are compared, calculated with or printed.
func CheckAmount(field string, d decimal.Decimal) error {
	if e := d.Exponent(); e <= 0 && e >= -maxDigits && d.NumDigits() <= maxDigits {
		return nil
	}
	digits := d.Coefficient().String()
	if len(digits) > maxDigits {
		digits = digits[:maxDigits] + "…"
	}
	return fmt.Errorf("%s %se%d: %w", field, digits, d.Exponent(), ErrAmount)
}
