package check

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
	"hedgehog/strategy/trader"
)

const (
	// readTimeout is how long a reading may take.
	readTimeout = 20 * time.Second
	// allEvery is how often the open orders of all symbols are read, also if few are traded. Orders in other symbols can
	// need the coins of the books.
	allEvery = exchange.Micros(60_000_000)
	// maxSingle is the largest number of symbols whose orders, or prices, are requested one by one. More would save
	// little of the rate limit, and make the reading slow.
	maxSingle = 8
)

// read reads the holdings, the balances, the open orders and the books, in the order that audit.Check relies on. It also
// returns the prices that it had to request.
func (c *Checker) read(ctx context.Context, all bool) (*audit.Reading, map[string]audit.Price, error) {
	ctx, cancel := context.WithTimeout(exchange.WithRegular(ctx), readTimeout)
	defer cancel()
	id, _ := c.cluster.Cluster()
	r := &audit.Reading{Time: c.now(), Prefix: trader.ClusterPrefix(id), Markets: make(map[string]*audit.Market)}
	if !c.config.Paper {
		if err := c.readAccount(ctx, r, all); err != nil {
			return nil, nil, err
		}
	}
	if err := c.readBooks(ctx, r); err != nil {
		return nil, nil, err
	}
	prices, err := c.readPrices(ctx, r)
	return r, prices, err
}

func (c *Checker) readAccount(ctx context.Context, r *audit.Reading, all bool) (err error) {
	if r.HeldBefore, err = c.db.Holdings(ctx); err != nil {
		return err
	}
	r.Account = new(audit.Account)
	if !all && !c.config.PagedOrders {
		if r.Account.Symbols, err = c.fewSymbols(ctx); err != nil {
			return err
		}
	}
	account, err := c.client.Account(ctx)
	if err != nil {
		return fmt.Errorf("read the account: %w", err)
	}
	r.Account.Balances = account.Balances
	symbols := r.Account.Symbols
	if symbols == nil {
		symbols = []string{""} // all
	}
	for _, symbol := range symbols {
		open, err := c.client.OpenOrders(ctx, symbol)
		if err != nil && !errors.Is(err, exchange.ErrUnknownSymbol) { // a delisted symbol has none
			return fmt.Errorf("read the open orders: %w", err)
		}
		r.Account.Open = append(r.Account.Open, open...)
	}
	for _, o := range r.Account.Open {
		if _, err := c.market(ctx, r, o.Symbol); err != nil {
			return err
		}
	}
	return nil
}

// fewSymbols returns the symbols with a position, and those that had open orders in the latest reading. It returns nil if
// they are too many to be requested one by one.
func (c *Checker) fewSymbols(ctx context.Context) ([]string, error) {
	risks, err := c.db.SymbolRisks(ctx)
	if err != nil {
		return nil, err
	}
	symbols := append([]string{}, c.Report().Symbols...)
	for symbol, s := range risks {
		if s.Positions > 0 {
			symbols = append(symbols, symbol)
		}
	}
	slices.Sort(symbols)
	if symbols = slices.Compact(symbols); len(symbols) > maxSingle {
		return nil, nil
	}
	return symbols, nil
}

// market returns a market of the reading, which it adds if necessary.
func (c *Checker) market(ctx context.Context, r *audit.Reading, symbol string) (*audit.Market, error) {
	if r.Markets[symbol] == nil {
		rules, err := c.symbols.LastRules(ctx, symbol)
		if err != nil {
			return nil, err
		}
		r.Markets[symbol] = &audit.Market{Rules: rules}
	}
	return r.Markets[symbol], nil
}

func (c *Checker) readBooks(ctx context.Context, r *audit.Reading) error {
	state, err := c.db.RiskState(ctx)
	if err != nil {
		return err
	}
	states, positions, err := c.db.OpenBooks(ctx)
	if err != nil {
		return err
	}
	type key struct{ symbol, book string }
	byBook := make(map[key][]*strategy.Position)
	for _, p := range positions {
		byBook[key{p.Symbol, p.Book}] = append(byBook[key{p.Symbol, p.Book}], p)
	}
	version := storage.ClusterState{Version: c.cluster.Version()}
	var settings storage.Settings
	for _, s := range states {
		m, err := c.market(ctx, r, s.Symbol)
		if err == nil && settings.Symbol != s.Symbol {
			settings, err = c.db.Settings(ctx, s.Symbol)
		}
		if err != nil {
			return err
		}
		b := &audit.Book{State: s, Positions: byBook[key{s.Symbol, s.Book}]}
		b.Settings, _ = settings.Book(s.Book) // a book that was removed has no exits
		b.Settings.Book, b.Settings.Halt, b.Settings.Former = s.Book, state.Halt.Level, version.Former()
		m.Books = append(m.Books, b)
	}
	return nil
}

// readPrices sets the prices of the markets, and returns those that it has requested. A stream without a recent trade can
// be quiet or broken, so the exchange is asked then.
func (c *Checker) readPrices(ctx context.Context, r *audit.Reading) (map[string]audit.Price, error) {
	var old []string
	statements := c.statements()
	for symbol, m := range r.Markets {
		var latest audit.Price
		for _, s := range statements {
			if trade := s.Watches[symbol].Trade; trade.Time > latest.Time {
				latest = trade
			}
		}
		m.Price = latest.Value.Decimal()
		if r.Time-latest.Time >= audit.Every && m.NeedsPrice() && m.Rules.Status != exchange.StatusDelisted {
			old = append(old, symbol)
		}
	}
	slices.Sort(old)
	requested, asked := make(map[string]audit.Price), c.now()
	request := c.requestPrice
	if len(old) > maxSingle {
		all, err := c.client.Prices(ctx)
		if err != nil {
			return nil, fmt.Errorf("read the prices: %w", err)
		}
		request = func(ctx context.Context, symbol string) (decimal.Decimal, error) {
			if price, ok := all[symbol]; ok {
				return price, nil
			}
			return c.requestPrice(ctx, symbol) // to find out why it has none
		}
	}
	for _, symbol := range old {
		m := r.Markets[symbol]
		price, err := request(ctx, symbol)
		if errors.Is(err, exchange.ErrUnknownSymbol) {
			m.Rules.Status = exchange.StatusDelisted
			c.symbols.Refresh()
		} else if err != nil {
			return nil, fmt.Errorf("read the price of %s: %w", symbol, err)
		}
		if units, ok := exchange.UnitsOf(price); ok && units > 0 {
			m.Price, requested[symbol] = price, audit.Price{Value: units, Time: asked}
		}
	}
	return requested, nil
}

// requestPrice returns the latest price of a symbol, or 0 if it has had no trade.
func (c *Checker) requestPrice(ctx context.Context, symbol string) (decimal.Decimal, error) {
	candles, err := c.client.Candles(ctx, symbol, 1, 1)
	if err != nil || len(candles) == 0 {
		return decimal.Zero, err
	}
	return candles[0].Close, nil
}
