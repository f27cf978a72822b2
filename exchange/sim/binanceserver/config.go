package binanceserver

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"hedgehog/exchange"
)

// The API key of DefaultConfig. It is only valid on a simulated exchange.
const (
	DefaultAPIKey    = "hedgehog-sim"
	DefaultAPISecret = "hedgehog-sim-secret"
)

// Key is an API key of an account. It has either a Secret, for HMAC-SHA256 signatures, or a
// PublicKey, for Ed25519 signatures.
type Key struct {
	APIKey    string
	Account   string
	Secret    string
	PublicKey ed25519.PublicKey
}

// String describes the key without its secret.
func (k Key) String() string { return fmt.Sprintf("key %q of account %q", k.APIKey, k.Account) }

// GoString returns String, so that %#v does not show the secret.
func (k Key) GoString() string { return k.String() }

// Config configures a Server.
type Config struct {
	Keys []Key
	// KeyRights are the rights of all Keys.
	KeyRights exchange.KeyRights
	// MaxConnectionAge is the time after which a websocket connection is closed. On the real
	// exchange it is 24 hours.
	MaxConnectionAge time.Duration
	// ShutdownNotice is the time between the serverShutdown event and the end of a connection
	// that has reached MaxConnectionAge.
	ShutdownNotice time.Duration
	// PingInterval is the time between two pings to a websocket client.
	PingInterval time.Duration
	// PongWait is the longest time to wait for a pong, and for a write, before the connection
	// is closed.
	PongWait time.Duration
	// QueueLimit is the largest number of frames queued for one websocket client.
	QueueLimit int
	// MaxFrame is the largest message accepted from a websocket client, in bytes.
	MaxFrame int64
	// MaxBody is the largest body accepted with a REST request, in bytes.
	MaxBody int64
	// MessagesPerSecond is the limit of frames that a market stream client may send.
	MessagesPerSecond int
	// ConnectionsPer5Minutes is the limit of websocket connections that an IP address may open.
	ConnectionsPer5Minutes int
	// FuturesLimits are the rate limits of the futures API. Those of spot are in the Engine's exchange info.
	FuturesLimits []exchange.RateLimit
	// Now is the clock for timestamps and limits; nil means the clock of the Engine.
	Now func() time.Time
}

// DefaultConfig returns the limits of the real exchange and the default API key.
func DefaultConfig() Config {
	return Config{
		Keys:                   []Key{{APIKey: DefaultAPIKey, Account: "hedgehog", Secret: DefaultAPISecret}},
		KeyRights:              exchange.KeyRights{Read: true, Trade: true, IPRestricted: true},
		MaxConnectionAge:       24 * time.Hour,
		ShutdownNotice:         10 * time.Second,
		PingInterval:           20 * time.Second,
		PongWait:               time.Minute,
		QueueLimit:             65_536,
		MaxFrame:               64 << 10,
		MaxBody:                64 << 10,
		MessagesPerSecond:      5,
		ConnectionsPer5Minutes: 300,
		FuturesLimits: []exchange.RateLimit{
			{Type: limitWeight, Interval: "MINUTE", IntervalNum: 1, Limit: 2400},
			{Type: limitOrders, Interval: "MINUTE", IntervalNum: 1, Limit: 1200},
			{Type: limitOrders, Interval: "SECOND", IntervalNum: 10, Limit: 300},
		},
	}
}

// Validate returns an error that names the first invalid field of those that users can set.
func (c Config) Validate() error {
	seen := make(map[string]bool)
	for _, k := range c.Keys {
		if err := k.validate(); err != nil {
			return fmt.Errorf("config field Keys: %q: %w", k.APIKey, err)
		}
		if seen[k.APIKey] {
			return fmt.Errorf("config field Keys: duplicate key %q", k.APIKey)
		}
		seen[k.APIKey] = true
	}
	return nil
}

func (k Key) validate() error {
	switch {
	case k.APIKey == "":
		return errors.New("no APIKey")
	case k.Account == "":
		return errors.New("no Account")
	case (k.Secret == "") == (k.PublicKey == nil):
		return errors.New("want either Secret or PublicKey")
	case k.PublicKey != nil && len(k.PublicKey) != ed25519.PublicKeySize:
		return fmt.Errorf("want a PublicKey of %d bytes, not of %d", ed25519.PublicKeySize, len(k.PublicKey))
	}
	return nil
}
