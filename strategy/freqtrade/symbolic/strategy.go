package symbolic

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
)

// Strategy is an instance of a strategy's class, as freqtrade sets it up and calls it.
type Strategy struct {
	m      *Machine
	self   *Object
	config *Dict
	params []*formula.Param
}

// NewStrategy instantiates a class. The settings override its attributes, and are the known part of self.config.
func (m *Machine) NewStrategy(c *Class, settings map[string]any) *Strategy {
	s := &Strategy{m: m, self: &Object{class: c, attrs: m.newDict()}, config: as[*Dict](m, m.FromJSON(settings))}
	m.Line, m.provider = 0, new(provider)
	m.put(s.config, "runmode", m.helper("RunMode"))
	s.config.rest = m.unknown("Replace it with its value.", "This reads a part of self.config that the converter does not have.")
	s.Set("config", s.config)
	s.Set("dp", m.provider)
	s.call("__init__", positional(s.config))
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if !among(name, configurable) {
			s.Set(name, m.FromJSON(settings[name]))
		}
	}
	all := s.attributes()
	for name := range strings.FieldsSeq(configurable) {
		if v, ok := s.config.values[name]; ok && !is[*function](all[name]) {
			s.Set(name, v)
		}
	}
	if loss, ok := number(s.attributes()["stoploss"]); ok { // from now on, a change of the class does not reach it
		s.Set("stoploss", loss)
	}
	if table, ok := attempt(func() Value { return m.byAge(s.attributes()["minimal_roi"]) }).(*Dict); ok {
		m.put(s.self.attrs, "minimal_roi", table)
	}
	return s
}

// configurable are the attributes that freqtrade takes from the configuration as __init__ has left it, unless they are properties.
const configurable = `timeframe minimal_roi stoploss use_custom_stoploss trailing_stop trailing_stop_positive trailing_stop_positive_offset
	trailing_only_offset_is_reached use_exit_signal exit_profit_only exit_profit_offset ignore_roi_if_entry_signal order_types
	position_adjustment_enable max_open_trades protections`

// byAge returns minimal_roi as a strategy's methods see it: its keys are numbers in ascending order.
func (m *Machine) byAge(table Value) *Dict {
	d := m.newDict()
	for _, age := range m.items(as[*Dict](m, table)) {
		m.put(d, as[int](m, m.toNumber(age, true)), m.index(table, age))
	}
	slices.SortFunc(d.keys, func(a, b Value) int { return as[int](m, a) - as[int](m, b) })
	return d
}

// Set sets an attribute, and the setting of that name.
func (s *Strategy) Set(name string, v Value) {
	s.m.put(s.self.attrs, name, v)
	s.m.put(s.config, name, v)
}

// Get returns an attribute, or nil.
func (s *Strategy) Get(name string) Value {
	v, _ := s.m.find(s.self, name)
	return v
}

// Line returns the line that defines an attribute or a method, or 0 if the file has none.
func (s *Strategy) Line(name string) int {
	for _, c := range s.self.class.order {
		if _, ok := c.attrs.values[name]; ok && !c.library {
			return cmp.Or(c.lines[name], c.Line)
		}
	}
	if v := s.self.attrs.values[name]; is[*function](v) || is[*native](v) || is[imported](v) || is[*Unknown](v) {
		return s.self.class.Line
	}
	return 0
}

// Mentions reports whether a method has a text as a string or as the name of a parameter.
func (s *Strategy) Mentions(method, text string) (found bool) {
	if f, ok := s.attributes()[method].(*function); ok {
		f.node.Walk(func(n *python.Node) { found = found || n.Value == text || n.Kind == python.Keyword && n.Text == text })
	}
	return found
}

// attributes returns all attributes, without calling properties.
func (s *Strategy) attributes() map[string]Value {
	all := make(map[string]Value)
	for _, c := range slices.Backward(append([]*Class{{attrs: s.self.attrs}}, s.self.class.order...)) {
		for name, v := range c.attrs.values {
			all[Text(name)] = v
		}
	}
	return all
}

// Names returns the names of all attributes and methods.
func (s *Strategy) Names() []string { return slices.Sorted(maps.Keys(s.attributes())) }

// Start calls bot_start, and gives each parameter its value: the given one, that in buy_params and the like, or its default.
func (s *Strategy) Start(given map[string]map[string]any) {
	s.call("bot_start", positional())
	m, names, all := s.m, s.Names(), s.attributes()
	slices.SortStableFunc(names, func(a, b string) int { return s.Line(a) - s.Line(b) })
	for _, name := range names {
		if !isInstance(all[name], "Parameter") {
			continue
		}
		m.Line = s.Line(name)
		p := as[*Object](m, all[name]).attrs
		prefix, _, _ := strings.Cut(name, "_")
		space, v := cmp.Or(Text(p.Get("space")), prefix), p.Get("value")
		if override, ok := given[space][name]; ok {
			v = m.FromJSON(override)
		} else if table := s.Get(space + "_params"); table != nil {
			v = m.helper("lookup", table, name, v)
		}
		if !among(space, "buy sell protection") && v != p.Get("value") {
			m.note("The parameter "+name+" keeps its default, since freqtrade 2024 loads only the spaces buy, sell and protection.", "")
			v = p.Get("value")
		}
		m.put(p, "value", s.parameter(name, p, m.choose(m.Truth(p.Get("load")), v, p.Get("value"))))
	}
}

// parameter returns a value as a parameter of the script. A category is fixed unless it is True or False.
func (s *Strategy) parameter(name string, p *Dict, v Value) Value {
	low, hasLow := number(p.Get("low"))
	high, hasHigh := number(p.Get("high"))
	param := &formula.Param{Name: name, Low: low, High: high, Optimize: p.Get("optimize") == true,
		Fixed: !is[bool](v) && (!hasLow || !hasHigh || !(math.Abs(low)+math.Abs(high) < 1e9))}
	s.params = append(s.params, param)
	value, ok := number(v)
	if !ok || !(math.Abs(value) <= maxNumber) {
		return v
	}
	return s.m.Make(formula.Expr{Kind: formula.Parameter, Text: "param " + name, Value: value, Condition: is[bool](v),
		Whole: is[int](v) && p.Get("whole") == true, Param: param})
}

// Fixed returns the names of the parameters whose values are built into the formulas.
func (s *Strategy) Fixed() (names []string) {
	for _, p := range s.params {
		if p.Fixed {
			names = append(names, p.Name)
		}
	}
	return names
}

func (s *Strategy) call(method string, a arguments) Value {
	s.m.Line = cmp.Or(s.Line(method), s.self.class.Line)
	if f := s.Get(method); f != nil {
		v := attempt(func() Value { return s.m.call(f, a) })
		if u := unknownAmong(v); u != nil && !is[*native](f) && !is[*function](f) { // its effects are unknown too
			s.m.Report(u)
		}
		return v
	}
	return nil
}

// Analyze returns the dataframe with indicators and signals.
func (s *Strategy) Analyze() *Frame {
	m, all := s.m, s.attributes()
	var frame *Frame
	m.Run(func() {
		frame = m.candles(ownPair, m.Minutes)
		step := func(v Value) {
			if f, ok := v.(*Frame); ok && f.minutes == m.Minutes {
				frame = f
			} else {
				m.spoil(frame, m.mismatch(v, "the strategy's dataframe"))
				m.Report(frame.columns.rest)
			}
		}
		for _, name := range s.Names() {
			if f, ok := all[name].(*function); ok {
				for _, decorator := range f.informative {
					m.Line = f.node.Line
					step(m.helper("merge_decorated", decorator, s.self, f, frame, ownPair))
				}
			}
		}
		metadata := m.dictOf([]Value{m.newList("pair", ownPair)})
		step(s.populate("populate_indicators", frame, metadata))
		m.setColumn(frame, "enter_tag", "")
		step(s.populate(s.Method("populate_entry_trend", "populate_buy_trend"), frame, metadata))
		s.modernize(frame, "enter_long", "buy", "enter_tag", "buy_tag")
		m.setColumn(frame, "exit_tag", "")
		step(s.populate(s.Method("populate_exit_trend", "populate_sell_trend"), frame, metadata))
		s.modernize(frame, "exit_long", "sell")
	})
	m.provider.analyzed = frame
	return frame
}

// ChangedPrices returns the names of the price columns that the strategy has overwritten in the analyzed dataframe.
func (s *Strategy) ChangedPrices(f *Frame) (names []string) {
	original := s.m.candles(ownPair, s.m.Minutes)
	for _, name := range []string{"open", "high", "low", "close"} {
		was, _ := original.Cell(name)
		if now, _ := f.Cell(name); now != was && !is[*Unknown](now) {
			names = append(names, name)
		}
	}
	return names
}

// populate calls a method that fills the dataframe. In the first version of freqtrade's interface, it has no metadata.
func (s *Strategy) populate(method string, frame, metadata Value) Value {
	if f, ok := s.attributes()[method].(*function); ok && len(f.node.List) == 2 && f.binding == "" {
		return s.call(method, positional(frame))
	}
	return s.call(method, positional(frame, metadata))
}

// Method returns the former name of a method if the strategy has only that, and otherwise its present name.
func (s *Strategy) Method(name, former string) string {
	if s.Line(name) == 0 && s.Line(former) != 0 {
		return former
	}
	return name
}

// modernize renames columns, unless the frame has the first name. Each present name is followed by its former one.
func (s *Strategy) modernize(f *Frame, names ...string) {
	if f.Has(names[0]) {
		return
	}
	for pair := range slices.Chunk(names, 2) {
		if f.Has(pair[1]) {
			s.m.put(f.columns, pair[0], f.columns.values[pair[1]])
			s.m.remove(f.columns, pair[1])
		}
	}
}

// Trade describes the open position to a callback.
type Trade struct {
	Short    bool
	Leverage float64
	Tag      Value
}

// Profit returns the profit of a trade at a price, after fees.
func (m *Machine) Profit(t Trade, price *formula.Expr) *formula.Expr {
	one, fee := m.Number(1), m.fee()
	sold, bought := m.Arithmetic("-", one, fee), m.Arithmetic("+", one, fee)
	ratio := func(closing, opening *formula.Expr) *formula.Expr {
		return m.Arithmetic("/", m.Arithmetic("*", price, closing), m.Arithmetic("*", m.Position("entry"), opening))
	}
	profit, prefix := m.Arithmetic("-", ratio(sold, bought), one), ""
	if t.Short {
		profit, prefix = m.Arithmetic("-", one, ratio(bought, sold)), "short_"
	}
	profit = m.Arithmetic("*", profit, m.Number(t.Leverage))
	if name := map[string]string{"close": "current_profit", "position.price": "latest_profit"}[price.Text]; name != "" {
		profit.Suggest(prefix+name, formula.Final)
	}
	return profit
}

func (m *Machine) fee() *formula.Expr {
	return m.Make(formula.Expr{Kind: formula.Atom, Text: "fee", Value: m.Fee})
}

// Opaque returns an argument for a callback whose value a script does not have.
func (s *Strategy) Opaque(method, name string) *Unknown {
	return &Unknown{Reasons: []Finding{{Line: s.Line(method), Text: method + " depends on " + name + ".", Advice: rewrite, Blocks: true}}}
}

// Callback calls a method with the pair, the time and more named arguments. A Trade among them becomes freqtrade's object.
func (s *Strategy) Callback(method string, named map[string]Value) (result Value) {
	m := s.m
	m.Run(func() {
		a := arguments{named: m.newDict()}
		m.put(a.named, "current_time", moment{nows: 1, offset: 0})
		if named != nil {
			m.put(a.named, "pair", ownPair)
		}
		for _, name := range slices.Sorted(maps.Keys(named)) {
			v := named[name]
			if t, ok := v.(Trade); ok {
				profit := &native{func(a arguments) Value { return m.Profit(t, m.expr(a.at(0))) }}
				v = m.helper("Trade", ownPair, t.Short, t.Leverage, t.Tag, moment{nows: 1, ages: -1, offset: 0}, m.fee(), profit,
					m.Position("entry"), m.Position("high"), m.Position("low"))
			}
			m.put(a.named, name, v)
		}
		m.callback = true
		result = s.call(method, a)
		for _, frames := range m.provider.lent {
			m.reclaimAnalysis(frames[0], frames[1])
		}
		m.callback, m.provider.lent = false, nil
	})
	return result
}
