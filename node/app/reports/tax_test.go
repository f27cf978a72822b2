package reports_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"strings"
	"testing"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/exports"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// export returns the rows of a tax export, with their cells by column, and its warnings.
func (a *account) export(format export.Format, s sqlite.Selection) (rows []map[string]string, warnings string) {
	q := api.ExportQuery{Kind: "fills", Format: string(format), Symbol: s.Symbol, FromUS: s.From, ToUS: s.To}
	table, all, err := exports.Table(a.Context(), a.db, q)
	must(a.T, err)
	var file bytes.Buffer
	_, err = table.Write(a.Context(), &file, format, nil)
	must(a.T, err)
	lines, err := csv.NewReader(&file).ReadAll()
	must(a.T, err)
	for _, line := range lines[1:] {
		row := make(map[string]string)
		for i, name := range lines[0] {
			row[name] = line[i]
		}
		rows = append(rows, row)
	}
	return rows, strings.Join(all, "\n")
}

func TestTaxExportAddsUpToTheBalances(t *testing.T) {
	a := newAccount(t, 1, strategy.RealMoney)
	foreign, err := a.client.PlaceOrder(t.Context(), exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: "web", Side: exchange.Buy, Type: exchange.Market, Quantity: d("100")})
	must(t, err)
	a.updates = append(a.updates, &foreign)
	a.storeFills()
	want, feeAssets := map[string]int{"OWN TRADE": 1}, make(map[string]bool)
	for _, b := range a.books {
		for _, f := range b.fills {
			want[b.state.Book]++
			feeAssets[f.CommissionAsset] = true
		}
	}
	if len(feeAssets) != 4 {
		t.Fatalf("fees in %v, want XRP, USDT, ETH and BNB", feeAssets)
	}
	// How each program changes balances.
	for format, signs := range map[export.Format]map[string]string{
		export.Koinly:       {"Received": "1", "Sent": "-1", "Fee": "-1"},
		export.CoinTracking: {"Buy": "1", "Sell": "-1"},
	} {
		changes, strategies := make(map[string]decimal.Decimal), make(map[string]int)
		for _, s := range []sqlite.Selection{{To: start + 20*step}, {From: start + 20*step}} {
			rows, warnings := a.export(format, s)
			if hasOwn := s.From != 0; hasOwn != strings.HasPrefix(warnings, "the file has 1 fill from your own orders") || !hasOwn && warnings != "" {
				t.Errorf("%s: warnings %q", format, warnings)
			}
			for i, row := range rows {
				for column, sign := range signs {
					asset := row[column+" Currency"]
					changes[asset] = changes[asset].Add(d(cmp.Or(row[column+" Amount"], "0")).Mul(d(sign)))
				}
				if row["Type"] != "Other Fee" {
					note, _, _ := strings.Cut(row["Comment"], "XRP")
					strategies[row["Description"]+row["Trade-Group"]+strings.TrimSuffix(note, ": ")]++
				}
				if i > 0 && row["Date"] < rows[i-1]["Date"] {
					t.Errorf("%s: row %d is older than the previous one", format, i)
				}
			}
		}
		for asset := range feeAssets {
			if change := a.engine.Free("a", asset).Sub(initial); !changes[asset].Equal(change) {
				t.Errorf("%s: %s adds up to %s, but the balance changed by %s", format, asset, changes[asset], change)
			}
		}
		if !maps.Equal(strategies, want) {
			t.Errorf("%s: trades by strategy %v, want %v", format, strategies, want)
		}
	}
}

func TestPlayMoneyIsMarkedOrLeftOut(t *testing.T) {
	for _, test := range []struct {
		traded, current strategy.Money
		warning, mark   string
	}{
		{strategy.Paper, strategy.Paper, "has %d fills with play money", "PLAY MONEY: "},
		{strategy.TestMoney, strategy.TestMoney, "has %d fills with play money", "PLAY MONEY: "},
		{strategy.TestMoney, strategy.RealMoney, "has %d fills from before the current account", "EARLIER ACCOUNT: "},
		{strategy.Paper, strategy.RealMoney, "left out %d fills", ""},
	} {
		a := newAccount(t, 0, test.traded)
		a.storeFills()
		a.switchTo(test.current)
		for _, format := range []export.Format{export.Koinly, export.CoinTracking} {
			rows, warnings := a.export(format, sqlite.Selection{})
			if !strings.Contains(warnings, fmt.Sprintf(test.warning, len(a.updates))) || (test.mark == "") != (len(rows) == 0) {
				t.Errorf("%+v, %s: %d rows, warnings %q", test, format, len(rows), warnings)
			}
			for _, row := range rows {
				if !strings.HasPrefix(row["Description"]+row["Comment"], test.mark) {
					t.Fatalf("%+v: unmarked row %v", test, row)
				}
			}
		}
	}
}

func TestEveryExportNamesWhatIsNotStored(t *testing.T) {
	a := newAccount(t, 0, strategy.RealMoney)
	a.updates = a.updates[1:]
	a.storeFills()
	for _, test := range []struct{ kind, format, lacks string }{
		{"fills", "koinly", "fills of 1 order"}, {"fills", "cointracking", "fills of 1 order"},
		{"fills", "csv", "fills of 1 order"}, {"fills", "parquet", "fills of 1 order"},
		{"orders", "csv", "1 executed order"}, {"orders", "parquet", "1 executed order"},
	} {
		warnings := func(q api.ExportQuery) string {
			q.Kind, q.Format = test.kind, test.format
			_, all, err := exports.Table(t.Context(), a.db, q)
			must(t, err)
			return strings.Join(all, "\n")
		}
		if got := warnings(api.ExportQuery{}); !strings.Contains(got, "lacks "+test.lacks+" of XRPETH between 2026-03-20 00:00:00") {
			t.Errorf("%+v: warnings %q, want the first order", test, got)
		}
		for _, q := range []api.ExportQuery{{FromUS: start + 1}, {Symbol: "XRPUSDT"}} {
			if got := warnings(q); got != "" {
				t.Errorf("%+v, %+v: warnings %q", test, q, got)
			}
		}
	}
}
