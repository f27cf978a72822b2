package problems_test

import (
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/app/problems"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

func TestOnlyAPortfolioThatNeedsItsUserLacksWeights(t *testing.T) {
	const restore = "--weights BTCUSDT=62.5%,ETHUSDT=0%'"
	weight := decimal.New(625, -3)
	for name, c := range map[string]struct {
		change func(*replicated.Basket)
		advice string // empty: there is no notice
	}{
		"sold":             {func(*replicated.Basket) {}, restore},
		"no given weights": {func(b *replicated.Basket) { delete(b.Follow.Members, "BTCUSDT") }, "--weights ASSET=PERCENT'"},
		"one weight left":  {func(b *replicated.Basket) { b.Follow.Members["BTCUSDT"].Weight = weight }, ""},
		"listed symbol":    {func(b *replicated.Basket) { b.Follow.Members["ETHUSDT"].Listed = true }, ""},
		"stopped":          {func(b *replicated.Basket) { b.Settings.Status = strategy.Shutdown }, ""},
		"no portfolio":     {func(b *replicated.Basket) { b.Follow = nil }, ""},
		"webhook":          {func(b *replicated.Basket) { b.SecretHash = "hash" }, ""},
		"savings plan with a webhook": {func(b *replicated.Basket) {
			b.SecretHash = "hash"
			b.Follow.Add = decimal.New(20, 0)
		}, restore},
	} {
		b := replicated.NewBasket("save")
		b.Settings.Status = strategy.On
		b.Follow = &portfolio.State{Members: map[string]*portfolio.Member{
			"BTCUSDT": {Weighted: true, Allocation: portfolio.Allocation{Given: weight}},
			"ETHUSDT": {Weighted: true},
		}}
		c.change(&b)
		text := ""
		for _, issue := range problems.OfWeights(&b) {
			text += issue.Text
		}
		if (text == "") != (c.advice == "") || !strings.Contains(text, c.advice) {
			t.Errorf("%s: notice %q, want the advice %q", name, text, c.advice)
		}
	}
}
