package binance

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

var _ exchange.Client = (*Futures)(nil)

// Futures implements exchange.Client for USDⓈ-M perpetuals, in one-way mode and with isolated margin. It is created by
// NewFutures and safe for concurrent use.
//
// The exchange keeps stops apart from other orders, as algo orders with ids of their own. A triggered one places an
// ordinary order, its child. Callers see both as one order.
type Futures struct {
	*core
	wallet  *core // reports the rights of the key; nil: nothing does
	known   memory
	tiers   link.Tiers
	entries *link.Entries

	funding, clearance incomeLog
}

// NewFutures returns a client. It connects when its methods are called.
func NewFutures(cfg exchange.Config, log *slog.Logger) (*Futures, error) {
	shared, err := newCore(cfg, &futuresMarket, log)
	if err != nil {
		return nil, err
	}
	c := &Futures{core: shared, wallet: shared, funding: newIncomeLog(fundingFee), clearance: newIncomeLog(clearanceFee)}
	c.entries = link.NewEntries(c.link, c.entryProtocol())
	switch cfg.RESTURL {
	case FuturesDemo().RESTURL:
		c.wallet = nil
	case FuturesProduction().RESTURL:
		cfg.RESTURL = Production().RESTURL
		c.wallet, err = newCore(cfg, &spotMarket, log)
	}
	return c, err
}

// Traits implements exchange.Client.
func (c *Futures) Traits() exchange.Traits {
	return exchange.Traits{
		MarketTraits: exchange.MarketTraits{TradeIDs: exchange.AggregateTrades, Archive: c.archive(), SlowHistory: true, CostlyHistory: true},
		AccountTraits: exchange.AccountTraits{
			StopsApart: true, SlowOrders: true, LowRequestLimit: true, LateChanges: LateChanges,
			OrdersKept:     ordersKept,
			OnlyPerpetuals: true, SharedPosition: true, EarlyStops: true, MarginInBalance: true,
		},
	}
}

// Close implements exchange.Client.
func (c *Futures) Close() {
	c.core.Close()
	if c.wallet != nil {
		c.wallet.Close()
	}
}

// KeyRights implements exchange.Client. The demo mode does not report the rights.
func (c *Futures) KeyRights(ctx context.Context) (exchange.KeyRights, error) {
	if c.wallet == nil {
		return exchange.KeyRights{}, fmt.Errorf("rights of the API key: %w", exchange.ErrNotSupported)
	}
	return c.wallet.keyRights(ctx, true)
}

// Probe sends a signed request once and without any check but that of Config.Guard, and returns the body of the response.
// Package verify asks with it what the exchange does not document. params can have a timestamp and a recvWindow, and either
// name of the symbol.
func (c *Futures) Probe(ctx context.Context, method, path string, params url.Values) ([]byte, error) {
	r := request{method: method, path: path, params: url.Values{}, cost: cost{weight: 5}, signed: true}
	maps.Copy(r.params, params)
	if params.Has("symbol") {
		r.params.Set("symbol", c.market.symbol(c.market.name(params.Get("symbol"))))
	}
	if method != http.MethodGet {
		r.guarded = cmp.Or(r.params.Get("symbol"), path)
	}
	resp, err := c.attempt(ctx, r)
	return resp.Body, err
}
