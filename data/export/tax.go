package export

import (
	"fmt"
	"iter"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// TaxFill is a fill with the details that tax programs need.
type TaxFill struct {
	exchange.Fill
	BaseAsset, QuoteAsset string
	Exchange              string
	Strategy              string // empty for an order that Hedgehog did not place
	Note                  string // a warning for the reader, or empty

	// Profit is what a perpetual's fill realizes before its fee, and Funding what it receives. A funding payment has no quantity.
	Profit, Funding decimal.Decimal
}

// TaxFills returns a table of fills in the format Koinly or CoinTracking. A fill can have a second row for its fee.
// A perpetual exchanges no coins, so it has a row for each cash flow instead.
func TaxFills(format Format, fills iter.Seq2[TaxFill, error]) Table {
	header, rowsOf := koinlyHeader, koinlyRows
	if format == CoinTracking {
		header, rowsOf = coinTrackingHeader, coinTrackingRows
	}
	var fields []field[[]string]
	for i, name := range strings.Split(header, ",") {
		fields = append(fields, textOf(name, func(row *[]string) string { return (*row)[i] }))
	}
	return tableOf("fills", func(yield func([]string, error) bool) {
		for f, err := range fills {
			if err != nil {
				yield(nil, err)
				return
			}
			for _, row := range rowsOf(&f) {
				if !yield(row, nil) {
					return
				}
			}
		}
	}, fields...)
}

const (
	koinlyHeader = "Date,Sent Amount,Sent Currency,Received Amount,Received Currency,Fee Amount,Fee Currency," +
		"Net Worth Amount,Net Worth Currency,Tag,Description,TxHash"
	// The optional columns are left out, because descriptions of their order disagree.
	coinTrackingHeader = "Type,Buy Amount,Buy Currency,Sell Amount,Sell Currency,Fee,Fee Currency,Exchange,Trade-Group,Comment,Date"
)

// koinlyRows returns amounts before the fee, which Koinly deducts.
func koinlyRows(f *TaxFill) (rows [][]string) {
	row := func(sent, received, fee coins, tag, id string) []string {
		return []string{
			f.date(), sent.text(), sent.asset, received.text(), received.asset, fee.text(), fee.asset, "", "", tag, f.noted(f.Strategy), id,
		}
	}
	if exchange.IsPerpetual(f.Symbol) {
		for _, flow := range f.cashFlows() {
			rows = append(rows, row(flow.sent, flow.received, coins{}, flow.koinlyTag, flow.id))
		}
		return rows
	}
	sent, received, fee := f.legs()
	if fee.amount.IsNegative() {
		return [][]string{row(sent, received, coins{}, "", f.id()), row(coins{}, fee.neg(), coins{}, "fee refund", f.id()+"-rebate")}
	}
	return [][]string{row(sent, received, fee, "", f.id())}
}

// coinTrackingRows returns amounts after the fee, because CoinTracking's fee column changes no balance.
func coinTrackingRows(f *TaxFill) (rows [][]string) {
	rowWithID := func(id, kind string, received, sent, fee coins) []string {
		return []string{
			kind, received.text(), received.asset, sent.text(), sent.asset, fee.text(), fee.asset,
			f.Exchange, f.Strategy, f.noted(id), f.date(),
		}
	}
	if exchange.IsPerpetual(f.Symbol) {
		for _, flow := range f.cashFlows() {
			rows = append(rows, rowWithID(flow.id, flow.coinTrackingType, flow.received, flow.sent, coins{}))
		}
		return rows
	}
	row := func(kind string, received, sent, fee coins) []string {
		return rowWithID(f.id(), kind, received, sent, fee)
	}
	sent, received, fee := f.legs()
	switch {
	case fee.amount.IsZero():
	case fee.asset == received.asset:
		received.amount = received.amount.Sub(fee.amount)
	case fee.asset == sent.asset:
		sent.amount = sent.amount.Add(fee.amount)
	case fee.amount.IsNegative():
		return [][]string{row("Trade", received, sent, coins{}), row("Income", fee.neg(), coins{}, coins{})}
	default:
		return [][]string{row("Trade", received, sent, coins{}), row("Other Fee", coins{}, fee, coins{})}
	}
	if fee.amount.IsNegative() {
		fee = coins{}
	}
	return [][]string{row("Trade", received, sent, fee)}
}

// legs returns what the account sent and received before the fee, and the fee, which is negative for a rebate.
func (f *TaxFill) legs() (sent, received, fee coins) {
	if !f.Commission.IsZero() {
		fee = coins{f.Commission, f.CommissionAsset}
	}
	base, quote := coins{f.Quantity, f.BaseAsset}, coins{f.Price.Mul(f.Quantity), f.QuoteAsset}
	if f.Side == exchange.Buy {
		return quote, base, fee
	}
	return base, quote, fee
}

// id is the same in every export. It includes the order, because one trade can fill two orders of the account.
func (f *TaxFill) id() string { return fmt.Sprintf("%s-%d-%d", f.Symbol, f.OrderID, f.TradeID) }

func (f *TaxFill) date() string { return f.Time.Time().UTC().Format(time.DateTime) }

func (f *TaxFill) noted(text string) string {
	if f.Note == "" {
		return text
	}
	return strings.TrimSuffix(f.Note+": "+text, ": ")
}

// coins is an amount of an asset. The zero value makes two empty cells.
type coins struct {
	amount decimal.Decimal
	asset  string
}

func (c coins) neg() coins { return coins{c.amount.Neg(), c.asset} }

func (c coins) text() string {
	if c.asset == "" {
		return ""
	}
	return c.amount.String()
}
