package okxserver

import (
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// The API key of DefaultConfig. It is only valid on a simulated exchange.
const (
	DefaultAPIKey     = "hedgehog-sim"
	DefaultAPISecret  = "hedgehog-sim-secret"
	DefaultPassphrase = "hedgehog-sim-passphrase"
)

// Key is an API key of an account.
type Key struct {
	APIKey     string
	Account    string
	Secret     exchange.Secret
	Passphrase exchange.Secret
}

// Config configures a Server.
type Config struct {
	Keys []Key
	// KeyRights are the rights of all Keys. Each key of OKX can read: without that right, keys are unknown.
	KeyRights exchange.KeyRights
	// Demo makes the Keys those of demo accounts, whose requests need the header of the demo mode.
	Demo bool
	// AccountMode is that of all accounts, from 1 to 4. Mode 1 rejects orders for perpetuals, and 3 and 4 reject all.
	AccountMode int
	// SettleCurrency is the one in which all accounts settle X-Perps. Their orders find a balance only in USDC.
	SettleCurrency string
	// Contracts has the size of a perpetual's contract, by its base asset. The default is 0.01.
	Contracts map[string]decimal.Decimal
	// KYCLevel is that of all accounts, from 0 to 3. Below 2, orders are rejected.
	KYCLevel int
	// QuoteAssets are those of the symbols that accounts may trade, as in some countries. Empty means all.
	QuoteAssets []string
	// ConsecutiveIDs gives an OCO that directly follows another one the next id, as OKX does within a millisecond. The function ID
	// does not hold for such OCOs.
	ConsecutiveIDs bool
	// LockingStops makes algo orders lock their coins while they wait, as one real account has reported.
	LockingStops bool
	// LimitFactor multiplies the limits of requests and connections.
	LimitFactor int
	// MaxSilence is the time after which a websocket is closed if nothing was sent to the client.
	MaxSilence time.Duration
	// ShutdownNotice is the time between the notice of Server.Upgrade and the end of a connection.
	ShutdownNotice time.Duration
}

// DefaultConfig returns the limits of OKX and the default API key.
func DefaultConfig() Config {
	return Config{
		Keys:           []Key{{APIKey: DefaultAPIKey, Account: "hedgehog", Secret: DefaultAPISecret, Passphrase: DefaultPassphrase}},
		KeyRights:      exchange.KeyRights{Read: true, Trade: true, IPRestricted: true},
		AccountMode:    2,
		SettleCurrency: wire.XPerpAsset,
		KYCLevel:       2,
		LimitFactor:    1,
		MaxSilence:     30 * time.Second,
		ShutdownNotice: time.Minute,
	}
}

// Validate returns an error that names the first invalid field.
func (c Config) Validate() error {
	seen := make(map[string]bool)
	for _, k := range c.Keys {
		if k.APIKey == "" || k.Account == "" || k.Secret == "" || k.Passphrase == "" || seen[k.APIKey] {
			return fmt.Errorf("config field Keys: %q: want a unique APIKey, an Account, a Secret and a Passphrase", k.APIKey)
		}
		seen[k.APIKey] = true
	}
	switch {
	case c.AccountMode < 1 || c.AccountMode > 4:
		return fmt.Errorf("config field AccountMode %d: want 1 to 4", c.AccountMode)
	case c.KYCLevel < 0 || c.KYCLevel > 3:
		return fmt.Errorf("config field KYCLevel %d: want 0 to 3", c.KYCLevel)
	case c.LimitFactor < 1:
		return fmt.Errorf("config field LimitFactor %d: want 1 or more", c.LimitFactor)
	}
	return nil
}
