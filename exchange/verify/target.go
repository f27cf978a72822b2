package verify

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/registry"
)

// NewTarget returns a Target for an exchange whose configuration has URLs.
// Symbol and Orders are left to the caller, who must also call closeIdle when the checks have ended.
func NewTarget(x registry.Entry, log *slog.Logger) (target Target, closeIdle func(), err error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true}
	if transport.DialContext = x.Config.Dial; x.Config.IPv4 {
		transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp4", address)
		}
	}
	traffic := &Traffic{Transport: transport}
	x.Config.Transport, x.Config.OwnsOrder, x.Config.OrderTimeout = traffic, ownsOrder, x.Config.RequestTimeout
	x.Config.RecvWindow = 5 * time.Second // the exchange's default, long enough for slow networks
	client, err := x.NewClient(x.Config, log)
	if err != nil {
		return Target{}, nil, err
	}
	x.Config.RecvWindow = 200 * time.Millisecond
	x.Config.Guard = sendLate
	late, err := x.NewClient(x.Config, log)
	if err != nil {
		return Target{}, nil, err
	}
	target = Target{Exchange: client, Late: late, Traffic: traffic, StreamURL: x.Config.StreamURL, LateChanges: client.Traits().LateChanges}
	target.Dial = transport.DialContext
	target.Futures, _ = client.(FuturesProbe)
	target.OKXFutures, _ = client.(*okx.Futures)
	if c, ok := client.(interface{ Probe() okx.Probe }); ok {
		target.OKX = new(c.Probe())
	}
	return target, transport.CloseIdleConnections, nil
}

// sendLate is an exchange.Guard that returns when the exchange no longer accepts the request.
func sendLate(ctx context.Context, _ string, _ time.Time, window time.Duration) error {
	select {
	case <-time.After(window + 200*time.Millisecond):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// OKXSymbol returns the symbol of BTC in the usual quote asset, or else in the best one that the account has at OKX. If that cannot be
// found out, it is the usual one, and the checks report the reason.
func OKXSymbol(ctx context.Context, x exchange.Exchange, usual string) string {
	info, _ := x.ExchangeInfo(ctx)
	account, _ := x.Account(ctx) // there may be no API key
	symbols := slices.DeleteFunc(info.Symbols, func(s exchange.Symbol) bool { return s.BaseAsset != "BTC" || s.Halted() != "" })
	quotes := exchange.OpenQuotes(symbols, account)
	if len(quotes) == 0 || slices.Contains(quotes, usual) {
		return "BTC-" + usual
	}
	return "BTC-" + quotes[0]
}
