package trader_test

import "slices"

// knownFailures are the faults of the trader that the first 1,000 stories show. Such a story fails only if it runs alone.
var knownFailures = []struct {
	fault   string
	shows   difference
	stories []uint64
}{
	{"a trailing stop that a new owner finds counts from the purchase price", otherSales, []uint64{162, 185, 208, 269, 698, 784}},
	{"dca's sale does not grow with a partly filled purchase", otherSellOrders, []uint64{215, 259, 931}},
	{"a script's buy order raises the user's stop if the order is placed again", otherStops, []uint64{257}},
	{"an invalid purchase blocks the later purchases of its lot", otherPurchases, []uint64{290}},
}

// knownFault returns the known fault that has led to a verdict, or "".
func knownFault(s story, v verdict) string {
	for _, known := range knownFailures {
		if s.moving == nil && slices.Contains(known.stories, s.seed) && v.what == known.shows.String() {
			return known.fault
		}
	}
	return ""
}
