package export

import (
	"iter"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Trades returns a table of trade events.
func Trades(rows iter.Seq2[exchange.TradeEvent, error]) Table {
	type row = exchange.TradeEvent
	return tableOf("trades", rows,
		textOf("symbol", func(t *row) string { return t.Symbol }),
		integerOf("trade_id", func(t *row) int64 { return t.ID }),
		amountOf("price", func(t *row) decimal.Decimal { return t.Price.Decimal() }),
		quantityOf("quantity", func(t *row) decimal.Decimal { return t.Quantity.Decimal() }),
		timeOf("trade_time", func(t *row) exchange.Micros { return t.TradeTime }),
		flagOf("buyer_is_maker", func(t *row) bool { return t.BuyerIsMaker }),
	)
}

// AggTrade is an aggregate trade with its symbol.
type AggTrade struct {
	Symbol string
	exchange.AggTrade
}

// AggTrades returns a table of aggregate trades.
func AggTrades(rows iter.Seq2[AggTrade, error]) Table {
	type row = AggTrade
	return tableOf("aggtrades", rows,
		textOf("symbol", func(t *row) string { return t.Symbol }),
		integerOf("agg_id", func(t *row) int64 { return t.ID }),
		amountOf("price", func(t *row) decimal.Decimal { return t.Price.Decimal() }),
		quantityOf("quantity", func(t *row) decimal.Decimal { return t.Quantity.Decimal() }),
		integerOf("first_trade_id", func(t *row) int64 { return t.FirstID }),
		integerOf("last_trade_id", func(t *row) int64 { return t.LastID }),
		timeOf("trade_time", func(t *row) exchange.Micros { return t.Time }),
		flagOf("buyer_is_maker", func(t *row) bool { return t.BuyerIsMaker }),
	)
}

// Orders returns a table of orders.
func Orders(rows iter.Seq2[exchange.Order, error]) Table {
	type row = exchange.Order
	return tableOf("orders", rows,
		textOf("symbol", func(o *row) string { return o.Symbol }),
		integerOf("order_id", func(o *row) int64 { return o.ID }),
		textOf("client_order_id", func(o *row) string { return o.ClientID }),
		integerOf("order_list_id", func(o *row) int64 { return o.ListID }),
		textOf("side", func(o *row) string { return string(o.Side) }),
		textOf("type", func(o *row) string { return string(o.Type) }),
		textOf("status", func(o *row) string { return string(o.Status) }),
		amountOf("price", func(o *row) decimal.Decimal { return o.Price }),
		amountOf("stop_price", func(o *row) decimal.Decimal { return o.StopPrice }),
		quantityOf("original_quantity", func(o *row) decimal.Decimal { return o.OriginalQuantity }),
		quantityOf("executed_quantity", func(o *row) decimal.Decimal { return o.ExecutedQuantity }),
		quantityOf("quote_quantity", func(o *row) decimal.Decimal { return o.QuoteQuantity }),
		emptyIfZero(timeOf("order_time", func(o *row) exchange.Micros { return o.Time })),
		emptyIfZero(timeOf("update_time", func(o *row) exchange.Micros { return o.UpdateTime })),
	)
}

// Fills returns a table of fills.
func Fills(rows iter.Seq2[exchange.Fill, error]) Table {
	type row = exchange.Fill
	return tableOf("fills", rows,
		textOf("symbol", func(f *row) string { return f.Symbol }),
		integerOf("order_id", func(f *row) int64 { return f.OrderID }),
		integerOf("trade_id", func(f *row) int64 { return f.TradeID }),
		textOf("side", func(f *row) string { return string(f.Side) }),
		amountOf("price", func(f *row) decimal.Decimal { return f.Price }),
		quantityOf("quantity", func(f *row) decimal.Decimal { return f.Quantity }),
		amountOf("commission", func(f *row) decimal.Decimal { return f.Commission }),
		textOf("commission_asset", func(f *row) string { return f.CommissionAsset }),
		flagOf("maker", func(f *row) bool { return f.Maker }),
		emptyIfZero(timeOf("fill_time", func(f *row) exchange.Micros { return f.Time })),
	)
}

// Candles returns a table of candles.
func Candles(rows iter.Seq2[exchange.Candle, error]) Table {
	type row = exchange.Candle
	return tableOf("candles", rows,
		textOf("symbol", func(c *row) string { return c.Symbol }),
		integerOf("minutes", func(c *row) int64 { return int64(c.Minutes) }),
		timeOf("start_time", func(c *row) exchange.Micros { return c.StartTime }),
		amountOf("open", func(c *row) decimal.Decimal { return c.Open }),
		amountOf("high", func(c *row) decimal.Decimal { return c.High }),
		amountOf("low", func(c *row) decimal.Decimal { return c.Low }),
		amountOf("close", func(c *row) decimal.Decimal { return c.Close }),
		quantityOf("volume", func(c *row) decimal.Decimal { return c.Volume }),
		integerOf("trades", func(c *row) int64 { return c.Trades }),
	)
}

// FundingRate is a funding rate with its symbol.
type FundingRate struct {
	Symbol string
	exchange.FundingRate
}

// FundingRates returns a table of funding rates.
func FundingRates(rows iter.Seq2[FundingRate, error]) Table {
	type row = FundingRate
	return tableOf("funding", rows,
		textOf("symbol", func(r *row) string { return r.Symbol }),
		timeOf("funding_time", func(r *row) exchange.Micros { return r.Time }),
		amountOf("rate", func(r *row) decimal.Decimal { return r.Rate }),
	)
}

// Equity returns a table of finished positions with their profit and its cumulative sum. Each symbol
// has its own sum, since quote assets can differ. The rows must be sorted by symbol and time. perpetuals adds their columns.
func Equity(perpetuals bool, rows iter.Seq2[*strategy.Position, error]) Table {
	type row = struct {
		*strategy.Position
		sum decimal.Decimal
	}
	summed := func(yield func(row, error) bool) {
		symbol, sum := "", decimal.Zero
		for p, err := range rows {
			if err != nil {
				yield(row{}, err)
				return
			}
			if p.Symbol != symbol {
				symbol, sum = p.Symbol, decimal.Zero
			}
			sum = sum.Add(p.Profit())
			if !yield(row{p, sum}, nil) {
				return
			}
		}
	}
	fields := []field[row]{
		textOf("symbol", func(e *row) string { return e.Symbol }),
		textOf("book", func(e *row) string { return e.Book }),
		integerOf("position", func(e *row) int64 { return e.Number }),
		timeOf("time", func(e *row) exchange.Micros { return e.End }),
		textOf("exit", func(e *row) string { return string(e.Exit) }),
		amountOf("profit", func(e *row) decimal.Decimal { return e.Profit() }),
		amountOf("cumulated_profit", func(e *row) decimal.Decimal { return e.sum }),
	}
	if perpetuals {
		fields = append(fields,
			flagOf("short", func(e *row) bool { return e.Short }),
			emptyIfZero(integerOf("leverage", func(e *row) int64 { return int64(e.Leverage) })),
			quantityOf("quantity", func(e *row) decimal.Decimal { return e.Sold }),
			amountOf("entry_price", func(e *row) decimal.Decimal { entry, _ := e.FillPrices(); return entry }),
			amountOf("exit_price", func(e *row) decimal.Decimal { _, exit := e.FillPrices(); return exit }),
			amountOf("funding", func(e *row) decimal.Decimal { return e.Funding }),
		)
	}
	return tableOf("equity", summed, fields...)
}

func textOf[T any](name string, read func(*T) string) field[T] {
	return field[T]{column{name: name, kind: text}, func(row *T) cell { return cell{s: read(row)} }}
}

func integerOf[T any](name string, read func(*T) int64) field[T] {
	return field[T]{column{name: name, kind: integer}, func(row *T) cell { return cell{n: read(row)} }}
}

func timeOf[T any](name string, read func(*T) exchange.Micros) field[T] {
	return field[T]{column{name: name, kind: timestamp}, func(row *T) cell { return cell{n: int64(read(row))} }}
}

func flagOf[T any](name string, read func(*T) bool) field[T] {
	return field[T]{column{name: name, kind: flag}, func(row *T) cell {
		if read(row) {
			return cell{n: 1}
		}
		return cell{}
	}}
}

func amountOf[T any](name string, read func(*T) decimal.Decimal) field[T] {
	return field[T]{column{name: name, kind: amount, scale: places}, func(row *T) cell { return cell{d: read(row)} }}
}

func quantityOf[T any](name string, read func(*T) decimal.Decimal) field[T] {
	return field[T]{column{name: name, kind: quantity, scale: places}, func(row *T) cell { return cell{d: read(row)} }}
}

// emptyIfZero makes a column optional: zero means that the source has no value.
func emptyIfZero[T any](f field[T]) field[T] {
	f.optional = true
	return f
}
