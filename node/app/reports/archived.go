package reports

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy"
)

// CheckArchives returns a warning for each former account that may have had real money, and whose rows an export of fills,
// orders or positions may lack. Only the tax formats read archives.
func CheckArchives(ctx context.Context, db *storage.DB, q api.ExportQuery) (warnings []string, err error) {
	rows, ok := map[string]string{"fills": "fills", "orders": "orders", "equity": "positions"}[q.Kind]
	if !ok {
		return nil, nil
	}
	accounts, err := db.FormerAccounts(ctx)
	if err != nil {
		return nil, err
	}
	for _, a := range accounts {
		isReal := a.Money == strategy.RealMoney
		if !isReal && a.Money != strategy.NoMoney || q.ToUS != 0 && q.ToUS <= a.Start {
			continue
		}
		account := "any former account"
		if isReal {
			account = "the former account at " + a.Exchange
		}
		if isReal && q.Kind == "fills" && a.Archive != "" && a.Err == nil {
			open, err := checkLeftOpen(ctx, a, q)
			if err != nil {
				return nil, err
			}
			warnings = append(warnings, open...)
		}
		verb := "lacks"
		if !isReal && a.Archive == "" {
			verb = "may lack"
		}
		lacks := fmt.Sprintf("the file %s the %s of %s %s", verb, rows, account, describePeriod(a))
		switch {
		case q.FromUS >= a.End:
		case a.Archive == "" && isReal && a.TradingSince == 0:
		case a.Archive == "":
			warnings = append(warnings, lacks+", since this node has no archive of that period: if you traded with real money then, "+
				"export from a node that has it, or copy it into "+db.ArchivesDir())
		case a.Err != nil:
			warnings = append(warnings, fmt.Sprintf("%s, since its archive cannot be read: %v", lacks, a.Err))
		case q.Kind == "equity" && !a.HasPositions:
			warnings = append(warnings, lacks+": they are only in the archive of the node that switched accounts")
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

// checkLeftOpen returns a warning if the cluster has left an account with open orders. They can fill at any later time, and no node
// sees that.
func checkLeftOpen(ctx context.Context, a storage.FormerAccount, q api.ExportQuery) (warnings []string, err error) {
	var open []exchange.Order
	err = a.Read(ctx, func(archive *storage.DB) (err error) {
		if !a.HasPositions {
			open, err = archive.Market.Orders(ctx, market.OrderFilter{OpenOnly: true})
			return err
		}
		positions, err := archive.Replicated.OpenPositions(ctx, "") // these also have orders without an answer
		for _, p := range positions {
			for _, o := range p.Orders {
				if o.Live() {
					open = append(open, exchange.Order{Symbol: p.Symbol, Time: o.Time})
				}
			}
		}
		return err
	})
	var symbols []string
	for _, o := range open {
		if selects(q, o.Symbol) && (q.ToUS == 0 || o.Time < q.ToUS) {
			symbols = append(symbols, o.Symbol)
		}
	}
	if err != nil || len(symbols) == 0 {
		return nil, err
	}
	slices.Sort(symbols)
	orders := human.Count(len(symbols), "open order")
	return []string{fmt.Sprintf("the former account at %s %s was left with %s in %s, whose later fills may be missing: "+
		"compare the file with the exchange's own export, and add the missing fills from there",
		a.Exchange, describePeriod(a), orders, abridge(slices.Compact(symbols)))}, nil
}

// describePeriod returns a text such as "before 2026-03-01 12:00:00 UTC".
func describePeriod(a storage.FormerAccount) string {
	end := a.End.Time().Format(time.DateTime) + " UTC"
	if a.Start == 0 {
		return "before " + end
	}
	return "between " + a.Start.Time().Format(time.DateTime) + " and " + end
}
