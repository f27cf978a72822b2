package binanceserver

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"math"
	"strings"
	"unicode"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

const (
	defaultRecvWindow = 5000 * 1000 // µs
	maxRecvWindow     = 60000       // ms
	aheadAllowed      = 1000 * 1000 // µs that a timestamp may be ahead of the exchange's clock
)

// authorize checks API key, signature and timestamp of a request, and sets its account and deadline.
// After session.logon, requests without an API key need no signature.
func (s *Server) authorize(r *request) error {
	key, signed, err := s.keyOf(r)
	if err != nil {
		return err
	}
	r.account = key.Account
	if signed {
		if !r.has("signature") {
			return missing("signature")
		}
		// REST requests must be signed with percent-encoded parameters, WebSocket API requests
		// without encoding.
		unescaped := r.session == nil && strings.ContainsFunc(r.payload, func(c rune) bool { return c > unicode.MaxASCII })
		if unescaped || !key.verifies(r.payload, r.params["signature"]) {
			return refuse(wire.CodeSignature, "Signature for this request is not valid.")
		}
	}
	return s.checkTiming(r)
}

// keyOf returns the API key of r and whether r must be signed.
func (s *Server) keyOf(r *request) (key Key, signed bool, err error) {
	apiKey := r.apiKey
	if r.session != nil {
		apiKey = r.params["apiKey"]
		if apiKey == "" && r.session.key != nil {
			return *r.session.key, false, nil
		}
		if apiKey == "" {
			return Key{}, false, missing("apiKey")
		}
	}
	if apiKey == "" {
		return Key{}, false, badKey(wire.CodeKeyFormat, "API-key format invalid.")
	}
	key, known := s.keys[apiKey]
	if !known {
		return Key{}, false, keyRejected()
	}
	return key, true, nil
}

// verifies reports whether signature is the signature of payload with this key: HMAC-SHA256 in hex, or
// Ed25519 in base64.
func (k Key) verifies(payload, signature string) bool {
	if k.PublicKey != nil {
		raw, err := base64.StdEncoding.DecodeString(signature)
		return err == nil && ed25519.Verify(k.PublicKey, []byte(payload), raw)
	}
	raw, err := hex.DecodeString(signature)
	if err != nil {
		return false
	}
	mac := hmac.New(sha256.New, []byte(k.Secret))
	mac.Write([]byte(payload))
	return hmac.Equal(mac.Sum(nil), raw)
}

// checkTiming checks the timestamp of the request and sets its deadline.
func (s *Server) checkTiming(r *request) error {
	r.required("timestamp")
	timestamp := r.time("timestamp")
	window := r.recvWindow()
	if s.wholeMillis {
		r.integer("recvWindow")
		timestamp = exchange.MicrosOfMillis(min(r.integer("timestamp"), math.MaxInt64/1000))
	}
	if r.err != nil {
		return r.err
	}
	now := exchange.MicrosOf(s.now())
	switch {
	case timestamp >= now+aheadAllowed:
		return refuse(wire.CodeTimestamp, "Timestamp for this request was 1000ms ahead of the server's time.")
	case now-timestamp > window:
		return refuse(wire.CodeTimestamp, "Timestamp for this request is outside of the recvWindow.")
	}
	r.deadline = timestamp + window
	return nil
}

// recvWindow returns the parameter recvWindow, the time after its timestamp within which the request
// is valid. It is sent in milliseconds with up to three decimal places.
func (r *request) recvWindow() exchange.Micros {
	value := r.matching("recvWindow", recvWindowRange)
	if r.err != nil || value == "" {
		return defaultRecvWindow
	}
	ms, err := decimal.NewFromString(value)
	if err != nil {
		r.fail(illegal("recvWindow", recvWindowRange.String()))
		return 0
	}
	if ms.GreaterThan(decimal.New(maxRecvWindow, 0)) {
		r.fail(refuse(wire.CodeMandatoryMissing, "'recvWindow' contains unexpected value. Cannot be greater than %d.", maxRecvWindow))
		return 0
	}
	return exchange.Micros(ms.Shift(3).IntPart())
}
