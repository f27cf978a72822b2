package trader

import (
	"regexp"
	"strconv"
	"strings"

	"hedgehog/exchange"
)

// idB596399 matches the client order ids of release 0.1, for example "hh-ebnvri08tdnw-0-S1": the id of the
// position, that of the one which has caused it, the side, and the attempt. The positions' ids rise with time.
var idB596399 = regexp.MustCompile(`^hh-([0-9a-z]{1,13})-[0-9a-z]{1,13}-([BS])([1-9a-z][0-9a-z]{0,3})$`)

// IsB596399 reports whether release 0.1 has sent an order for what is now the book. It had only the strategy naive.
func IsB596399(clientID, book string) bool { return book == "naive" && idB596399.MatchString(clientID) }

// PositionB596399 returns the id that release 0.1 gave to the position of an order, or 0 if the order is not of
// that release.
func PositionB596399(clientID string) int64 {
	found := idB596399.FindStringSubmatch(clientID)
	if found == nil {
		return 0
	}
	id, _ := strconv.ParseInt(found[1], base, 64)
	return id
}

// parseB596399 returns the id that an order of release 0.1 would have today. That of an unknown position has the
// next number, and the next lot.
func parseB596399(clientID, bookPrefix string, l *ledger) OrderID {
	found := idB596399.FindStringSubmatch(clientID)
	attempt, _ := strconv.ParseInt(found[3], base, 32)
	prefix := strings.Split(bookPrefix, separator)
	prefix[1] = "0" // an earlier generation than that of any cluster
	id := OrderID{Prefix: strings.Join(prefix, separator), Number: l.state.NextNumber, Side: exchange.Sell, Attempt: int(attempt)}
	if found[2] == "B" {
		id.Side = exchange.Buy
	}
	for p := range l.positions.all {
		if len(p.Orders) > 0 && strings.HasPrefix(p.Orders[0].ClientID, "hh-"+found[1]+separator) {
			id.Number, id.Lot = p.Number, p.Lot
			return id
		}
		id.Lot = max(id.Lot, p.Lot+1)
	}
	return id
}
