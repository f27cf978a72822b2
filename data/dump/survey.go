package dump

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/data/dump/table"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

const (
	// maxTitles is the maximum number of rows above the data.
	maxTitles = 100
	// sampleRows and sampleBytes limit the rows from which the form of a file is found.
	sampleRows, sampleBytes = 1000, 1 << 20
)

// ErrNoSymbol is returned for a file that has a symbol neither in a column nor in its name.
var ErrNoSymbol = errors.New("the symbol is not known")

var (
	errFunding    = errors.New("its name suggests funding rates: use it with a perpetual, such as BTCUSDT.P")
	errMarkPrices = errors.New("it has mark or index prices, which Hedgehog does not use: leave it out, and use the traded prices")
)

// form is what a Reader knows about a file before it reads the rows.
type form struct {
	layout
	notation
	separator   rune
	filled      int  // number of cells that a row must have
	firstLine   int  // of the data; 0: there is none
	newestFirst bool // the rows must be turned around
	localTimes  bool // the times have no zone
	timestamps  bool // the first time is a whole number
	unnamed     bool // the layout follows from the form of the rows
	reordered   bool // the prices are not in the usual order
}

// survey finds the form of a file from its first rows.
type survey struct {
	form
	file   *table.File
	named  fileName
	opts   Options
	name   Name
	above  [][]string // rows above the data that are not empty
	sample [][]string // the first rows of data
	// readErr has ended the sample. If the sample is enough, the Reader reports it after the rows before it.
	readErr error
}

// run sets s.form and s.name.
func (s *survey) run() error {
	s.separator, s.sign, s.dates, s.zone = s.file.Separator(), '.', s.opts.Dates, cmp.Or(s.opts.Zone, time.UTC)
	s.layout = archiveLayouts[s.named.kind]
	if s.opts.Symbol == "" || exchange.IsPerpetual(s.opts.Symbol) { // under another symbol, any prices can be read
		switch {
		case s.named.mark:
			return errMarkPrices
		case s.named.funding:
			return errFunding
		}
	}
	s.takeSample()
	if err := checkMarketData(normalize(slices.Concat(s.above...))); err != nil {
		return err
	}
	if len(s.sample) == 0 {
		return cmp.Or(s.readErr, mentionStrayBytes(s.checkEmpty(), slices.Concat(s.above...)...))
	}
	header, _ := s.findHeader()
	if err := s.findLayout(); err != nil {
		return mentionStrayBytes(err, slices.Concat(header, s.sample[0])...)
	}
	if err := s.checkNames(header); err != nil && s.opts.Columns == nil {
		return err
	}
	stray := s.checkSample() // the likely cause if a step fails; otherwise the Reader reports it with its line
	for _, step := range []func() error{s.findSymbol, s.checkPerpetual, s.findSign, s.findDateOrder} {
		if err := step(); err != nil {
			return cmp.Or(stray, err)
		}
	}
	s.name.Kind = s.kind
	first := s.timeText(s.sample[0])
	_, s.timestamps = parseWhole(first, '.')
	s.localTimes = s.lacksZone(first)
	// Only the times of one series can be compared.
	symbol, interval := s.cell(s.sample[0], colSymbol), s.cell(s.sample[0], colInterval)
	s.sample = slices.DeleteFunc(s.sample, func(cells []string) bool {
		return s.cell(cells, colSymbol) != symbol || s.cell(cells, colInterval) != interval
	})
	s.findDirection()
	if s.kind != Klines {
		return nil
	}
	if err := cmp.Or(s.findPriceOrder(), s.findInterval()); err != nil {
		return cmp.Or(stray, err)
	}
	return nil
}

// takeSample reads the rows above the data and the first ones of it.
func (s *survey) takeSample() {
	size := 0
	for row, err := range s.file.Rows() {
		if err != nil {
			s.readErr = err
			break
		}
		cells := slices.Clone(clean(row.Cells))
		for _, cell := range cells {
			size += len(cell) + 16
		}
		switch {
		case len(cells) == 0:
		case len(s.sample) == 0 && !beginsData(cells):
			s.above = append(s.above, cells)
		case isData(cells):
			s.firstLine = cmp.Or(s.firstLine, row.Line)
			s.sample = append(s.sample, cells)
		}
		if len(s.above) > maxTitles || len(s.sample) == sampleRows || size > sampleBytes {
			break
		}
	}
}

// beginsData reports whether a cleaned row is the first of the data, and not a title or a header.
func beginsData(cells []string) bool {
	_, err := human.ParseTime(human.WithoutStrayBytes(cells[0]), time.UTC)
	beginsWithNumber := countNumbers(cells[:1]) == 1 && human.CheckText(cells[0]) == nil // a title can begin with ©2024
	return !isComment(cells) && !isNumbering(cells) &&
		(countNumbers(cells) >= 3 || len(cells) > 1 && beginsWithNumber || len(cells) >= 5 && err == nil)
}

// isNumbering reports whether a row is 0,1,2,…, which pandas writes as the header of columns without names. An
// empty cell before it is the name of the index.
func isNumbering(cells []string) bool {
	if cells[0] == "" {
		cells = cells[1:]
	}
	for i, cell := range cells {
		if cell != strconv.Itoa(i) {
			return false
		}
	}
	return len(cells) > 1
}

// findHeader returns the row above the data that has the most names of columns, and their number.
func (s *survey) findHeader() (header []string, found int) {
	for _, cells := range s.above {
		if _, n := closestLayout(normalize(cells)); n >= max(found, 2) {
			header, found = cells, n
		}
	}
	// If the header has several lines, pandas writes the name of the column of times into the last one.
	if l, _ := closestLayout(normalize(header)); header != nil && !l.has(colTime) {
		last := s.above[len(s.above)-1]
		isTime := func(name string) bool { return name != unnamedIndex && slices.Contains(headerNames[colTime], name) }
		if at := slices.IndexFunc(normalize(last), isTime); at >= 0 && at < len(header) {
			header = slices.Replace(slices.Clone(header), at, at+1, last[at])
		}
	}
	return header, found
}

// symbolAbove returns the symbol in a line of the header such as "Ticker,BTC-USD,BTC-USD", or an empty string.
func (s *survey) symbolAbove() string {
	for _, cells := range s.above {
		if len(cells) == s.width && slices.Contains(headerNames[colSymbol], normalize(cells)[0]) && len(slices.Compact(slices.Clone(cells))) == 2 {
			symbol, _ := parseSymbol(cells[1])
			return symbol
		}
	}
	return ""
}

// checkEmpty returns an error unless a file without data is empty or has a header.
func (s *survey) checkEmpty() error {
	header, _ := s.findHeader()
	if header == nil && len(s.above) > 0 {
		return fmt.Errorf("it has no table of trades or candles, and begins with %.60q", s.join(s.above[0]))
	}
	if header != nil {
		s.layout, _ = closestLayout(normalize(header))
	}
	if s.name = (Name{Symbol: cmp.Or(s.opts.Symbol, s.named.fullSymbol()), Kind: s.kind}); s.name.Symbol == "" {
		return errors.New("the file has no rows")
	}
	return s.checkNames(header) // in UTF-16 without a byte order mark, no row looks like data
}

func (s *survey) join(cells []string) string {
	return strings.Join(cells, string(cmp.Or(s.separator, ',')))
}

// findLayout sets s.layout from the options, the header or the form of the rows.
func (s *survey) findLayout() error {
	widths := make([]int, len(s.sample))
	for i, cells := range s.sample {
		widths[i] = len(cells)
	}
	s.filled, _ = mostCommon(widths)
	typical := s.sample[slices.Index(widths, s.filled)]
	header, _ := s.findHeader()
	if s.opts.Columns != nil {
		header = s.opts.Columns
	}
	names := normalize(header)
	s.layout = s.layoutOfHeader(names, typical)
	missing, noVolume := s.missing(), s.lacksOnlyVolume()
	if noVolume && (s.opts.Columns != nil || !mayHaveVolume(names, typical)) {
		missing = nil
	}
	switch {
	case missing == nil && s.opts.Columns != nil && s.width != s.filled && s.width != slices.Max(widths):
		return fmt.Errorf("--columns names %d columns, but the rows have %d, as in %.200q: write - for those that are not needed", s.width, s.filled, s.join(typical))
	case missing == nil && s.width < s.filled:
		return fmt.Errorf("the header has %d columns, but the rows have %d, as in %.200q: %s", s.width, s.filled, s.join(typical), nameColumns)
	case missing == nil:
		if err := s.checkUnique(names); err != nil {
			return fmt.Errorf("%w: %s", err, nameColumns)
		}
		return nil
	}
	kind := s.kind
	known, err := s.layoutWithoutNames(typical)
	switch {
	case header != nil && known && s.confirms(names):
		return nil
	case noVolume:
		return fmt.Errorf("the header %.200q has no column for volume, but another column may hold it: %s, with - for each that is not needed", s.join(header), nameColumns)
	case header != nil && slices.Equal(missing, []string{roleNames[colID]}):
		return fmt.Errorf("the header %.200q has no column for id, which trades need; if it has another name, use --columns; %s",
			s.join(header), useCandles)
	case header == nil && len(typical) == 3 && inSeconds(typical[0]):
		return fmt.Errorf("%.200q looks like a trade of Kraken's archive; %s", s.join(typical), useCandles)
	case header != nil:
		return fmt.Errorf("the header %.200q has no column for %s, which %s need; if they have other names, %s", s.join(header), listColumns(missing), kind.plain(), nameColumns)
	case !known && err == nil && len(typical) == 5:
		return fmt.Errorf("there is no header, and the 5 columns of %.200q are ambiguous: for candles with their start time and no volume, use --columns time,open,high,low,close", s.join(typical))
	case !known && err == nil:
		return fmt.Errorf("there is no header, and the %d columns of %.200q are not those of the exchange's trades or candles: %s", len(typical), s.join(typical), nameColumns)
	}
	s.unnamed = true
	return err
}

// layoutOfHeader returns the layout for normalized names, even if columns are missing. It also knows the names
// that depend on the content, of which typical is a row.
func (s *survey) layoutOfHeader(names, typical []string) layout {
	l, _ := closestLayout(names)
	l.findClock(names, typical)
	if l.kind == Klines && !l.has(colVolume) { // "Volume BTC" and "Volume USDT"
		symbol, _ := parseSymbol(l.cell(typical, colSymbol))
		symbol = strings.ToLower(cmp.Or(symbol, s.opts.Symbol, s.named.symbol))
		l.at[colVolume] = slices.IndexFunc(names, func(name string) bool {
			asset, found := strings.CutPrefix(name, "volume")
			return found && strings.HasPrefix(symbol, asset)
		})
	}
	// Many brokers know no volume. MetaTrader then has 0 for it, beside the number of ticks.
	if ticks := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, "tickvol") }); ticks >= 0 && l.kind == Klines &&
		slices.ContainsFunc(s.sample, func(cells []string) bool { return strings.Trim(l.cell(cells, colVolume), "0.,") == "" }) {
		l.at[colVolume] = ticks
	}
	return l
}

// findClock decides from a typical row how to read a column "time" beside a column "date".
func (l *layout) findClock(names, typical []string) {
	if clock := slices.Index(names, "time"); clock >= 0 && clock < len(typical) && !l.has(colClock) && l.has(colTime) && names[l.at[colTime]] == "date" {
		if isClock(typical[clock]) {
			l.at[colClock] = clock
		} else if !strings.Contains(l.cell(typical, colTime), ":") {
			l.at[colTime] = clock
		}
	}
}

// layoutWithoutNames sets s.layout from the form of the rows, and reports whether they have a known one. It
// returns an error if there is a header with unknown names, which may have the columns in another order.
func (s *survey) layoutWithoutNames(typical []string) (known bool, err error) {
	var above []string
	if len(s.above) > 0 {
		above = s.above[len(s.above)-1]
	}
	index := 0 // 1 if the first column is the index of pandas
	if above != nil && isNumbering(above) {
		index, above = slices.Index(above, "0"), nil
	}
	for _, cells := range s.sample {
		if len(cells) != len(typical) {
			continue
		}
		l, ok := layoutByForm(withoutStrayBytes(cells[index:]), s.named)
		if ok && (!known || s.kind == Klines) { // a damaged trade looks like a candle
			s.layout, known = l, true
		}
	}
	if known && index > 0 {
		s.width++
		for r := range roles {
			if s.has(r) {
				s.at[r]++
			}
		}
	}
	if len(above) >= len(typical) && !isComment(above) {
		err = fmt.Errorf("the names in the header %.200q are not known: %s", s.join(above), nameColumns)
	}
	return known, err
}

// findSymbol sets the symbol of s.name.
func (s *survey) findSymbol() (err error) {
	s.perpetual = s.named.futures && !s.exact && exchange.IsPerpetual(cmp.Or(s.opts.Symbol, s.named.fullSymbol()))
	switch {
	case s.oldOKX():
		if s.name.Symbol = s.named.okxSymbol; s.opts.Symbol != "" && !SameSymbol(s.opts.Symbol, s.name.Symbol) {
			s.name.Symbol = human.Hyphenate(s.opts.Symbol)
		}
		if s.name.Symbol == "" {
			return fmt.Errorf("%w: give it with --symbol, or name the file as OKX names those of the spot market, as in BTC-USDT-trades-2023-05-01.zip", ErrNoSymbol)
		}
	case s.opts.Symbol != "":
		s.name.Symbol = s.opts.Symbol
	case s.has(colSymbol):
		text := s.cell(s.sample[0], colSymbol)
		if s.name.Symbol, err = s.symbol(text); err != nil {
			return fmt.Errorf("line %d: symbol %.60q: %w", s.firstLine, text, err)
		}
	case s.named.futures && !s.perpetual:
		return errors.New("its name suggests futures prices, which differ from spot prices: name their perpetual, such as --symbol BTCUSDT.P")
	default:
		if s.name.Symbol = cmp.Or(s.named.fullSymbol(), s.symbolAbove()); s.name.Symbol == "" {
			return fmt.Errorf("%w: give it with --symbol, or begin the file's name with it, as in BTCUSDT-1h.csv", ErrNoSymbol)
		}
	}
	return nil
}

// checkPerpetual refuses files that would be misread as a perpetual's trades or candles. Binance names its mark price files
// like the traded prices, but their candles have a count without a volume.
func (s *survey) checkPerpetual() error {
	nonzero := func(r role) bool {
		return slices.ContainsFunc(s.sample, func(cells []string) bool { return strings.Trim(s.cell(cells, r), "0.,") != "" })
	}
	switch {
	case !exchange.IsPerpetual(s.name.Symbol):
	case s.okx:
		return errors.New("OKX's futures files count contracts and cannot be read: use hedgehog data download --node with a node on paper-okx")
	case s.has(colVolume) && !nonzero(colVolume) && nonzero(colTrades):
		return errMarkPrices
	}
	return nil
}

// findSign sets the decimal sign to the one with which more numbers are valid.
func (s *survey) findSign() error {
	if s.opts.Decimal != 0 || s.separator == 0 {
		s.sign = cmp.Or(s.opts.Decimal, '.')
		return nil
	}
	votes, unclear := 0, ""
	for _, cells := range s.sample {
		for _, r := range []role{colID, colTime, colPrice, colQuantity, colOpen, colHigh, colLow, colClose, colVolume} {
			text, _ := cutMagnitude(s.cell(cells, r))
			if !strings.ContainsAny(text, ".,") {
				continue
			}
			_, point := parseNumber(text, '.')
			_, comma := parseNumber(text, ',')
			switch {
			case point && comma && (s.separator != ',' || strings.Contains(text, ",")):
				unclear = text
			case point:
				votes++
			case comma:
				votes--
			}
		}
		if votes > 20 || votes < -20 {
			break
		}
	}
	if votes == 0 && unclear != "" {
		return fmt.Errorf("%s can be a fraction or thousands: choose the decimal separator with --decimal point or --decimal comma", unclear)
	}
	if votes < 0 {
		s.sign = ','
	}
	return nil
}

// findDateOrder sets s.dates. It reads the file up to the first date that can be read in only one way.
func (s *survey) findDateOrder() error {
	if s.dates != "" || !yearLast.MatchString(s.timeText(s.sample[0])) {
		return nil
	}
	unclear := ""
	for row, err := range s.file.Rows() {
		if err != nil {
			return err
		}
		text := s.timeText(clean(row.Cells))
		order, matters := dateOrderOf(text)
		switch {
		case row.Line < s.firstLine:
		case order != "":
			s.dates = order
			return nil
		case matters && unclear == "":
			unclear = text
		}
	}
	return errUnclearDate(unclear)
}

// findDirection sets s.newestFirst if most rows are older than the previous one.
func (s *survey) findDirection() {
	falls, last := 0, int64(-1)
	for _, cells := range s.sample {
		id, ok := parseWhole(s.cell(cells, colID), s.sign)
		if s.kind == Klines {
			t, err := s.parseTime(s.timeText(cells), 0)
			id, ok = int64(t), err == nil
		}
		if ok && last >= 0 {
			falls += cmp.Compare(last, id)
		}
		if ok {
			last = id
		}
	}
	s.newestFirst = falls > 0
}

// mostCommon returns the value that occurs most often, the earliest if there are several, and how often it occurs.
func mostCommon[T comparable](values []T) (value T, count int) {
	counts := make(map[T]int)
	for _, v := range values {
		counts[v]++
	}
	for _, v := range values {
		if counts[v] > count {
			value, count = v, counts[v]
		}
	}
	return value, count
}
