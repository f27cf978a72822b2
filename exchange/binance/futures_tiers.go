package binance

import (
	"context"
	"net/url"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Run implements exchange.Client. With an API key, it also reads the margin tiers. They are not public: maintMarginPercent in the
// exchange info is documented as meaningless.
func (c *Futures) Run(ctx context.Context) error {
	if c.sign == nil {
		return c.core.Run(ctx)
	}
	return c.tiers.Run(ctx, c.link, func(ctx context.Context) (map[string][]exchange.MarginTier, error) {
		r := signedRead("/fapi/v1/leverageBracket", url.Values{}, cost{weight: 1})
		r.maxBody = 64 << 20
		return fetch(ctx, c.core, r, decodeTiers)
	})
}

// ExchangeInfo implements exchange.Exchange.
func (c *Futures) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	info, err := c.core.ExchangeInfo(ctx)
	c.tiers.AddTo(&info)
	return info, err
}

// symbolBrackets is an item of the list of brackets.
type symbolBrackets struct {
	Symbol   string    `json:"symbol"`
	Brackets []bracket `json:"brackets"`
}

// sorted returns the brackets, the smallest first, or nil if one is invalid.
func (s symbolBrackets) sorted() []bracket {
	invalid := func(b bracket) bool {
		isRate := !b.Maintenance.LessThan(decimal.New(1, -6)) && b.Maintenance.LessThan(decimal.New(1, 0))
		return !isRate || b.MaxLeverage < 1 || !b.Cap.IsPositive()
	}
	if slices.ContainsFunc(s.Brackets, invalid) {
		return nil
	}
	return slices.SortedFunc(slices.Values(s.Brackets), func(a, b bracket) int { return a.Cap.Cmp(b.Cap.Decimal) })
}

func decodeTiers(body []byte) (map[string][]exchange.MarginTier, error) {
	lists, err := decodeJSON[[]symbolBrackets](body)
	tiers := make(map[string][]exchange.MarginTier)
	for _, list := range lists {
		symbol := futuresMarket.symbol(list.Symbol)
		for _, b := range list.sorted() {
			tiers[symbol] = append(tiers[symbol], exchange.MarginTier{MaxValue: b.Cap.Decimal, Rate: b.Maintenance.Decimal})
		}
	}
	return tiers, err
}
