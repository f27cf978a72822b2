package dump

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"hedgehog/exchange"
)

// The functions in this file parse the field that starts at b[i]. They return the index
// after the field, or -1 if the field is invalid; the caller checks the byte that
// follows. There must be a '\n' in b[i:], followed by at least padding bytes.
//
// They do what exchange.ParseUnits and strconv.ParseInt do, but process eight digits at
// once with few branches. Parsing is the bottleneck of imports and backtests.

const (
	unit = 100_000_000 // exchange.Units in 1
	// maxWhole is the largest integer part that fits into plain exchange.Units with any
	// fraction.
	maxWhole = (1<<63-1)/unit - 1
)

// eightDigits parses the eight digits at b[i]. ok is false if one of the bytes is not a
// digit.
func eightDigits(b []byte, i int) (v int64, ok bool) {
	u := binary.LittleEndian.Uint64(b[i:])
	return combineDigits(u), nonDigits(u) == 0
}

// leadingDigits parses the digits at b[i], up to eight, and returns their number n. It
// has no branch that depends on n.
func leadingDigits(b []byte, i int) (v int64, n int) {
	u := binary.LittleEndian.Uint64(b[i:])
	n = bits.TrailingZeros64(nonDigits(u)) / 8
	return combineDigits(u << (64 - 8*n)), n
}

// nonDigits returns a mask that has bits set in those of the eight bytes that are not
// digits.
func nonDigits(u uint64) uint64 {
	// The upper half of a digit is 3, and still 3 after adding 6.
	return ((u ^ textZeros) | ((u + 0x0606060606060606) ^ textZeros)) & 0xf0f0f0f0f0f0f0f0
}

// combineDigits returns the number that eight digits represent. A zero byte counts as '0'.
func combineDigits(u uint64) int64 {
	// Combine digits to numbers of two digits, then of four, then of eight.
	u &= 0x0f0f0f0f0f0f0f0f
	u = u * (10<<8 + 1) >> 8 & 0x00ff00ff00ff00ff
	u = u * (100<<16 + 1) >> 16 & 0x0000ffff0000ffff
	return int64(u * (10000<<32 + 1) >> 32)
}

func isDigit(c byte) bool { return c-'0' <= 9 }

// parseInt parses a whole number of up to 18 digits.
func parseInt(b []byte, i int) (v int64, end int) {
	start := i
	for isDigit(b[i]) && i-start < 16 {
		next, ok := eightDigits(b, i)
		if !ok {
			break
		}
		v = v*unit + next
		i += 8
	}
	for ; isDigit(b[i]); i++ {
		if i-start == 18 {
			return 0, -1
		}
		v = v*10 + int64(b[i]-'0')
	}
	if i == start {
		return 0, -1
	}
	return v, i
}

// parseUnits parses a plain decimal number as exchange.ParseUnits does, if the result is plain.
func parseUnits(b []byte, i int) (u exchange.Units, end int) {
	v, n := int64(b[i]-'0'), 1
	if b[i+1] != '.' || !isDigit(b[i]) {
		v, n = leadingDigits(b, i)
	}
	switch n {
	case 0:
		return 0, -1
	case 8:
		if v, i = parseInt(b, i); i < 0 || v > maxWhole {
			return 0, -1
		}
	default:
		i += n
	}
	v *= unit
	if b[i] != '.' {
		return exchange.Units(v), i
	}
	i++
	if binary.LittleEndian.Uint64(b[i:]) == textZeros && !isDigit(b[i+8]) {
		return exchange.Units(v), i + 8 // quantities are often whole numbers
	}
	if fraction, ok := eightDigits(b, i); ok {
		for i += 8; b[i] == '0'; i++ {
		}
		if isDigit(b[i]) {
			return 0, -1
		}
		return exchange.Units(v + fraction), i
	}
	scale := int64(unit)
	start := i
	for ; isDigit(b[i]); i++ {
		scale /= 10
		v += scale * int64(b[i]-'0')
	}
	if i == start {
		return 0, -1
	}
	return exchange.Units(v), i
}

// parseWide parses any Units above 0. It leaves those to the slow path that may have noise to be rounded: with more than
// 8 decimal places, and more than 6 digits after the leading zeros.
func parseWide(b []byte, i int) (u exchange.Units, end int) {
	if u, end = parseUnits(b, i); end >= 0 && u > 0 {
		return u, end
	}
	if end = skipNumber(b, i); end < 0 {
		return 0, -1
	}
	whole, fraction, _ := bytes.Cut(b[i:end], []byte{'.'})
	if len(fraction) <= exchange.UnitPlaces {
		fraction = bytes.TrimRight(fraction, "0") // the archive fills up to 8 places
	}
	var n uint64
	for _, digits := range [...][]byte{whole, fraction} {
		for _, c := range digits {
			if n = 10*n + uint64(c-'0'); n >= 1e18 {
				return 0, -1
			}
		}
	}
	u, ok := exchange.NewUnits(n, int32(len(fraction)))
	if !ok || u == 0 || len(fraction) > exchange.MaxPlaces || len(fraction) > exchange.UnitPlaces && n >= 1e6 {
		return 0, -1
	}
	return u, end
}

// skipNumber skips a plain decimal number of any size.
func skipNumber(b []byte, i int) (end int) {
	start := i
	for isDigit(b[i]) {
		i++
	}
	if i > start && b[i] == '.' {
		i++
		start = i
		if _, ok := eightDigits(b, i); ok {
			i += 8
		}
		for isDigit(b[i]) {
			i++
		}
	}
	if i == start {
		return -1
	}
	return i
}

// timePrefix caches the first eight digits of a time. They stay the same for 100 seconds,
// so most lines have the same prefix as the previous one.
type timePrefix struct {
	text  uint64
	value int64 // 0 before the first line
}

// parseTime parses a time in milliseconds, which has 13 digits, or in microseconds, which
// has 16. This is true of all times from 2001 to 2286.
func (p *timePrefix) parseTime(b []byte, i int) (t exchange.Micros, end int) {
	if u := binary.LittleEndian.Uint64(b[i:]); u != p.text || p.value == 0 {
		first, ok := eightDigits(b, i)
		if !ok || b[i] == '0' {
			return 0, -1
		}
		*p = timePrefix{u, first}
	}
	first := p.value
	if end = i + 13; !isDigit(b[end]) {
		if last, ok := eightDigits(b, end-8); ok {
			return exchange.Micros(first*100_000+int64(uint64(last)%100_000)) * 1000, end
		}
	}
	end = i + 16
	if last, ok := eightDigits(b, end-8); ok && !isDigit(b[end]) {
		return exchange.Micros(first*unit + last), end
	}
	return 0, -1
}

// parseBool parses True or False.
func parseBool(b []byte, i int) (value bool, end int) {
	// The value is unpredictable, so compare without a branch.
	u := binary.LittleEndian.Uint64(b[i:])
	t, f := u&(1<<32-1)^textTrue, u&(1<<40-1)^textFalse
	end = i + len("False")
	if t == 0 {
		end = i + len("True")
	}
	if min(t, f) == 0 {
		return t == 0, end
	}
	return parseOtherBool(b, i)
}

const (
	textTrue  = 'T' | 'r'<<8 | 'u'<<16 | 'e'<<24
	textFalse = 'F' | 'a'<<8 | 'l'<<16 | 's'<<24 | 'e'<<32
	textLast  = ',' | textTrue<<8 | '\n'<<40 // the end of a line, except in very old files
	textZeros = 0x3030303030303030
)

// parseOtherBool parses other spellings of True and False, which some tools write.
func parseOtherBool(b []byte, i int) (value bool, end int) {
	switch string(b[i : i+4]) {
	case "true", "TRUE":
		return true, i + 4
	}
	switch string(b[i : i+5]) {
	case "false", "FALSE":
		return false, i + 5
	}
	return false, -1
}
