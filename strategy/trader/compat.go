package trader

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

var errNoRenewal = errors.New("buy: release 0.4 has no leg above 99: upgrade all nodes first, with 'hedgehog cluster upgrade'")

// canRenew reports whether all nodes can read renewed positions. Contracts are never renewed.
func (e *env) canRenew() bool { return !e.conditions.Version.Before(strategy.V05) && !e.perpetual }

// allowOwnExits returns an error unless all nodes know stops and targets that strategies set.
func (e *env) allowOwnExits() error { return e.conditions.Allow("a stop or a target of its own") }

// oneStopOnly reports whether a node may know only stop orders for a whole position.
func (e *env) oneStopOnly() bool { return e.conditions.Version.Before(strategy.V03) }

// storedForm returns a copy of a position for a step. Earlier releases refuse fields that they do not know.
func (e *env) storedForm(p *strategy.Position) *strategy.Position {
	if p = p.Clone(); e.conditions.Version.Before(strategy.V03) {
		p.Withdrawn = decimal.Zero
		for i := range p.Orders {
			p.Orders[i].Replace = false
		}
	}
	if e.conditions.Version.Before(strategy.V06) {
		p.RestoredStop = ""
		p.TrailedSince = 0
	}
	if e.conditions.Version.Before(strategy.V07) {
		p.EntryDecision, p.ExitDecision = nil, nil
	}
	return p
}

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

// dependsOnUpgrade reports whether a change of the cluster's version can change what the book may do.
func (b *Book) dependsOnUpgrade(from, to strategy.ClusterVersion) bool {
	if from.Before(strategy.V05) || to.Before(strategy.V05) {
		return from != to
	}
	return from.Before(strategy.V07) != to.Before(strategy.V07) && b.definition.NeedsV07 != nil && b.definition.NeedsV07() != ""
}
