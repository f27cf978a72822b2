package binance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// bracketsAge is how long a symbol's brackets are used again.
const bracketsAge = exchange.Hour

// maxMaintenance is the largest part of a position's margin that the exchange may require to keep it open. The margin stop
// closes it at one half, and must come well before the liquidation.
var maxMaintenance = decimal.New(25, -2)

// prepareEntry returns an error unless the account allows an entry, the symbol is flat and without orders, and the position
// would be far enough from its liquidation. It then sets the symbol's leverage and isolated margin, if they differ.
func (c *Futures) prepareEntry(ctx context.Context, o exchange.OrderRequest) error {
	ctx, cancel, err := c.link.WithDeadline(exchange.WithRegular(ctx), o.Deadline) // the rest of the rate limit is for exits
	if err != nil {
		return err
	}
	defer cancel()
	_, obstacle, err := c.accountConfig(ctx)
	if err != nil {
		return err
	}
	if obstacle != "" {
		return fmt.Errorf("%w: %s", exchange.ErrOrderRejected, obstacle)
	}
	if err := c.checkBracket(ctx, o); err != nil {
		return err
	}
	r := endpoint{"/fapi/v1/symbolConfig", 5}.signed(url.Values{"symbol": {o.Symbol}})
	config, err := fetch(ctx, c.core, r, func(body []byte) (symbolConfig, error) { return decodeSymbolConfig(body, o.Symbol) })
	if err != nil {
		return err
	}
	if err := c.checkFlat(ctx, o.Symbol); err != nil { // last, since it can change at any moment
		return err
	}
	if !strings.EqualFold(config.MarginType, "ISOLATED") {
		if err := c.set(ctx, o, "marginType", "ISOLATED"); err != nil && !hasCode(err, wire.CodeSameMarginType) {
			return err
		}
	}
	if config.Leverage != o.Leverage {
		return c.set(ctx, o, "leverage", strconv.Itoa(o.Leverage))
	}
	return nil
}

// checkFlat returns exchange.ErrNotFlat if the account has an order or a position in a symbol.
func (c *Futures) checkFlat(ctx context.Context, symbol string) error {
	orders, err := c.OpenOrders(ctx, symbol) // first, so that one that fills meanwhile shows as a position
	if err != nil {
		return err
	}
	positions, err := c.positions(ctx, url.Values{"symbol": {symbol}})
	switch {
	case err != nil:
		return err
	case len(positions) > 0:
		return fmt.Errorf("%w: the account has a position in it, which must be closed first", exchange.ErrNotFlat)
	case len(orders) > 0:
		return fmt.Errorf("%w: the account has the open order %.40q in it, which must be cancelled first", exchange.ErrNotFlat, orders[0].ClientID)
	default:
		return nil
	}
}

// set changes a setting of an entry's symbol, under the same lease and deadline. Its endpoint has the parameter's name.
func (c *Futures) set(ctx context.Context, o exchange.OrderRequest, name, value string) error {
	_, err := c.send(ctx, request{
		method: http.MethodPost, path: "/fapi/v1/" + name, params: url.Values{"symbol": {o.Symbol}, name: {value}},
		cost: cost{weight: 1, highPriority: true}, signed: true, guarded: o.Symbol, deadline: o.Deadline,
	})
	if err != nil {
		return fmt.Errorf("set %s to %s: %w", name, value, err)
	}
	return nil
}

// symbolConfig is the account's settings for a symbol.
type symbolConfig struct {
	Symbol     string `json:"symbol"`
	MarginType string `json:"marginType"`
	Leverage   int    `json:"leverage"`
}

func decodeSymbolConfig(body []byte, symbol string) (symbolConfig, error) {
	configs, err := decodeJSON[[]symbolConfig](body)
	if i := slices.IndexFunc(configs, func(c symbolConfig) bool { return futuresMarket.symbol(c.Symbol) == symbol }); err == nil && i >= 0 {
		return configs[i], nil
	}
	return symbolConfig{}, err // without an entry, both settings are sent
}

// bracket is the exchange's rules for positions up to a value.
type bracket struct {
	Cap         amount `json:"notionalCap"`
	MaxLeverage int    `json:"initialLeverage"`
	Maintenance amount `json:"maintMarginRatio"`
}

// checkBracket returns an error if an entry's leverage is too high for its value.
func (c *Futures) checkBracket(ctx context.Context, o exchange.OrderRequest) error {
	brackets, err := c.brackets(ctx, o.Symbol)
	if err != nil {
		return err
	}
	ticker, err := fetch(ctx, c.core, endpoint{c.market.prices.path, 1}.get(url.Values{"symbol": {o.Symbol}}), decodeJSON[struct {
		Price amount `json:"price"`
	}])
	if err != nil {
		return err
	}
	value := o.Quantity.Mul(decimal.Max(ticker.Price.Decimal, o.Price))
	i := slices.IndexFunc(brackets, func(b bracket) bool { return !value.GreaterThan(b.Cap.Decimal) })
	if i < 0 {
		return fmt.Errorf("%w: the exchange allows no position of this size: lower the budget", exchange.ErrOrderRejected)
	}
	safe, _ := maxMaintenance.QuoRem(brackets[i].Maintenance.Decimal, 0)
	if most := decimal.Min(safe, decimal.NewFromInt(int64(brackets[i].MaxLeverage))); most.LessThan(decimal.NewFromInt(int64(o.Leverage))) {
		return fmt.Errorf("%w: at this size, the exchange's margin rules leave room for a stop only up to a leverage of %s: lower the leverage or the budget",
			exchange.ErrOrderRejected, most)
	}
	return nil
}

// brackets returns those of a symbol, the smallest first.
func (c *Futures) brackets(ctx context.Context, symbol string) (brackets []bracket, err error) {
	var fetched exchange.Micros
	c.known.with(symbol, func(known *symbolMemory) { brackets, fetched = known.brackets, known.fetched })
	if c.now()-fetched < bracketsAge {
		return brackets, nil
	}
	r := endpoint{"/fapi/v1/leverageBracket", 1}.signed(url.Values{"symbol": {symbol}})
	if brackets, err = fetch(ctx, c.core, r, func(body []byte) ([]bracket, error) { return decodeBrackets(body, symbol) }); err == nil {
		c.known.with(symbol, func(known *symbolMemory) { known.brackets, known.fetched = brackets, c.now() })
	}
	return brackets, err
}

func decodeBrackets(body []byte, symbol string) ([]bracket, error) {
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) { // the documentation has both forms
		body = slices.Concat([]byte("["), body, []byte("]"))
	}
	lists, err := decodeJSON[[]struct {
		Symbol   string    `json:"symbol"`
		Brackets []bracket `json:"brackets"`
	}](body)
	if err != nil {
		return nil, err
	}
	for _, list := range lists {
		invalid := func(b bracket) bool {
			return b.Maintenance.LessThan(decimal.New(1, -6)) || b.MaxLeverage < 1 || !b.Cap.IsPositive()
		}
		if futuresMarket.symbol(list.Symbol) == symbol && len(list.Brackets) > 0 && !slices.ContainsFunc(list.Brackets, invalid) {
			slices.SortFunc(list.Brackets, func(a, b bracket) int { return a.Cap.Cmp(b.Cap.Decimal) })
			return list.Brackets, nil
		}
	}
	return nil, errors.New("want the symbol's brackets, each with notionalCap, initialLeverage and maintMarginRatio above 0")
}
