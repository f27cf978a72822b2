package node

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/paper"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/node/alerts"
	"hedgehog/node/api"
	"hedgehog/node/history/copies"
	"hedgehog/node/member"
	"hedgehog/strategy/trader"
)

// Config configures a node. Start from DefaultConfig.
type Config struct {
	// Name identifies the node in the cluster, in logs and in the user agent of its requests to
	// the exchange.
	Name string
	// DataDir has the database. If it does not exist, it is created with mode 0700.
	DataDir string
	// Exchange is the name of an exchange, or the URL of a simulated one; see registry.Find.
	Exchange string
	// RESTURL, StreamURL and APIURL replace the URLs of Exchange for the REST API, the market
	// streams and the WebSocket API. Empty: the exchange's own. They need TLS, except on loopback
	// addresses.
	RESTURL, StreamURL, APIURL string
	// ExchangeIPv4 restricts the connections to the exchange to IPv4.
	ExchangeIPv4 bool
	// HTTP is the address of the API, HOST:PORT. Callers on other machines need a token.
	HTTP string
	// SignalHTTP is an address that takes only signals with the secret of a basket, HOST:PORT. Empty: none.
	SignalHTTP string
	// HTTPCert and HTTPKey are PEM files with the certificate chain of both addresses and its private key.
	// Both empty: no TLS.
	HTTPCert, HTTPKey string
	// RevokeTokens revokes all access tokens of the cluster after the start, for operators who
	// have lost the last admin token.
	RevokeTokens bool
	// APIKey and APISecret are the credentials of the exchange account; see exchange.Config.
	// Without them the node has market data but cannot trade. Simulated exchanges have default
	// credentials.
	APIKey, APISecret exchange.Secret
	// APIPassphrase belongs to the API key, if the exchange has passphrases.
	APIPassphrase exchange.Secret
	// AllowWithdrawals lets the node trade with an API key that may also withdraw.
	AllowWithdrawals bool
	// RecvWindow is how long after its timestamp the exchange may accept an order; 0: the
	// profile's value. It has to fit into the profile's lease.
	RecvWindow time.Duration
	// Bind is the gossip address. Peer is the address of the TLS port for all other traffic
	// between nodes; empty: the port after Bind's. Advertise is the gossip address at which other
	// nodes reach this one; empty: Bind.
	Bind, Peer, Advertise string
	// Join are gossip addresses of members, of which one has to answer. Empty: the node starts a
	// cluster, or continues in the one that it belongs to.
	Join []string
	// BootstrapExpect is the number of nodes without a cluster, this one included, that have to meet through Join before
	// they found one. Join may then include this node. 0: a node founds a cluster only if Join is empty.
	BootstrapExpect int
	// Secret is the cluster's secret. All members have the same.
	Secret peer.Secret
	// LoopbackOnly refuses addresses in Bind, Peer and Advertise that other machines can reach. It
	// is set when Secret is generated, so that no other machine has it.
	LoopbackOnly bool
	// Profile selects the timings between nodes: local, lan or wan.
	Profile string
	// Zone is the failure zone of the node, such as a rack or a data center; may be empty.
	Zone string
	// MaxBackfill is the maximum number of missed trades of a symbol that are fetched before its
	// stream continues.
	MaxBackfill int64
	// KeepTrades is the time after which this node deletes stored trades; 0: never. It is at least
	// 48 hours, since candles are rebuilt from stored trades.
	KeepTrades time.Duration
	// HistoryCopies is the number of nodes that should store each collected trade. It should be the same on all nodes.
	HistoryCopies int
	// BaseURL is the URL of a mirror of the exchange's archive of past prices; empty: the archive itself.
	BaseURL string
	// BackupDir is the directory for backups of the replicated state; empty: none. BackupEvery is the time
	// between two backups.
	BackupDir   string
	BackupEvery time.Duration
	// Alerts says whom to tell about issues, and who can control the cluster from Telegram.
	Alerts alerts.Config
	// SimSymbols are the symbols with generated prices, for the exchange sim.
	SimSymbols []string
	// SimSeed is the random seed of the generated prices. Nodes with the same seed see the same ones.
	SimSeed uint64
	// SimPrices is the kind of the generated prices. Empty: that of the cluster, and lively in a new one.
	SimPrices exchange.PriceKind
	// Wallet has the play money for the exchanges sim and paper, by asset.
	Wallet map[string]decimal.Decimal
	// Commission is the fee of each spot fill with play money, as a fraction.
	Commission decimal.Decimal
	// Slippage is the fraction by which market orders and triggered stops with play money fill worse than the latest trade.
	Slippage decimal.Decimal
	// NewAccount moves the cluster to the account of this node. It deletes the positions and profits of
	// the former account, and nothing trades until it is started again.
	NewAccount bool
	// Version is the version of the program.
	Version string
}

// DefaultConfig returns the configuration of a node without any flags. Its secret is new, so that
// no other node can join.
func DefaultConfig() Config {
	secret, _ := peer.NewSecret() // never fails
	name, err := os.Hostname()
	if err != nil || !nodeName.MatchString(name) {
		name = "hedgehog"
	}
	return Config{
		Name:          name,
		DataDir:       api.DefaultDataDir,
		Exchange:      registry.Sim,
		HTTP:          "127.0.0.1:8080",
		Bind:          "127.0.0.1:0",
		Secret:        secret,
		LoopbackOnly:  true,
		Profile:       "lan",
		MaxBackfill:   500_000,
		HistoryCopies: copies.DefaultCopies,
		BackupEvery:   time.Minute,
		Alerts:        alerts.DefaultConfig(),
		SimSymbols:    []string{"BTCUSDT", "ETHUSDT", "BNBUSDT", "XRPUSDT", "SOLUSDT", "DOGEUSDT", "LTCUSDT", "XRPETH"},
		SimSeed:       1,
		Wallet:        paper.DefaultWallet(),
		Commission:    exchange.DefaultFee,
		Version:       "dev",
	}
}

// maxBootstrapExpect is the largest BootstrapExpect.
const maxBootstrapExpect = 100

var nodeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// Validate returns an error that names every invalid field.
func (c Config) Validate() error {
	var errs []error
	if !nodeName.MatchString(c.Name) {
		errs = append(errs, fmt.Errorf("name %q: want 1 to 63 letters, digits, '.', '_' or '-', the first a letter or digit", c.Name))
	}
	if c.DataDir == "" {
		errs = append(errs, errors.New("data directory is empty"))
	}
	if _, err := c.exchange(); err != nil {
		errs = append(errs, err)
	}
	if _, _, err := net.SplitHostPort(c.HTTP); err != nil {
		errs = append(errs, fmt.Errorf("http address %q: want HOST:PORT such as 127.0.0.1:8080", c.HTTP))
	}
	if _, _, err := net.SplitHostPort(c.SignalHTTP); err != nil && c.SignalHTTP != "" {
		errs = append(errs, fmt.Errorf("signal-http address %q: want HOST:PORT such as :8443", c.SignalHTTP))
	}
	if (c.HTTPCert == "") != (c.HTTPKey == "") {
		errs = append(errs, errors.New("HTTP certificate and HTTP key: want both or none"))
	}
	if (c.APIKey == "") != (c.APISecret == "") {
		errs = append(errs, errors.New("API key and API secret: want both or none"))
	}
	errs = append(errs, c.validateCluster(), c.Alerts.Validate(), sim.CheckSlippage(c.Slippage))
	if c.Commission.IsNegative() || c.Commission.GreaterThanOrEqual(decimal.New(1, 0)) {
		errs = append(errs, fmt.Errorf("commission %s: want at least 0 and less than 100%%", c.Commission))
	}
	if c.MaxBackfill < 1 {
		errs = append(errs, fmt.Errorf("backfill limit %d: want at least 1 trade", c.MaxBackfill))
	}
	if c.HistoryCopies < 1 {
		errs = append(errs, fmt.Errorf("history copies %d: want at least 1", c.HistoryCopies))
	}
	if c.KeepTrades != 0 && c.KeepTrades < leastRetention {
		errs = append(errs, fmt.Errorf("keep trades %s: want 0 (forever) or at least %s", c.KeepTrades, leastRetention))
	}
	if err := history.CheckBaseURL(c.BaseURL); err != nil && c.BaseURL != "" {
		errs = append(errs, fmt.Errorf("base URL %w", err))
	}
	for _, s := range c.SimSymbols {
		if !exchange.ValidSymbolName(s) {
			errs = append(errs, fmt.Errorf("simulated symbol %q is not a valid symbol", s))
		}
	}
	if _, err := exchange.ParsePriceKind(string(c.SimPrices)); err != nil && c.SimPrices != "" {
		errs = append(errs, fmt.Errorf("simulated prices %w", err))
	}
	for asset, amount := range c.Wallet {
		if amount.IsNegative() {
			errs = append(errs, fmt.Errorf("wallet: %s %s: want 0 or more", amount, asset))
		}
	}
	return errors.Join(errs...)
}

// validateCluster checks the fields for the connection with other nodes.
func (c Config) validateCluster() error {
	var errs []error
	timings, ok := member.Profiles()[c.Profile]
	if !ok {
		errs = append(errs, fmt.Errorf("profile %q: want local, lan or wan", c.Profile))
	}
	for _, a := range []struct{ name, address string }{{"bind", c.Bind}, {"peer", c.Peer}, {"advertise", c.Advertise}} {
		name, address := a.name, a.address
		if address == "" && name != "bind" {
			continue
		}
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s address %q: want HOST:PORT", name, address))
		} else if c.LoopbackOnly && !isLoopback(host) {
			errs = append(errs, fmt.Errorf("%s address %q: without a cluster secret a node accepts only local connections: prepare it for others with 'hedgehog cluster init' or 'hedgehog join'", name, address))
		}
	}
	for _, address := range c.Join {
		if _, _, err := net.SplitHostPort(address); err != nil {
			errs = append(errs, fmt.Errorf("join address %q: want HOST:PORT", address))
		}
	}
	switch n := c.BootstrapExpect; {
	case n < 0 || n > maxBootstrapExpect:
		errs = append(errs, fmt.Errorf("bootstrap-expect %d: want at most %d nodes, usually 3", n, maxBootstrapExpect))
	case n > 1 && len(c.Join) == 0:
		errs = append(errs, fmt.Errorf("bootstrap-expect %d needs the gossip addresses of the nodes in --join; they may include this node's", n))
	}
	if ok && c.RecvWindow != 0 {
		lease := timings.Lease
		lease.RecvWindow = c.RecvWindow
		if err := lease.Validate(); err != nil {
			errs = append(errs, fmt.Errorf("receive window %s: %w", c.RecvWindow, err))
		}
	}
	return errors.Join(errs...)
}

func isLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// recvWindow returns RecvWindow or the profile's value.
func (c Config) recvWindow() time.Duration {
	if c.RecvWindow != 0 {
		return c.RecvWindow
	}
	return member.Profiles()[c.Profile].Lease.RecvWindow
}

// commitTime is the part of an order's deadline that is meant for its commit.
const commitTime = 500 * time.Millisecond

// sendTimeout returns how long after the decision the exchange may accept an order. It leaves the order as much time for
// its way as a cancellation has; otherwise a stop could be cancelled for a sale that is always late. A deadline only shortens
// the receive window, which the lease must outlast.
func (c Config) sendTimeout() time.Duration {
	return max(trader.DefaultSendTimeout, commitTime+c.recvWindow())
}

// slowStep returns how long a commit may take. A longer one shows a load at which heartbeats and leases are about to be late too.
func (c Config) slowStep() time.Duration { return member.Profiles()[c.Profile].Consensus.Heartbeat / 3 }

// recoverAfter returns trader.RecoverAfter for the deadline of this profile's orders.
func (c Config) recoverAfter() time.Duration {
	return trader.RecoverAfter + c.sendTimeout() - trader.DefaultSendTimeout
}

// peerAddress returns Peer or its default.
func (c Config) peerAddress() string {
	if c.Peer != "" {
		return c.Peer
	}
	host, port, err := net.SplitHostPort(c.Bind)
	if err != nil {
		return c.Bind
	}
	number, err := strconv.Atoi(port)
	if err != nil || number == 0 {
		return c.Bind
	}
	return net.JoinHostPort(host, strconv.Itoa(number+1))
}

// exchange returns the node's exchange with the complete configuration of its client.
func (c Config) exchange() (registry.Entry, error) {
	x, err := registry.Find(c.Exchange)
	if err != nil {
		return x, err
	}
	x.Config.UserAgent = fmt.Sprintf("hedgehog/%s (%s)", c.Version, c.Name)
	x.Config.RecvWindow, x.Config.IPv4 = c.recvWindow(), c.ExchangeIPv4
	if err = c.replaceURLs(&x); err == nil {
		err = x.CheckAddress()
	}
	if x.Paper {
		return x, err // without the API key, so that nothing can be bought
	}
	x.Config.APIKey, x.Config.Secret = c.APIKey, c.APISecret
	x.Config.Passphrase = c.APIPassphrase
	switch {
	case x.Simulated && c.APIKey == "":
		x.Protocol.Authorize(&x.Config)
	case x.NeedsPassphrase && c.APIKey != "" && c.APIPassphrase == "":
		err = errors.Join(err, errors.New("the API key needs the passphrase that you chose for it: enter the key in 'hedgehog setup', or without setup, set HEDGEHOG_API_PASSPHRASE or HEDGEHOG_API_PASSPHRASE_FILE"))
	}
	if invalid := x.ValidateSecret(c.APISecret); invalid != nil {
		err = errors.Join(err, fmt.Errorf("API secret: %w", invalid))
	}
	return x, err
}

// replaceURLs sets the URLs in x that c replaces.
func (c Config) replaceURLs(e *registry.Entry) error {
	x := &e.Config
	if e.Generated && (c.RESTURL != "" || c.StreamURL != "" || c.APIURL != "") {
		return errors.New("exchange sim has no URLs to replace: leave out --rest-url, --stream-url and --ws-api-url and their environment variables, or choose another --exchange")
	}
	var errs []error
	for _, u := range []struct {
		name, value string
		target      *string
	}{
		{"REST URL", c.RESTURL, &x.RESTURL},
		{"stream URL", c.StreamURL, &x.StreamURL},
		{"WebSocket API URL", c.APIURL, &x.APIURL},
	} {
		if u.value == "" {
			continue
		}
		example := *u.target
		*u.target = strings.TrimSuffix(u.value, "/")
		if !isURLLike(*u.target, example) {
			errs = append(errs, fmt.Errorf("%s %q: want one like %s, without user and password; without TLS (http, ws) only on this machine", u.name, exchange.RedactURL(u.value), example))
		}
	}
	return errors.Join(errs...)
}

// isURLLike reports whether text is a URL with the scheme and the path of example. On loopback
// addresses it can be without TLS.
func isURLLike(text, example string) bool {
	u, err := url.Parse(text)
	want, _ := url.Parse(example)
	plain := strings.TrimSuffix(want.Scheme, "s")
	return err == nil && u.Hostname() != "" && text == u.Scheme+"://"+u.Host+want.Path &&
		(u.Scheme == plain+"s" || u.Scheme == plain && isLoopback(u.Hostname()))
}

// member returns the configuration of the node's membership. api is the address of its API.
func (c Config) member(api net.Addr) member.Config {
	return member.Config{
		Name: c.Name, Version: c.Version, Zone: c.Zone, DataDir: c.DataDir,
		Bind: c.Bind, Peer: c.peerAddress(), Advertise: c.Advertise, Join: c.Join, BootstrapExpect: c.BootstrapExpect,
		Secret: c.Secret, Timings: member.Profiles()[c.Profile], API: api,
		LoopbackOnly: c.LoopbackOnly, Settings: c.sharedSettings(),
	}
}

// SharedSettings are the flags of the settings that all nodes of a cluster have in common.
var SharedSettings = []string{"exchange", "rest-url", "stream-url", "ws-api-url", "profile", "sim-symbols", "sim-seed", "wallet", "slippage", "commission"}

// sharedSettings returns the values of SharedSettings, without empty ones.
func (c Config) sharedSettings() map[string]string {
	var wallet []string
	for _, asset := range slices.Sorted(maps.Keys(c.Wallet)) {
		wallet = append(wallet, asset+"="+c.Wallet[asset].String())
	}
	settings := map[string]string{
		"exchange": c.Exchange, "rest-url": c.RESTURL, "stream-url": c.StreamURL, "ws-api-url": c.APIURL, "profile": c.Profile,
		"sim-symbols": strings.Join(c.SimSymbols, ","), "sim-seed": strconv.FormatUint(c.SimSeed, 10), "wallet": strings.Join(wallet, ","),
	}
	if !c.Slippage.IsZero() {
		settings["slippage"] = c.Slippage.Shift(2).String() + "%"
	}
	if !c.Commission.Equal(exchange.DefaultFee) {
		settings["commission"] = c.Commission.Shift(2).String() + "%"
	}
	maps.DeleteFunc(settings, func(_, value string) bool { return value == "" })
	return settings
}

// databasePath returns the path of the node's database.
func (c Config) databasePath() string { return filepath.Join(c.DataDir, "hedgehog.db") }
