package dump

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// LineError is returned for an invalid line.
type LineError struct {
	File   string
	Line   int    // starting at 1; the number of the row if the file has no lines
	Column string // name of the column; empty if the whole line is invalid
	Value  string // invalid value
	Reason string
}

// Error returns the file, the line, the column and the value with the reason.
func (e *LineError) Error() string {
	return fmt.Sprintf("%s: line %d: %s%.200q: %s", e.File, e.Line, strings.TrimPrefix(e.Column+" ", " "), e.Value, e.Reason)
}

// errLeftOut is the result of a row that is irregular or has no data. It is not an error of the file.
var errLeftOut = errors.New("left out")

// maxSeries is the maximum number of symbols and lengths of candles in a file.
const maxSeries = 30_000

// row is the row that a Reader is parsing. Its methods keep the first error.
type row struct {
	*Reader
	cells   []string
	err     error
	rounded bool // one of its prices
}

// cell returns the text of a column, which is empty if the file or the row lacks it.
func (l *layout) cell(cells []string, r role) string {
	if i := l.at[r]; i >= 0 && i < len(cells) {
		return cells[i]
	}
	return ""
}

// timeText returns the text of the time, which can be in two columns.
func (l *layout) timeText(cells []string) string {
	if l.has(colClock) {
		return l.cell(cells, colTime) + " " + l.cell(cells, colClock)
	}
	return l.cell(cells, colTime)
}

func (w *row) text(r role) string { return w.cell(w.cells, r) }

// fail records that a column is invalid.
func (w *row) fail(r role, format string, args ...any) {
	if w.err != nil {
		return
	}
	reason := fmt.Errorf(format, args...)
	if err := human.CheckText(w.text(r)); err != nil {
		reason = err
	} else { // stray bytes can also be in the time of day, or make a total pass for data
		reason = mentionStrayBytes(reason, w.usedCells(w.cells)...)
	}
	w.err = &LineError{File: w.file, Line: w.line, Column: roleNames[r], Value: w.text(r), Reason: reason.Error()}
}

// leaveOut counts the row, unless it has an error already.
func (w *row) leaveOut(count *int64) {
	if w.err == nil {
		w.err = errLeftOut
		*count++
	}
}

func (w *row) whole(r role) int64 {
	n, ok := parseWhole(w.text(r), w.sign)
	isUUID := !ok && strings.Count(w.text(r), "-") == 4
	if isUUID {
		w.fail(r, useCandles)
	}
	if !ok || n == math.MaxInt64 {
		w.fail(r, "want a whole number with all its digits")
	}
	return n
}

// unrounded returns an amount that needs no rounding, or 0. Exchanges and exports write no noise.
func (w *row) unrounded(r role) exchange.Units {
	if u, err := exchange.ParseUnits(w.text(r)); err == nil && w.sign == '.' && (u.Plain() || w.exact) {
		return u
	}
	return 0
}

func (w *row) quantity() exchange.Units {
	if u := w.unrounded(colQuantity); u > 0 {
		return u
	}
	u, ok := parseAmount(w.text(colQuantity), w.sign)
	if !ok || u == 0 {
		w.fail(colQuantity, "want a decimal number above 0, with at most 16 decimal places")
	}
	return u
}

func (w *row) price(r role) decimal.Decimal {
	d, ok := parseNumber(w.text(r), w.sign)
	if !ok || d.IsZero() {
		w.fail(r, "want a decimal number above 0")
		return d
	}
	if w.exact && w.unrounded(r) > 0 {
		return d
	}
	d, rounded, err := imported.RoundPrice(d)
	if err != nil {
		w.fail(r, "%v", err)
	}
	w.rounded = w.rounded || rounded
	return d
}

// maxPrice is the highest price of a trade.
const maxPrice exchange.Units = math.MaxInt64

// tradePrice is price for a trade. The usual ones need no allocation.
func (w *row) tradePrice() exchange.Units {
	u := w.unrounded(colPrice)
	if u == 0 {
		u, _ = exchange.RoundUnits(w.price(colPrice))
	}
	if u == 0 || maxPrice.Less(u) {
		w.fail(colPrice, "want a price below 92 billion")
	}
	return u
}

// accept adds a valid row that follows the previous ones.
func (w *row) accept(id int64, at exchange.Micros) {
	w.order.add(id, at)
	if w.rounded {
		w.roundedRows++
	}
}

func (w *row) time(notBefore exchange.Micros) exchange.Micros {
	t, err := w.parseTime(w.timeText(w.cells), notBefore)
	if err != nil {
		w.fail(colTime, "%v", err)
	}
	return t
}

// begin checks the number of cells, of which the row had the given number with the empty ones at its end. It
// makes the row's symbol and length of candles those of the Reader.
func (w *row) begin(cells int) {
	if len(w.cells) > w.width || cells < w.filled {
		reason := mentionStrayBytes(fmt.Errorf("%d columns, want the %d of the other lines", len(w.cells), w.width), w.cells...)
		w.err = &LineError{File: w.file, Line: w.line, Value: strings.Join(w.cells, string(cmp.Or(w.separator, ','))),
			Reason: reason.Error()}
		return
	}
	if !w.has(colSymbol) && !w.has(colInterval) {
		return
	}
	name := w.name
	if text := w.text(colSymbol); w.has(colSymbol) && text != name.Symbol {
		var err error
		if name.Symbol, err = w.symbol(text); err != nil {
			w.fail(colSymbol, "%v", err)
		}
	}
	if w.has(colInterval) {
		var err error
		if name.Minutes, err = ParseTimeframe(w.text(colInterval)); err != nil {
			w.fail(colInterval, "%v", err)
		}
	}
	if w.opts.Symbol != "" && !SameSymbol(name.Symbol, w.opts.Symbol) || w.has(colInterval) && w.opts.Minutes != 0 && name.Minutes != w.opts.Minutes {
		w.leaveOut(&w.leftOut.NotSelected)
	}
	if w.err != nil || name == w.name {
		return
	}
	if len(w.orders) == maxSeries {
		w.fail(colSymbol, "the file has too many symbols")
		return
	}
	w.orders[w.name] = w.order
	w.name, w.order = name, w.orders[name]
}

// symbol parses the symbol of a row.
func (l *layout) symbol(text string) (string, error) {
	switch {
	case l.exact && strings.Count(text, "-") == 1 && exchange.ValidSymbolName(text):
		return strings.Clone(text), nil
	case l.okx && strings.Contains(text, "-"):
		return "", errors.New("want a symbol of the spot market, such as BTC-USDT")
	case l.perpetual:
		symbol, err := parseSymbol(text)
		return asPerpetual(symbol), err
	default:
		return parseSymbol(text)
	}
}

// isSide reports whether a cell is the side of a trade.
func isSide(text string) bool {
	return strings.EqualFold(text, "buy") || strings.EqualFold(text, "sell")
}

// parseSymbol parses a symbol in any spelling, also after the name of an exchange, as in BINANCE:BTCUSDT.
func parseSymbol(text string) (string, error) {
	if before, after, found := strings.Cut(text, ":"); found && !strings.Contains(before, "/") {
		text = after
	}
	symbol, err := human.ParseSymbol(text)
	return strings.Clone(symbol), err
}

// asTrade parses a trade or an aggregate trade.
func (w row) asTrade() (t exchange.AggTrade, err error) {
	aggregate := w.kind == AggTrades
	if aggregate && w.markedInvalid() {
		w.leaveOut(&w.leftOut.Invalid)
	}
	t.ID, t.Price, t.Quantity = w.whole(colID), w.tradePrice(), w.quantity()
	if aggregate {
		if t.FirstID, t.LastID = w.whole(colFirstID), w.whole(colLastID); t.LastID < t.FirstID {
			w.fail(colLastID, "want the first id, %d, or more", t.FirstID)
		}
	}
	t.Time = w.time(w.order.lastTime)
	var ok bool
	if text := w.text(colMaker); w.side {
		if t.BuyerIsMaker = strings.EqualFold(text, "sell"); !isSide(text) {
			w.fail(colMaker, "want buy or sell")
		}
	} else if t.BuyerIsMaker, ok = parseFlag(text); !ok {
		w.fail(colMaker, "want True or False")
	}
	switch {
	case w.err != nil:
	case w.order.follows(t.ID, t.Time):
		w.accept(t.ID, t.Time)
	case t.ID >= w.order.next:
		w.fail(colTime, "times must not fall, the previous one is %d µs", w.order.lastTime)
	case w.order.had(t.ID) && t.Time <= w.order.lastTime:
		w.leaveOut(&w.leftOut.Repeated)
	case t.ID == w.order.next-1:
		w.leaveOut(&w.leftOut.ReusedID)
	case t.ID <= 1 && t.Time > w.order.lastTime:
		w.fail(colID, "the previous one is %d: if the ids restart each day, keep each day in a file of its own", w.order.next-1)
	default:
		w.fail(colID, "the previous one is %d: sort the rows by id", w.order.next-1)
	}
	return t, w.err
}

// markedInvalid reports whether the exchange has marked an aggregate trade as invalid. It then has no price,
// no quantity and no trades.
func (w *row) markedInvalid() bool {
	if !strings.HasPrefix(w.text(colFirstID), "-1") || !strings.HasPrefix(w.text(colLastID), "-1") {
		return false
	}
	price, ok := parseAmount(w.text(colPrice), w.sign)
	return ok && price == 0
}

// asCandle parses a candle. If it has the same start as the candle before it, which the Reader still holds, the
// more complete one of them is held and the row is left out.
func (w row) asCandle() (c exchange.Candle, err error) {
	held := &w.held
	c = exchange.Candle{Symbol: w.name.Symbol, Minutes: w.name.Minutes, StartTime: w.time(w.order.lastTime + 1)}
	if !slices.ContainsFunc([]role{colOpen, colHigh, colLow, colClose}, func(r role) bool { return !isBlank(w.text(r)) }) {
		w.leaveOut(&w.leftOut.NoPrices)
	}
	c.Open, c.High, c.Low, c.Close = w.price(colOpen), w.price(colHigh), w.price(colLow), w.price(colClose)
	c.Volume, c.Trades = w.volume(!c.High.Equal(c.Low))
	length := exchange.Minutes(c.Minutes)
	id, end := int64(c.StartTime/length), w.end(c.StartTime)
	switch {
	case w.err != nil:
	case c.High.LessThan(c.Open) || c.High.LessThan(c.Close) || c.High.LessThan(c.Low):
		w.fail(colHigh, "want the highest of the prices; if the columns have another order, name them with --columns")
	case c.Low.GreaterThan(c.Open) || c.Low.GreaterThan(c.Close):
		w.fail(colLow, "want the lowest of the prices; if the columns have another order, name them with --columns")
	case exchange.CandleStart(c.StartTime, c.Minutes) != c.StartTime || end > c.StartTime+length:
		w.leaveOut(&w.leftOut.OffGrid)
	case w.order.follows(id, c.StartTime):
		w.accept(id, c.StartTime)
	case !w.order.had(id):
		w.fail(colTime, "the previous one is %s: sort the rows by time", w.order.lastTime.Time().Format("2006-01-02 15:04 UTC"))
	case held.StartTime != c.StartTime || held.Symbol != c.Symbol || held.Minutes != c.Minutes:
		w.leaveOut(&w.leftOut.Repeated)
	case held.Open.Equal(c.Open):
		if c.Volume.GreaterThan(held.Volume) {
			*held = c
		}
		w.leaveOut(&w.leftOut.Repeated)
	case w.localTimes:
		w.fail(colTime, "another candle has this time too; if the times are local, give their zone with --timezone")
	case !nearlyEqual(held, &c):
		w.fail(colTime, "another candle has this time too, with other prices: remove one of them")
	default:
		if c.Volume.Exponent() < held.Volume.Exponent() { // it is less rounded
			*held = c
		}
		w.leaveOut(&w.leftOut.Repeated)
	}
	return c, w.err
}

// nearlyEqual reports whether two candles can be the same one with other rounding: their amounts differ by at most 0.1 %.
func nearlyEqual(a, b *exchange.Candle) bool {
	others := b.Amounts()
	for i, amount := range a.Amounts() {
		if amount.Sub(*others[i]).Abs().Shift(3).GreaterThan(*amount) {
			return false
		}
	}
	return true
}

// volume returns the volume of a candle and its number of trades. That is 1 if the file does not have it. A candle
// whose price has moved had trades, even if the file has no volume for it, as often at Yahoo. It gets the smallest volume,
// as do all candles in a file without that column.
func (w *row) volume(moved bool) (volume decimal.Decimal, trades int64) {
	text, power := cutMagnitude(w.text(colVolume))
	if !w.has(colVolume) {
		text, moved = "0", true
	}
	volume, ok := parseNumber(text, w.sign)
	if !ok {
		w.fail(colVolume, "want a decimal number of 0 or more")
	}
	if power > 0 {
		volume = volume.Shift(power)
	}
	if volume.Exponent() < -exchange.UnitPlaces && !w.exact {
		volume = volume.Round(exchange.UnitPlaces)
	}
	if !isBlank(w.text(colTrades)) {
		trades = w.whole(colTrades)
	}
	switch {
	case !volume.IsZero():
	case moved:
		volume = exchange.Units(1).Decimal()
	default:
		return volume, 0
	}
	return volume, max(trades, 1)
}

// end returns the end of a candle, or 0 if the file does not have it.
func (w *row) end(start exchange.Micros) exchange.Micros {
	if isBlank(w.text(colEnd)) {
		return 0
	}
	t, err := w.parseTime(w.text(colEnd), start)
	if err != nil {
		w.fail(colEnd, "%v", err)
	}
	return t
}

// isData reports whether a cleaned row below the first one is data. Others are empty, comments, the fence of a
// code block, totals, or the header again.
func isData(cells []string) bool {
	if len(cells) == 0 {
		return false
	}
	first := cells[0]
	if first != "" && isDigit(first[0]) {
		return true
	}
	if human.WithoutStrayBytes(strings.Join(cells, "")) == "" { // such as a no-break space in an empty row
		return false
	}
	switch strings.ToLower(strings.TrimSuffix(first, ":")) {
	case "total", "totals", "sum", "summe", "gesamt", "grand total", "average":
		return false
	}
	if isComment(cells) {
		return false
	}
	if slices.ContainsFunc(cells, func(cell string) bool { return cell != "" && isDigit(cell[0]) }) {
		return true
	}
	_, found := closestLayout(normalize(cells))
	return found < 3
}

// isComment reports whether a row is a comment or the fence of a code block. A row of data can begin with
// a spreadsheet's #N/A.
func isComment(cells []string) bool {
	return strings.HasPrefix(cells[0], "```") || strings.HasPrefix(cells[0], "#") && countNumbers(cells) < 3
}
