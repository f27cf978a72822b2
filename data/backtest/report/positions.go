package report

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// MaxPositions is the number of closed positions that a page lists: the latest ones.
const MaxPositions = 500

// Table is a table that is formatted for people.
type Table struct {
	Columns []string
	Rows    [][]string
}

// position is a closed position with the result that has it.
type position struct {
	*backtest.ClosedPosition
	of *backtest.Result
}

// positionsOf returns the closed positions of all results, in the order in which they were closed.
func positionsOf(results []backtest.Result) []position {
	var all []position
	for i := range results {
		for n := range results[i].Positions {
			all = append(all, position{&results[i].Positions[n], &results[i]})
		}
	}
	slices.SortStableFunc(all, func(a, b position) int { return cmp.Compare(a.ExitTime, b.ExitTime) })
	return all
}

// Positions returns a table of up to limit closed positions of the results: the latest ones. If there are several results,
// each row begins with the symbol and the strategy.
func Positions(results []backtest.Result, limit int, quote string, zone *time.Location) Table {
	first := 2
	if len(results) > 1 {
		first = 0
	}
	t := Table{Columns: []string{"symbol", "strategy", "opened", "bought", "closed", "sold", "closed by", "held", "quantity", "profit " + quote, "%"}[first:]}
	all := positionsOf(results)
	all = all[max(len(all)-limit, 0):]
	for _, p := range all {
		t.Rows = append(t.Rows, []string{
			p.of.Symbol, p.of.Settings.Strategy, clockIn(p.EntryTime, zone), level(p.EntryPrice), clockIn(p.ExitTime, zone), level(p.ExitPrice),
			reason(string(p.Reason)), span(p.EntryTime, p.ExitTime), p.Quantity.String(), human.Money(p.Profit), percent(p.ProfitShare),
		}[first:])
	}
	if hasPerpetual(results) {
		t.addPerpetuals(2-first, func(row int) (bool, decimal.Decimal) { return all[row].Short, all[row].Funding })
	}
	t.addOptional("entry name", func(row int) string { return all[row].EntryName })
	t.addOptional("exit name", func(row int) string { return all[row].ExitName })
	return t
}

// addOptional appends a column, unless all its cells are empty.
func (t *Table) addOptional(column string, cell func(row int) string) {
	used := false
	for i := range t.Rows {
		used = used || cell(i) != ""
	}
	if !used {
		return
	}
	t.Columns = append(t.Columns, column)
	for i := range t.Rows {
		t.Rows[i] = append(t.Rows[i], cmp.Or(cell(i), "-"))
	}
}

// addPerpetuals adapts a table of positions to perpetuals. It inserts their direction at a column, and appends their funding.
func (t *Table) addPerpetuals(column int, of func(row int) (short bool, funding decimal.Decimal)) {
	renamed := map[string]string{"bought": "entry", "sold": "exit"}
	for i, name := range t.Columns {
		t.Columns[i] = cmp.Or(renamed[name], name)
	}
	t.Columns = append(slices.Insert(t.Columns, column, "side"), "funding")
	for i, row := range t.Rows {
		side := "long"
		short, funding := of(i)
		if short {
			side = "short"
		}
		t.Rows[i] = append(slices.Insert(row, column, side), human.Money(funding))
	}
}

// OpenPositions returns a table of the positions that are open at the end of a backtest.
func OpenPositions(r *backtest.Result, quote string, zone *time.Location) Table {
	t := Table{Columns: []string{"open since", "quantity", "bought", "target", "cost", "worth", "profit " + quote}}
	for _, o := range r.Open {
		target := "none"
		if o.SellPrice != nil {
			target = o.SellPrice.String()
		}
		t.Rows = append(t.Rows, []string{
			clockIn(o.Since, zone), o.Quantity.String(), level(o.BuyPrice), target, human.Money(o.Cost), human.Money(o.Value), human.Money(o.Profit),
		})
	}
	if exchange.IsPerpetual(r.Symbol) {
		t.addPerpetuals(0, func(row int) (bool, decimal.Decimal) { return r.Open[row].Short, r.Open[row].Funding })
	}
	t.addOptional("entry name", func(row int) string { return r.Open[row].EntryName })
	return t
}

// Months returns a table of the positions that were closed in each month.
func Months(months []backtest.MonthlyProfit, quote string) Table {
	t := Table{Columns: []string{"month", "positions", "profit " + quote, "open positions", "total"}}
	for _, m := range months {
		t.Rows = append(t.Rows, []string{m.Month, strconv.Itoa(m.Cycles), human.Money(m.Realized), human.Money(m.Open), human.Money(m.Profit)})
	}
	return t
}

// PositionsCSV writes a header and a record for each closed position of the results, in the order in which they were closed.
func PositionsCSV(w io.Writer, results []backtest.Result) error {
	out := human.NewCSVWriter(w) // Flush returns the errors of Write
	header := []string{
		"symbol", "strategy", "entry_time", "entry_price", "exit_time", "exit_price", "reason", "duration_seconds", "quantity", "cost", "profit", "profit_share",
		"short", "leverage", "funding", "entry_name", "exit_name",
	}
	_ = out.Write(header)
	for _, p := range positionsOf(results) {
		record := []string{
			p.of.Symbol, p.of.Settings.Strategy, p.EntryTime.Time().Format(csvTime), p.EntryPrice.String(), p.ExitTime.Time().Format(csvTime), p.ExitPrice.String(),
			string(p.Reason), decimal.New(int64(p.Duration), -6).String(), p.Quantity.String(), p.Cost.String(), p.Profit.String(), p.ProfitShare.String(),
			strconv.FormatBool(p.Short), leverage(p.of), p.Funding.String(), p.EntryName, p.ExitName,
		}
		_ = out.Write(record)
	}
	return out.Flush()
}

// clockIn formats a time with the name of its zone.
func clockIn(t exchange.Micros, zone *time.Location) string {
	return t.Time().In(zone).Format("2006-01-02 15:04:05 MST")
}

// span formats the time between two times, in whole seconds.
func span(from, to exchange.Micros) string {
	return human.Duration((time.Duration(to-from) * time.Microsecond).Round(time.Second))
}
