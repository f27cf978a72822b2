package binanceserver

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// The patterns of parameters, as quoted in the exchange's error messages.
var (
	integerRange    = regexp.MustCompile(`^[0-9]{1,20}$`)
	decimalRange    = regexp.MustCompile(`^([0-9]{1,20})(\.[0-9]{1,20})?$`)
	recvWindowRange = regexp.MustCompile(`^[0-9]{1,20}(\.[0-9]{1,3})?$`)
	clientIDRange   = regexp.MustCompile(`^[.A-Z:/a-z0-9_-]{1,36}$`)
	boolRange       = regexp.MustCompile(`^(true|false)$`)
	windowRange     = regexp.MustCompile(`^([1-9]|[1-5][0-9])m$|^([1-9]|1[0-9]|2[0-3])h$|^[1-7]d$`)
)

// The patterns of symbols and lists of symbols, as quoted in the exchange's error messages. Go does
// not support their syntax; exchange.ValidSymbolName is used instead.
const (
	symbolRange  = `^[\w\-._&&[^a-z]]{1,50}$`
	symbolsRange = `^\[("[\w\-._&&[^a-z]]{1,50}"(,"[\w\-._&&[^a-z]]{1,50}"){0,}){0,1}\]$`
)

// request is a REST or WebSocket API request.
//
// Handlers read the parameters with its methods. The first missing or malformed parameter sets err,
// after which the methods return zero values, so that a handler checks err only once.
type request struct {
	params  params
	payload string // the signed text
	apiKey  string // from the header; WebSocket API requests have it in params
	session *session
	client  string // IP address, to which the limits apply
	agent   string
	unit    timeUnit
	gone    <-chan struct{} // closed when a REST client no longer waits for the answer

	account  string          // set by authorize
	deadline exchange.Micros // of a signed request, set by authorize
	inEngine bool            // the Engine has the order and journals it
	err      error
}

// fail sets err, unless it is set.
func (r *request) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

func (r *request) has(name string) bool { return r.params[name] != "" }

// required returns a mandatory parameter.
func (r *request) required(name string) string {
	if !r.has(name) {
		r.fail(missing(name))
	}
	return r.params[name]
}

// matching returns an optional parameter that must match the pattern.
func (r *request) matching(name string, pattern *regexp.Regexp) string {
	value := r.params[name]
	if value != "" && !pattern.MatchString(value) {
		r.fail(illegal(name, pattern.String()))
		return ""
	}
	return value
}

func illegal(name, pattern string) error {
	return refuse(wire.CodeIllegalChars, "Illegal characters found in parameter '%s'; legal range is '%s'.", name, pattern)
}

// symbol returns the symbol named by the mandatory parameter symbol.
func (r *request) symbol(s *Server) exchange.Symbol {
	r.required("symbol")
	return r.optionalSymbol(s)
}

// optionalSymbol returns the symbol named by the parameter symbol, or the zero value.
func (r *request) optionalSymbol(s *Server) exchange.Symbol {
	name := r.params["symbol"]
	if name != "" && !exchange.ValidSymbolName(name) {
		r.fail(illegal("symbol", symbolRange))
	}
	if r.err != nil || name == "" {
		return exchange.Symbol{}
	}
	symbol, err := s.symbol(name)
	if err != nil {
		r.fail(err)
	}
	return symbol
}

// symbol returns the symbol with a name of a request.
func (s *Server) symbol(name string) (exchange.Symbol, error) {
	if exchange.IsPerpetual(name) {
		return exchange.Symbol{}, refuse(wire.CodeInvalidSymbol, "Invalid symbol.")
	}
	return s.engine.Symbol(name + s.suffix)
}

// serves reports whether one of the Engine's symbols belongs to this API: spot or futures.
func (s *Server) serves(symbol string) bool { return exchange.IsPerpetual(symbol) == (s.suffix != "") }

// listed returns the symbols of this API.
func (s *Server) listed() []exchange.Symbol {
	return slices.DeleteFunc(slices.Clone(s.engine.Info().Symbols), func(symbol exchange.Symbol) bool { return !s.serves(symbol.Name) })
}

// integer returns an optional non-negative integer, 0 by default.
func (r *request) integer(name string) int64 {
	value := r.matching(name, integerRange)
	if r.err != nil || value == "" {
		return 0
	}
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		r.fail(refuse(codeOverflow, "Parameter '%s' overflowed.", name))
	}
	return n
}

// limit returns the parameter limit, from 1 to 1000 and 500 by default.
func (r *request) limit() int { return r.limitUpTo(500, 1000) }

func (r *request) limitUpTo(byDefault int, most int64) int {
	if !r.has("limit") {
		return byDefault
	}
	n := r.integer("limit")
	if r.err == nil && (n < 1 || n > most) {
		r.fail(invalid("limit"))
	}
	return int(n)
}

// time returns an optional time, sent in milliseconds or microseconds, 0 by default.
func (r *request) time(name string) exchange.Micros {
	return exchange.MicrosOfTimestamp(r.integer(name))
}

// timeRange returns the optional parameters startTime and endTime. If day is true, they may be at
// most 24 hours apart.
func (r *request) timeRange(day bool) (start, end exchange.Micros) {
	start, end = r.time("startTime"), r.time("endTime")
	switch {
	case start == 0 || end == 0:
	case start > end:
		r.fail(invalid("startTime"))
	case day && end-start > exchange.Day:
		r.fail(refuse(codeIntervalTooBig, "More than 24 hours between startTime and endTime."))
	}
	return start, end
}

// amount returns a mandatory decimal number with at most places decimal places.
func (r *request) amount(name string, places int) decimal.Decimal {
	r.required(name)
	value := r.matching(name, decimalRange)
	if r.err != nil {
		return decimal.Zero
	}
	if _, fraction, _ := strings.Cut(value, "."); len(strings.TrimRight(fraction, "0")) > places {
		r.fail(refuse(wire.CodePrecision, "Parameter '%s' has too much precision.", name))
		return decimal.Zero
	}
	d, err := decimal.NewFromString(value)
	if err != nil {
		r.fail(illegal(name, decimalRange.String()))
	}
	return d
}

// boolean returns an optional boolean, false by default.
func (r *request) boolean(name string) bool { return r.matching(name, boolRange) == "true" }

// choice returns a mandatory parameter that must have one of the allowed values, or fails with err.
func (r *request) choice(name string, err error, allowed ...string) string {
	value := r.required(name)
	if r.err == nil && !slices.Contains(allowed, value) {
		r.fail(err)
	}
	return value
}

// orderRef returns the order identified by a parameter with its id or one with its client id, such as
// orderId and origClientOrderId.
func (r *request) orderRef(symbol, id, clientID string) exchange.OrderRef {
	ref := exchange.OrderRef{Symbol: symbol, ID: r.integer(id), ClientID: r.matching(clientID, clientIDRange)}
	if ref.ID == 0 && ref.ClientID == "" {
		r.fail(neither(clientID, id))
	}
	return ref
}

// timeUnit is the unit of times in answers, which the client chooses.
type timeUnit bool

const (
	millis timeUnit = false
	micros timeUnit = true
)

// parseTimeUnit parses a header or query parameter. Empty means milliseconds.
func parseTimeUnit(s string) (timeUnit, error) {
	switch s {
	case "", "MILLISECOND", "millisecond":
		return millis, nil
	case "MICROSECOND", "microsecond":
		return micros, nil
	}
	return millis, refuse(codeInvalidTimeUnit, "Invalid value for time unit; expected either MICROSECOND or MILLISECOND.")
}

// of returns m in the unit.
func (u timeUnit) of(m exchange.Micros) int64 {
	if u == micros {
		return int64(m)
	}
	return m.Millis()
}

// last returns the last unit of time before m, the inclusive end of a period up to m.
func (u timeUnit) last(m exchange.Micros) int64 { return u.of(m) - 1 }
