package audit

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"hedgehog/strategy/trader"
)

// bookPrefix matches the result of trader.Prefix, and captures that of trader.ClusterPrefix.
var bookPrefix = regexp.MustCompile(`^([0-9a-z]{5}-)[1-9a-z][0-9a-z]*-[0-9a-z]{1,7}$`)

// prefixB596399 is the beginning of the order ids of all clusters of release b596399.
const prefixB596399 = "hh-"

// OtherClusters returns, by symbol, the sorted prefixes of the open orders that other Hedgehog clusters have placed.
func (r *Reading) OtherClusters() map[string][]string {
	others := make(map[string][]string)
	for _, o := range r.Foreign() {
		if prefix := ClusterOf(o.ClientID); prefix != "" && !(prefix == prefixB596399 && r.isRecovering(o.Symbol)) {
			others[o.Symbol] = append(others[o.Symbol], prefix)
		}
	}
	for symbol, prefixes := range others {
		slices.Sort(prefixes)
		others[symbol] = slices.Compact(prefixes)
	}
	return others
}

// ClusterOf returns what the order ids of the cluster that has chosen an id begin with, or "" if none has.
func ClusterOf(clientID string) string {
	if trader.PositionB596399(clientID) != 0 {
		return prefixB596399
	}
	id, _ := trader.ParseOrderID(clientID)
	if found := bookPrefix.FindStringSubmatch(id.Prefix); found != nil {
		return found[1]
	}
	return ""
}

// isRecovering reports whether a book of the symbol is about to adopt orders.
func (r *Reading) isRecovering(symbol string) bool {
	return r.Markets[symbol] != nil && r.Markets[symbol].Recovering
}

// checkClusters finds the symbols that this cluster and another one trade.
func checkClusters(r *Reading) (found []Finding) {
	others := r.OtherClusters()
	for _, symbol := range slices.Sorted(maps.Keys(others)) {
		if m := r.Markets[symbol]; m == nil || !m.Traded && len(m.Books) == 0 {
			continue
		}
		found = append(found, Finding{
			Kind: OtherCluster, Key: "cluster " + symbol, Symbol: symbol, Number: NoPosition,
			Reason: fmt.Sprintf("another Hedgehog cluster has open orders on this account: their ids begin with %s, and ours with %s", strings.Join(others[symbol], " and "), r.Prefix),
			Advice: "Stop trading the symbol in one of the clusters, or give each its own account. If the other one is gone, cancel its orders at the exchange",
		})
	}
	return found
}
