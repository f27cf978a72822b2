package script

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"go.starlark.net/starlark"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// opaque has the methods that the values of this package have in common.
type opaque struct{}

func (opaque) Freeze()               {}
func (opaque) Truth() starlark.Bool  { return true }
func (opaque) Hash() (uint32, error) { return 0, errors.New("it cannot be the key of a dictionary") }

// column is a list of numbers that cannot change, oldest first, such as m.close.
type column struct {
	opaque
	values []float64
	// window has earlier numbers before the values, for indicators, which need more than a script has asked for.
	// Nil: there are none.
	window   []float64
	origin   origin // of the window
	source   source
	computed bool // by an operator or as pivots, so that it can have gaps
}

// source says what the numbers of a column are.
type source struct {
	price    bool   // they are prices
	symbol   string // they are from the candles of another symbol
	numbered bool   // see series.Node
}

func (c *column) Type() string               { return "numbers" }
func (c *column) Truth() starlark.Bool       { return len(c.values) > 0 }
func (c *column) Len() int                   { return len(c.values) }
func (c *column) Index(i int) starlark.Value { return starlark.Float(c.values[i]) }
func (c *column) Iterate() starlark.Iterator { return &columnIterator{c.values} }

func (c *column) String() string {
	const shown = 5
	if len(c.values) > shown {
		return fmt.Sprintf("[%d numbers, the latest %v]", len(c.values), c.values[len(c.values)-shown:])
	}
	return fmt.Sprint(c.values)
}

// Slice implements starlark.Sliceable.
func (c *column) Slice(start, end, step int) starlark.Value {
	if step == 1 {
		return &column{values: c.values[start:end], source: c.source, computed: c.computed}
	}
	var values []float64
	for i := start; step > 0 && i < end || step < 0 && i > end; i += step {
		values = append(values, c.values[i])
	}
	return &column{values: values, source: c.source, computed: c.computed}
}

type columnIterator struct{ values []float64 }

func (it *columnIterator) Done() {}

func (it *columnIterator) Next(v *starlark.Value) bool {
	if len(it.values) == 0 {
		return false
	}
	*v, it.values = starlark.Float(it.values[0]), it.values[1:]
	return true
}

// The columns of a series.
const (
	open = iota
	high
	low
	closing
	volume
	columns
)

var columnNames = []string{"open", "high", "low", "close", "volume"}

// candles has the latest closed candles of a strategy.Series. It is the result of candles(…).
type candles struct {
	opaque
	owner *instance
	index int // among the series of its owner
	strategy.Series
	automatic bool               // the script has left the count out
	kept      [columns][]float64 // a few more than are needed
	time      exchange.Micros    // when the latest candle closed
}

func (s *candles) String() string {
	return fmt.Sprintf("candles of %s", human.Count(s.Minutes, "minute"))
}
func (s *candles) Type() string        { return "candles" }
func (s *candles) AttrNames() []string { return columnNames }

// Attr implements starlark.HasAttrs.
func (s *candles) Attr(name string) (starlark.Value, error) {
	i := slices.Index(columnNames, name)
	if i < 0 && name != string(series.BarIndex) {
		return nil, nil
	}
	if !s.owner.ready {
		if s.owner.readCandles = true; s.owner.builder != nil {
			return s.owner.builder.value(s.owner.builder.Column(s.index, series.Op(name)))
		}
	}
	if i < 0 {
		return s.barIndex(), nil
	}
	window := s.window(i)
	return &column{values: latest(window, s.Count), window: window, origin: origin{series: s, index: i}, source: source{price: i != volume, symbol: s.Symbol}}, nil
}

// barIndex returns the numbers of the candles.
func (s *candles) barIndex() *column {
	window := make([]float64, len(s.window(closing)))
	for at := range window {
		window[at] = float64(series.BarIndexAt(s.time, exchange.Minutes(s.Minutes)) - len(window) + 1 + at)
	}
	return &column{values: latest(window, s.Count), window: window, source: source{numbered: true}}
}

// window returns the values of a column that indicators are computed from.
func (s *candles) window(column int) []float64 { return latest(s.kept[column], s.Window(s.time)) }

// latest returns the last n values, or all if there are fewer.
func latest(values []float64, n int) []float64 { return values[max(len(values)-n, 0):] }

// add adds candles: a value for each column of the first one, then of the next.
func (s *candles) add(numbers []float64) {
	for i := range s.kept {
		kept := s.kept[i]
		if len(kept)+len(numbers)/columns > 2*strategy.MaxCandles {
			kept = kept[:copy(kept, latest(kept, strategy.MaxCandles))]
		}
		for at := i; at < len(numbers); at += columns {
			kept = append(kept, numbers[at])
		}
		s.kept[i] = kept
	}
}

// lot is an open position, as a script sees it.
type lot struct {
	Lot         int
	Held, Price float64 // quantity and average price
	Buying      bool    // a buy order is open
	// These are set only for scripts that use laterFields.
	Opened exchange.Micros // time of the first fill
	Peak   float64         // highest price since then
	Name   string          // of its entry

	cost float64 // of all purchases, if the position has bought again after a sale; see lotsOf
}

// funds are what a book has besides its budget and its positions; see strategy.Input.
type funds struct{ Cash, Remainder float64 }

// market is the argument m of decide.
type market struct {
	opaque
	series        *candles
	symbol        string
	price, budget float64
	readPrice     bool // the script has asked for the price, or for the lots, which have it too
	lots          []lot
	funds         funds
	later         bool           // it has the laterFields
	memory        starlark.Value // nil until the script uses it, which most never do
}

var marketNames = append([]string{"symbol", "price", "budget", "held", "entry", "buying", "lots", "time", "memory"}, columnNames...)

func (m *market) String() string        { return "market " + m.symbol }
func (m *market) Type() string          { return "market" }
func (m *market) Freeze()               {}
func (m *market) Truth() starlark.Bool  { return true }
func (m *market) Hash() (uint32, error) { return m.opaque.Hash() }

// AttrNames implements starlark.HasAttrs.
func (m *market) AttrNames() []string {
	if m.later {
		return slices.Concat(marketNames, laterFields)
	}
	return marketNames
}

// Attr implements starlark.HasAttrs.
func (m *market) Attr(name string) (starlark.Value, error) {
	switch name {
	case "symbol":
		return starlark.String(m.symbol), nil
	case "price":
		m.readPrice = true
		return starlark.Float(m.price), nil
	case "budget":
		return starlark.Float(m.budget), nil
	case "time":
		return starlark.MakeInt64(int64(m.series.time / exchange.Second)), nil
	case "memory":
		if m.memory == nil {
			m.memory = starlark.NewDict(0)
		}
		return m.memory, nil
	case "lots":
		m.readPrice = true
		lots := starlark.NewDict(len(m.lots))
		for _, l := range m.lots {
			_ = lots.SetKey(starlark.MakeInt(l.Lot), &market{series: m.series, symbol: m.symbol, price: m.price, lots: []lot{l}, memory: starlark.None, later: m.later})
		}
		return lots, nil
	case "held", "entry", "buying":
		var held, cost float64
		buying := false
		for _, l := range m.lots {
			held, cost, buying = held+l.Held, cost+l.Held*l.Price, buying || l.Buying
		}
		switch {
		case name == "buying":
			return starlark.Bool(buying), nil
		case name == "entry" && held > 0:
			return starlark.Float(cost / held), nil
		case name == "entry":
			return starlark.None, nil
		default:
			return starlark.Float(held), nil
		}
	case "opened", "peak", "equity", "entry_name":
		return m.laterField(name), nil
	default:
		return m.series.Attr(name)
	}
}

// laterField returns one of laterFields, or nil if m does not have it.
func (m *market) laterField(name string) starlark.Value {
	var held, peak float64
	var entryName string // of the oldest lot
	opened := exchange.Micros(math.MaxInt64)
	for _, l := range m.lots {
		if l.Held > 0 {
			if l.Opened < opened {
				entryName = l.Name
			}
			held, peak, opened = held+l.Held, max(peak, l.Peak), min(opened, l.Opened)
		}
	}
	switch {
	case !m.later, name == "equity" && m.budget == 0: // a lot has no budget
		return nil
	case name == "equity":
		held += m.funds.Remainder
		m.readPrice = m.readPrice || held != 0
		return starlark.Float(m.budget + m.funds.Cash + float64(held*m.price)) // rounded, so that no processor fuses the operations
	case held == 0, name == "entry_name" && entryName == "":
		return starlark.None
	case name == "entry_name":
		return starlark.String(entryName)
	case name == "peak":
		return starlark.Float(peak)
	default:
		return starlark.MakeInt64(int64(opened / exchange.Second))
	}
}

// SetField implements starlark.HasSetField.
func (m *market) SetField(name string, v starlark.Value) error {
	if name != "memory" {
		return fmt.Errorf("m.%s cannot change: keep values in m.memory", name)
	}
	m.memory = v
	return nil
}

// order is an order that a script returns. Numbers that are zero were not given.
type order struct {
	Side                   exchange.Side
	Lot, Leg               int
	Price, Quantity, Spend float64
	Stop, Target           float64
	Name                   string // of the entry or exit
	NamesLot               bool   // the script has given Lot
}

// trades reports whether o is more than sell(stop = …), which only raises a stop.
func (o order) trades() bool { return o.Side == exchange.Buy || o.Stop == 0 || o.Price > 0 }

// orderValue is the result of buy(…) and sell(…).
type orderValue struct {
	opaque
	order
}

func (o *orderValue) String() string { return strings.ToLower(string(o.Side)) + "(…)" }
func (o *orderValue) Type() string   { return "order" }

// newOrder implements buy(spend, quantity, price, lot, leg, stop, target, name) and sell(quantity, price, lot, leg, stop, name).
func newOrder(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	o := &orderValue{order: order{Side: exchange.Side(strings.ToUpper(b.Name()))}}
	var spend, quantity, price, stop, target, name starlark.Value
	pairs := []any{"quantity?", &quantity, "price?", &price, "lot?", &o.Lot, "leg?", &o.Leg, "stop?", &stop, "target?", &target, "name?", &name}
	if o.Side == exchange.Buy {
		pairs = append([]any{"spend?", &spend}, pairs...)
	}
	if err := starlark.UnpackArgs(b.Name(), args, kwargs, pairs...); err != nil {
		return nil, err
	}
	if isSet(name) {
		var err error
		if o.Name, err = nameOf(name); err != nil {
			return nil, fmt.Errorf("%s: %w", b.Name(), err)
		}
	}
	o.NamesLot = len(args) > argsBeforeLot(b.Name()) || slices.ContainsFunc(kwargs, func(pair starlark.Tuple) bool { return pair[0] == starlark.String("lot") })
	for _, v := range []struct {
		name string
		from starlark.Value
		to   *float64
	}{{"spend", spend, &o.Spend}, {"quantity", quantity, &o.Quantity}, {"price", price, &o.Price}, {"stop", stop, &o.Stop}, {"target", target, &o.Target}} {
		if v.from == nil || v.from == starlark.None {
			continue
		}
		f, err := number(v.from)
		if err == nil && f <= 0 {
			err = fmt.Errorf("%v: want more than 0", v.from)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", b.Name(), v.name, err)
		}
		*v.to = f
	}
	switch {
	case o.Side == exchange.Buy && (o.Spend == 0) == (o.Quantity == 0):
		return nil, errors.New("buy: want either spend, such as buy(spend = m.budget), or quantity")
	case o.Side == exchange.Sell && target != nil:
		return nil, errors.New("sell: it has no target: write sell(price = …), or give the target to buy")
	case o.Side == exchange.Sell && stop == starlark.None && o.Price == 0: // it would sell everything at once
		return nil, errors.New("sell: stop is None: want a price; to change nothing, return None")
	case !o.trades() && o.Quantity > 0:
		return nil, errors.New("sell: a stop sells the whole position: leave out quantity")
	case o.Stop > 0 && o.Stop < smallestPrice, o.Target > 0 && o.Target < smallestPrice:
		return nil, fmt.Errorf("%s: want a stop and a target of at least %g", b.Name(), smallestPrice)
	case o.Side == exchange.Buy && (o.Leg < 0 || o.Leg > maxBuyLeg):
		return nil, fmt.Errorf("buy: leg %d: want 0 to %d", o.Leg, maxBuyLeg)
	case o.Side == exchange.Sell && (o.Leg < 0 || o.Leg > strategy.MaxLeg):
		return nil, fmt.Errorf("%s: leg %d: want 0 to %d", b.Name(), o.Leg, strategy.MaxLeg)
	case o.Lot < 0 || o.Lot > maxLot:
		return nil, fmt.Errorf("%s: lot %d: want 0 to %d", b.Name(), o.Lot, maxLot)
	}
	return o, nil
}

const (
	smallestPrice = 1e-16
	maxLot        = 999
	maxBuyLeg     = 999_999_999 // enough for the minutes since 1970
	maxOrders     = 200         // of a decision
)

// ordersOf returns the orders that decide has returned.
func ordersOf(v starlark.Value) ([]order, error) {
	switch v := v.(type) {
	case starlark.NoneType:
		return nil, nil
	case *orderValue:
		return []order{v.order}, nil
	case starlark.Iterable:
		var all []order
		for e := range starlark.Elements(v) {
			o, ok := e.(*orderValue)
			if !ok {
				return nil, fmt.Errorf("a list with a %s: want buy(…), sell(…), a list of them, or None", e.Type())
			}
			if all = append(all, o.order); len(all) > maxOrders {
				return nil, fmt.Errorf("more than %d orders", maxOrders)
			}
		}
		return all, nil
	default:
		return nil, fmt.Errorf("a %s: want buy(…), sell(…), a list of them, or None", v.Type())
	}
}
