package replicated

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"unicode/utf8"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	maxWeight = 1_000_000
	maxText   = 255 // maximum length in bytes of text that we do not define, such as names of assets
)

// nodeName matches valid names of nodes.
var nodeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// invalid returns an ErrInvalid with the field, its value and the expected value.
func invalid(field string, value any, want string) error {
	return fmt.Errorf("%w: %s %v: want %s", ErrInvalid, field, value, want)
}

// validBook returns ErrInvalid unless a book can have the name and the status.
func validBook(name string, status strategy.Status) error {
	s := strategy.DefaultSettings("any")
	s.Book, s.Status = name, status
	return asInvalid(s.Validate())
}

// asInvalid wraps err with ErrInvalid. It returns nil if err is nil.
func asInvalid(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrInvalid, err)
}

// validSymbols returns an error unless there is at least one symbol, and each can exist.
func validSymbols(symbols []string) error {
	if len(symbols) == 0 {
		return invalid("symbols", symbols, "one or more")
	}
	for _, s := range symbols {
		if err := validSymbol(s); err != nil {
			return err
		}
	}
	return nil
}

func validSymbol(s string) error {
	if !exchange.ValidSymbolName(s) {
		return invalid("symbol", fmt.Sprintf("%q", s), "a symbol's name")
	}
	return nil
}

func validNode(field, name string, orNone bool) error {
	if orNone && name == "" || nodeName.MatchString(name) {
		return nil
	}
	return invalid(field, fmt.Sprintf("%q", name), "1 to 63 letters, digits, '.', '_' or '-', the first a letter or digit")
}

func validText(field, s string) error {
	if len(s) > maxText || !utf8.ValidString(s) {
		return invalid(field, fmt.Sprintf("%.40q", s), fmt.Sprint("at most ", maxText, " bytes of UTF-8"))
	}
	return nil
}

func validWeight(w int) error {
	if w < 0 || w > maxWeight {
		return invalid("weight", w, fmt.Sprint("1 to ", maxWeight, ", or 0 to leave it"))
	}
	return nil
}

func validNumber(field string, n, least int64) error {
	if n < least {
		return invalid(field, n, fmt.Sprint(least, " or more"))
	}
	return nil
}

// amount is an amount and the name of its field.
type amount struct {
	field string
	value decimal.Decimal
}

// validAmounts returns ErrInvalid for the first amount with too many digits or an exponent. It
// could take a lot of memory to print or compare it.
func validAmounts(amounts ...amount) error {
	for _, a := range amounts {
		if err := exchange.CheckAmount(a.field, a.value); err != nil {
			return asInvalid(err)
		}
	}
	return nil
}

// validBalances returns ErrInvalid for an invalid amount or the invalid name of an asset.
func validBalances(field string, balances map[string]decimal.Decimal) error {
	for _, asset := range slices.Sorted(maps.Keys(balances)) {
		if !exchange.ValidSymbolName(asset) || balances[asset].IsNegative() {
			return invalid(field, fmt.Sprintf("%.40q: %.40s", asset, balances[asset]), "the name of an asset and an amount of 0 or more")
		}
		if err := validAmounts(amount{field + " of " + asset, balances[asset]}); err != nil {
			return err
		}
	}
	return nil
}
