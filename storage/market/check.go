package market

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

// errRollBack ends the transaction of CheckTables.
var errRollBack = errors.New("rolled back")

// CheckTables returns an error if a trade, a candle, an order or a fill cannot be added, as when a table is damaged. It
// stores nothing.
func (db *DB) CheckTables(ctx context.Context) error {
	const symbol = "PROBE"
	one, at := decimal.New(1, 0), exchange.Minutes(1)
	sample := Batch{
		Trades:  []*exchange.TradeEvent{{Symbol: symbol, ID: 1, Price: 1, Quantity: 1, TradeTime: at}},
		Candles: []*exchange.Candle{{Symbol: symbol, Minutes: 1, StartTime: at, Open: one, High: one, Low: one, Close: one, Volume: one, Trades: 1}},
		Orders: []*exchange.OrderUpdate{{
			Order: exchange.Order{
				Symbol: symbol, ID: 1, ClientID: "probe", Side: exchange.Buy, Type: exchange.Limit, Status: exchange.Filled,
				Price: one, OriginalQuantity: one, ExecutedQuantity: one, QuoteQuantity: one, Time: at, UpdateTime: at,
			},
			Fills: []exchange.Fill{{Symbol: symbol, OrderID: 1, TradeID: 1, Side: exchange.Buy, Price: one, Quantity: one, Time: at}},
		}},
	}
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		if _, err := putBatch(ctx, tx, sample); err != nil {
			return err
		}
		return errRollBack
	})
	if errors.Is(err, errRollBack) {
		return nil
	}
	return fmt.Errorf("test write: %w", err)
}
