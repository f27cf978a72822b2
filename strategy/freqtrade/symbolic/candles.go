package symbolic

import (
	"cmp"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/series"
)

// provider is self.dp, freqtrade's DataProvider.
type provider struct {
	analyzed Value // the dataframe with the signals

	lent    [][2]*Frame // the present callback's copies of it: as they were at first, and as they are now
	written []Value     // the names of the columns that callbacks change
}

func (m *Machine) provided(name string) Value {
	candles := func(a arguments) Value { return m.candles(a.at(0), m.minutesOf(a.at(1))) }
	analyzed := func(a arguments) Value {
		if !m.callback || a.at(0) != ownPair || m.minutesOf(a.at(1)) != m.Minutes {
			return m.unknown(noAccess, "This reads the analysis of another pair, another timeframe or an earlier call.")
		}
		return m.lendAnalysis()
	}
	return m.attribute(m.helper("DataProvider", &native{candles}, &native{analyzed}, m.Minutes), name)
}

// lendAnalysis returns the analyzed dataframe for a callback. Live, all calls share it, so what any of them writes is unknown.
func (m *Machine) lendAnalysis() *Frame {
	p := m.provider
	f := as[*Frame](m, p.analyzed)
	before := m.copyColumns(m.emptyLike(f), f, nil)
	for _, name := range p.written {
		why := m.state()
		if f.columns.values[name] == nil {
			before.columns.unsure = why
		}
		m.put(before.columns, name, why)
	}
	lent := m.copyColumns(m.emptyLike(f), before, nil)
	p.lent = append(p.lent, [2]*Frame{before, lent})
	return lent
}

// reclaimAnalysis notes which columns a callback has changed.
func (m *Machine) reclaimAnalysis(before, lent *Frame) {
	p := m.provider
	for _, name := range slices.Concat(before.columns.keys, lent.columns.keys) {
		was, _ := before.Cell(Text(name))
		now, _ := lent.Cell(Text(name))
		if now == was || is[*Unknown](was) || m.Formula(now) != nil && m.Formula(now) == m.Formula(was) { // NaN differs from itself
			continue
		}
		if among(Text(name), "enter_long exit_long enter_short exit_short enter_tag exit_tag") {
			m.Report(cmp.Or(unknownAmong(now), m.unsupported("a callback's change of the signals")))
		} else if at := (place{p, name}); !m.stored[at] {
			m.stored[at], p.written = true, append(p.written, name)
		}
	}
}

// Minutes returns the length of a timeframe such as "4h", or 0 if scripts do not have it.
func Minutes(timeframe string) int {
	for _, minutes := range strategy.Timeframes {
		if strategy.TimeframeName(minutes) == timeframe {
			return minutes
		}
	}
	return 0
}

// minutesOf returns the length of the candles of a frame, a timeframe or a number of minutes.
func (m *Machine) minutesOf(v Value) int {
	switch v := m.Concrete(v).(type) {
	case *Frame:
		return v.minutes
	case string:
		if Minutes(v) == 0 {
			panic(m.unsupported("the timeframe %q", v))
		}
		return Minutes(v)
	}
	return as[int](m, v)
}

// candles returns the dataframe of a pair.
func (m *Machine) candles(pair Value, minutes int) *Frame {
	timeframe := strategy.TimeframeName(minutes)
	if minutes <= 0 || m.Minutes == 0 || Minutes(timeframe) != minutes || minutes%m.Minutes != 0 {
		panic(m.unknown("Use a standard timeframe that is a multiple of the strategy's.", "This script cannot read candles of %d minutes.", minutes))
	}
	f := &Frame{columns: m.newDict(), minutes: minutes}
	args := []*formula.Expr{m.Quote(timeframe)}
	if pair != ownPair {
		name, _, perpetual := strings.Cut(as[string](m, pair), ":")
		base, quote, _ := strings.Cut(name, "/")
		if perpetual {
			quote += ".P"
		}
		if !exchange.ValidSymbolName(base + quote) {
			panic(m.unsupported("the pair %q", name))
		}
		f.suffix, args = "_"+strings.ToLower(base), append(args, m.Keyword("symbol", m.Quote(base+quote)))
	}
	var date Value = moment{nows: 1, offset: -minutes}
	if minutes != m.Minutes {
		f.suffix, date = f.suffix+"_"+timeframe, marker("the date of a longer candle")
	}
	m.put(f.columns, "date", &column{value: date, minutes: minutes, born: m.birth()})
	for _, name := range series.Columns {
		e := formula.Expr{Kind: formula.Atom, Text: string(name), Series: true, Minutes: minutes, Positive: name != series.Volume}
		if f.suffix != "" {
			source := m.Call("candles", args...).Suggest("candles"+f.suffix, formula.Final)
			e.Kind, e.Args = formula.Member, []*formula.Expr{source}
		}
		m.put(f.columns, e.Text, &column{value: m.Make(e), minutes: minutes, born: m.birth()})
	}
	return f
}

// Close returns the close of the script's own candles.
func (m *Machine) Close() *formula.Expr {
	return m.history(m.getColumn(m.candles(ownPair, m.Minutes), "close"))
}

// barIndex returns a column that counts the rows of another.
func (m *Machine) barIndex(v Value) Value {
	e := formula.Expr{Kind: formula.Atom, Text: "bar_index", Series: true, Minutes: as[*column](m, v).minutes}
	if e.Minutes != m.Minutes {
		e.Kind, e.Args = formula.Member, m.history(m.getColumn(m.candles(ownPair, e.Minutes), "close")).Args
	}
	return m.like(v, m.Make(e))
}

// resample returns longer candles. Weeks would begin on the day of the first row.
func (m *Machine) resample(f *Frame, minutes int) Value {
	if m.callback {
		return m.unsupported("a resampling in a callback, whose last candle is unfinished")
	}
	own := m.candles(ownPair, m.Minutes)
	for _, name := range own.columns.keys {
		if m.cell(m.getColumn(f, name), 0) != m.cell(m.getColumn(own, name), 0) || minutes > Minutes("1d") {
			return m.unsupported("the resampling of changed prices, or to more than a day")
		}
	}
	return m.candles(ownPair, minutes)
}

// merge returns a frame with the latest closed candle of another in each row.
func (m *Machine) merge(base *Frame, other Value, rename func(Value) Value) Value {
	merged := m.copyColumns(m.emptyLike(base), base, nil)
	from, ok := other.(*Frame)
	switch {
	case !ok:
		merged.columns.rest = m.mismatch(other, "a dataframe")
		return merged
	case base.minutes != m.Minutes && base.minutes != from.minutes:
		return m.unsupported("a merge into a longer timeframe than the strategy's")
	}
	return m.copyColumns(merged, from, rename)
}
