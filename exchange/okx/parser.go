package okx

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// errNoItem is returned for a response that should have an item and has none.
var errNoItem = errors.New("no item in the response")

// errSkip is returned for an item that is valid, but of no use to Hedgehog.
var errSkip = errors.New("not supported")

// decodeList decodes an array and converts its items. It leaves out those for which convert returns errSkip.
func decodeList[W, T any](data []byte, convert func(W) (T, error)) ([]T, error) {
	var items []W
	if err := json.Unmarshal(data, &items); err != nil {
		return nil, err
	}
	return convertAll(items, convert)
}

func convertAll[W, T any](items []W, convert func(W) (T, error)) ([]T, error) {
	converted := make([]T, 0, len(items))
	for _, item := range items {
		switch v, err := convert(item); {
		case err == nil:
			converted = append(converted, v)
		case !errors.Is(err, errSkip):
			return nil, err
		}
	}
	return converted, nil
}

// asIs is the conversion that changes nothing.
func asIs[W any](item W) (W, error) { return item, nil }

// first returns the first item of a result.
func first[T any](items []T, err error) (T, error) {
	if err != nil || len(items) == 0 {
		var none T
		return none, cmp.Or(err, errNoItem)
	}
	return items[0], nil
}

// parser parses the fields of a payload, which are all strings. It keeps the first error.
type parser struct{ err error }

func (p *parser) check(ok bool, field, text, want string) {
	if !ok && p.err == nil {
		p.err = fmt.Errorf("%s %.50q: want %s", field, text, want)
	}
}

// signed parses a decimal number. An empty field is 0.
func (p *parser) signed(field, text string) decimal.Decimal {
	d, err := exchange.ParseAmount(cmp.Or(text, "0"))
	p.check(err == nil, field, text, "a decimal number")
	return d
}

// amount is signed for a number that is not negative.
func (p *parser) amount(field, text string) decimal.Decimal {
	d := p.signed(field, text)
	p.check(d.Sign() >= 0, field, text, "0 or more")
	return d
}

func (p *parser) positive(field, text string) decimal.Decimal {
	d := p.signed(field, text)
	p.check(d.Sign() > 0, field, text, "more than 0")
	return d
}

func (p *parser) units(field, text string) exchange.Units {
	u, err := exchange.ParseUnits(text)
	p.check(err == nil && u > 0, field, text, "more than 0 with at most 17 digits and 16 decimal places")
	return u
}

// size parses the quantity of a trade. One with more than 17 digits is rounded, since it must not stop the history.
func (p *parser) size(field, text string) exchange.Units {
	if u, err := exchange.ParseUnits(text); err == nil && u > 0 {
		return u
	}
	u, _ := exchange.RoundUnits(p.positive(field, text))
	p.check(u > 0, field, text, "more than 0 with at most 16 decimal places")
	return u
}

// number parses an integer from least on. The largest one is left out, so that there is always a next id.
func (p *parser) number(field, text string, least int64) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	p.check(err == nil && n >= least && n < math.MaxInt64, field, text, "an id")
	return n
}

func (p *parser) id(field, text string) int64 { return p.number(field, text, 1) }

// time parses milliseconds since the Unix epoch.
func (p *parser) time(field, text string) exchange.Micros {
	const year5000 = 95_617_584_000_000
	ms, err := strconv.ParseInt(text, 10, 64)
	p.check(err == nil && ms > 0 && ms < year5000, field, text, "a time in milliseconds")
	return exchange.MicrosOfMillis(ms)
}

// name parses the name of a symbol or an asset.
func (p *parser) name(field, text string) string {
	p.check(exchange.ValidSymbolName(text), field, text, "a name in upper case")
	return text
}

func (p *parser) side(text string) exchange.Side {
	p.check(text == "buy" || text == "sell", "side", text, "buy or sell")
	if text == "buy" {
		return exchange.Buy
	}
	return exchange.Sell
}

func formatID(id int64) string { return strconv.FormatInt(id, 10) }
