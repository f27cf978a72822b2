package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy/portfolio"
)

// SignalAnswer is a signal that the cluster has stored.
type SignalAnswer struct {
	portfolio.Record
	Duplicate bool `json:"duplicate"` // whether it had been stored before
	Forecast
}

// SignalsQuery selects signals: GET /baskets/NAME/signals.
type SignalsQuery struct {
	// Maximum number of signals.
	Limit int `query:"limit" default:"100" minimum:"1" maximum:"1000"`
}

// SignalSecret can send signals to one basket, and nothing else: POST /baskets/NAME/secret.
type SignalSecret struct {
	// Only this answer has it: the cluster stores its hash.
	Secret string `json:"secret"`
	// The port at which this node takes signals with it. Missing if the node has none.
	Port int `json:"port,omitempty"`
	// Whether that needs https.
	TLS bool `json:"tls,omitempty"`
}

// Signal sends a basket a signal. After an error, send the same again, to any node.
func (c *Client) Signal(ctx context.Context, basket string, s Signal) (SignalAnswer, error) {
	return post[SignalAnswer](ctx, c, "/baskets/"+url.PathEscape(basket)+"/signals", s)
}

// Signals returns at most limit of the latest signals of a basket, newest first.
func (c *Client) Signals(ctx context.Context, basket string, limit int) ([]portfolio.Record, error) {
	return get[[]portfolio.Record](ctx, c, "/baskets/"+url.PathEscape(basket)+"/signals", url.Values{"limit": {strconv.Itoa(limit)}})
}

// NewSecret replaces the secret of a basket.
func (c *Client) NewSecret(ctx context.Context, basket string) (SignalSecret, error) {
	return post[SignalSecret](ctx, c, "/baskets/"+url.PathEscape(basket)+"/secret", nil)
}

// Resolve returns a result of ReadSignal with symbols and weights, and with an id. long is the weight for that position.
func (s Signal) Resolve(names Names, long decimal.Decimal) (portfolio.Signal, error) {
	if len(names.Perpetuals) == 0 && (s.action.closes == Short || s.action.position == Short && s.implied) {
		return portfolio.Signal{}, errors.New(`enter_short and exit_short need a portfolio of perpetuals: send the "position" long or flat`)
	}
	return s.resolve(names, long, len(names.Perpetuals) > 0)
}

// ResolveDeal is Resolve for a basket that waits for signals. On spot, a short entry is an exit.
func (s Signal) ResolveDeal(names Names) (portfolio.Signal, error) {
	return s.resolve(names, decimal.New(1, 0), true)
}

// resolve is Resolve. directed says that an exit can name the only direction that it closes.
func (s Signal) resolve(names Names, long decimal.Decimal, directed bool) (r portfolio.Signal, err error) {
	r = portfolio.Signal{ID: s.RequestID, Whole: s.Weights != nil, Part: s.Part, Stop: s.Stop, Target: s.Target, MinProfit: s.MinProfit}
	if !s.Time.IsZero() {
		r.Time = exchange.MicrosOf(s.Time)
	}
	unread := s.unread
	if len(names.Perpetuals) == 0 {
		unread = slices.DeleteFunc(slices.Clone(unread), func(path string) bool { return !namesRisk.MatchString(path) })
	}
	r.Ignored = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.ignored, unread))))
	r.Ignored = r.Ignored[:min(len(r.Ignored), portfolio.MaxIgnored)]
	short := decimal.Zero
	if len(names.Perpetuals) > 0 {
		if s.shortErr != nil {
			return r, s.shortErr
		}
		short = long.Neg()
	}
	if directed {
		if r.Closes, err = s.closes(); err != nil {
			return r, err
		}
	}
	names.all = true
	switch {
	case s.keepsWeight():
		r.Symbol, err = names.member(s.Symbol)
		if err != nil {
			return r, err
		}
		s.action, s.hints = action{}, nil // they are checked against a weight
	case s.Weight != nil:
		s.Weights = map[string]decimal.Decimal{s.Symbol: *s.Weight}
	case s.Position == Short:
		s.Weights = map[string]decimal.Decimal{s.Symbol: short}
	case !r.Whole:
		s.Weights = map[string]decimal.Decimal{s.Symbol: long}
	}
	if r.Side, r.Adds, err = s.side(s.Weights); err != nil {
		return r, err
	}
	if r.Symbol == "" && s.Weights[s.Symbol].IsZero() { // short is flat in a spot portfolio
		r.Stop, r.Target = decimal.Zero, decimal.Zero
	}
	if err := names.checkSame(s.names); err != nil {
		return r, err
	}
	r.Weights, err = names.BySymbol(s.Weights)
	if err == nil {
		err = s.link(&r)
	}
	if r.ID == "" {
		key := fmt.Appendf(nil, "%d %t %v%s%s", int64(r.Time), r.Whole, r.Weights, r.Closes, r.Side)
		if r.Adds {
			key = append(key, " adds"...)
		}
		if r.IsLink() {
			key = fmt.Appendf(key, " %s to %s", r.From, r.To)
		}
		if r.Controls() {
			key = fmt.Appendf(key, " %s %s %s %s", r.Symbol, r.Part, r.Stop, r.Target)
		}
		if r.MinProfit != nil {
			key = fmt.Appendf(key, " from %s", r.MinProfit)
		}
		r.ID = fmt.Sprintf("%.8x", sha256.Sum256(key))
	}
	return r, err
}

// Names finds the symbols of a quote asset.
type Names struct {
	Quote string
	// Exists reports whether the exchange has a symbol of exactly that name.
	Exists func(symbol string) bool
	// Perpetuals are the portfolio's members, if it trades perpetuals. Their names need no suffix.
	Perpetuals []string

	all bool // whether a symbol that does not exist is a mistake, which is named as it was written
}

// Symbol returns the symbol for a name such as BTC, btcusdt, BTC/USDT, BTC-USDT or BINANCE:BTCUSDT. If none exists, it returns
// what that would be called.
func (n Names) Symbol(name string) (string, error) {
	plain, err := human.ParseSymbol(name[strings.LastIndex(name, ":")+1:])
	if err != nil {
		return "", fmt.Errorf("%.50q: want an asset such as BTC, or a symbol such as BTC%s", name, n.Quote)
	}
	plain, perpetual := strings.CutSuffix(plain, exchange.PerpetualSuffix)
	base, suffix := strings.TrimSuffix(plain, n.Quote), ""
	spellings := []string{plain + n.Quote, plain + "-" + n.Quote, base + n.Quote, base + "-" + n.Quote}
	isMember := func(symbol string) bool { return slices.Contains(n.Perpetuals, symbol+exchange.PerpetualSuffix) }
	if perpetual || n.all && len(n.Perpetuals) > 0 || slices.ContainsFunc(spellings, isMember) {
		suffix = exchange.PerpetualSuffix
	}
	for _, symbol := range spellings {
		if n.Exists(symbol + suffix) {
			return symbol + suffix, nil
		}
	}
	if other, err := human.FindSymbol(plain+suffix, n.Exists); err == nil && n.Exists(other) { // of another quote asset
		return other, nil
	}
	_, quote, _ := exchange.SplitSymbol(plain)
	isWholePerpetual := perpetual && (quote == "USDT" || quote == "USDC")
	if n.all || isWholePerpetual {
		return plain + suffix, nil
	}
	return base + n.Quote + suffix, nil
}

// checkSame returns an error if the names include existing symbols of different base assets.
func (n Names) checkSame(names []string) error {
	// If the first name is a member's own, the sender may have written it there to override the chart's name.
	find := n.member
	if symbol, _ := n.Symbol(cmp.Or(names...)); slices.Contains(n.Perpetuals, symbol) {
		find = n.Symbol
	}
	var first, asset string
	for _, name := range names {
		symbol, err := find(name)
		if err != nil || !n.Exists(symbol) {
			continue
		}
		if base, _, _ := exchange.SplitSymbol(symbol); first == "" {
			first, asset = name, base
		} else if base != asset {
			return fmt.Errorf("the symbol %.40q contradicts the symbol %.40q: send only one", first, name)
		}
	}
	return nil
}

// BySymbol returns weights by the symbols of their names, or nil for nil.
func (n Names) BySymbol(weights map[string]decimal.Decimal) (map[string]decimal.Decimal, error) {
	if weights == nil {
		return nil, nil
	}
	if len(weights) > portfolio.MaxSymbols {
		return nil, fmt.Errorf("%d weights: want at most %d", len(weights), portfolio.MaxSymbols)
	}
	all := make(map[string]decimal.Decimal)
	for _, name := range slices.Sorted(maps.Keys(weights)) {
		if strings.EqualFold(name, n.Quote) { // the rest is cash anyway
			if w := weights[name]; w.Round(4).IsNegative() { // a sender that computes the rest has rounding errors
				return nil, fmt.Errorf("weight %s of %s: want 0 to 1, since a portfolio cannot borrow cash", w, n.Quote)
			}
			continue
		}
		symbol, err := n.member(name)
		if err != nil {
			return nil, err
		}
		if _, twice := all[symbol]; twice {
			return nil, fmt.Errorf("%s has two weights: name it once", symbol)
		}
		all[symbol] = weights[name]
	}
	return all, portfolio.CheckWeights(all)
}

// HasWeights reports whether the change has a field that only a basket with weights has.
func (c *BasketChange) HasWeights() bool {
	return c.Weights != nil || c.Symbols != nil || c.Drift != nil || c.Every != nil || c.Add != nil || c.MaxDelay != nil
}

// Resolve returns these fields, with symbols in place of names.
func (c *BasketChange) Resolve(names Names) (r portfolio.Change, err error) {
	r = portfolio.Change{Symbols: slices.Clone(c.Symbols), Drift: c.Drift, Every: c.Every, Add: c.Add, MaxDelay: c.MaxDelay}
	if len(c.Symbols) > portfolio.MaxSymbols {
		return r, fmt.Errorf("%d symbols: want at most %d", len(c.Symbols), portfolio.MaxSymbols)
	}
	for i, name := range c.Symbols {
		r.Symbols[i], err = names.Symbol(PerpetualOfXPerp(name))
		if err != nil {
			return r, err
		}
	}
	if slices.ContainsFunc(r.Symbols, exchange.IsPerpetual) {
		names.Perpetuals = slices.Concat(names.Perpetuals, r.Symbols)
	}
	r.Weights, err = names.BySymbol(c.Weights)
	return r, err
}
