// Package aggregator builds candles (OHLC) from the trades of a symbol.
//
// Before it: package bus delivers the trades that package streamer publishes. After
// it: the candles go back to the bus on OHLC:<SYMBOL>, where package collector stores
// them. The node starts one Aggregator for each symbol whose candles are wanted, and
// restarts it after an error.
//
// There are candles of 1, 5, 15, 60, 240 and 1440 minutes. A candle is complete, and
// published, when the first trade after its end arrives. A trade that arrives out of
// time order is added to the open candle; published candles never change.
//
// Ordering: the candles of one length are published in order of time. Candles that one
// trade completes are published shortest first.
//
// Slow consumers: publishing a candle blocks while a lossless subscription is full.
// Then the Aggregator's own queue fills up and blocks the streamer.
//
// Candles depend on the trades alone, not on restarts: the open candles are rebuilt
// from the trades stored since the last stored candle, and missing trades are fetched
// from the exchange. Candles that were published but not stored before a crash are
// therefore published again.
//
// After a takeover, Aggregator.Fetch first copies these trades from other nodes. If they are not
// collected, or more are missing than are fetched, the current candles lack trades. They are
// published all the same. A minute after the end of each, the Aggregator stores the exchange's
// candle in its place.
package aggregator
