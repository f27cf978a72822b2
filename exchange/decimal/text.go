package decimal

import (
	"bytes"
	"database/sql/driver"
	"fmt"
	"strconv"

	library "github.com/shopspring/decimal"
)

// NewFromString parses a number, which may have an exponent. Use exchange.ParseAmount for text from outside.
func NewFromString(text string) (Decimal, error) {
	if d, ok := parsePlain(text); ok {
		return d, nil
	}
	d, err := library.NewFromString(text)
	return fromLibrary(d), err
}

// parsePlain parses the usual case without allocating: up to 18 characters that are digits, a minus sign and a point between digits.
func parsePlain[T string | []byte](text T) (d Decimal, ok bool) {
	sign, n, point := int64(1), int64(0), len(text)-1
	for i := range len(text) {
		switch c := text[i]; {
		case i > 17:
			return d, false
		case '0' <= c && c <= '9':
			n, ok = n*10+int64(c-'0'), true
		case c == '-' && i == 0:
			sign = -1
		case c == '.' && ok && i < point && point == len(text)-1:
			point = i
		default:
			return d, false
		}
	}
	return New(sign*n, int32(point+1-len(text))), ok
}

// RequireFromString is like NewFromString but panics on an error. It is meant for constants.
func RequireFromString(text string) Decimal { return fromLibrary(library.RequireFromString(text)) }

// String formats d without an exponent and without trailing zeros.
func (d Decimal) String() string {
	var buffer [48]byte
	return string(d.append(buffer[:0]))
}

// append appends the result of String to b.
func (d Decimal) append(b []byte) []byte {
	n, ok := d.n.abs().uint64()
	if !ok || d.big != nil || d.exp > 0 || d.exp <= -maxPower {
		return append(b, d.library().String()...)
	}
	if d.IsNegative() {
		b = append(b, '-')
	}
	one := powers[-d.exp]
	if b = strconv.AppendUint(b, n/one, 10); n%one == 0 {
		return b
	}
	point := len(b)
	b = strconv.AppendUint(b, one+n%one, 10) // the leading 1 keeps the zeros of the fraction
	b[point] = '.'
	return bytes.TrimRight(b, "0")
}

// StringFixed formats d with exactly this many decimal places, rounded as by Round.
func (d Decimal) StringFixed(places int32) string { return d.library().StringFixed(places) }

// Format implements fmt.Formatter: %v, %s and %q have the result of String, and %.2f that of StringFixed.
func (d Decimal) Format(f fmt.State, verb rune) { d.library().Format(f, verb) }

// MarshalText implements encoding.TextMarshaler with the result of String.
func (d Decimal) MarshalText() ([]byte, error) { return d.append(make([]byte, 0, 24)), nil }

// MarshalJSON implements json.Marshaler with the result of String, as a string.
func (d Decimal) MarshalJSON() ([]byte, error) {
	return append(d.append(append(make([]byte, 0, 24), '"')), '"'), nil
}

// Value implements driver.Valuer with the result of String.
func (d Decimal) Value() (driver.Value, error) { return d.String(), nil }

// GobEncode implements gob.GobEncoder. It keeps the exponent.
func (d Decimal) GobEncode() ([]byte, error) { return d.library().GobEncode() }

// UnmarshalText implements encoding.TextUnmarshaler with NewFromString.
func (d *Decimal) UnmarshalText(text []byte) error {
	var decoded library.Decimal
	err := decoded.UnmarshalText(text)
	*d = fromLibrary(decoded)
	return err
}

// UnmarshalJSON implements json.Unmarshaler for a string or a number. null changes nothing.
func (d *Decimal) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	if n := len(text); n > 2 && text[0] == '"' && text[n-1] == '"' {
		if plain, ok := parsePlain(text[1 : n-1]); ok {
			*d = plain
			return nil
		}
	}
	var decoded library.Decimal
	err := decoded.UnmarshalJSON(text)
	*d = fromLibrary(decoded)
	return err
}

// Scan implements sql.Scanner for text and numbers.
func (d *Decimal) Scan(value any) (err error) {
	if text, ok := value.(string); ok {
		if *d, ok = parsePlain(text); ok {
			return nil
		}
	}
	var decoded library.Decimal
	err = decoded.Scan(value)
	*d = fromLibrary(decoded)
	return err
}

// GobDecode implements gob.GobDecoder.
func (d *Decimal) GobDecode(data []byte) error {
	var decoded library.Decimal
	err := decoded.GobDecode(data)
	*d = fromLibrary(decoded)
	return err
}
