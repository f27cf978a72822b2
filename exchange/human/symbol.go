package human

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"hedgehog/exchange"
)

var errSymbol = errors.New("want a symbol such as XRPUSDT or XRP/USDT")

// ErrLongSymbol is returned when a symbol's name exceeds exchange.MaxSymbolName.
var ErrLongSymbol = fmt.Errorf("want a symbol of at most %d characters", exchange.MaxSymbolName)

// ParseSymbol returns the exchange's name for a symbol in any common spelling: btcusdt, btc-usdt, BTC/USDT
// and BTC_USDT are BTCUSDT. BTC/USDT:USDT is BTCUSDT.P.
func ParseSymbol(text string) (string, error) {
	name := upperSymbol(text)
	if i := strings.IndexAny(name, "/-_"); i > 0 && name[0] != '.' && i < len(name)-1 && !strings.ContainsAny(name[i+1:], "/-_") {
		name = name[:i] + name[i+1:]
	}
	if utf8.RuneCountInString(name) > exchange.MaxSymbolName {
		return "", ErrLongSymbol
	}
	if !exchange.ValidSymbolName(name) {
		return "", errSymbol
	}
	return name, nil
}

// upperSymbol returns a symbol in upper case, with Hedgehog's suffix for a linear perpetual in place of ccxt's.
func upperSymbol(text string) string {
	name := strings.ToUpper(strings.TrimSpace(text))
	if pair, settled, ok := strings.Cut(name, ":"); ok && strings.HasSuffix(pair, "/"+settled) {
		return pair + exchange.PerpetualSuffix
	}
	return name
}

// FindSymbol is ParseSymbol where symbols exist already. Their names can have a hyphen or an underscore, which
// stays if exists reports the name with it. If only the result of Hyphenate exists, it returns that. OKX's BTC-USDT-SWAP finds
// the perpetual.
func FindSymbol(text string, exists func(name string) bool) (string, error) {
	name, err := ParseSymbol(text)
	exact := strings.ToUpper(strings.TrimSpace(text))
	if exact != name && exchange.ValidSymbolName(exact) && exists(exact) {
		return exact, nil
	}
	if pair, ok := strings.CutSuffix(exact, "-SWAP"); ok && err == nil && !exists(name) {
		if perpetual, err := FindSymbol(pair+exchange.PerpetualSuffix, exists); err == nil && exists(perpetual) {
			return perpetual, nil
		}
	}
	if other := Hyphenate(text); err == nil && other != exact && exchange.ValidSymbolName(other) && exists(other) && !exists(name) {
		return other, nil
	}
	return name, err
}

// hyphenQuotes are the quote assets that Hyphenate knows, each before those that it ends with.
var hyphenQuotes = strings.Fields("USDT USDC USDG USD EUR BTC ETH OKB AED AUD BRL SGD TRY")

// Hyphenate returns a symbol in any common spelling with a hyphen before its quote asset, as OKX names it: btcusdt and
// BTC/USDT are BTC-USDT. Without a separator or a known quote asset, it returns the text in upper case.
func Hyphenate(text string) string {
	name := upperSymbol(text)
	if strings.ContainsAny(name, "/-_") {
		return strings.NewReplacer("/", "-", "_", "-").Replace(name)
	}
	for _, quote := range hyphenQuotes {
		if base, ok := strings.CutSuffix(strings.TrimSuffix(name, exchange.PerpetualSuffix), quote); ok && base != "" {
			return base + "-" + name[len(base):]
		}
	}
	return name
}
