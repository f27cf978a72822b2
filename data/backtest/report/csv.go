package report

import (
	"encoding/csv"
	"io"
	"strconv"

	"github.com/shopspring/decimal"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

// csvTime is the time format: RFC 3339 with microseconds.
const csvTime = "2006-01-02T15:04:05.000000Z"

// CSV writes the result as a header and one record. Columns have the names of the JSON fields, including
// those of the settings. Figures that are null in JSON are empty. Open positions are summarized by their
// number, total cost and total value.
func CSV(w io.Writer, r backtest.Result) error {
	var cost, value decimal.Decimal
	for _, o := range r.Open {
		cost, value = cost.Add(o.Cost), value.Add(o.Value)
	}
	integer := strconv.Itoa
	columns := [][2]string{
		{"symbol", r.Symbol},
		{"from", r.From.Time().Format(csvTime)}, {"to", r.To.Time().Format(csvTime)},
		{"strategy", r.Settings.Strategy}, {"budget", r.Settings.Budget.String()},
	}
	for _, p := range r.Definition.Params {
		columns = append(columns, [2]string{p.Name, r.Settings.Params[p.Name].String()})
	}
	for _, e := range exits(r.Settings.Exits) {
		columns = append(columns, [2]string{e.name, e.value.String()})
	}
	columns = append(columns, [][2]string{
		{"commission", r.Commission.String()},
		{"trades", strconv.FormatInt(r.Trades, 10)}, {"missing_trades", strconv.FormatInt(r.Missing, 10)},
		{"first_price", r.FirstPrice.String()}, {"last_price", r.LastPrice.String()},
		{"orders", integer(r.Orders)}, {"fills", integer(r.Fills)},
		{"cycles", integer(r.Cycles)}, {"won", integer(r.Won)}, {"refused", integer(r.Refused)},
		{"profit", r.Profit.String()}, {"profit_share", r.ProfitShare.String()},
		{"realized", r.Realized.String()}, {"fees", r.Fees.String()},
		{"max_drawdown", r.MaxDrawdown.String()}, {"max_drawdown_share", r.MaxDrawdownShare.String()},
		{"exposure", r.Exposure.String()}, {"time_in_market", r.TimeInMarket.String()},
		{"win_rate", optional(r.WinRate)}, {"profit_factor", optional(r.ProfitFactor)},
		{"expectancy", optional(r.Expectancy)}, {"cagr", optional(r.CAGR)}, {"sharpe", optional(r.Sharpe)},
		{"sortino", optional(r.Sortino)}, {"calmar", optional(r.Calmar)},
		{"buy_and_hold", r.BuyAndHold.String()}, {"buy_and_hold_share", r.BuyAndHoldShare.String()},
		{"open", integer(len(r.Open))}, {"open_cost", cost.String()}, {"open_value", value.String()},
		{"remainder", r.Remainder.String()}, {"remainder_cost", r.RemainderCost.String()},
		{"coverage_share", r.Coverage.Share.String()}, {"coverage_gaps", integer(r.Coverage.Gaps)},
		{"both_hit", integer(r.BothHit)}, {"reduced", integer(r.Reduced)},
	}...)
	out := csv.NewWriter(w)
	for i := range 2 {
		record := make([]string, len(columns))
		for n, c := range columns {
			record[n] = c[i]
		}
		if err := out.Write(record); err != nil {
			return err
		}
	}
	out.Flush()
	return out.Error()
}

func optional(d *decimal.Decimal) string {
	if d == nil {
		return ""
	}
	return d.String()
}

// OrderLine writes an order as a line with side, price, quantity and status, separated by commas.
func OrderLine(w io.Writer, o exchange.Order) error {
	_, err := io.WriteString(w, string(o.Side)+","+o.Price.String()+","+o.OriginalQuantity.String()+","+string(o.Status)+"\n")
	return err
}

// FillLine writes a fill as a line with time, side, price, quantity, commission and the asset of the
// commission, separated by commas.
func FillLine(w io.Writer, f exchange.Fill) error {
	_, err := io.WriteString(w, f.Time.Time().Format(csvTime)+","+string(f.Side)+","+f.Price.String()+","+f.Quantity.String()+","+
		f.Commission.String()+","+f.CommissionAsset+"\n")
	return err
}
