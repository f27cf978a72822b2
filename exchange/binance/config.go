package binance

import (
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// Production returns the configuration for the real exchange, without keys.
func Production() exchange.Config {
	return link.DefaultConfig("https://api.binance.com", "wss://stream.binance.com:9443", "wss://ws-api.binance.com:443/ws-api/v3")
}

// marketDataURL is the REST API that has market data only, also for countries without trading. It
// lacks /api/v3/historicalTrades.
const marketDataURL = "https://data-api.binance.vision"

// MarketData returns the configuration for the market data of the real exchange. It needs no
// account, and APIURL is not used. Of past trades, only the latest 1000 of a symbol are available.
func MarketData() exchange.Config {
	c := Production()
	c.RESTURL, c.StreamURL = marketDataURL, "wss://data-stream.binance.vision"
	return c
}

// Demo returns the configuration for the exchange's demo mode, without keys. Its prices are
// close to the real ones, its money is play money, and it has API keys of its own.
func Demo() exchange.Config {
	return link.DefaultConfig("https://demo-api.binance.com", "wss://demo-stream.binance.com", "wss://demo-ws-api.binance.com/ws-api/v3")
}

// Testnet returns the configuration for the exchange's testnet, without keys.
func Testnet() exchange.Config {
	return link.DefaultConfig("https://testnet.binance.vision", "wss://stream.testnet.binance.vision:9443", "wss://ws-api.testnet.binance.vision/ws-api/v3")
}

// At returns the configuration, without keys, for a simulated exchange at baseURL, such
// as http://host:port.
func At(baseURL string) exchange.Config { return link.SimulatedConfig(baseURL, "/ws-api/v3") }

// LateChanges is how long after a perpetual's takeover a stop, a cancellation or a setting of its former owner could take
// effect. Only the exchange's gateway checks their receive window, and the time from there on is not documented.
const LateChanges = 30 * time.Second

// FuturesProduction returns the configuration for the real USDⓈ-M futures market, without keys.
func FuturesProduction() exchange.Config {
	return forFutures(link.DefaultConfig("https://fapi.binance.com", "wss://fstream.binance.com", "wss://fstream.binance.com/private/ws"))
}

// FuturesDemo is Demo for futures.
func FuturesDemo() exchange.Config {
	c := forFutures(link.DefaultConfig("https://demo-fapi.binance.com", "wss://demo-fstream.binance.com", "wss://demo-fstream.binance.com/private/ws"))
	c.SharedBans = true
	return c
}

// FuturesAt is At for futures. It treats bans as FuturesDemo does.
func FuturesAt(baseURL string) exchange.Config {
	c := forFutures(link.SimulatedConfig(baseURL, "/private/ws"))
	c.SharedBans = true
	return c
}

func forFutures(c exchange.Config) exchange.Config {
	c.ReadTimeout = 4 * time.Minute // a ping comes every three
	return c
}
