package exchange

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Config is the configuration of a Client. The package of each exchange has one with defaults.
type Config struct {
	// RESTURL is the base URL of the REST API, such as https://api.binance.com.
	RESTURL string
	// StreamURL is the base URL of the market streams, such as wss://stream.binance.com:9443.
	StreamURL string
	// APIURL is the full URL of the WebSocket API.
	APIURL string

	// APIKey is the API key of the account. If it is empty, only market data is available
	// and everything else fails with ErrUnauthorized.
	APIKey Secret
	// Secret signs requests; an APIKey requires it. For Binance it is the key's secret for
	// HMAC-SHA256, or an Ed25519 private key as PKCS #8 in PEM.
	Secret Secret
	// Passphrase is what the user has chosen for the key. Only some exchanges have one, such as OKX.
	Passphrase Secret

	// RecvWindow is how long after its timestamp the exchange accepts an order or a cancellation,
	// from 1 ms to 60 s. If it is too short, they fail on a slow network. The node's
	// lease must last longer; see Guard. Reads have the exchange's normal window.
	RecvWindow time.Duration
	// UserAgent is sent with every request.
	UserAgent string
	// Header has further headers of every request, such as the one that selects a demo mode.
	Header http.Header

	// IPv4 restricts connections to IPv4. Otherwise IPv6 is preferred.
	IPv4 bool
	// DialTimeout limits the time to connect, including the TLS and websocket handshakes.
	DialTimeout time.Duration
	// RequestTimeout is how long a download may stall. A response must start within two receive windows and a second, and
	// slow reads get up to 6 s, but no longer than this.
	RequestTimeout time.Duration
	// OrderTimeout is how long the response to a new order is awaited instead. Only that can prove that it was refused.
	OrderTimeout time.Duration
	// ReadTimeout is how long a websocket may receive nothing before it is closed. Binance
	// sends a ping every 20 s.
	ReadTimeout time.Duration
	// MaxConnectionAge is the age at which a websocket is replaced. Binance closes it after
	// 24 h.
	MaxConnectionAge time.Duration
	// Overlap is how long the old connection of a stream is still read after it was
	// replaced, to receive events that were already sent.
	Overlap time.Duration
	// ClockRefresh is the interval at which Run measures the exchange's clock. Signed
	// requests measure it themselves if the estimate is older than two intervals.
	ClockRefresh time.Duration

	// MaxLead is how far the time of a trade may be ahead of the exchange's clock. Later
	// trades are rejected, because the aggregator would build no candles until that time.
	MaxLead time.Duration

	// Jitter is the random fraction, 0 to 1, by which pauses between retries vary. It
	// prevents all clients from reconnecting at the same time after an outage.
	Jitter float64

	// Guard is called before each request that places or cancels an order of symbol. If it
	// returns an error, the request is not sent and fails with that error. If Guard is nil, all
	// are sent.
	//
	// timestamp is the local time that corresponds to the request's timestamp. The exchange can
	// accept the request until window after it: window is the receive window, which is shorter
	// for an order with a deadline, plus the maximum error of the clock estimate.
	Guard func(ctx context.Context, symbol string, timestamp time.Time, window time.Duration) error
	// OwnsOrder reports whether the cluster has chosen a client order id. The fills of all other orders of a perpetual are
	// bills. If it is nil, the cluster has no orders.
	OwnsOrder func(clientID string) bool
	// StoredOrder returns the order with a client order id as it was last seen, or ErrUnknownOrder. It stands in for stops that
	// the exchange has forgotten. Optional.
	StoredOrder func(ctx context.Context, symbol, clientID string) (Order, error)
	// SharedBans reports whether other users can cause a ban, as in Binance's demo account for futures. Exits and stops are then
	// tried during a ban. With real money that would prolong it.
	SharedBans bool
	// FormerOCOIDs makes OKX's client place OCOs as release 0.9 did. Tests set it, since such OCOs can still be open.
	FormerOCOIDs bool
	// Now returns the local time, with a monotonic reading. The default is time.Now.
	// Timers do not use it.
	Now func() time.Time
	// Dial opens network connections. The default is a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Transport sends the REST requests. The default is an http.Transport that uses Dial.
	// It must call the GotConn hook of the request's httptrace.ClientTrace, in the goroutine of RoundTrip. The client then
	// knows that the exchange may receive the request, and can renew the signature in its URL and header.
	Transport http.RoundTripper
}

// Validate returns an error that names the first invalid field of those that users can set. The format of
// Secret depends on the exchange, so only the client checks it.
func (c Config) Validate() error {
	for _, u := range []struct {
		field, value string
		schemes      []string
	}{
		{"RESTURL", c.RESTURL, []string{"http", "https"}},
		{"StreamURL", c.StreamURL, []string{"ws", "wss"}},
		{"APIURL", c.APIURL, []string{"ws", "wss"}},
	} {
		parsed, err := url.Parse(u.value)
		if err != nil || parsed.Host == "" || parsed.User != nil || parsed.RawQuery != "" || !slices.Contains(u.schemes, parsed.Scheme) {
			return fmt.Errorf("%s %q: want %s://host[:port] without user and query", u.field, RedactURL(u.value), strings.Join(u.schemes, ":// or "))
		}
	}
	switch {
	case c.RecvWindow < time.Millisecond || c.RecvWindow > time.Minute:
		return fmt.Errorf("RecvWindow %s: want 1ms to 1m", c.RecvWindow)
	case strings.ContainsAny(c.UserAgent, "\r\n"):
		return fmt.Errorf("UserAgent %q: want one line", c.UserAgent)
	case strings.ContainsAny(string(c.APIKey), "\r\n\t "):
		return errors.New("APIKey contains white space: want the key that the exchange shows, not a PEM file")
	case strings.ContainsFunc(string(c.Passphrase), unicode.IsControl):
		return errors.New("invalid Passphrase: want one line")
	case (c.APIKey == "") != (c.Secret == ""):
		return errors.New("APIKey and Secret: want both or none")
	}
	return nil
}
