package exchange

// Trade is a trade in 40 bytes without pointers, for processing millions of trades as
// backtests and imports do. It has the fields that the exchange's dumps contain.
type Trade struct {
	ID           int64
	Time         Micros // time of the match
	Price        Units  // quote asset per unit of the base asset
	Quantity     Units  // base asset
	BuyerIsMaker bool
}

// Event returns the trade as an event of symbol, with the source Replay.
func (t Trade) Event(symbol string) TradeEvent {
	return TradeEvent{
		Symbol: symbol, ID: t.ID, Price: t.Price, Quantity: t.Quantity,
		TradeTime: t.Time, BuyerIsMaker: t.BuyerIsMaker, Source: Replay,
	}
}

// Trade returns the trade without its symbol and the fields that only a stream has.
func (t *TradeEvent) Trade() Trade {
	return Trade{ID: t.ID, Time: t.TradeTime, Price: t.Price, Quantity: t.Quantity, BuyerIsMaker: t.BuyerIsMaker}
}

// IDRun is the trade ids in [First, End).
type IDRun struct {
	First int64 `json:"first"`
	End   int64 `json:"end"`
}
