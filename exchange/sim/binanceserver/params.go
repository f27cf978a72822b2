package binanceserver

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"

	"hedgehog/exchange/binance/wire"
)

// params are the parameters of a request, unescaped, by name.
type params map[string]string

// parseForm parses the query string and form body of a REST request. If a parameter is in both, the
// query string takes precedence. payload is the signed text: both as sent, without the signature.
func parseForm(query, body string) (p params, payload string, err error) {
	p = make(params)
	bodyPayload, err := p.addPairs(body)
	if err != nil {
		return nil, "", err
	}
	fromQuery := make(params)
	queryPayload, err := fromQuery.addPairs(query)
	if err != nil {
		return nil, "", err
	}
	maps.Copy(p, fromQuery)
	return p, queryPayload + bodyPayload, nil
}

// addPairs adds the parameters in encoded to p. It returns encoded without the signature.
func (p params) addPairs(encoded string) (payload string, err error) {
	var signed []string
	for segment := range strings.SplitSeq(encoded, "&") {
		rawName, rawValue, _ := strings.Cut(segment, "=")
		name, nameErr := url.QueryUnescape(rawName)
		value, valueErr := url.QueryUnescape(rawValue)
		if nameErr != nil || valueErr != nil {
			return "", refuse(wire.CodeIllegalChars, "Illegal characters found in a parameter.")
		}
		if name != "signature" {
			signed = append(signed, segment)
		}
		if segment == "" {
			continue
		}
		if _, duplicate := p[name]; duplicate {
			return "", refuse(wire.CodeTooManyParameters, "Duplicate values for a parameter detected.")
		}
		p[name] = value
	}
	return strings.Join(signed, "&"), nil
}

// parseObject parses the params object of a WebSocket API request, which may be empty. payload is the
// signed text, see signaturePayload.
func parseObject(raw json.RawMessage) (p params, payload string, err error) {
	p = make(params)
	if len(raw) == 0 || string(raw) == "null" {
		return p, "", nil
	}
	invalid := refuse(codeInvalidJSON, "JSON sent for parameter 'params' is not valid")
	decoder := json.NewDecoder(bytes.NewReader(raw))
	if open, err := decoder.Token(); err != nil || open != json.Delim('{') {
		return nil, "", invalid
	}
	for decoder.More() {
		name, err := decoder.Token()
		if err != nil {
			return nil, "", invalid
		}
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			return nil, "", invalid
		}
		key := name.(string) // the decoder accepts only strings as names
		if _, duplicate := p[key]; duplicate {
			return nil, "", refuse(wire.CodeTooManyParameters, "Duplicate values for a parameter detected.")
		}
		if p[key], err = scalar(key, value); err != nil {
			return nil, "", err
		}
	}
	if _, err := decoder.Token(); err != nil {
		return nil, "", invalid
	}
	if _, err := decoder.Token(); err != io.EOF {
		return nil, "", invalid
	}
	return p, p.signaturePayload(), nil
}

// scalar converts a JSON value to the form that it has in a query string: strings without quotes,
// numbers and lists as sent.
func scalar(name string, value json.RawMessage) (string, error) {
	switch value[0] {
	case '"':
		var text string
		if err := json.Unmarshal(value, &text); err != nil {
			return "", refuse(codeInvalidJSON, "JSON sent for parameter '%s' is not valid", name)
		}
		return text, nil
	case '{':
		return "", refuse(codeInvalidJSON, "JSON sent for parameter '%s' is not valid", name)
	case 'n': // null
		return "", nil
	default:
		return string(value), nil
	}
}

// signaturePayload returns the parameters without the signature, sorted by name, as a query string
// without escaping.
func (p params) signaturePayload() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if name == "signature" {
			continue
		}
		if b.Len() > 0 {
			b.WriteByte('&')
		}
		b.WriteString(name + "=" + p[name])
	}
	return b.String()
}

// checkNames returns an error if p has a parameter that is not in known or is empty.
func (p params) checkNames(known []string) error {
	read := 0
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if !slices.Contains(known, name) {
			continue
		}
		read++
		if p[name] == "" {
			return refuse(wire.CodeParameterEmpty, "Parameter '%s' was empty.", name)
		}
	}
	switch {
	case read == len(p):
		return nil
	case len(known) == 0:
		return refuse(wire.CodeTooManyParameters, "Too many parameters; expected '0' and received '%d'.", len(p))
	default:
		return refuse(wire.CodeUnreadParameters, "Not all sent parameters were read; read '%d' parameter(s) but was sent '%d'.", read, len(p))
	}
}
