package okx

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// How long the spot market's exchange info and prices wait for the swaps.
const swapsTimeout, swapPricesTimeout = 5 * time.Second, 2 * time.Second

// perpetualTypes are the instTypes of perpetuals. If two perpetuals would have the same name, the earlier type gets it.
var perpetualTypes = []string{wire.Swap, wire.Futures}

// expiryNotice is how long before its expiry an X-Perp counts as being delisted.
const expiryNotice = 30 * exchange.Day

// maxFundingRates is a year of hourly rates.
const maxFundingRates = 365 * 24

// NewWithSwaps returns a market data client that also lists linear swaps and X-Perps, as perpetuals such as BTC-USDT.P. Their
// quantities are in the base asset, not in contracts. It ignores the API key, so it cannot place orders.
func NewWithSwaps(cfg exchange.Config, log *slog.Logger) (*Client, error) {
	cfg.APIKey, cfg.Secret, cfg.Passphrase = "", "", ""
	c, err := New(cfg, log)
	if err == nil {
		c.withSwaps = true
	}
	return c, err
}

// addSwaps adds the perpetuals to info. If their list cannot be read, the previous one stays.
func (c *Client) addSwaps(ctx context.Context, info *exchange.ExchangeInfo) {
	limited, cancel := context.WithTimeout(ctx, swapsTimeout)
	defer cancel()
	skipped, err := c.readSwaps(limited)
	if err != nil && ctx.Err() == nil {
		c.log.Warn("list of perpetuals not read", "error", err)
	}
	if c.knownSwaps() == nil {
		info.PerpetualsErr = err
	}
	info.Skipped = append(info.Skipped, skipped...)
	c.addKnownSwaps(info)
}

func (c *Client) addKnownSwaps(info *exchange.ExchangeInfo) {
	swaps := c.knownSwaps()
	for _, name := range slices.Sorted(maps.Keys(swaps)) {
		info.Symbols = append(info.Symbols, swaps[name].Symbol)
	}
	c.tiers.AddTo(info)
}

// familiesPerRequest is the most swaps whose tiers one request returns.
const familiesPerRequest = 5

// readTiers is a link.TierReader. It fails only if it has read no tiers, since one swap that is gone fails its request.
func (c *Client) readTiers(ctx context.Context) (_ map[string][]exchange.MarginTier, failed error) {
	if _, err := c.readSwaps(ctx); err != nil {
		return nil, err
	}
	swaps, tiers := c.knownSwaps(), make(map[string][]exchange.MarginTier)
	for _, batch := range tierBatches(swaps) {
		rows, err := c.listTiers(ctx, batch...)
		if exchange.Transient(err) || ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
		failed = cmp.Or(err, failed)
		for _, in := range batch {
			if parsed := parseTiers(rows, in); len(parsed) > 0 {
				tiers[in.Name] = parsed
			}
		}
	}
	if len(tiers) == 0 {
		return nil, failed
	}
	return tiers, nil
}

// listTiers returns the tiers of perpetuals of one type.
func (c *Client) listTiers(ctx context.Context, batch ...instrument) ([]wire.Tier, error) {
	var families []string
	for _, in := range batch {
		families = append(families, in.family)
	}
	params := url.Values{"instType": {batch[0].instType}, "tdMode": {wire.Isolated}, "instFamily": {strings.Join(families, ",")}}
	return fetch(ctx, c, getTiers, params, asIs[wire.Tier])
}

// tierBatches groups the perpetuals whose tiers one request can return.
func tierBatches(swaps map[string]instrument) (batches [][]instrument) {
	for _, instType := range perpetualTypes {
		batches = slices.AppendSeq(batches, slices.Chunk(ofType(swaps, instType), familiesPerRequest))
	}
	return batches
}

// ofType returns the perpetuals with an instType, sorted by name.
func ofType(swaps map[string]instrument, instType string) (found []instrument) {
	for _, name := range slices.Sorted(maps.Keys(swaps)) {
		if swaps[name].instType == instType {
			found = append(found, swaps[name])
		}
	}
	return found
}

// parseTiers returns those of a swap, or nil if one is invalid.
func parseTiers(rows []wire.Tier, in instrument) (tiers []exchange.MarginTier) {
	var p parser
	for _, w := range rows {
		if w.Family == in.family {
			t := exchange.MarginTier{MaxQuantity: p.positive("maxSz", w.MaxSize).Mul(in.contract), Rate: p.positive("mmr", w.Rate)}
			if p.err != nil || !t.Rate.LessThan(decimal.New(1, 0)) {
				return nil
			}
			tiers = append(tiers, t)
		}
	}
	slices.SortFunc(tiers, func(a, b exchange.MarginTier) int { return a.MaxQuantity.Cmp(b.MaxQuantity) })
	return tiers
}

// readSwaps replaces c.swaps.
func (c *Client) readSwaps(ctx context.Context) (skipped []exchange.SkippedSymbol, _ error) {
	lists, errs := exchange.Parallel(perpetualTypes, func(instType string) ([]wire.Instrument, error) {
		return c.listPerpetuals(ctx, instType)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, fmt.Errorf("list perpetuals: %w", err)
	}
	swaps := make(map[string]instrument)
	for _, w := range slices.Concat(lists...) {
		name := perpetualName(w)
		if _, taken := swaps[name]; taken || name == "" {
			continue
		}
		in, err := parseSwap(name, w)
		if err != nil {
			skipped = append(skipped, exchange.SkippedSymbol{Name: fmt.Sprintf("%.60s", name), Reason: err})
			continue
		}
		if in.instType == wire.Futures && in.Delisting > c.now()+expiryNotice {
			in.Delisting = 0
		}
		swaps[name] = in
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.swaps = swaps
	for name, in := range swaps {
		c.everListed[name], c.everListed[in.id] = in, in
	}
	return skipped, nil
}

// listPerpetuals returns the instruments of a type, with the earliest expiry first.
func (c *Client) listPerpetuals(ctx context.Context, instType string) ([]wire.Instrument, error) {
	listed, err := fetch(ctx, c, getInstruments, url.Values{"instType": {instType}}, asIs[wire.Instrument])
	if err != nil {
		return nil, err
	}
	if len(listed) == 0 && len(ofType(c.knownSwaps(), instType)) > 0 { // it would delist all of them
		return nil, getInstruments.badResponse(errNoItem)
	}
	slices.SortStableFunc(listed, func(a, b wire.Instrument) int { return cmp.Compare(a.Delisting, b.Delisting) }) // all have 13 digits
	return listed, nil
}

// perpetualName returns the symbol of a linear swap or of a coin's X-Perp. It returns "" for other instruments, and for swaps like
// BTC-USD_UM-SWAP whose id is not their assets.
func perpetualName(w wire.Instrument) string {
	name := w.ContractCcy + "-" + marginAsset(w) + exchange.PerpetualSuffix
	isSwap := w.InstID == wire.InstID(name)
	isXPerp := w.RuleType == wire.XPerp && w.Category == wire.Crypto
	if w.ContractType == wire.Linear && (isSwap || isXPerp) {
		return name
	}
	return ""
}

func marginAsset(w wire.Instrument) string {
	if w.RuleType == wire.XPerp {
		return wire.XPerpAsset
	}
	return w.SettleCcy
}

// instID returns OKX's name for a symbol. Only one that can be an X-Perp needs the list of perpetuals.
func (c *Client) instID(ctx context.Context, symbol string) (string, error) {
	if !strings.HasSuffix(symbol, "-"+wire.XPerpAsset+exchange.PerpetualSuffix) {
		return wire.InstID(symbol), nil
	}
	in, err := c.swap(ctx, symbol)
	return in.id, err
}

// knownID is instID without a request.
func (c *Client) knownID(symbol string) string {
	return cmp.Or(c.knownSwaps()[symbol].id, wire.InstID(symbol))
}

// symbolOf is the inverse of knownID.
func (c *Client) symbolOf(instID string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cmp.Or(c.everListed[instID].Name, wire.Symbol(instID))
}

func (c *Client) knownSwaps() map[string]instrument {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.swaps
}

// needSwaps reads the perpetuals of a client that has them, unless they are known.
func (c *Client) needSwaps(ctx context.Context) error {
	if !c.withSwaps || c.knownSwaps() != nil {
		return nil
	}
	_, err := c.readSwaps(ctx)
	return err
}

// swap is instrument for a perpetual.
func (c *Client) swap(ctx context.Context, symbol string) (instrument, error) {
	if err := c.needSwaps(ctx); err != nil {
		return instrument{}, err
	}
	in, ok := c.knownSwaps()[symbol]
	if !ok {
		return in, fmt.Errorf("%w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	return in, nil
}

// parseSwap converts a swap's sizes from contracts to the base asset, and parses it as a spot instrument.
func parseSwap(name string, w wire.Instrument) (instrument, error) {
	var p parser
	contract := p.positive("ctVal", w.ContractValue).Mul(p.positive("ctMult", cmp.Or(w.ContractFactor, "1")))
	inBase := func(field, contracts string) string { return p.amount(field, contracts).Mul(contract).String() }
	in, err := parseInstrument(wire.Instrument{
		InstID: name, BaseCcy: w.ContractCcy, QuoteCcy: marginAsset(w), State: w.State, TickSize: w.TickSize, Generated: w.Generated,
		LotSize: inBase("lotSz", w.LotSize), MinSize: inBase("minSz", w.MinSize), MaxLimitSize: inBase("maxLmtSz", w.MaxLimitSize),
		Delisting: w.Delisting, FeeGroup: w.FeeGroup,
	})
	in.contract, in.Filters.MarketMaxQuantity = contract, least(w.MaxMarketSize, w.MaxStopSize).Mul(contract)
	in.id = w.InstID
	in.family = cmp.Or(w.Family, strings.TrimSuffix(name, exchange.PerpetualSuffix))
	in.instType = wire.Swap
	if w.RuleType == wire.XPerp {
		in.instType = wire.Futures
	}
	return in, cmp.Or(p.err, err)
}

// parseAnyTrade is parseTrade for spot symbols and known swaps.
func (c *Client) parseAnyTrade(w wire.Trade) (exchange.TradeEvent, error) {
	if name := c.symbolOf(w.InstID); name != w.InstID {
		in, ok := c.knownSwaps()[name]
		if !ok {
			return exchange.TradeEvent{}, fmt.Errorf("instId %.50q: want a listed swap", w.InstID)
		}
		w.InstID = name
		w.Size = in.inBase(w.Size)
	}
	return parseTrade(w)
}

// FundingRates implements exchange.FundingSource. The exchange keeps three months of rates.
func (c *Client) FundingRates(ctx context.Context, symbol string, from exchange.Micros) (rates []exchange.FundingRate, _ error) {
	id, err := c.instID(ctx, symbol)
	if err != nil {
		return nil, fmt.Errorf("funding rates of %s: %w", symbol, err)
	}
	params := url.Values{"instId": {id}, "limit": {strconv.Itoa(pageSize)}}
	for before := exchange.Micros(0); ; params.Set("after", formatID(before.Millis())) {
		page, err := fetch(ctx, c, getFundingRates, params, func(w wire.FundingRate) (exchange.FundingRate, error) {
			var p parser
			text := cmp.Or(w.Realized, w.Rate)
			r := exchange.FundingRate{Time: exchange.CandleStart(p.time("fundingTime", w.Time), 1), Rate: p.signed("realizedRate", text)}
			p.check(w.InstID == params.Get("instId"), "instId", w.InstID, "the requested one")
			p.check(before == 0 || r.Time < before, "fundingTime", w.Time, "the newest rate first")
			p.check(text != "" && !r.Rate.Abs().GreaterThan(decimal.New(1, -1)), "realizedRate", text, "a fraction from -0.1 to 0.1")
			before = r.Time
			return r, p.err
		})
		if err != nil {
			return nil, fmt.Errorf("funding rates of %s: %w", symbol, err)
		}
		if rates = append(rates, page...); len(page) < pageSize || before <= from || len(rates) >= maxFundingRates {
			slices.Reverse(rates)
			return slices.DeleteFunc(rates, func(r exchange.FundingRate) bool { return r.Time < from }), nil
		}
	}
}
