package dump

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// role is the meaning of a column.
type role int

const (
	colID role = iota
	colPrice
	colQuantity
	colFirstID
	colLastID
	colTime
	colMaker
	colOpen
	colHigh
	colLow
	colClose
	colVolume
	colEnd
	colTrades
	colInterval
	colSymbol
	colClock // the time of day, if colTime has only the date
	roles
)

// roleNames are the names of the columns in messages and in Options.Columns.
var roleNames = [roles]string{
	"id", "price", "quantity", "first id", "last id", "time", "buyer is maker",
	"open", "high", "low", "close", "volume", "end", "trades", "interval", "symbol", "time of day",
}

// headerNames are the names that programs give the columns, as normalize returns them. If a header has
// several for one role, the first counts. Times as numbers come before those that may lack a zone.
var headerNames = [roles][]string{
	colID:       {"aggid", "aggtradeid", "aggregatetradeid", "tradeid", "id", "a"},
	colPrice:    {"price", "p"},
	colQuantity: {"quantity", "qty", "baseqty", "amount", "size", "volume", "q"},
	colFirstID:  {"firsttradeid", "firstid", "f"},
	colLastID:   {"lasttradeid", "lastid", "l"},
	colTime: {"unix", "unixtimestamp", "unixtime", "opentime", "timeopen", "opentimestamp", "klineopentime", "starttime", "tradetime", "transacttime",
		"timestamp", "timestampms", "ts", "datetime", "start", "date", "time", "gmttime", "datum", "t", unnamedIndex},
	colMaker:    {"isbuyermaker", "buyerismaker", "buyermaker", "wasthebuyerthemaker", "m", "takerside", "side"},
	colOpen:     {"open", "openprice", "o", "eröffn"},
	colHigh:     {"high", "highprice", "h", "hoch"},
	colLow:      {"low", "lowprice", "l", "tief"},
	colClose:    {"close", "closeprice", "c", "closelast", "last", "price", "zuletzt"},
	colVolume:   {"volume", "basevolume", "baseassetvolume", "volumefrom", "vol", "v", "realvolume", "tickvolume", "tickvol"},
	colEnd:      {"closetime", "timeclose", "closetimestamp", "klineclosetime", "endtime", "end"},
	colTrades:   {"trades", "numberoftrades", "numtrades", "tradecount", "count", "n"},
	colInterval: {"minutes", "interval", "timeframe"},
	colSymbol:   {"symbol", "pair", "ticker", okxSymbols},
	colClock:    {"timeofday"},
}

// unnamedIndex stands for a first column without a name, in which pandas writes its index.
const unnamedIndex = "indexlevel0"

// okxSymbols is the name of the column of symbols in the files of OKX.
const okxSymbols = "instrumentname"

// rolesOf are the columns that each kind needs, and those that it can have.
var rolesOf = [...]struct{ needed, optional []role }{
	Trades:    {[]role{colID, colPrice, colQuantity, colTime, colMaker}, []role{colSymbol, colClock}},
	AggTrades: {[]role{colID, colPrice, colQuantity, colFirstID, colLastID, colTime, colMaker}, []role{colSymbol, colClock}},
	Klines:    {[]role{colTime, colOpen, colHigh, colLow, colClose, colVolume}, []role{colEnd, colTrades, colInterval, colSymbol, colClock}},
}

// layout says where the columns of a file are.
type layout struct {
	kind  Kind
	at    [roles]int // index of the cell; -1: there is none
	width int        // number of columns; cells after them must be empty
	// side reports whether colMaker holds the taker's side, buy or sell.
	side bool
	// okx reports whether the file is from OKX's archive, which also has files of futures.
	okx bool
	// exact reports whether symbols use the exchange's own spelling, so that hyphens are kept, and amounts have no noise.
	exact bool
	// perpetual reports whether the symbols in the rows are perpetuals, even without the suffix.
	perpetual bool
}

func (l *layout) has(r role) bool { return l.at[r] >= 0 }

// archiveLayouts are the columns of files without a header.
var archiveLayouts = [...]layout{
	Trades:    layoutOf(Trades, strings.Split("id,price,qty,,time,m", ",")),
	AggTrades: layoutOf(AggTrades, strings.Split("id,price,qty,f,l,time,m", ",")),
	Klines:    layoutOf(Klines, strings.Split("time,open,high,low,close,volume,end,,trades", ",")),
}

// oldOKX reports whether the file is an older one from OKX's archive. These have no column of symbols, and are not sorted.
func (l *layout) oldOKX() bool { return l.okx && !l.has(colSymbol) }

// Candles without a header that are not from the archive: those that begin with the usual six columns, those of Kraken's
// archive and API, and those of MetaTrader 4.
var (
	plainCandles    = layoutOf(Klines, strings.Split("time,open,high,low,close,volume", ","))
	countedCandles  = layoutOf(Klines, strings.Split("time,open,high,low,close,volume,trades", ","))
	averagedCandles = layoutOf(Klines, strings.Split("time,open,high,low,close,vwap,volume,trades", ","))
	clockedCandles  = layoutOf(Klines, strings.Split("date,timeofday,open,high,low,close,volume", ","))
)

// The first columns of the files in OKX's archive, of its older ones, and of Hedgehog's exports.
var (
	okxHeader     = strings.Fields("instrumentname tradeid side price size createdtime")
	oldOKXHeader  = strings.Fields("tradeid side size price createdtime")
	exportHeaders = [...][]string{
		Trades:    strings.Fields("symbol tradeid price quantity tradetime buyerismaker"),
		AggTrades: strings.Fields("symbol aggid price quantity firsttradeid lasttradeid tradetime buyerismaker"),
		Klines:    strings.Fields("symbol minutes starttime open high low close volume trades"),
	}
)

// layoutOf returns the layout of a kind for normalized names, even if columns are missing.
func layoutOf(kind Kind, names []string) layout {
	l := layout{kind: kind, width: len(names)}
	for r := range roles {
		l.at[r] = -1
	}
	for _, r := range slices.Concat(rolesOf[kind].needed, rolesOf[kind].optional) {
		l.at[r] = findColumn(names, headerNames[r])
	}
	begins := func(header []string) bool { return slices.Equal(names[:min(len(names), len(header))], header) }
	switch {
	case kind == Trades && begins(okxHeader):
		l.okx, l.exact, l.at[colTime] = true, true, 5
	case kind == Trades && slices.Equal(names, oldOKXHeader):
		l.okx, l.at[colTime] = true, 4
	case l.has(colSymbol) && names[l.at[colSymbol]] == okxSymbols:
		l.okx, l.exact = true, true
	default:
		l.exact = begins(exportHeaders[kind])
	}
	l.side = l.has(colMaker) && strings.HasSuffix(names[l.at[colMaker]], "side")
	return l
}

// findColumn returns the index in names of the first candidate that is among them, or -1.
func findColumn(names, candidates []string) int {
	for _, name := range candidates {
		if i := slices.Index(names, name); i >= 0 {
			return i
		}
	}
	return -1
}

// missing returns the names of the needed columns that l lacks.
func (l *layout) missing() (names []string) {
	for _, r := range rolesOf[l.kind].needed {
		if !l.has(r) {
			names = append(names, roleNames[r])
		}
	}
	return names
}

// lacksOnlyVolume reports whether l has all columns of candles except the volume.
func (l *layout) lacksOnlyVolume() bool {
	return slices.Equal(l.missing(), []string{roleNames[colVolume]})
}

// isKnownColumn reports whether a normalized name has a role.
func isKnownColumn(name string) bool {
	return slices.ContainsFunc(headerNames[:], func(known []string) bool { return slices.Contains(known, name) })
}

// mayHaveVolume reports whether a row has a number that can be the volume under another normalized name.
func mayHaveVolume(names, cells []string) bool {
	for i, cell := range cells {
		unclear := i >= len(names) || !isKnownColumn(names[i]) || slices.Contains(headerNames[colQuantity], names[i])
		if unclear && (isBlank(cell) || strings.ContainsAny(cell, "0123456789")) {
			return true
		}
	}
	return false
}

// closestLayout returns the layout of the kind that fits the normalized names best, and the number of
// needed columns that it has.
func closestLayout(names []string) (best layout, found int) {
	found = -1
	for _, kind := range []Kind{Trades, Klines, AggTrades} {
		l := layoutOf(kind, names)
		n := len(rolesOf[kind].needed) - len(l.missing())
		if n > found && (kind != AggTrades || l.has(colFirstID)) {
			best, found = l, n
		}
	}
	return best, found
}

// unitInName matches a unit such as "(UTC)" or "[ms]", and a translation such as in "price/价格", in any encoding.
var unitInName = regexp.MustCompile(`\(.*\)|\[.*\]|/[^[:ascii:]].*`)

// normalize returns the names of columns in lower case, and with nothing but letters and digits.
func normalize(header []string) []string {
	names := make([]string, len(header))
	for i, name := range header {
		switch {
		case name == "M": // in the exchange's API, "m" is the buyer and "M" the best match
			continue
		case i == 0 && (name == "" || name == "Unnamed: 0"):
			name = unnamedIndex
		case !strings.HasPrefix(strings.ToLower(name), "vol"): // the unit of a volume says which one it is
			name = unitInName.ReplaceAllString(name, "")
		}
		names[i] = strings.Map(func(r rune) rune {
			if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
				return -1
			}
			return unicode.ToLower(r)
		}, name)
	}
	return names
}

// ParseColumns parses the names of all columns of a file, separated by commas, for Options.Columns. A
// column that is not needed has the name "-" or none.
func ParseColumns(text string) ([]string, error) {
	columns := strings.Split(text, ",")
	for i := range columns {
		if columns[i] = strings.TrimSpace(columns[i]); columns[i] == "" {
			columns[i] = "-"
		}
	}
	names := normalize(columns)
	for i, name := range names {
		if name != "" && !isKnownColumn(name) {
			return nil, fmt.Errorf("there is no column %.40q: want %s, or - for one that is not needed", columns[i], listColumns(roleNames[:colClock]))
		}
	}
	l, _ := closestLayout(names)
	if missing := l.missing(); missing != nil && !l.lacksOnlyVolume() {
		return nil, fmt.Errorf("%s also need %s", l.kind.plain(), listColumns(missing))
	}
	return columns, l.checkUnique(names)
}

// listColumns returns names of columns as they are typed.
func listColumns(names []string) string {
	return strings.ReplaceAll(strings.ReplaceAll(strings.Join(names, ","), " ", "_"), ",", ", ")
}

// plain returns the kind in the words of messages.
func (k Kind) plain() string { return [...]string{"trades", "aggregate trades", "candles"}[k] }

// checkUnique returns an error if two of the normalized names claim to be the same column of l.
func (l *layout) checkUnique(names []string) error {
	for _, i := range l.at {
		if i >= 0 && slices.Contains(names[i+1:], names[i]) {
			return fmt.Errorf("two columns are named %q", names[i])
		}
	}
	return nil
}

// nameColumns is the advice for a file whose columns are not clear.
const nameColumns = "name the columns in their order with --columns, such as --columns time,open,high,low,close,volume"

// useCandles is the advice for trades without numeric ids. The database finds duplicates and gaps by the ids, so row numbers,
// which begin anew in each file, cannot take their place.
const useCandles = "trades without numeric ids cannot be read: import the exchange's candles of 1m instead, and backtest with --candles"

// checkMarketData returns an error if the normalized names are those of an export of an account's own data.
func checkMarketData(names []string) error {
	for _, export := range [][2]string{{"clientorderid", "orders"}, {"commissionasset", "fills"}, {"cumulatedprofit", "profits"}} {
		if slices.Contains(names, export[0]) {
			return errors.New("it has the " + export[1] + " of an account, and only trades, aggregate trades and candles of the market can be read: " +
				"to move an account's data, restore a backup with hedgehog restore")
		}
	}
	return nil
}

// layoutByForm returns the layout of a row without a header, and false if it has none of the known forms.
func layoutByForm(cells []string, named fileName) (l layout, ok bool) {
	flagAt := func(i int, kind Kind) bool {
		if len(cells) != i+1 && len(cells) != i+2 {
			return false
		}
		_, isFlag := parseFlag(cells[i])
		return isFlag && (len(cells[i]) > 1 || kind == named.kind && len(cells[i-1]) >= 10) // 0 and 1 can also be volumes
	}
	switch {
	case len(cells) == len(oldOKXHeader) && named.okxSymbol != "" && isSide(cells[1]):
		l = layoutOf(Trades, oldOKXHeader)
	case len(cells) == clockedCandles.width && isClock(cells[1]):
		l = clockedCandles
	case hasTurnover(cells), isKuCoinCandle(cells), len(cells) == 7 && metaTraderDate.MatchString(cells[0]):
		l = plainCandles
	case isCountedCandle(cells):
		l = countedCandles
	case isAveragedCandle(cells):
		l = averagedCandles
	case flagAt(5, Trades):
		l = archiveLayouts[Trades]
	case flagAt(6, AggTrades):
		l = archiveLayouts[AggTrades]
	case len(cells) == 11 || len(cells) == 12:
		l = archiveLayouts[Klines]
	case len(cells) == 6:
		l = plainCandles
	default:
		return l, false
	}
	l.width = len(cells)
	return l, true
}

// metaTraderDate matches the time in a chart that MetaTrader 5 has saved. Its sixth column is the number of ticks.
var metaTraderDate = regexp.MustCompile(`^\d{4}\.\d\d\.\d\d`)

// isTimestamp reports whether a cell is a time in the unit, or in a finer one.
func isTimestamp(text string, unit exchange.Micros) bool {
	n, ok := parseWhole(text, '.')
	return ok && n >= int64(firstTime/unit)
}

// inSeconds reports whether a cell is a Unix time in seconds, the format of Kraken's files.
func inSeconds(text string) bool {
	return isTimestamp(text, exchange.Second) && !isTimestamp(text, exchange.Second/1000)
}

// isCountedCandle reports whether a row has the form of countedCandles. Two others have as many cells: a trade, whose fifth
// is a time, and a candle of Yahoo, which repeats the close.
func isCountedCandle(cells []string) bool {
	if len(cells) != countedCandles.width {
		return false
	}
	_, counted := parseWhole(cells[6], '.')
	return counted && inSeconds(cells[0]) && !isTimestamp(cells[4], exchange.Second) && cells[5] != cells[4]
}

// isAveragedCandle reports whether a row has the form of averagedCandles.
func isAveragedCandle(cells []string) bool {
	return len(cells) == averagedCandles.width && inSeconds(cells[0]) && isValueOf(cells, "1", cells[5])
}

// hasTurnover reports whether a row is a candle of Bybit's or OKX's API: the value of the volume follows it.
func hasTurnover(cells []string) bool {
	return (len(cells) == 7 || len(cells) == 9) && isTimestamp(cells[0], exchange.Second/1000) && isValueOf(cells, cells[5], cells[6])
}

// isValueOf reports whether the quantity has the value at a price from the low to the high of a candle.
func isValueOf(candle []string, quantity, value string) bool {
	var numbers [4]decimal.Decimal
	for i, text := range [...]string{candle[3], candle[2], quantity, value} {
		var ok bool
		if numbers[i], ok = parseNumber(text, '.'); !ok {
			return false
		}
	}
	low, high, q, v := numbers[0], numbers[1], numbers[2], numbers[3]
	return v.GreaterThanOrEqual(low.Mul(q)) && v.LessThanOrEqual(high.Mul(q))
}

// isClock reports whether a cell begins as a time of day does.
func isClock(cell string) bool {
	text := human.WithoutStrayBytes(cell)
	return strings.Contains(text[:min(3, len(text))], ":")
}

// confirms reports whether a header, which lacks needed names, agrees with the layout that the rows have by
// their form. It must name one of the columns that their form cannot tell apart.
func (l *layout) confirms(names []string) bool {
	if l.kind == Klines && !l.has(colEnd) { // the sixth column can be any number
		return false
	}
	named := layoutOf(l.kind, names)
	for r, i := range named.at {
		if i >= 0 && i != l.at[r] {
			return false
		}
	}
	return slices.ContainsFunc([]role{colPrice, colQuantity, colOpen, colClose}, named.has)
}
