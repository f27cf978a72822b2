package alerts

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

// balance begins with the total, and lists the most valuable assets first, since a long answer is shortened.
func (r *remote) balance(ctx context.Context) (string, error) {
	balances, err := r.cluster.Balances(ctx)
	if err != nil {
		return "", err
	}
	balances = slices.DeleteFunc(balances, func(b api.Balance) bool { return b.Free.IsZero() && b.Locked.IsZero() && b.Margin.IsZero() })
	if len(balances) == 0 {
		return "The account is empty", nil
	}
	currency := r.totalCurrency(ctx, balances)
	rates, _ := r.cluster.Rates(ctx, api.RatesQuery{Currency: currency, All: true}) // the total names the assets without a price
	value := func(b api.Balance) decimal.Decimal {
		if b.Asset == currency {
			return owned(b)
		}
		return owned(b).Mul(rates.Prices[b.Asset])
	}
	slices.SortStableFunc(balances, func(a, b api.Balance) int { return value(b).Cmp(value(a)) })
	var total decimal.Decimal
	var lines, unpriced []string
	for _, b := range balances {
		line := balanceLine(b)
		if _, priced := rates.Prices[b.Asset]; b.Asset != currency && priced {
			line += fmt.Sprintf(", worth %s %s", amount(value(b), currency), currency)
		} else if b.Asset != currency {
			unpriced = append(unpriced, b.Asset)
		}
		total, lines = total.Add(value(b)), append(lines, line)
	}
	head := fmt.Sprintf("Total: %s %s", amount(total, currency), currency)
	if slices.ContainsFunc(balances, func(b api.Balance) bool { return !b.Margin.IsZero() }) {
		head += ", before the unrealized profit of perpetuals"
	}
	if len(unpriced) > 0 {
		head += ". Not included, for lack of a price: " + strings.Join(unpriced, ", ")
	}
	return head + "\n" + strings.Join(lines, "\n"), nil
}

func owned(b api.Balance) decimal.Decimal { return b.Free.Add(b.Locked).Add(b.Margin) }

func balanceLine(b api.Balance) string {
	line := fmt.Sprintf("%s: %s free", b.Asset, amount(b.Free, b.Asset))
	if !b.Locked.IsZero() {
		line += ", " + amount(b.Locked, b.Asset) + " in orders"
	}
	if !b.Margin.IsZero() {
		line += ", " + amount(b.Margin, b.Asset) + " in margin"
	}
	return line
}

// totalCurrency returns the quote asset with the largest investment. Before the first order, it is the account's largest cash.
func (r *remote) totalCurrency(ctx context.Context, balances []api.Balance) string {
	if o, err := r.overview(ctx); err == nil && len(o.Assets) > 0 {
		return o.Assets[0].Asset
	}
	largest := api.Balance{Asset: "USDT"}
	for _, b := range balances {
		if isCash(b.Asset) && owned(b).GreaterThan(owned(largest)) {
			largest = b
		}
	}
	return largest.Asset
}
