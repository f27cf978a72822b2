package replicated

import (
	"context"
	"maps"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

// turnExitsOff turns the exits off in stopped books with open positions. They had none so far, and nobody should find
// coins sold because of an upgrade.
func turnExitsOff(ctx context.Context, tx sqlite.Tx) error {
	_, err := tx.Exec(ctx, `UPDATE books SET settings = json_set(settings, '$.exits_off', json('true'))
		WHERE settings ->> 'status' IN ('off', 'stopping') AND settings ->> 'reason' IS NULL
		AND EXISTS (SELECT 1 FROM positions p WHERE p.symbol = books.symbol AND p.book = books.book AND p.end_time = 0)`)
	return err
}

// exemptEarlierFees keeps the commissions that were paid in other assets so far from becoming a loss of the day of the
// upgrade: they have counted at the price 0.
func exemptEarlierFees(ctx context.Context, tx sqlite.Tx) error {
	assets, err := assetRisks(ctx, tx)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(assets)) {
		a := assets[name]
		a.FeePrices = make(map[string]decimal.Decimal)
		for asset := range a.Fees {
			a.FeePrices[asset] = decimal.Zero
		}
		if err := PutRisk(ctx, tx, "asset", name, a); err != nil {
			return err
		}
	}
	return nil
}
