package previews

import (
	"fmt"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/grid"
)

// HasGridRisk reports whether GridRisk describes a book.
func HasGridRisk(symbol string, book *strategy.Settings) bool {
	return exchange.IsPerpetual(symbol) && builtin.Scales(book)
}

// GridRisk returns what grid-long or grid-short risks from the market's price, with its Budget. memory and held are those of the book,
// and may be nil.
func GridRisk(m strategy.Market, book *strategy.Settings, memory []byte, held *strategy.Position) (api.GridRisk, error) {
	definition, err := builtin.Find(book.Strategy)
	if err != nil {
		return api.GridRisk{}, err
	}
	outlook, err := grid.OutlookOf(definition, m, book, memory, held)
	if err != nil {
		return api.GridRisk{}, err
	}
	return api.GridRisk{Symbol: m.Symbol.Name, Book: book.Book, Base: m.Symbol.BaseAsset, Quote: m.Symbol.QuoteAsset, Outlook: outlook}, nil
}

// previewContracts is Stop for a grid on a perpetual.
func previewContracts(c *backtest.Config, price decimal.Decimal) (api.StopPreview, error) {
	market := marketAt(c, price)
	market.Budget = c.Settings.Budget
	risk, err := GridRisk(market, &c.Settings, nil, nil)
	if err != nil {
		return api.StopPreview{}, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	var profits []decimal.Decimal
	for i, high := range risk.Lines[1:] {
		low := risk.Lines[i]
		entry := low
		if risk.Short {
			entry = high
		}
		profits = append(profits, high.Sub(low).Sub(high.Add(low).Mul(c.Commission)).DivRound(entry, exchange.UnitPlaces))
	}
	levels := &api.GridPreview{
		Lines: risk.Lines, Fee: c.Commission, ProtectedLots: risk.Full.Lots,
		LeastProfit: slices.MinFunc(profits, decimal.Decimal.Cmp), MostProfit: slices.MaxFunc(profits, decimal.Decimal.Cmp),
	}
	return api.StopPreview{Invested: risk.Full.Margin, Loss: risk.Loss, Grid: levels, GridRisk: &risk}, nil
}
