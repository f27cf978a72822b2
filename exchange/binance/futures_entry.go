package binance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// bracketsAge is how long a symbol's brackets are used again.
const bracketsAge = exchange.Hour

// preparedFor is how long the checks and settings of an entry that was too late count for its repetition.
const preparedFor = 3 * exchange.Second

// preparation is an entry that has passed its checks.
type preparation struct {
	clientID string
	at       exchange.Micros
}

// firstStop is a stop that precedes an entry.
type firstStop struct {
	clientID string
	entry    *exchange.Entry
	ended    bool // it stays set, since answers and events arrive in any order
}

// prepareEntry returns an error unless the account allows an entry, the symbol is flat and without orders, and the position
// would be far enough from its liquidation. It then sets the symbol's leverage and isolated margin, if they differ. o is the entry,
// or the stop that precedes it: that could close the user's position, and would prevent a change of the margin type.
//
// That takes two to four round trips, which the order's deadline does not limit. If the order has then missed that, the
// caller can repeat it with a new one. Then, and for a Prepared entry, prepareEntry only calls confirmEntry.
func (c *Futures) prepareEntry(ctx context.Context, o exchange.OrderRequest, entry *exchange.Entry) error {
	var last preparation
	c.known.with(o.Symbol, func(known *symbolMemory) { last, known.prepared = known.prepared, preparation{} })
	late := fmt.Errorf("%w: the checks before an entry took too long", exchange.ErrUnavailable)
	ctx = exchange.WithRegular(ctx) // the rest of the rate limit is for exits
	ctx, cancel := context.WithTimeoutCause(ctx, 2*c.link.ResponseTimeout(), late)
	defer cancel()
	if !o.Prepared && (last.clientID != o.ClientID || c.now()-last.at >= preparedFor) {
		config, err := c.checkEntry(ctx, o, entry)
		if err == nil {
			err = c.configure(ctx, o, entry.Leverage, config)
		}
		if err != nil {
			return err
		}
	}
	if o.ReduceOnly {
		c.known.with(o.Symbol, func(known *symbolMemory) { known.first = firstStop{clientID: o.ClientID, entry: entry} })
		return nil
	}
	return c.confirmEntry(ctx, o, entry)
}

// confirmEntry repeats checkMarket until its latest reads are no older than two receive windows, and queries the entry's stop with
// it. What has delayed the entry may also hold back the streams, so their silence proves nothing.
func (c *Futures) confirmEntry(ctx context.Context, o exchange.OrderRequest, entry *exchange.Entry) error {
	for {
		var asked exchange.Micros
		var first firstStop
		c.known.with(o.Symbol, func(known *symbolMemory) {
			asked, known.checked.clientID = known.flat, o.ClientID // the read may have been for its stop
			if known.opened > asked {
				asked, known.opened = 0, 0 // the user has traded since that read
			}
			if o.Prepared {
				first = known.first
			}
		})
		if first.ended {
			return fmt.Errorf("%w: its stop order has ended", exchange.ErrPriceMoved)
		}
		if c.now().Time().Sub(asked.Time()) <= 2*c.cfg.RecvWindow {
			return nil
		}
		var reading errgroup.Group
		reading.Go(func() error { return c.checkMarket(ctx, o, cmp.Or(first.entry, entry), nil) })
		_, err := c.queryStop(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: first.clientID})
		if errors.Is(err, exchange.ErrUnknownOrder) { // the entry has no stop, or queries lag
			err = nil
		}
		if err = cmp.Or(reading.Wait(), err); err != nil {
			return err
		}
	}
}

// checkMarket checks what can change at any moment: the price and the account's position.
func (c *Futures) checkMarket(ctx context.Context, o exchange.OrderRequest, entry *exchange.Entry, orders []exchange.Order) error {
	var reading errgroup.Group
	reading.Go(func() error { return c.checkBracket(ctx, o, entry) })
	flat := c.checkFlat(ctx, o, orders)
	return cmp.Or(reading.Wait(), flat)
}

// checkEntry does the reads of prepareEntry, side by side where their order does not matter.
func (c *Futures) checkEntry(ctx context.Context, o exchange.OrderRequest, entry *exchange.Entry) (config symbolConfig, _ error) {
	var account, bracket, settings, flat error
	var reading sync.WaitGroup
	reading.Go(func() {
		var obstacle string
		if _, obstacle, account = c.accountConfig(ctx); obstacle != "" {
			account = fmt.Errorf("%w: %s", exchange.ErrOrderRejected, obstacle)
		}
	})
	reading.Go(func() { _, bracket = c.brackets(ctx, o.Symbol) }) // so that checkMarket takes one round trip
	reading.Go(func() {
		r := endpoint{"/fapi/v1/symbolConfig", 5}.signed(url.Values{"symbol": {o.Symbol}})
		config, settings = fetch(ctx, c.core, r, func(body []byte) (symbolConfig, error) { return decodeSymbolConfig(body, o.Symbol) })
	})
	orders, flat := c.listedOrders(ctx, o.Symbol) // before the position, so that one that fills meanwhile shows there
	reading.Wait()
	if err := cmp.Or(account, bracket, settings, flat); err != nil {
		return config, err
	}
	return config, c.checkMarket(ctx, o, entry, orders)
}

// listedOrders is OpenOrders in one round trip. It can miss a stop that is triggered meanwhile.
func (c *Futures) listedOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	var stops []stop
	var reading errgroup.Group
	reading.Go(func() (err error) {
		stops, err = c.openStops(ctx, symbol)
		return err
	})
	orders, err := fetch(ctx, c.core, open("/fapi/v1/openOrders", symbol), each(c.decodeOrdinary))
	if err = cmp.Or(reading.Wait(), err); err != nil {
		return nil, err
	}
	return c.merge(stops, orders), nil
}

// configure sets the isolated margin and the leverage of an entry, if they differ from config.
func (c *Futures) configure(ctx context.Context, o exchange.OrderRequest, leverage int, config symbolConfig) error {
	if fmt.Sprint(config.AutoAdd) == "true" {
		return fmt.Errorf("%w: Binance adds margin to this symbol automatically, so the budget would not limit the loss: turn off auto-add margin there",
			exchange.ErrOrderRejected)
	}
	if !strings.EqualFold(config.MarginType, "ISOLATED") {
		if err := c.set(ctx, o, "marginType", "ISOLATED"); err != nil && !hasCode(err, wire.CodeSameMarginType) {
			return err
		}
	}
	if config.Leverage != leverage {
		return c.set(ctx, o, "leverage", strconv.Itoa(leverage))
	}
	return nil
}

// checkFlat returns exchange.ErrNotFlat if the account has a position in an entry's symbol, or there are orders.
func (c *Futures) checkFlat(ctx context.Context, o exchange.OrderRequest, orders []exchange.Order) error {
	asked := c.now()
	positions, err := c.positions(ctx, url.Values{"symbol": {o.Symbol}})
	switch {
	case err != nil:
		return err
	case len(positions) > 0:
		return fmt.Errorf("%w: the account has a position in it, which must be closed first", exchange.ErrNotFlat)
	case len(orders) > 0:
		return fmt.Errorf("%w: the account has the open order %.40q in it, which must be cancelled first", exchange.ErrNotFlat, orders[0].ClientID)
	default:
		answered := c.now() - exchange.Micros(c.link.Clock.Last().RoundTrip().Microseconds()/2)
		c.known.with(o.Symbol, func(known *symbolMemory) { known.flat, known.checked = asked, preparation{o.ClientID, answered} })
		return nil
	}
}

// set changes a setting of an entry's symbol, under the same lease. Its endpoint has the parameter's name.
func (c *Futures) set(ctx context.Context, o exchange.OrderRequest, name, value string) error {
	r := request{
		method: http.MethodPost, path: "/fapi/v1/" + name, params: url.Values{"symbol": {o.Symbol}, name: {value}},
		cost: cost{weight: 1, highPriority: true}, signed: true, guarded: o.Symbol,
	}
	resp, err := c.send(ctx, r)
	if err == nil && !confirms(resp.Body, name, value) {
		err = fmt.Errorf("%w: the answer does not confirm it", exchange.ErrUnavailable)
	}
	if err != nil {
		return fmt.Errorf("set %s to %s: %w", name, value, err)
	}
	return nil
}

// confirms reports whether the answer to a change of a setting has the new value, or else the code for success.
func confirms(body []byte, name, value string) bool {
	answer, _ := decodeJSON[map[string]any](body) // other text confirms nothing
	if got, ok := answer[name]; ok {
		return fmt.Sprint(got) == value
	}
	return fmt.Sprint(answer["code"]) == "200"
}

// symbolConfig is the account's settings for a symbol.
type symbolConfig struct {
	Symbol     string `json:"symbol"`
	MarginType string `json:"marginType"`
	Leverage   int    `json:"leverage"`
	AutoAdd    any    `json:"isAutoAddMargin"` // the documentation has both a boolean and a string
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

// checkBracket returns an error if the price has left an entry's limits, or its leverage is too high for its value.
func (c *Futures) checkBracket(ctx context.Context, o exchange.OrderRequest, entry *exchange.Entry) error {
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
	if err := entry.CheckPrice(ticker.Price.Decimal); err != nil {
		return err
	}
	value := entry.Quantity.Mul(decimal.Max(ticker.Price.Decimal, o.Price))
	i := slices.IndexFunc(brackets, func(b bracket) bool { return !value.GreaterThan(b.Cap.Decimal) })
	if i < 0 {
		return fmt.Errorf("%w: the exchange allows no position of this size: lower the budget", exchange.ErrOrderRejected)
	}
	safe := exchange.SafeLeverage(brackets[i].Maintenance.Decimal)
	most := decimal.Min(safe, decimal.NewFromInt(int64(brackets[i].MaxLeverage)))
	if most.LessThan(decimal.NewFromInt(int64(entry.Leverage))) {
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
	lists, err := decodeJSON[[]symbolBrackets](body)
	if err != nil {
		return nil, err
	}
	for _, list := range lists {
		if brackets := list.sorted(); futuresMarket.symbol(list.Symbol) == symbol && len(brackets) > 0 {
			return brackets, nil
		}
	}
	return nil, errors.New("want the symbol's brackets, each with notionalCap, initialLeverage and maintMarginRatio above 0")
}
