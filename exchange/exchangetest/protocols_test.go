package exchangetest_test

import (
	"cmp"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"hedgehog/cluster/networktest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	simfault "hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/protocol"
	"hedgehog/exchange/verify"
)

const (
	address = "127.0.0.1:9090"
	account = "hedgehog"
)

var (
	quiet = slog.New(slog.DiscardHandler)
	dec   = decimal.RequireFromString
)

// row is all that the tests know about a protocol, besides its entry in package protocol and its client's traits.
type row struct {
	quirks exchangetest.Quirks
	// timeout is the exchange's answer if its backend has not answered in time.
	timeout string

	// A protocol for perpetuals also needs the following.
	tradeByHand func(s *protocol.Server, symbol string, quantity decimal.Decimal) error
	settings    func(s *protocol.Server, symbol string) (leverage int, isolated bool)
	// quote replaces USDT as the quote asset, unless it is empty.
	quote string
	// strict sets the faults with which the server refuses what its exchange does not promise. It may be nil.
	strict func(*simfault.Set)
}

// xPerps names the row of OKX's futures with X-Perps in place of swaps.
const xPerps = "okx-x-perps"

func okxFuturesRow(quote string) row {
	return row{
		quote:   quote,
		timeout: `{"code":"50004","msg":"timeout","data":[]}`,
		quirks:  exchangetest.Quirks{OwnLimits: true, UncountedTrades: true, StopsStreamApart: true, NeverAggregates: true},
		strict:  func(f *simfault.Set) { f.StopsNeedPosition = true },
		tradeByHand: func(s *protocol.Server, symbol string, quantity decimal.Decimal) error {
			return s.OKX.TradeByHand(account, symbol, quantity)
		},
		settings: func(s *protocol.Server, symbol string) (int, bool) { return s.OKX.Settings(account, symbol) },
	}
}

var rows = map[string]row{
	protocol.Binance: {timeout: `{"code":-1007,"msg":"timeout"}`},
	protocol.OKX: {
		timeout: `{"code":"50004","msg":"timeout","data":[]}`,
		quirks: exchangetest.Quirks{
			OwnLimits: true, MaxStops: 100, UncountedTrades: true, MakersExpire: true, StopsStreamApart: true, OCOIsOneOrder: true,
		},
	},
	protocol.BinanceFutures: {
		timeout: `{"code":-1007,"msg":"timeout"}`,
		tradeByHand: func(s *protocol.Server, symbol string, quantity decimal.Decimal) error {
			return s.Binance.TradeByHand(account, symbol, quantity)
		},
		settings: func(s *protocol.Server, symbol string) (int, bool) { return s.Binance.Settings(account, symbol) },
	},
	protocol.OKXFutures: okxFuturesRow("USDT"),
	xPerps:              okxFuturesRow("USDC"),
}

// protocolOf returns the protocol of a row, under the row's name.
func protocolOf(name string) protocol.Protocol {
	p, found := protocol.Find(name)
	if !found {
		p, _ = protocol.Find(protocol.OKXFutures)
		p.Name = name
	}
	return p
}

// forEachProtocol runs a test for each protocol, side by side.
func forEachProtocol(t *testing.T, test func(*testing.T, protocol.Protocol)) {
	t.Parallel()
	for _, p := range append(protocol.All(), protocolOf(xPerps)) {
		t.Run(p.Name, func(t *testing.T) {
			t.Parallel()
			if _, ok := rows[p.Name]; !ok {
				t.Fatal("the protocol has no row")
			}
			test(t, p)
		})
	}
}

func TestEveryClientOfTheRegistryHasARow(t *testing.T) {
	clientOf := func(nameOrURL string) string {
		e, err := registry.Find(nameOrURL)
		must(t, err)
		if e.Generated {
			return ""
		}
		client, err := e.NewClient(e.Config, quiet)
		must(t, err)
		defer client.Close()
		return fmt.Sprintf("%T", client)
	}
	tested := map[string]bool{"": true}
	for _, p := range protocol.All() {
		_, tested[clientOf(p.URL(address))] = rows[p.Name]
	}
	for _, name := range registry.Names() {
		if client := clientOf(name); !tested[client] {
			t.Errorf("%s has the client %s, which has no simulated protocol with a row", name, client)
		}
	}
}

// venue is a simulated exchange on a network in memory, for tests in virtual time.
type venue struct {
	row
	t      *testing.T
	engine *sim.Engine
	server *protocol.Server
	entry  registry.Entry  // with the configuration of its clients
	listed string          // the engine's name of the symbol
	symbol exchange.Symbol // as clients see it
	trades int64
}

// options change a venue.
type options struct {
	// behind is how far the exchange's clock is behind.
	behind time.Duration
	// configure changes the configurations of the server and the clients. It may be nil.
	configure func(*protocol.Config, *exchange.Config)
	// line gets the requests in place of the server. It may be nil.
	line http.Handler
}

func openVenue(t *testing.T, p protocol.Protocol, with options) *venue {
	time.Sleep(10*time.Minute + time.Second) // after the funding at midnight, and early in an interval of the rate limits
	spot, perpetual := exchangetest.Symbol(), exchangetest.Symbol()
	perpetual.QuoteAsset = cmp.Or(rows[p.Name].quote, spot.QuoteAsset)
	perpetual.Name = perpetual.BaseAsset + perpetual.QuoteAsset + exchange.PerpetualSuffix
	v := &venue{row: rows[p.Name], t: t, listed: spot.Name, symbol: p.Symbol(spot)}
	if p.Perpetuals {
		v.listed, v.symbol = perpetual.Name, p.Symbol(perpetual)
	}
	var err error
	v.entry, err = registry.Find(p.URL(address))
	must(t, err)
	network, front := new(networktest.Network), protocol.DefaultConfig()
	p.Authorize(&v.entry.Config)
	v.entry.Config.Dial, v.entry.Config.OwnsOrder, v.entry.Config.Jitter = network.Dial, exchangetest.OwnsOrder, 0
	front.Binance.PingInterval, front.OKX.ConsecutiveIDs = time.Second, true
	if with.configure != nil {
		with.configure(&front, &v.entry.Config)
	}

	back := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{spot, perpetual}))
	back.Netting, back.Commission, back.Balances = true, exchangetest.Commission(), exchangetest.Balances()
	back.Balances[perpetual.QuoteAsset] = back.Balances[spot.QuoteAsset]
	back.Now = func() time.Time { return time.Now().Add(-with.behind) }
	v.engine, err = sim.New(back)
	must(t, err)
	v.server, err = protocol.NewServer(front, v.engine, quiet)
	must(t, err)
	if v.strict != nil {
		v.server.ChangeFaults(v.strict)
	}
	listener, err := network.Listen(t.Context(), address)
	must(t, err)
	web := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Millisecond) // as in real time, no two requests of a caller have the same time
		v.server.ServeHTTP(w, r)
	})}
	if with.line != nil {
		web.Handler = with.line
	}
	go func() { _ = web.Serve(listener) }()
	t.Cleanup(func() {
		v.server.Close()
		must(t, web.Close())
		must(t, v.engine.Close())
	})
	return v
}

// newClient returns a client that knows nothing.
func (v *venue) newClient() exchange.Client {
	c, err := v.entry.NewClient(v.entry.Config, quiet)
	must(v.t, err)
	v.t.Cleanup(c.Close)
	return c
}

func (v *venue) trade(price, quantity string) int64 {
	v.trades++
	t := exchange.Trade{
		ID: v.trades, Time: exchange.MicrosOf(v.engine.Now()),
		Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits(quantity),
	}
	if err := v.engine.Trade(t.Event(v.listed)); err != nil {
		v.t.Error(err)
	}
	return v.trades
}

func (v *venue) fixture() exchangetest.Fixture {
	target, closeIdle, err := verify.NewTarget(v.entry, quiet)
	must(v.t, err)
	v.t.Cleanup(closeIdle)
	client := target.Exchange.(exchange.Client)
	return exchangetest.Fixture{Exchange: client, Client: client, Symbol: v.symbol, Trade: v.trade, Quirks: v.quirks, Verify: target}
}

func (v *venue) perpetualFixture() exchangetest.PerpetualFixture {
	client := v.newClient()
	return exchangetest.PerpetualFixture{
		Fixture:   exchangetest.Fixture{Exchange: client, Client: client, Symbol: v.symbol, Trade: v.trade, Quirks: v.quirks},
		NewClient: v.newClient, Engine: v.engine, Account: account, Listed: v.listed, ChangeFaults: v.server.ChangeFaults,
		Fund:        func(rate decimal.Decimal) error { return v.server.Binance.Fund(v.listed, rate) }, // for all protocols
		TradeByHand: func(quantity decimal.Decimal) error { return v.tradeByHand(v.server, v.listed, quantity) },
	}
}

func TestClientsPassSuite(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, p protocol.Protocol) {
		if p.Perpetuals {
			exchangetest.RunPerpetuals(t, func(t *testing.T) exchangetest.PerpetualFixture { return openVenue(t, p, options{}).perpetualFixture() })
		} else {
			exchangetest.Run(t, func(t *testing.T) exchangetest.Fixture { return openVenue(t, p, options{}).fixture() })
		}
	})
}

func TestClientsHaveTheirTraits(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, p protocol.Protocol) {
		exchangetest.RunTraits(t, func(t *testing.T) exchangetest.Fixture { return openVenue(t, p, options{}).fixture() })
	})
}

func TestClientWithEd25519KeyPassesSuite(t *testing.T) {
	t.Parallel()
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	p, _ := protocol.Find(protocol.Binance)
	withKey := options{configure: func(server *protocol.Config, client *exchange.Config) {
		server.Binance.Keys = []binanceserver.Key{{APIKey: "ed25519", Account: "alice", PublicKey: public}}
		client.APIKey, client.Secret = "ed25519", exchange.Secret(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}))
	}}
	exchangetest.Run(t, func(t *testing.T) exchangetest.Fixture { return openVenue(t, p, withKey).fixture() })
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
