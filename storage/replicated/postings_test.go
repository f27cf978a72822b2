package replicated_test

import (
	"errors"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestPostingsNeedValidAmounts(t *testing.T) {
	huge := decimal.New(1, 100)
	for name, c := range map[string]struct {
		posting  strategy.Posting
		disposed strategy.Disposal
		want     error
	}{
		"valid":                   {posting: strategy.Posting{Time: 1, OrderID: 1, Cost: dec("1")}},
		"a negative time":         {posting: strategy.Posting{Time: -1}, want: replicated.ErrInvalid},
		"a huge cost":             {posting: strategy.Posting{Cost: huge}, want: replicated.ErrInvalid},
		"a huge fee":              {posting: strategy.Posting{Fees: map[string]decimal.Decimal{"BNB": huge}}, want: replicated.ErrInvalid},
		"more disposed than sold": {disposed: strategy.Disposal{Sold: dec("1000000")}, want: replicated.ErrInvalid},
	} {
		p := position(0)
		p.Postings, p.Disposed = []strategy.Posting{c.posting}, c.disposed
		s := step(1, 1, p)
		command := replicated.Command{Step: &s}
		if _, err := command.Encode(); !errors.Is(err, c.want) {
			t.Errorf("%s: error %v, want %v", name, err, c.want)
		}
	}
}
