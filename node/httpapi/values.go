package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"hedgehog/exchange/human"
)

// withPlainValues lets the requests of a call have symbols, numbers and durations in the forms of package human.
// It converts them to the plain forms, which nodes of earlier releases read, too. Invalid values stay as they
// are, for the call to refuse.
func (srv *Server) withPlainValues(c call) call {
	next := c
	c.handle = func(w http.ResponseWriter, r *http.Request) error {
		symbol := func(text string) (string, error) { return srv.findSymbol(r.Context(), text) }
		if name, err := symbol(r.PathValue("symbol")); err == nil {
			r.SetPathValue("symbol", name)
		}
		query := r.URL.Query()
		if name, err := symbol(query.Get("symbol")); err == nil {
			query.Set("symbol", name)
			r.URL.RawQuery = query.Encode()
		}
		if next.body == nil {
			return next.handle(w, r)
		}
		return next.translated(func(body []byte) []byte { return plainBody(body, symbol) }).handle(w, r)
	}
	return c
}

// findSymbol returns the name of a symbol in any common spelling. It returns an error for another spelling of
// an unknown symbol, so that refusals quote what the caller has sent.
func (srv *Server) findSymbol(ctx context.Context, text string) (string, error) {
	name, err := human.FindSymbol(text, func(name string) bool {
		_, err := srv.app.Symbol(ctx, name)
		return err == nil
	})
	if err == nil && name != text {
		_, err = srv.app.Symbol(ctx, name)
	}
	return name, err
}

// converter returns the plain form of a value.
type converter func(text string) (string, error)

// plainBody converts the values in a JSON document, by the names of their fields.
func plainBody(body []byte, symbol converter) []byte {
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	var document any
	if decoder.Decode(&document) != nil || decoder.More() {
		return body
	}
	changed := false
	var walk func(value any, convert converter) any
	walk = func(value any, convert converter) any {
		switch value := value.(type) {
		case map[string]any:
			for name, field := range value {
				if convert == nil {
					value[name] = walk(field, converterOf(name, symbol))
				} else { // parameters, which can have any name
					value[name] = walk(field, convert)
				}
			}
		case []any:
			for i, element := range value {
				value[i] = walk(element, convert)
			}
		case string:
			if convert == nil {
				break
			}
			if plain, err := convert(value); err == nil && plain != value {
				changed = true
				return plain
			}
		}
		return value
	}
	plain, err := json.Marshal(walk(document, nil))
	if err != nil || !changed {
		return body
	}
	return plain
}

// converterOf returns the converter for a field of requests, and nil if it needs none.
func converterOf(field string, symbol converter) converter {
	switch strings.ToLower(field) {
	case "symbol", "symbols":
		return symbol
	case "stop_loss", "trailing_stop", "take_profit", "distance", "params":
		return func(text string) (string, error) {
			n, err := human.ParseFraction(text)
			return n.String(), err
		}
	case "budget", "symbol_budget", "daily_loss", "drawdown", "reserve", "spend", "quantity", "price":
		return func(text string) (string, error) {
			n, err := human.ParseNumber(text)
			return n.String(), err
		}
	case "max_age", "pause", "buy_timeout", "price_age":
		return func(text string) (string, error) {
			d, err := human.ParseDuration(text)
			return human.Duration(d), err
		}
	}
	return nil
}
