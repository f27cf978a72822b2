package binanceserver

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"hedgehog/exchange/binance/wire"
)

// Error codes of the exchange that package wire does not need.
const (
	codeShuttingDown         wire.Code = -1016
	codeUnsupported          wire.Code = -1020
	codeOverflow             wire.Code = -1108
	codeInvalidInterval      wire.Code = -1120
	codeIntervalTooBig       wire.Code = -1127
	codeParameterCombination wire.Code = -1128
	codeInvalidJSON          wire.Code = -1135
	codeDuplicateSymbols     wire.Code = -1151
	codeCancelRestrictions   wire.Code = -1145
	codeInvalidTimeUnit      wire.Code = -1194
	codeSubscribedAlready    wire.Code = -2035
	codeNotSubscribed        wire.Code = -2036
)

// refuse returns an error with status 400, for an invalid request.
func refuse(code wire.Code, format string, args ...any) *wire.Error {
	return &wire.Error{Status: http.StatusBadRequest, Code: code, Message: fmt.Sprintf(format, args...)}
}

func missing(parameter string) *wire.Error {
	return refuse(wire.CodeMandatoryMissing, "Mandatory parameter '%s' was not sent, was empty/null, or malformed.", parameter)
}

func neither(parameter, other string) *wire.Error {
	return refuse(wire.CodeMandatoryMissing, "Param '%s' or '%s' must be sent, but both were empty/null!", parameter, other)
}

func invalid(parameter string) *wire.Error {
	return refuse(wire.CodeInvalidParameter, "Data sent for parameter '%s' is not valid.", parameter)
}

func unsupported(status int) *wire.Error {
	return &wire.Error{Status: status, Code: codeUnsupported, Message: "This operation is not supported."}
}

func badKey(code wire.Code, message string) *wire.Error {
	return &wire.Error{Status: http.StatusUnauthorized, Code: code, Message: message}
}

// rateLimitError is the error for a client that has exceeded a limit, with the time at which it may
// try again.
type rateLimitError struct {
	cause *wire.Error
	until time.Time
}

func (l *rateLimitError) Error() string { return l.cause.Error() }

func (l *rateLimitError) Unwrap() error { return l.cause }

// dataError is an error with data in its answer.
type dataError struct {
	cause *wire.Error
	data  any
}

func (d *dataError) Error() string { return d.cause.Error() }

func (d *dataError) Unwrap() error { return d.cause }

// errorJSON is an error answer. Most have no data.
type errorJSON struct {
	*wire.Error
	Data any `json:"data,omitempty"`
}

// errorAnswer returns the answer to a request that has failed, and logs err if it is an error of the server.
func (s *Server) errorAnswer(err error) errorJSON {
	cause, internal := wireError(err)
	if internal {
		s.log.Error("request failed", "error", err)
	}
	answer := errorJSON{Error: cause}
	if d := (*dataError)(nil); errors.As(err, &d) {
		answer.Data = d.data
	}
	return answer
}

// wireError returns the error to send to the client for err. internal is true if it is an error of the
// server, which must be logged.
func wireError(err error) (answer *wire.Error, internal bool) {
	if errors.As(err, &answer) {
		return answer, answer.Status >= http.StatusInternalServerError
	}
	return &wire.Error{
		Status:  http.StatusInternalServerError,
		Code:    wire.CodeUnknown,
		Message: "An unknown error occurred while processing the request.",
	}, true
}
