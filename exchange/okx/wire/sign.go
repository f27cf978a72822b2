package wire

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"time"
)

// The headers of requests.
const (
	HeaderKey        = "OK-ACCESS-KEY"
	HeaderPassphrase = "OK-ACCESS-PASSPHRASE"
	HeaderTimestamp  = "OK-ACCESS-TIMESTAMP" // in TimeFormat
	HeaderSign       = "OK-ACCESS-SIGN"
	HeaderDeadline   = "expTime"             // of a new order, in milliseconds since the Unix epoch
	HeaderDemo       = "x-simulated-trading" // 1 for a demo account
)

const (
	// TimeFormat is the format of HeaderTimestamp, for a time in UTC.
	TimeFormat = "2006-01-02T15:04:05.000Z"
	// TimestampLimit is how far the timestamp of a signed request may be from the exchange's clock.
	TimestampLimit = 30 * time.Second
)

// Sign returns the signature of a REST request. path includes the query.
func Sign(secret, timestamp, method, path, body string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(timestamp + method + path + body))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// SignLogin returns the signature of a login on a websocket. timestamp is in seconds since the Unix epoch.
func SignLogin(secret, timestamp string) string {
	return Sign(secret, timestamp, "GET", "/users/self/verify", "")
}

// The maximum lengths of the ids that clients choose.
const (
	MaxClientID = 32 // of clOrdId and algoClOrdId
	MaxTag      = 16
)

// ValidID reports whether id has at most length characters, all of them ASCII letters and digits.
func ValidID(id string, length int) bool {
	for _, c := range []byte(id) {
		if (c < 'A' || c > 'Z') && (c < 'a' || c > 'z') && (c < '0' || c > '9') {
			return false
		}
	}
	return len(id) <= length
}
