package binanceserver

import (
	"strconv"
	"unicode"
	"unicode/utf8"

	"hedgehog/exchange"
)

// appendTrade appends a trade as JSON. If combined is true, it is wrapped with the name of its
// stream.
func appendTrade(b []byte, t *exchange.TradeEvent, combined bool, unit timeUnit) []byte {
	if combined {
		b = append(b, `{"stream":"`...)
		b = appendLower(b, t.Symbol)
		b = append(b, `@trade","data":`...)
	}
	b = append(b, `{"e":"trade","E":`...)
	b = strconv.AppendInt(b, unit.of(t.EventTime), 10)
	b = append(b, `,"s":"`...)
	b = append(b, t.Symbol...)
	b = append(b, `","t":`...)
	b = strconv.AppendInt(b, t.ID, 10)
	b = append(b, `,"p":"`...)
	b = t.Price.AppendFixed(b)
	b = append(b, `","q":"`...)
	b = t.Quantity.AppendFixed(b)
	b = append(b, `","T":`...)
	b = strconv.AppendInt(b, unit.of(t.TradeTime), 10)
	b = append(b, `,"m":`...)
	b = strconv.AppendBool(b, t.BuyerIsMaker)
	b = append(b, `,"M":true}`...)
	if combined {
		b = append(b, '}')
	}
	return b
}

// appendLower appends the symbol in lower case, as in stream names.
func appendLower(b []byte, symbol string) []byte {
	for _, r := range symbol {
		b = utf8.AppendRune(b, unicode.ToLower(r))
	}
	return b
}
