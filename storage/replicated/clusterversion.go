package replicated

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

const versionDocument = "version"

// The versions that have changed commands or their effects. Compare them with the cluster's version, never
// CommandVersion, which rises.
const (
	// ProtectionVersion is the version from which exits go on in stopped books, limits of losses last, and marks have the
	// prices of commissions.
	ProtectionVersion = 4
	// EvidenceVersion is the first version after release 520b5db. From it on, a day begins at the last price known before
	// it, marks say which quote assets books hold, and baskets count remainders.
	EvidenceVersion = 5
	// ScriptsVersion is the version from which positions have stops and targets of their own, and scripts have series.
	ScriptsVersion = 6
	// SignalsVersion is the version from which orders by hand have receipts, and baskets can have weights.
	SignalsVersion = 7
	// FineVersion is the version from which symbols with more than 8 decimal places have settings.
	FineVersion = 7
	// IdentityVersion is the first version after release 0.5. From it on, nodes check each other's identity and state.
	IdentityVersion = 8
)

// MixedVersions reports whether a cluster with a version may have members of a release before ProtectionVersion. Exits then
// do not apply to stopped books, and steps have only what these nodes know.
func MixedVersions(version int) bool { return version < ProtectionVersion }

// PlainScripts reports whether a cluster with a version may have members of a release before ScriptsVersion.
func PlainScripts(version int) bool { return version < ScriptsVersion }

// NoRenewal reports whether a cluster with a version may have members that cannot read renewed positions.
func NoRenewal(version int) bool { return version < SignalsVersion }

// UpgradeChange raises the cluster's version, once all members know it. From then on, commands have the effects of
// that version, and nodes of earlier releases cannot join any more. A new cluster begins with version 1.
type UpgradeChange struct {
	Version int `json:"version"` // as CommandVersion; a stored one that is as high stays
}

func (c *UpgradeChange) validate() error {
	if c.Version < 1 || c.Version > CommandVersion {
		return invalid("version", c.Version, fmt.Sprint("1 to ", CommandVersion))
	}
	return nil
}

func (c *UpgradeChange) scope() Scope { return Scope{All: true} }

func (c *UpgradeChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	before, err := clusterVersion(ctx, tx)
	if err != nil || c.Version <= before {
		return Result{}, err
	}
	if before < ProtectionVersion {
		if err := turnExitsOff(ctx, tx); err != nil {
			return Result{}, fmt.Errorf("exits of stopped books: %w", err)
		}
		if err := exemptEarlierFees(ctx, tx); err != nil {
			return Result{}, fmt.Errorf("commissions: %w", err)
		}
	}
	if err := putDocument(ctx, tx, versionDocument, c); err != nil {
		return Result{}, err
	}
	return Result{Applied: 1}, deductAllRemainders(ctx, tx)
}

// clusterVersion returns the version that is in force.
func clusterVersion(ctx context.Context, q sqlite.Querier) (int, error) {
	c, exists, err := document[UpgradeChange](ctx, q, versionDocument)
	if err != nil || !exists {
		return 1, err
	}
	return c.Version, nil
}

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
