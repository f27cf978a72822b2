package check

import (
	"context"
	"errors"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/audit"
)

// priceTimeout is how long each of the two ways to request prices may take.
const priceTimeout = 3 * time.Second

// readPrices sets the prices of the markets. A stream without a recent trade can be quiet or broken, so the exchange is
// asked then. A price that cannot be read concerns only its own symbol.
func (c *Checker) readPrices(ctx context.Context, r *audit.Reading) {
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
			r.Unpriced = append(r.Unpriced, symbol)
		}
	}
	slices.Sort(r.Unpriced)
	r.Prices = make(map[string]audit.Price)
	requests := []func(context.Context, *audit.Reading){c.requestSingly, c.requestAll}
	if len(r.Unpriced) > maxSingle {
		slices.Reverse(requests)
	}
	for _, request := range requests {
		if len(r.Unpriced) == 0 {
			return
		}
		limited, cancel := context.WithTimeout(ctx, priceTimeout)
		request(limited, r)
		cancel()
		r.Unpriced = slices.DeleteFunc(r.Unpriced, func(symbol string) bool {
			return r.Prices[symbol].Value > 0 || r.Markets[symbol].Rules.Status == exchange.StatusDelisted
		})
	}
}

// requestSingly requests the first few prices that are missing, with a request for each. That also shows if a symbol was delisted.
func (c *Checker) requestSingly(ctx context.Context, r *audit.Reading) {
	symbols := r.Unpriced[:min(len(r.Unpriced), maxSingle)]
	latest, errs := exchange.Parallel(symbols, func(s string) ([]exchange.Candle, error) { return c.client.Candles(ctx, s, 1, 1) })
	for i, symbol := range symbols {
		switch candles, err := latest[i], errs[i]; {
		case errors.Is(err, exchange.ErrUnknownSymbol):
			r.Markets[symbol].Rules.Status = exchange.StatusDelisted
			c.symbols.Refresh()
		case err != nil:
			c.log.Debug("price not read", "symbol", symbol, "error", err)
		case len(candles) > 0:
			c.setPrice(r, symbol, candles[0].Close)
		}
	}
}

// requestAll requests the prices that are missing with one request.
func (c *Checker) requestAll(ctx context.Context, r *audit.Reading) {
	prices, err := c.client.Prices(ctx)
	if err != nil {
		c.log.Debug("prices not read", "error", err)
	}
	for _, symbol := range r.Unpriced {
		c.setPrice(r, symbol, prices[symbol])
	}
}

// setPrice takes a price that the exchange has just reported.
func (c *Checker) setPrice(r *audit.Reading, symbol string, price decimal.Decimal) {
	if units, ok := exchange.UnitsOf(price); ok && units > 0 {
		r.Markets[symbol].Price, r.Prices[symbol] = price, audit.Price{Value: units, Time: c.config.ExchangeTime()}
	}
}
