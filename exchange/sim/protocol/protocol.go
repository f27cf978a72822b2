// Package protocol lists the protocols of the simulated exchange, and serves all of them at one address. The command
// "hedgehog exchange", package registry and the tests of all clients use this list.
package protocol

import (
	"hedgehog/exchange"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
)

// Protocol is an API of the simulated exchange.
type Protocol struct {
	Name string
	// Scheme selects the protocol in the URL of --exchange.
	Scheme string
	// Perpetuals reports whether its accounts trade perpetuals. Otherwise they trade spot symbols.
	Perpetuals bool
	// APIKey, Secret and Passphrase are the credentials of DefaultConfig.
	APIKey, Secret, Passphrase exchange.Secret
	// Symbol returns a symbol of the engine with the name and the rules that clients see.
	Symbol func(exchange.Symbol) exchange.Symbol
}

// The names of the protocols.
const (
	Binance        = "binance"
	OKX            = "okx"
	BinanceFutures = "binance-futures"
	OKXFutures     = "okx-futures"
)

// All returns the protocols.
func All() []Protocol {
	same := func(s exchange.Symbol) exchange.Symbol { return s }
	return []Protocol{
		{Name: Binance, Scheme: "http", APIKey: binanceserver.DefaultAPIKey, Secret: binanceserver.DefaultAPISecret, Symbol: same},
		{
			Name: OKX, Scheme: "okx+http", Symbol: okxserver.Instrument,
			APIKey: okxserver.DefaultAPIKey, Secret: okxserver.DefaultAPISecret, Passphrase: okxserver.DefaultPassphrase,
		},
		{
			Name: BinanceFutures, Scheme: "binance-futures+http", Perpetuals: true, Symbol: same,
			APIKey: binanceserver.DefaultAPIKey, Secret: binanceserver.DefaultAPISecret,
		},
		{
			Name: OKXFutures, Scheme: "okx-futures+http", Perpetuals: true, Symbol: okxserver.Instrument,
			APIKey: okxserver.DefaultAPIKey, Secret: okxserver.DefaultAPISecret, Passphrase: okxserver.DefaultPassphrase,
		},
	}
}

// Find returns the protocol with a name.
func Find(name string) (p Protocol, found bool) {
	for _, p := range All() {
		if p.Name == name {
			return p, true
		}
	}
	return p, false
}

// URL returns the value of --exchange for a simulated exchange at host:port.
func (p Protocol) URL(address string) string { return p.Scheme + "://" + address }

// Authorize sets the credentials of a client.
func (p Protocol) Authorize(c *exchange.Config) {
	c.APIKey, c.Secret, c.Passphrase = p.APIKey, p.Secret, p.Passphrase
}
