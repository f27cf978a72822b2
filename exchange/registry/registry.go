// Package registry lists the exchanges that users can choose, and creates clients for them. It is
// the only place that names them all; see docs/contributing/recipes.md#add-an-exchange.
package registry

import (
	"fmt"
	"log/slog"
	"net/url"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/sim/protocol"
)

// Sim is the name of the market with generated prices, which has no URLs.
const Sim = "sim"

// Entry is an exchange that users can choose.
type Entry struct {
	Name        string // "url", or the protocol and "-url", for an exchange that is chosen by its URL
	Description string // prices and money
	// Paper says that nodes keep the orders themselves, with package paper. NewClient then returns a
	// client for the market data only.
	Paper     bool
	Generated bool // nodes generate its prices, and need no network
	Simulated bool // it is chosen by its URL
	TestMoney bool // its accounts have play money
	// Protocol is that of a simulated exchange, with its default credentials.
	Protocol protocol.Protocol
	// Unverified says that no user has sent a report of "hedgehog exchange verify" for its protocol yet. Orders with real
	// money then need a permission of their own.
	Unverified bool
	// NeedsPassphrase says that its API keys have a passphrase.
	NeedsPassphrase bool
	// KeepsTradeIDs says that the exchange's trade ids never start again. Lower ids than the stored
	// ones then mean that the stored trades are from another exchange, and they are kept.
	KeepsTradeIDs bool
	// Config is the default configuration of a client, without keys. It is empty for Sim.
	Config exchange.Config
	// ValidateSecret returns an error that says what is wrong with a value for Config.Secret. The
	// error does not contain the value.
	ValidateSecret func(exchange.Secret) error
	// NewClient returns a client of the exchange. It is nil for Sim.
	NewClient func(exchange.Config, *slog.Logger) (exchange.Client, error)

	futures bool // its accounts trade perpetuals; see RealFutures
}

// Traits returns the traits of the exchange's client. They are empty without a valid Config.
func (e Entry) Traits() exchange.Traits {
	if e.NewClient == nil {
		return exchange.Traits{}
	}
	client, err := e.NewClient(e.Config, slog.New(slog.DiscardHandler))
	if err != nil {
		return exchange.Traits{}
	}
	defer client.Close()
	return client.Traits()
}

// exchanges returns the exchanges that are chosen by their names.
func exchanges() []Entry {
	return []Entry{
		{Name: Sim, Description: "generated prices and play money", Paper: true, Generated: true, KeepsTradeIDs: true},
		{Name: "paper", Description: "the real prices of Binance and play money", Paper: true, KeepsTradeIDs: true, Config: binance.MarketData(), NewClient: newBinance},
		{Name: "binance", Description: "real prices and real money", KeepsTradeIDs: true, Config: binance.Production(),
			ValidateSecret: binance.ValidateSecret, NewClient: newBinance},
		// It is not documented whether the trade ids of the demo mode can start again. If they do,
		// the user decides about the stored trades.
		{Name: "binance-demo", TestMoney: true, Description: "play money at Binance, with realistic prices", KeepsTradeIDs: true, Config: binance.Demo(), ValidateSecret: binance.ValidateSecret, NewClient: newBinance},
		{Name: "binance-testnet", TestMoney: true, Description: "play money at Binance, with prices of its own", Config: binance.Testnet(), ValidateSecret: binance.ValidateSecret, NewClient: newBinance},
		{Name: "paper-binance-futures", Description: "the real prices of Binance's perpetuals and play money", Paper: true, KeepsTradeIDs: true, Config: binance.FuturesProduction(), NewClient: newFutures},
		atFutures(Entry{Name: "binance-futures", Description: "perpetuals with real money at Binance", Unverified: true, Config: binance.FuturesProduction()}),
		atFutures(Entry{Name: "binance-futures-demo", Description: "perpetuals with play money at Binance", TestMoney: true, Config: binance.FuturesDemo()}),
		{Name: "paper-okx", Description: "the real prices of OKX and play money", Paper: true, KeepsTradeIDs: true, Config: okx.Global.Production(), NewClient: newOKXWithSwaps},
		atOKX(Entry{Name: "okx", Description: "real prices and real money", Unverified: true, Config: okx.Global.Production()}),
		atOKX(Entry{Name: "okx-eea", Description: "okx for accounts in the European Economic Area", Unverified: true, Config: okx.EEA.Production()}),
		atOKX(Entry{Name: "okx-us", Description: "okx for accounts in the USA", Unverified: true, Config: okx.US.Production()}),
		atOKX(Entry{Name: "okx-au", Description: "okx for accounts in Australia", Unverified: true, Config: okx.US.Production()}),
		atOKX(Entry{Name: "okx-tr", Description: "okx for accounts in Turkey", Unverified: true, Config: okx.Turkey.Production()}),
		atOKX(Entry{Name: "okx-demo", Description: "play money at OKX, with realistic prices", TestMoney: true, Config: okx.Global.Demo()}),
		atOKX(Entry{Name: "okx-eea-demo", Description: "okx-demo for accounts in the European Economic Area", TestMoney: true, Config: okx.EEA.Demo()}),
		atOKX(Entry{Name: "okx-us-demo", Description: "okx-demo for accounts in the USA", TestMoney: true, Config: okx.US.Demo()}),
		atOKX(Entry{Name: "okx-au-demo", Description: "okx-demo for accounts in Australia", TestMoney: true, Config: okx.US.Demo()}),
		atOKX(Entry{Name: "okx-tr-demo", Description: "okx-demo for accounts in Turkey", TestMoney: true, Config: okx.Global.Demo()}),
		atOKXFutures(Entry{Name: "okx-futures", Description: "perpetuals with real money at OKX", Unverified: true, Config: okx.Global.Production()}),
		atOKXFutures(Entry{Name: "okx-eea-futures", Description: "okx-futures for accounts in the European Economic Area", Unverified: true, Config: okx.EEA.Production()}),
		atOKXFutures(Entry{Name: "okx-futures-demo", Description: "perpetuals with play money at OKX", TestMoney: true, Config: okx.Global.Demo()}),
		atOKXFutures(Entry{Name: "okx-eea-futures-demo", Description: "okx-futures-demo for accounts in the European Economic Area", TestMoney: true, Config: okx.EEA.Demo()}),
	}
}

// atOKX completes the entry of an exchange that has accounts and the API of OKX.
func atOKX(e Entry) Entry {
	e.NeedsPassphrase, e.KeepsTradeIDs, e.ValidateSecret, e.NewClient = true, !e.Simulated, okx.ValidateSecret, newOKX
	return e
}

// atOKXFutures is atOKX for an account that trades perpetuals.
func atOKXFutures(e Entry) Entry {
	e = atOKX(e)
	e.futures = true
	e.NewClient = func(c exchange.Config, log *slog.Logger) (exchange.Client, error) {
		return okx.NewFutures(c, log)
	}
	return e
}

// atFutures completes the entry of an exchange that has accounts and Binance's API for futures.
func atFutures(e Entry) Entry {
	e.futures, e.KeepsTradeIDs, e.ValidateSecret, e.NewClient = true, !e.Simulated, binance.ValidateSecret, newFutures
	return e
}

func newOKX(c exchange.Config, log *slog.Logger) (exchange.Client, error) { return okx.New(c, log) }

func newOKXWithSwaps(c exchange.Config, log *slog.Logger) (exchange.Client, error) {
	return okx.NewWithSwaps(c, log)
}

func newBinance(c exchange.Config, log *slog.Logger) (exchange.Client, error) {
	return binance.New(c, log)
}

func newFutures(c exchange.Config, log *slog.Logger) (exchange.Client, error) {
	return binance.NewFutures(c, log)
}

// Names returns the names of the exchanges.
func Names() []string {
	var names []string
	for _, e := range exchanges() {
		names = append(names, e.Name)
	}
	return names
}

// Find returns the exchange with a name, or the simulated exchange at a URL.
func Find(nameOrURL string) (Entry, error) {
	for _, e := range exchanges() {
		if e.Name == nameOrURL {
			return e, nil
		}
	}
	u, err := url.Parse(nameOrURL)
	if err == nil && u.User != nil {
		return Entry{}, fmt.Errorf("exchange %q: want a URL without user and password", exchange.RedactURL(nameOrURL))
	}
	if err == nil && u.Host != "" {
		// Only Binance's spot protocol can have TLS. With it, the others would reach the real exchange as if it had play money.
		if u.Scheme == "http" || u.Scheme == "https" {
			return At(nameOrURL), nil
		}
		for _, p := range protocol.All() {
			if u.Scheme == p.Scheme {
				u.Scheme = "http"
				return simulated(p.Name, u.String()), nil
			}
		}
	}
	return Entry{}, fmt.Errorf("exchange %q: want %s or the URL of a simulated exchange such as http://127.0.0.1:9090",
		exchange.RedactURL(nameOrURL), strings.Join(Names(), ", "))
}

// Unverified reports whether the exchange with the name is Entry.Unverified.
func Unverified(name string) bool {
	e, _ := Find(name)
	return e.Unverified
}

// PriceSource returns a name that is the same for all exchanges with the same trades, such as paper and binance.
func PriceSource(name string) string {
	e, _ := Find(name) // zero for an exchange that was chosen by its URL
	switch {
	case name == "paper":
		return "binance"
	case strings.HasPrefix(e.Name, "okx") && e.TestMoney:
		return "okx-demo"
	case strings.HasPrefix(e.Name, "okx"):
		return "okx"
	default:
		return strings.TrimPrefix(name, "paper-")
	}
}

// HasArchivedPrices reports whether an exchange has the prices of the archive that backtests use: Binance's spot market or futures.
func HasArchivedPrices(name string) bool {
	source := PriceSource(name)
	return source == "binance" || source == "binance-futures"
}

// At returns the exchange at a URL, which has the API of Binance, such as a simulated exchange.
func At(url string) Entry { return simulated(protocol.Binance, url) }

// simulated returns the exchange at a URL that has the protocol with a name.
func simulated(name, url string) Entry {
	e := Entry{Name: name + "-url", Simulated: true}
	e.Protocol, _ = protocol.Find(name)
	switch name {
	case protocol.Binance:
		e.Name, e.Config, e.ValidateSecret, e.NewClient = "url", binance.At(url), binance.ValidateSecret, newBinance
	case protocol.OKX:
		e.Config = okx.At(url)
		e = atOKX(e)
	case protocol.BinanceFutures:
		e.Config = binance.FuturesAt(url)
		e = atFutures(e)
	case protocol.OKXFutures:
		e.Config = okx.At(url)
		e = atOKXFutures(e)
	}
	return e
}
