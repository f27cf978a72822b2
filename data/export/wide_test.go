package export_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

func writeParquetFile(t *testing.T, table export.Table) ([]byte, error) {
	path := filepath.Join(t.TempDir(), "table.parquet")
	if err := table.WriteFile(t.Context(), path, false, export.Parquet, nil); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

func TestAmountsOfOKXFitParquet(t *testing.T) {
	fills := func(commissions ...string) export.Table {
		var rows []exchange.Fill
		for _, c := range commissions {
			rows = append(rows, exchange.Fill{Price: amount("61257.4"), Quantity: amount("0.00163217"), Commission: amount(c)})
		}
		return export.Fills(rowsOf(rows...))
	}
	order := func(average string) export.Table {
		quantity := amount("0.00163217")
		return export.Orders(rowsOf(exchange.Order{ExecutedQuantity: quantity, QuoteQuantity: quantity.Mul(amount(average))}))
	}
	for name, c := range map[string]struct {
		table   export.Table
		columns []string
	}{
		"fees that fit":    {fills("0.1", "0.00000163000"), []string{"int64 commission (DECIMAL(18,8))"}},
		"fee and rebate":   {fills("0.1", "0.00000163217", "-0.000000000001"), []string{"commission (DECIMAL(38,18))", "int64 price (DECIMAL(18,8))", " quantity (DECIMAL(38,8))"}},
		"large fee":        {fills("10000000000"), []string{"commission (DECIMAL(38,8))"}},
		"large and fine":   {fills("1e24", "1e-9"), []string{"commission (DECIMAL(38,13))"}},
		"value":            {order("61257.4"), []string{"quote_quantity (DECIMAL(38,18))", "executed_quantity (DECIMAL(38,8))"}},
		"value of average": {order("61257.4333333333333333"), []string{"quote_quantity (DECIMAL(38,24))"}},
	} {
		content, err := writeParquetFile(t, c.table)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, column := range c.columns {
			if schema := mustOpenParquet(t, content).Schema().String(); !strings.Contains(schema, column) {
				t.Errorf("%s: columns\n%s\nwant %s", name, schema, column)
			}
		}
		if got, want := mustReadParquet(t, content), mustReadCSV(t, mustWrite(t, c.table, export.CSV)); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: Parquet has\n%q\nCSV has\n%q", name, got, want)
		}
	}
	if _, err := writeParquetFile(t, fills("1e30", "1e-9")); err == nil || !strings.Contains(err.Error(), "does not fit DECIMAL(38,9)") {
		t.Errorf("40 digits: error %v", err)
	}
}

func TestParquetStatisticsOfNegativeValuesInWideColumns(t *testing.T) {
	content, err := writeParquetFile(t, export.Equity(false, rowsOf(
		&strategy.Position{Symbol: "A", Income: amount("3")},
		&strategy.Position{Symbol: "A", Cost: amount("0.5265147322")},
	)))
	if err != nil {
		t.Fatal(err)
	}
	f := mustOpenParquet(t, content)
	profit := f.Root().Column("profit")
	low, high, _ := f.RowGroups()[0].ColumnChunks()[profit.Index()].(*parquet.FileColumnChunk).Bounds()
	if got := formatValue(t, profit, low) + " to " + formatValue(t, profit, high); got != "-0.5265147322 to 3" {
		t.Errorf("bounds %s", got)
	}
	if sum := mustReadParquet(t, content)[2][6]; sum != "2.4734852678" {
		t.Errorf("cumulated profit %s", sum)
	}
}
