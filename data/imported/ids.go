package imported

import "hedgehog/exchange"

// SkippedIDs reports whether n missing ids between two trades that are pause apart are normal, and so no gap. The ids of
// a perpetual also count trades that are not published: single ones at any time, and many in a wave of liquidations.
func SkippedIDs(symbol string, n int64, pause exchange.Micros) bool {
	return exchange.IsPerpetual(symbol) && (n <= 10 && pause <= exchange.Hour || n <= 1000 && pause <= exchange.Minute)
}
