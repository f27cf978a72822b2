package reports

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"hedgehog/data/export"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/strategy"
)

// CheckArchives returns a warning for each former account that may have had real money, and whose rows an export of fills or
// orders may lack. Only the tax formats read archives.
func CheckArchives(ctx context.Context, db *storage.DB, q api.ExportQuery) (warnings []string, err error) {
	if q.Kind != "fills" && q.Kind != "orders" {
		return nil, nil
	}
	accounts, err := db.FormerAccounts(ctx)
	if err != nil {
		return nil, err
	}
	for _, a := range accounts {
		isReal := a.Money == strategy.RealMoney
		if !isReal && a.Money != strategy.NoMoney || q.FromUS >= a.End || q.ToUS != 0 && q.ToUS <= a.Start {
			continue
		}
		account := "any former account"
		if isReal {
			account = "the former account at " + a.Exchange
		}
		lacks := fmt.Sprintf("the file lacks the %s of %s %s", q.Kind, account, describePeriod(a))
		switch {
		case a.Archive == "" && isReal && a.TradingSince == 0:
		case a.Archive == "":
			warnings = append(warnings, lacks+", since this node has no archive of that period: if you traded with real money then, "+
				"export from a node that has it, or copy it into "+db.ArchivesDir())
		case a.Err != nil:
			warnings = append(warnings, fmt.Sprintf("%s, since its archive cannot be read: %v", lacks, a.Err))
		case !export.Format(q.Format).IsTax():
			warnings = append(warnings, lacks+": export them with --data-dir "+filepath.Dir(a.Archive))
		case a.HasPositions:
			err := a.Read(ctx, func(archive *storage.DB) error {
				unstored, err := CheckStored(ctx, archive, q)
				warnings = append(warnings, unstored...)
				return err
			})
			if err != nil {
				return nil, err
			}
		case isReal:
			warnings = append(warnings, fmt.Sprintf("the file may lack the last fills of %s %s: "+
				"only the node that made the switch can check that, so export there", account, describePeriod(a)))
		}
	}
	return warnings, nil
}

// describePeriod returns a text such as "before 2026-03-01 12:00:00 UTC".
func describePeriod(a storage.FormerAccount) string {
	end := a.End.Time().Format(time.DateTime) + " UTC"
	if a.Start == 0 {
		return "before " + end
	}
	return "between " + a.Start.Time().Format(time.DateTime) + " and " + end
}
