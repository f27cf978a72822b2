package replicated

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy/risk"
)

// MarksChange has the latest prices of symbols, and the balances of the account. The profit, the limits
// of losses and the reserve follow from them.
type MarksChange struct {
	Node string          `json:"node"`
	Time exchange.Micros `json:"time"` // of the exchange's clock
	// Prices has the latest price of each symbol. Those without positions are ignored.
	Prices map[string]decimal.Decimal `json:"prices,omitempty"`
	// Balances are what the account has of each asset, including what orders lock, but without what books
	// hold of it as their base asset.
	Balances map[string]decimal.Decimal `json:"balances,omitempty"`
	// Held is what books hold of the assets in Balances, if anything.
	Held map[string]decimal.Decimal `json:"held,omitempty"`
	// FeePrices has the latest prices of the assets in which commissions are paid, by quote asset and asset.
	FeePrices map[string]map[string]decimal.Decimal `json:"fee_prices,omitempty"`
}

func (m *MarksChange) validate() error {
	for _, symbol := range slices.Sorted(maps.Keys(m.Prices)) {
		if err := validSymbol(symbol); err != nil {
			return err
		}
		if err := validAmounts(amount{"price of " + symbol, m.Prices[symbol]}); err != nil {
			return err
		}
		if m.Prices[symbol].Sign() <= 0 {
			return invalid("price of "+symbol, m.Prices[symbol], "more than 0")
		}
	}
	if err := cmp.Or(validBalances("balance", m.Balances), validBalances("held", m.Held)); err != nil {
		return err
	}
	for _, asset := range slices.Sorted(maps.Keys(m.FeePrices)) {
		if err := cmp.Or(validText("asset", asset), validBalances("price", m.FeePrices[asset])); err != nil {
			return err
		}
	}
	if err := validNode("node", m.Node, false); err != nil {
		return err
	}
	return validNumber("time", int64(m.Time), 1)
}

func (m *MarksChange) scope() Scope { return Scope{} }

func (m *MarksChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	assets, err := assetRisks(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	rules, err := riskRules(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	changed := make(map[string]bool)
	if !rules.Version4 {
		for _, a := range assets {
			a.Advance(m.Time) // a new day is a new minute, in which the asset is stored
		}
	}
	for _, symbol := range slices.Sorted(maps.Keys(m.Prices)) {
		s, err := symbolRisk(ctx, tx, symbol)
		if err != nil {
			return Result{}, err
		}
		if s.Held.IsZero() || assets[s.Asset] == nil {
			continue
		}
		assets[s.Asset].Mark(s, m.Prices[symbol])
		changed[s.Asset] = true
		if err := PutRisk(ctx, tx, "symbol", symbol, s); err != nil {
			return Result{}, err
		}
	}
	for asset, balance := range m.Balances {
		if assets[asset] != nil {
			assets[asset].RecordBalance(balance)
			assets[asset].Held = m.Held[asset]
			changed[asset] = true
		}
	}
	if err := m.keepUntraded(ctx, tx, assets); err != nil {
		return Result{}, err
	}
	for asset, prices := range m.FeePrices {
		if assets[asset] != nil {
			setFeePrices(assets[asset], prices)
			changed[asset] = true
		}
	}
	for _, asset := range slices.Sorted(maps.Keys(assets)) {
		a := assets[asset]
		a.Advance(m.Time)
		if lost := a.Lost; !rules.MixedVersions {
			a.Limit(rules.Limits.Assets[asset])
			changed[asset] = changed[asset] || a.Lost != lost
		}
		sample := a.Sample()
		if !sample && !changed[asset] {
			continue
		}
		if err := PutRisk(ctx, tx, "asset", asset, a); err != nil {
			return Result{}, err
		}
		if sample {
			if err := sampleEquity(ctx, tx, asset, a, m.Time); err != nil {
				return Result{}, err
			}
		}
	}
	return Result{Applied: len(changed)}, nil
}

// untradedDocument has the readings of the assets that books hold and that no book has had as its quote asset yet. The sums
// of such an asset begin with them, so that its first order does not spend those coins.
const untradedDocument = "untraded assets"

// keepUntraded updates untradedDocument.
func (m *MarksChange) keepUntraded(ctx context.Context, tx sqlite.Tx, traded map[string]*risk.Asset) error {
	if len(m.Balances) == 0 {
		return nil
	}
	before, existed, err := document[map[string]*risk.Asset](ctx, tx, untradedDocument)
	if err != nil {
		return err
	}
	untraded := make(map[string]*risk.Asset)
	for asset, held := range m.Held {
		if balance, read := m.Balances[asset]; read && traded[asset] == nil {
			a := cmp.Or(before[asset], new(risk.Asset))
			a.RecordBalance(balance)
			a.Held, untraded[asset] = held, a
		}
	}
	if len(untraded) > 0 {
		return putDocument(ctx, tx, untradedDocument, untraded)
	}
	if existed {
		_, err = deleteDocument(ctx, tx, untradedDocument)
	}
	return err
}

// beginAsset adds an asset to the sums if it is new and has readings.
func beginAsset(ctx context.Context, tx sqlite.Tx, assets map[string]*risk.Asset, asset string) error {
	if assets[asset] != nil {
		return nil
	}
	untraded, _, err := document[map[string]*risk.Asset](ctx, tx, untradedDocument)
	if a := untraded[asset]; a != nil {
		assets[asset] = a
	}
	return err
}

// setFeePrices replaces the prices of the assets in which commissions are paid. For the limits of losses, a commission
// counts at the price that was known when it was paid, or else at the first one: those of last year are no loss today.
func setFeePrices(a *risk.Asset, prices map[string]decimal.Decimal) {
	for asset, before := range a.FeePrices {
		change := a.Fees[asset].Mul(prices[asset].Sub(before))
		a.Midnight, a.High = a.Midnight.Sub(change), a.High.Sub(change)
	}
	a.FeePrices = prices
}

// minutesKept is how long the samples of every minute are kept. Later, only that of the first minute
// of each hour is left.
const minutesKept = 48 * exchange.Hour

// sampleEquity records the profit of an asset.
func sampleEquity(ctx context.Context, tx sqlite.Tx, asset string, a *risk.Asset, now exchange.Micros) error {
	at := now - now%exchange.Minute
	if _, err := tx.Exec(ctx, "INSERT INTO equity (asset, sample_time, realized, unrealized) VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING",
		asset, int64(at), sqlite.AmountText(a.Cash.Add(a.Invested)), sqlite.AmountText(a.Unrealized())); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, "DELETE FROM equity WHERE asset = ? AND sample_time BETWEEN ? AND ? AND sample_time % ? >= ?",
		asset, int64(at-minutesKept-2*exchange.Hour), int64(at-minutesKept), int64(exchange.Hour), int64(exchange.Minute))
	return err
}

// EquityPoint is the profit of all books with the same quote asset at a time.
type EquityPoint struct {
	Asset                string
	Time                 exchange.Micros
	Realized, Unrealized decimal.Decimal
}

// Equity returns the profit over time since a time, sorted by time and asset.
func (db *DB) Equity(ctx context.Context, since exchange.Micros) ([]EquityPoint, error) {
	points, err := sqlite.Collect(ctx, db.file, func(row sqlite.Scanner) (p EquityPoint, err error) {
		err = row.Scan(&p.Asset, &p.Time, &p.Realized, &p.Unrealized)
		return p, err
	}, "SELECT asset, sample_time, realized, unrealized FROM equity WHERE sample_time >= ? ORDER BY sample_time, asset", int64(since))
	if err != nil {
		return nil, fmt.Errorf("read profit over time: %w", err)
	}
	return points, nil
}
