package account

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/exchange/registry"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// errAwaitsKey is returned while a switch waits for the exchange.
var errAwaitsKey = errors.New("--new-account changes nothing until the node has an API key that may trade")

// planSwitch returns the change that moves the cluster to the account, after it has written a backup. If there is nothing to
// switch, the change only announces the account. canTrade is false if the node has an API key that has not passed the check.
func (c *Claim) planSwitch(ctx context.Context, a replicated.Account, canTrade bool) (*replicated.AccountChange, error) {
	if err := c.commit(ctx, replicated.Command{Checkpoint: new(replicated.Checkpoint)}); err != nil { // to catch up
		return nil, err
	}
	state, err := c.db.Replicated.ClusterState(ctx)
	if err != nil {
		return nil, err
	}
	origin, err := c.db.Market.Origin(ctx)
	if err != nil {
		return nil, err
	}
	former, change := state.Account, &replicated.AccountChange{Account: a}
	// A node that was down during a switch may still have the flag of an earlier one, and must not move the others back.
	missed := len(state.Members) > 1 && origin.Account < former.Switch.Time
	if former.Exchange == "" || missed {
		return change, nil
	}
	if !a.Replaces(former) {
		if a.Wallet != nil && origin.Account == former.Switch.Time {
			c.log.Warn("--new-account has no effect, since the cluster began with the same play money; to begin again, also give --wallet another amount")
		}
		return change, nil
	}
	tradedSince, err := c.db.Replicated.TradingSince(ctx)
	if err != nil {
		return nil, err
	}
	keyless := c.watcher == nil && a.Wallet == nil // enough for a cluster that only records prices
	if !canTrade || keyless && tradedSince != 0 {
		return nil, errAwaitsKey
	}
	if err := c.archive.Update(ctx); err != nil { // an earlier switch may have been interrupted
		return nil, err
	}
	var symbols []string
	for _, s := range state.Settings {
		symbols = append(symbols, s.Symbol)
	}
	change.Unlisted, err = Unlisted(ctx, c.info, symbols)
	if err != nil {
		return nil, err
	}
	change.Switch, err = c.describeSwitch(ctx, former, a)
	if err != nil {
		return nil, err
	}
	change.Replace = true
	cluster, _ := c.member.Cluster()
	return change, c.archive.backUp(ctx, cluster, c.now())
}

// Unlisted returns those of the symbols that an exchange does not have.
func Unlisted(ctx context.Context, read func(context.Context) (exchange.ExchangeInfo, error), symbols []string) ([]string, error) {
	info, err := read(ctx)
	if err := errors.Join(err, info.PerpetualsErr); err != nil {
		return nil, err
	}
	listed := info.Names()
	if len(listed) == 0 {
		return nil, errors.New("the exchange lists no symbols")
	}
	for _, s := range info.Skipped {
		listed = append(listed, s.Name)
	}
	return slices.DeleteFunc(slices.Clone(symbols), func(s string) bool { return slices.Contains(listed, s) }), nil
}

func (c *Claim) describeSwitch(ctx context.Context, former, next replicated.Account) (replicated.AccountSwitch, error) {
	s := replicated.AccountSwitch{
		Time:        max(exchange.MicrosOf(c.now()), former.Switch.Time+exchange.Second), // archives are named by the second
		PricesSince: former.Switch.PricesSince,
	}
	if priceSource(former) != priceSource(next) {
		s.PricesSince = s.Time
	}
	if former.Money != strategy.RealMoney {
		return s, nil
	}
	open, err := c.db.Replicated.OpenPositions(ctx, "")
	if list := describeOpen(open); list != "" {
		s.Abandoned = fmt.Sprintf("Hedgehog has left %s, and no longer manages its positions and open orders with real money. "+
			"Close or cancel them at the exchange. Last known: %s.", former, list)
	}
	return s, err
}

func priceSource(a replicated.Account) string {
	if x, _ := registry.Find(a.Exchange); x.Generated {
		return a.String() // the id names the prices
	}
	return registry.PriceSource(a.Exchange)
}

// describeOpen lists the quantity and the open orders of each symbol.
func describeOpen(positions []*strategy.Position) string {
	const maxSymbols = 100
	type sum struct {
		held   decimal.Decimal
		orders int
	}
	sums := make(map[string]sum)
	for _, p := range positions {
		s := sums[p.Symbol]
		s.held = s.held.Add(p.Signed(p.Held))
		for _, o := range p.Orders {
			if o.Live() {
				s.orders++
			}
		}
		if s.orders > 0 || !s.held.IsZero() {
			sums[p.Symbol] = s
		}
	}
	var list []string
	for _, symbol := range slices.Sorted(maps.Keys(sums)) {
		list = append(list, fmt.Sprintf("%s (%s held, %s)", symbol, sums[symbol].held, human.Count(sums[symbol].orders, "order")))
	}
	if more := len(list) - maxSymbols; more > 0 {
		list = append(list[:maxSymbols], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(list, ", ")
}
