package dump

import (
	"regexp"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// clean removes what surrounds the values of a row, and the empty cells at its end.
func clean(cells []string) []string {
	n := 0
	for i, cell := range cells {
		if last := len(cell) - 1; last >= 0 && (cell[0] < '0' || cell[0] > 'z' || cell[0] == '=' || cell[last] < '0' || cell[last] > 'z') {
			cells[i] = strings.Trim(strings.TrimPrefix(strings.TrimSpace(cell), `="`), "\"' \ufeff\x1a")
		}
		if cells[i] != "" {
			n = i + 1
		}
	}
	return cells[:n]
}

// numberForms match a number by its decimal sign: the digits before it, which can be in groups, those after it,
// and the exponent.
var numberForms = map[byte]*regexp.Regexp{
	'.': regexp.MustCompile(`^\+?(\d*|[1-9]\d{0,2}(?:[, '’\x{a0}\x{202f}]\d{3})+)(?:\.(\d*))?([eE][-+]?\d{1,2})?$`),
	',': regexp.MustCompile(`^\+?(\d*|[1-9]\d{0,2}(?:[. '’\x{a0}\x{202f}]\d{3})+)(?:,(\d*))?([eE][-+]?\d{1,2})?$`),
}

// maxNumber is the maximum length of a number in bytes.
const maxNumber = 128

// parseNumber parses a number of 0 or more with the decimal sign. It can have an exponent, separators
// between thousands, and the sign of a currency.
func parseNumber(text string, sign byte) (d decimal.Decimal, ok bool) {
	if sign == '.' || !strings.Contains(text, ".") {
		if d, err := exchange.ParseAmount(strings.Replace(text, string(sign), ".", 1)); err == nil {
			return d, d.Sign() >= 0
		}
	}
	if len(text) > maxNumber {
		return d, false
	}
	m := numberForms[sign].FindStringSubmatch(strings.Trim(strings.Map(narrow, text), "$€£¥ \u00a0"))
	if m == nil || m[1]+m[2] == "" {
		return d, false
	}
	whole := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, m[1])
	d, err := decimal.NewFromString(strings.TrimSuffix("0"+whole+"."+m[2], ".") + m[3])
	return d, err == nil && d.NumDigits()+int(d.Exponent()) <= 30
}

// narrow returns the ASCII character for one of full width, as East Asian keyboards type them.
func narrow(r rune) rune {
	if r >= '！' && r <= '～' {
		return r - '！' + '!'
	}
	return r
}

// countNumbers returns how many cells are numbers with either decimal sign. Those with stray bytes count, so that their
// row does not pass for a title.
func countNumbers(cells []string) (n int) {
	for _, cell := range cells {
		text := human.WithoutStrayBytes(cell)
		_, point := parseNumber(text, '.')
		if _, comma := parseNumber(text, ','); point || comma {
			n++
		}
	}
	return n
}

// floatDigits is the number of digits from which on a number is taken for a binary floating-point number.
const floatDigits = 15

// withoutNoise rounds a quantity such as 0.30000000000000004 to the places that the exchange has.
func withoutNoise(d decimal.Decimal) decimal.Decimal {
	if d.Exponent() < -exchange.UnitPlaces && d.NumDigits() >= floatDigits {
		return d.Round(exchange.UnitPlaces)
	}
	return d
}

// cutMagnitude splits a number such as 69.21K into 69.21 and the power of ten that its letter stands for.
func cutMagnitude(text string) (number string, power int32) {
	if last := len(text) - 1; last > 0 && !isDigit(text[last]) {
		if i := strings.IndexByte("KMBT", text[last]&^('a'-'A')); i >= 0 {
			return strings.TrimSpace(text[:last]), 3 * int32(i+1)
		}
	}
	return text, 0
}

// parseAmount parses an amount, and rounds it to what exchange.Units can have.
func parseAmount(text string, sign byte) (exchange.Units, bool) {
	d, ok := parseNumber(text, sign)
	if !ok {
		return 0, false
	}
	return exchange.RoundUnits(withoutNoise(d))
}

// parseWhole parses a whole number of 0 or more. It refuses one such as 8.001E+08, whose last digits are lost.
func parseWhole(text string, sign byte) (int64, bool) {
	if n, err := strconv.ParseUint(text, 10, 63); err == nil {
		return int64(n), true
	}
	d, ok := parseNumber(text, sign)
	if !ok || d.Exponent() > 0 || !d.IsInteger() || !d.BigInt().IsInt64() {
		return 0, false
	}
	return d.IntPart(), true
}

// parseFlag parses true or false, also as spreadsheets write them in other languages.
func parseFlag(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "true", "1", "t", "yes", "wahr", "vrai", "verdadero", "verdadeiro", "vero", "waar", "prawda", "истина":
		return true, true
	case "false", "0", "f", "no", "falsch", "faux", "falso", "onwaar", "fałsz", "ложь":
		return false, true
	}
	return false, false
}

// isBlank reports whether text stands for a missing value.
func isBlank(text string) bool {
	return text == "" || len(text) <= 4 && !isDigit(text[0]) && (strings.EqualFold(text, "nan") || strings.EqualFold(text, "null"))
}
