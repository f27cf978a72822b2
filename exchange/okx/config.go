package okx

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// Region is a part of the world with addresses and accounts of its own. An API key works in one region only.
type Region struct{ rest, socket, demoSocket string }

// The regions of OKX.
var (
	Global = Region{"openapi", "ws", "wspap"}
	EEA    = Region{"eea", "wseea", "wseeapap"} // the European Economic Area
	US     = Region{"us", "wsus", "wsuspap"}    // also Australia
	Turkey = Region{"tr", "ws", "wspap"}        // its demo mode is that of Global
)

// LateChanges is how long after a symbol's takeover a cancellation or a stop order of its former owner could arrive, if such
// requests did not expire with the lease. It includes a reserve for the errors of clocks and for the exchange's lists.
const LateChanges = wire.TimestampLimit + 2*time.Second

// The paths of the websockets.
const (
	privatePath  = "/ws/v5/private"
	businessPath = "/ws/v5/business"
)

// Production returns the configuration for the real exchange, without keys.
func (r Region) Production() exchange.Config { return r.config(r.socket) }

// Demo returns the configuration for the demo mode, without keys. It has play money and API keys of its own.
func (r Region) Demo() exchange.Config {
	c := r.config(r.demoSocket)
	c.Header = http.Header{}
	c.Header.Set(wire.HeaderDemo, "1")
	return c
}

func (r Region) config(socket string) exchange.Config {
	socket = "wss://" + socket + ".okx.com"
	return link.DefaultConfig("https://"+r.rest+".okx.com", socket, socket+privatePath)
}

// isProduction reports whether c leads to the real exchange, and not to its demo mode.
func isProduction(c exchange.Config) bool {
	isAt := func(r Region) bool { return r.Production().RESTURL == c.RESTURL }
	return slices.ContainsFunc([]Region{Global, EEA, US, Turkey}, isAt) && c.Header.Get(wire.HeaderDemo) == ""
}

// At returns the configuration, without keys, for a simulated exchange at baseURL, such as http://host:port.
func At(baseURL string) exchange.Config { return link.SimulatedConfig(baseURL, privatePath) }

// ValidateSecret returns an error that says why secret cannot be that of an API key. It accepts an empty one.
func ValidateSecret(secret exchange.Secret) error {
	if strings.ContainsAny(string(secret), "\r\n\t ") {
		return errors.New("it contains white space: want the secret key that OKX has shown, not a PEM file")
	}
	return nil
}
