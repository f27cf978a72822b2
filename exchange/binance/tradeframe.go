package binance

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/buger/jsonparser"

	"hedgehog/exchange"
)

// frameKind is the kind of a message on a connection of market streams.
type frameKind int

const (
	frameTrade    frameKind = iota
	frameShutdown           // the exchange will close the connection
	frameResponse           // the response to a request
)

// TradeDecoder decodes the messages of a connection of market streams. It keeps the names of
// the symbols, so that not every trade allocates its own. The zero value is ready to use. A
// TradeDecoder must be used by a single goroutine.
type TradeDecoder struct {
	futures bool              // the messages are aggregate trades of perpetuals
	symbols map[string]string // by the exchange's name
}

// market returns the market whose messages d decodes.
func (d *TradeDecoder) market() *market {
	if d.futures {
		return &futuresMarket
	}
	return &spotMarket
}

// symbol returns the symbol called value. It returns an error if the name is invalid.
func (d *TradeDecoder) symbol(value []byte) (string, error) {
	if name, ok := d.symbols[string(value)]; ok {
		return name, nil
	}
	name := string(value)
	if !exchange.ValidSymbolName(name) {
		return "", fmt.Errorf("s %.50q: not a valid symbol name", value)
	}
	if d.symbols == nil || len(d.symbols) >= 2*maxStreams {
		d.symbols = make(map[string]string)
	}
	d.symbols[name] = d.market().symbol(name)
	return d.symbols[name], nil
}

// tradeFrame is the state of decoding a message.
type tradeFrame struct {
	trade    *exchange.TradeEvent
	decoder  *TradeDecoder
	hasEvent bool // there is a field e
	hasID    bool // there is a field with the id
	shutdown bool // it is a serverShutdown event
	response bool // it is a response to a request
	nested   bool // decoding the data of a combined stream
}

// decode returns the kind of a message of a raw or combined stream, and its trade if it is one. Times can be in
// milliseconds or microseconds. Unknown fields are ignored. Errors name the invalid field and value.
func (d *TradeDecoder) decode(frame []byte) (*exchange.TradeEvent, frameKind, error) {
	t := new(exchange.TradeEvent)
	f := tradeFrame{trade: t, decoder: d}
	if err := f.object(frame); err != nil {
		return nil, 0, fmt.Errorf("trade frame: %w", err)
	}
	var missing string
	switch {
	case f.shutdown:
		return nil, frameShutdown, nil
	case f.response && !f.hasEvent:
		return nil, frameResponse, nil
	case !f.hasEvent:
		missing = "e"
	case t.Symbol == "":
		missing = "s"
	case !f.hasID:
		missing = d.market().tradeID
	case t.Price == 0:
		missing = "p"
	case t.Quantity == 0:
		missing = "q"
	case t.TradeTime == 0:
		missing = "T"
	default:
		return t, frameTrade, nil
	}
	return nil, 0, fmt.Errorf("trade frame: %s is missing", missing)
}

func (f *tradeFrame) object(object []byte) error {
	if ok, err := f.plainObject(object); ok || err != nil {
		return err
	}
	return jsonparser.ObjectEach(object, f.field)
}

// plainObject is a much faster jsonparser.ObjectEach for objects as the exchange writes
// trades: without white space, and with a letter as each key. ok is false for any other
// object, of which it may have decoded some fields.
func (f *tradeFrame) plainObject(object []byte) (ok bool, err error) {
	before := byte('{')
	for len(object) > 5 && object[0] == before && object[1] == '"' && isLetter(object[2]) && object[3] == '"' && object[4] == ':' {
		value, kind, length := plainValue(object[5:])
		if length == 0 {
			return false, nil
		}
		if err := f.field(object[2:3], value, kind, 0); err != nil {
			return false, err
		}
		object, before = object[5+length:], ','
	}
	return string(object) == "}", nil
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

// plainValue returns the value at the start of text, and the length of its JSON. The length
// is 0 if the value is not a string without escapes, a whole number or a boolean.
func plainValue(text []byte) (value []byte, kind jsonparser.ValueType, length int) {
	switch text[0] {
	case '"':
		if end := 1 + bytes.IndexByte(text[1:], '"'); end > 0 && text[end-1] != '\\' {
			return text[1:end], jsonparser.String, end + 1
		}
	case 't', 'f':
		for _, literal := range [...]string{"true", "false"} {
			if n := len(literal); len(text) >= n && string(text[:n]) == literal {
				return text[:n], jsonparser.Boolean, n
			}
		}
	default:
		for length < len(text) && text[length]-'0' <= 9 {
			length++
		}
		return text[:length], jsonparser.Number, length
	}
	return nil, jsonparser.Unknown, 0
}

// field decodes one field. It is called by jsonparser.ObjectEach.
func (f *tradeFrame) field(key, value []byte, kind jsonparser.ValueType, _ int) error {
	if len(key) != 1 {
		return f.envelope(key, value, kind)
	}
	t := f.trade
	switch key[0] {
	case 'e':
		f.hasEvent, f.shutdown = true, string(value) == "serverShutdown"
		if want := f.decoder.market().tradeEvent; string(value) != want && !f.shutdown {
			return fmt.Errorf("e %.50q: want %s", value, want)
		}
	case 's':
		var err error
		t.Symbol, err = f.decoder.symbol(value)
		return err
	case 't', 'a':
		if id := f.decoder.market().tradeID; string(key) == id {
			f.hasID = true
			return setID(&t.ID, id, value)
		}
	case 'p':
		return setPositive(&t.Price, "p", value)
	case 'q':
		return setPositive(&t.Quantity, "q", value)
	case 'T':
		return setTime(&t.TradeTime, "T", value)
	case 'E':
		return setTime(&t.EventTime, "E", value)
	case 'm':
		if kind != jsonparser.Boolean {
			return fmt.Errorf("m %.50q: want true or false", value)
		}
		t.BuyerIsMaker = value[0] == 't'
	}
	return nil
}

// envelope decodes the fields that surround a trade in a combined stream, and those of a
// response to a request.
func (f *tradeFrame) envelope(key, value []byte, kind jsonparser.ValueType) error {
	switch string(key) {
	case "data":
		if kind == jsonparser.Object && !f.nested {
			f.nested = true
			return f.object(value)
		}
	case "result", "error":
		f.response = true
	}
	return nil
}

func setID(to *int64, field string, value []byte) error {
	n, err := jsonparser.ParseInt(value)
	if err != nil || n < 0 {
		return fmt.Errorf("%s %.50q: want a whole number of 0 or more", field, value)
	}
	*to = n
	return nil
}

func setTime(to *exchange.Micros, field string, value []byte) error {
	n, err := jsonparser.ParseInt(value)
	if err != nil || n <= 0 {
		return fmt.Errorf("%s %.50q: want a timestamp", field, value)
	}
	*to, err = microsOf(field, n)
	return err
}

func setPositive(to *exchange.Units, field string, value []byte) error {
	u, err := exchange.ParseUnits(value)
	if err != nil || u <= 0 {
		return fmt.Errorf("%s %.50q: want a decimal number above 0 with at most 17 digits and %d decimal places", field, value, exchange.MaxPlaces)
	}
	*to = u
	return nil
}

// tradeResponse is a trade in a response of the REST API.
type tradeResponse struct {
	ID           *int64         `json:"id"`
	Price        exchange.Units `json:"price"`
	Qty          exchange.Units `json:"qty"`
	Time         int64          `json:"time"`
	IsBuyerMaker bool           `json:"isBuyerMaker"`
}

// decodeTrades decodes a list of trades of the REST API.
func decodeTrades(body []byte, symbol string) ([]exchange.TradeEvent, error) {
	var items []tradeResponse
	if err := json.Unmarshal(body, &items); err != nil {
		return nil, err
	}
	return tradeEvents(items, symbol)
}

// tradeEvents validates and converts a list of trades. It returns an error if the list is not sorted by id.
func tradeEvents(items []tradeResponse, symbol string) ([]exchange.TradeEvent, error) {
	trades := make([]exchange.TradeEvent, 0, len(items))
	last := int64(-1)
	for _, a := range items {
		at, err := microsOf("time", a.Time)
		switch {
		case a.ID == nil:
			return nil, errors.New("id is missing")
		case *a.ID <= last:
			return nil, fmt.Errorf("id %d: want more than %d", *a.ID, last)
		case a.Price == 0:
			return nil, fmt.Errorf("trade %d: price %s: want more than 0", *a.ID, a.Price)
		case a.Qty == 0:
			return nil, fmt.Errorf("trade %d: qty %s: want more than 0", *a.ID, a.Qty)
		case err != nil:
			return nil, fmt.Errorf("trade %d: %w", *a.ID, err)
		}
		last = *a.ID
		trades = append(trades, exchange.TradeEvent{
			Symbol:       symbol,
			ID:           last,
			Price:        a.Price,
			Quantity:     a.Qty,
			TradeTime:    at,
			BuyerIsMaker: a.IsBuyerMaker,
			Source:       exchange.Backfill,
		})
	}
	return trades, nil
}
