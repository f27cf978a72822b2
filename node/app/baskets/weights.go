package baskets

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// sharePlaces is the number of decimal places of a member's share.
const sharePlaces = 4

// ValueOf returns the cash and the value of a basket with weights.
func ValueOf(b *replicated.BasketState) (cash, value decimal.Decimal) {
	books := make(portfolio.Books)
	for symbol, t := range b.Totals {
		books[symbol] = strategy.BookState{Totals: t}
	}
	return b.Follow.Value(books)
}

// CheckWithdrawal returns an error if an amount is to be taken out of a basket with weights that is worth less.
func CheckWithdrawal(b *replicated.BasketState, amount decimal.Decimal) error {
	if _, value := ValueOf(b); amount.Sign() > 0 && amount.GreaterThan(value) {
		return fmt.Errorf("that withdraws %s %s, but the portfolio is worth only %s: to sell everything, use 'hedgehog signal %s flat'",
			amount, b.Quote, human.Money(value), b.Name())
	}
	return nil
}

// describeWeights completes the description of a basket with weights.
func describeWeights(d *api.Basket, b *replicated.BasketState) {
	s := b.Follow
	cash, value := ValueOf(b)
	d.Top, d.Full = len(s.Symbols()), false
	d.Cash, d.Value, d.Added, d.HasSecret = &cash, &value, s.Added, b.SecretHash != ""
	d.Drift, d.Every, d.Add, d.MaxDelay, d.NextRebalanceUS = s.Drift, s.Every, s.Add, &s.MaxDelay, s.Due
	for _, symbol := range s.Symbols() {
		if _, has := b.Books[symbol]; !has {
			d.Members = append(d.Members, api.BasketMember{BasketCandidate: api.BasketCandidate{Symbol: symbol}, State: state(b, symbol), Profit: b.Totals[symbol].Cash})
		}
	}
	slices.SortFunc(d.Members, func(x, y api.BasketMember) int { return strings.Compare(x.Symbol, y.Symbol) })
	for i := range d.Members {
		m := &d.Members[i]
		own, held, share := cmp.Or(s.Members[m.Symbol], new(portfolio.Member)), b.Totals[m.Symbol].Held, decimal.Zero
		if value.Sign() > 0 {
			share = own.Worth(b.Totals[m.Symbol]).DivRound(value, sharePlaces)
		}
		if held.IsNegative() && exchange.IsPerpetual(m.Symbol) {
			share = share.Neg()
		}
		m.Weight, m.Share, m.Held, m.Sold = &own.Weight, &share, &held, own.Sold.Round(sharePlaces)
	}
}
