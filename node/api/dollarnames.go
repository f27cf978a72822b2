package api

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"hedgehog/exchange"
)

// dollars are the quote assets that a portfolio of perpetuals does not tell apart in names.
var dollars = strings.Fields("USD USDT USDC USDG USDP USD1 FDUSD TUSD BUSD")

// xPerpSuffix matches what follows the coin in the names of OKX's X-Perps: TradingView's BTCUSD.UMJ2031, and OKX's own
// BTC-USD_UM_XPERP-310404.
var xPerpSuffix = regexp.MustCompile(`-?USD(\.UM([A-Z]\d{4})?|_UM_XPERP-\d{6})$`)

// PerpetualOfXPerp returns the name of a coin's perpetual for a name of its X-Perp, such as BTC.P for BTCUSD.UMJ2031. Other names stay.
func PerpetualOfXPerp(name string) string {
	upper := strings.ToUpper(strings.TrimSpace(name))
	if !xPerpSuffix.MatchString(upper) {
		return name
	}
	return xPerpSuffix.ReplaceAllString(upper, exchange.PerpetualSuffix)
}

// member is Symbol for a name in a signal or in weights. In a portfolio of perpetuals, a member's coin in any dollar means
// that member. It returns an error if two members fit.
func (n Names) member(name string) (string, error) {
	symbol, err := n.Symbol(name)
	if err != nil || slices.Contains(n.Perpetuals, symbol) {
		return symbol, err
	}
	pair := pairOf(name)
	if exact := pair + exchange.PerpetualSuffix; slices.Contains(n.Perpetuals, exact) {
		return exact, nil
	}
	fitting := slices.DeleteFunc(slices.Clone(n.Perpetuals), func(member string) bool { return !isDollarName(pair, member) })
	fitting = slices.Compact(slices.Sorted(slices.Values(fitting)))
	switch {
	case len(fitting) > 1:
		return "", fmt.Errorf("%.50q can mean %s: send one of these names", name, strings.Join(fitting, " or "))
	case len(fitting) == 1 && !n.namesOtherCoin(pair, fitting[0]):
		return fitting[0], nil
	default:
		return symbol, nil
	}
}

// pairOf returns a name in upper case, without the exchange and the kind of contract. It has a hyphen between the assets if
// the name shows where the coin ends.
func pairOf(name string) string {
	name = strings.ToUpper(strings.TrimSpace(name))
	if pair, settled, ok := strings.Cut(name, ":"); ok && strings.HasSuffix(pair, "/"+settled) { // ccxt's BTC/USDT:USDT
		name = pair
	}
	name = name[strings.LastIndex(name, ":")+1:]
	name = strings.TrimSuffix(name, exchange.PerpetualSuffix)
	name = strings.TrimSuffix(name, "-SWAP")
	name = xPerpSuffix.ReplaceAllString(name, "-USD")
	return strings.NewReplacer("/", "-", "_", "-").Replace(name)
}

// isDollarName reports whether a symbol is traded in a dollar, and pair is its coin in any dollar.
func isDollarName(pair, symbol string) bool {
	coin, quote, _ := exchange.SplitSymbol(symbol)
	rest, hasCoin := strings.CutPrefix(pair, coin)
	if !hasCoin || !slices.Contains(dollars, quote) {
		return false
	}
	return slices.Contains(dollars, strings.TrimPrefix(rest, "-"))
}

// namesOtherCoin reports whether a pair that reads as a member's coin in a dollar has a likelier reading. TUSD and CRVUSD are
// coins themselves, and ARBUSD is ARB in USD rather than AR in BUSD.
func (n Names) namesOtherCoin(pair, member string) bool {
	if strings.Contains(pair, "-") {
		return false
	}
	if slices.Contains(dollars, pair) || n.hasPerpetual(pair) {
		return true
	}
	coin, _, _ := exchange.SplitSymbol(member)
	longer, inUSD := strings.CutSuffix(pair, "USD")
	if !inUSD || longer == coin {
		return false
	}
	likely, _, _ := exchange.SplitSymbol(pair)
	return likely != coin || n.hasPerpetual(longer)
}

// hasPerpetual reports whether a coin has a perpetual in the portfolio's quote asset or in USDT, which has the most coins.
func (n Names) hasPerpetual(coin string) bool {
	return slices.ContainsFunc([]string{n.Quote, "-" + n.Quote, "USDT", "-USDT"}, func(quote string) bool {
		return n.Exists(coin + quote + exchange.PerpetualSuffix)
	})
}
