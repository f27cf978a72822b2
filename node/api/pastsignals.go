package api

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// ErrNoTime is returned for a past signal without a time.
var ErrNoTime = errors.New(`a past signal needs a "time"`)

// PastDeal is a past message for a basket that waits for signals.
type PastDeal struct {
	Time      exchange.Micros
	RequestID string // empty if the sender has named none
	// Signal has no time, and its id follows from what it asks for. Messages share it, so it must not be modified.
	Signal *portfolio.Signal
}

// DealReader is ReadSignalIn and Signal.ResolveDeal for many past messages. Most of them repeat an earlier one with another time, so it
// resolves each template only once.
type DealReader struct {
	names     Names
	zone      *time.Location
	templates map[string]*portfolio.Signal

	input    bytes.Buffer
	decoder  jsontext.Decoder
	template []byte // of the latest message
}

// NewDealReader returns a reader with the zone for a time of day that has none.
func NewDealReader(names Names, zone *time.Location) *DealReader {
	return &DealReader{names: names, zone: zone, templates: make(map[string]*portfolio.Signal)}
}

// Read reads a message.
func (r *DealReader) Read(body []byte) (PastDeal, error) {
	at, id, isPlain := r.split(body)
	if known := r.templates[string(r.template)]; isPlain && known != nil {
		t, err := readTime(at, r.zone)
		if err == nil && (id == "" || strategy.CheckRequestID(id) == nil) {
			return PastDeal{exchange.MicrosOf(t), id, known}, nil
		}
	}
	s, err := ReadSignalIn(body, r.zone)
	if err = cmp.Or(err, s.CheckAsAlert()); err != nil {
		return PastDeal{}, err
	}
	if s.Time.IsZero() {
		return PastDeal{}, ErrNoTime
	}
	past := PastDeal{Time: exchange.MicrosOf(s.Time), RequestID: s.RequestID}
	s.Time, s.RequestID = time.Time{}, ""
	resolved, err := s.ResolveDeal(r.names)
	if err != nil {
		return PastDeal{}, err
	}
	past.Signal = &resolved
	if isPlain {
		r.templates[string(r.template)] = past.Signal
	}
	return past, nil
}

// variableFields have another value in each message. The first three are its time and its id. The values of the others are not read.
var variableFields = slices.Concat([]string{"time", "timestamp", "request_id", "id", "comment", "volume"}, quotedFields)

// split sets r.template to the message without the values of its variableFields, and returns its time and its id. isPlain is false if
// only ReadSignal can tell what these are.
func (r *DealReader) split(body []byte) (at, id string, isPlain bool) {
	r.input, r.template = *bytes.NewBuffer(body), r.template[:0]
	d := &r.decoder
	d.Reset(&r.input)
	if start, err := d.ReadToken(); err != nil || start.Kind() != '{' || len(body) > MaxSignal {
		return "", "", false
	}
	var values [3]string
	for d.PeekKind() == '"' {
		quoted, err := d.ReadValue()
		name := plainText(quoted)
		if err != nil || name == nil {
			return "", "", false
		}
		r.template = append(r.template, quoted...)
		field := slices.IndexFunc(variableFields, func(f string) bool { return len(f) == len(name) && strings.EqualFold(f, string(name)) })
		isRepeated := field >= 0 && field < len(values) && values[field] != ""
		value, err := d.ReadValue()
		switch text := plainText(value); {
		case err != nil, isRepeated, field >= 0 && field < len(values) && text == nil:
			return "", "", false
		case field < 0, text == nil:
			r.template = append(r.template, value...)
		case field < len(values):
			values[field] = string(text)
		}
		r.template = append(r.template, ',')
	}
	_, endErr := d.ReadToken()
	_, restErr := d.ReadToken()
	return cmp.Or(values[0], values[1]), values[2], endErr == nil && errors.Is(restErr, io.EOF)
}

// plainText returns a number, or the content of a string that needs no decoding or trimming. For other values it returns nil.
func plainText(value jsontext.Value) []byte {
	if kind := value.Kind(); kind == '0' {
		return value
	} else if kind != '"' {
		return nil
	}
	text := value[1 : len(value)-1]
	isSpecial := func(c byte) bool { return c == '\\' || c > '~' }
	if len(text) == 0 || text[0] == ' ' || text[len(text)-1] == ' ' || slices.ContainsFunc(text, isSpecial) {
		return nil
	}
	return text
}
