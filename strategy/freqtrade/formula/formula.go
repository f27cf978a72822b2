// Package formula builds the expressions of a script, and prints them for people to read.
//
// The expressions have the meaning that pandas gives them. In pandas, a comparison with a missing value is false. In a script it is
// undefined, and so is its negation. An undefined condition therefore stands for false here, and the builder adds fill(…, False)
// wherever the difference would show.
package formula

import (
	"cmp"
	"math"
	"slices"
	"strconv"
)

// Kind is the form of an Expr.
type Kind int

// The kinds of expressions.
const (
	Literal   Kind = iota // Value
	Atom                  // Text, such as close
	Parameter             // Param
	Operator              // Text between two arguments, or before one
	Call                  // Text(Args)
	Member                // Args[0].Text, which is called if there are more arguments
	Result                // the result of Args[0] with the index Value, whose usual name is Text
	Missing               // a condition that could not be translated, in the line Value
	Table                 // a dictionary, whose Args are items
	Item                  // Text before Args[0], as in a dictionary or a named argument
)

// Gaps says how often an expression is undefined after the warm-up.
type Gaps int

// The degrees of Gaps.
const (
	Never  Gaps = iota
	Rarely      // after a division by zero, for example
	Often       // by design
)

// Expr is an expression. Equal expressions of a Builder are the same pointer.
type Expr struct {
	Kind Kind
	Text string
	Args []*Expr

	Condition bool
	Series    bool    // it changes from candle to candle; otherwise Value is its value with the parameters' defaults
	Value     float64 // 1 and 0 for a condition
	Whole     bool    // it is an integer in Python
	Positive  bool    // it is always above 0
	Gaps      Gaps
	Minutes   int  // the length of the candles for which a script computes it
	Lookback  int  // the number of earlier candles that it needs
	Results   int  // of a call that has several
	Position  bool // it depends on the open position

	Param  *Param
	Cause  any    // why it, or its first such part, is Missing
	Line   int    // where the original first computes it
	Caveat string // how it can differ from the original

	id       int
	discrete bool // it is a literal, or chooses among literals
	name     string
	rank     Rank
}

// Param is a parameter of a script.
type Param struct {
	Name      string
	Low, High float64
	Optimize  bool
	Fixed     bool // the translation is only right for its present value
}

// Rank is the quality of a name. An expression with a rank of Strong or more always gets a variable.
type Rank int

// The ranks of names.
const (
	Weak   Rank = 100
	Strong Rank = 200
	Final  Rank = 300
)

// Suggest names e, unless it has a name that is at least as good. It returns e.
func (e *Expr) Suggest(name string, rank Rank) *Expr {
	if rank > e.rank && len(e.Args) > 0 {
		e.name, e.rank = name, rank
	}
	return e
}

// Is reports whether e is the literal True or False.
func (e *Expr) Is(holds bool) bool { return e.Kind == Literal && (e.Value != 0) == holds }

// Walk visits each expression that the roots need once, after its arguments.
func Walk(visit func(*Expr), roots ...*Expr) {
	seen := make(map[*Expr]bool)
	var walk func([]*Expr)
	walk = func(all []*Expr) {
		for _, e := range all {
			if !seen[e] {
				seen[e] = true
				walk(e.Args)
				visit(e)
			}
		}
	}
	walk(roots)
}

// Builder builds expressions.
type Builder struct {
	Minutes int     // the script's timeframe
	Line    int     // of the original, for new expressions
	Fee     float64 // the commission of an order

	step    func()
	known   map[string]*Expr
	yes, no *Expr
}

// NewBuilder returns a builder that calls step for each unit of work, so that its owner can bound it.
func NewBuilder(step func()) *Builder {
	b := &Builder{step: step, known: make(map[string]*Expr)}
	b.yes, b.no = b.Make(Expr{Text: "True", Value: 1, Condition: true}), b.Make(Expr{Text: "False", Condition: true})
	return b
}

// Size returns the number of expressions so far.
func (b *Builder) Size() int { return len(b.known) }

// Make returns the expression e, with the properties that follow from its arguments.
func (b *Builder) Make(e Expr) *Expr {
	key := append([]byte{byte(e.Kind)}, e.Text...)
	for _, arg := range e.Args {
		key = strconv.AppendInt(append(key, 0), int64(arg.id), 36)
	}
	b.step()
	if known := b.known[string(key)]; known != nil {
		return known
	}
	for _, arg := range e.Args {
		e.Series, e.Position, e.Gaps = e.Series || arg.Series, e.Position || arg.Position, max(e.Gaps, arg.Gaps)
		e.Cause = cmp.Or(e.Cause, arg.Cause)
		if e.Minutes == 0 {
			e.Minutes = arg.Minutes
		} else if arg.Minutes != 0 && arg.Minutes != e.Minutes {
			e.Minutes = b.Minutes
		}
	}
	own := e.Lookback
	for _, arg := range e.Args {
		if arg.Minutes == e.Minutes {
			e.Lookback = max(e.Lookback, own+arg.Lookback)
		}
	}
	e.Positive = e.Positive || !e.Series && e.Value > 0
	e.id, e.Line = len(b.known), b.Line
	b.known[string(key)] = new(e)
	return b.known[string(key)]
}

// Number returns a literal. NaN is an undefined series in a script.
func (b *Builder) Number(v float64) *Expr {
	if math.IsNaN(v) {
		return b.Make(Expr{Text: "undefined", Value: v, Gaps: Often, Minutes: b.Minutes, discrete: true})
	}
	text := numeral(v)
	v, _ = strconv.ParseFloat(text, 64)
	return b.Make(Expr{Text: text, Value: v, Whole: v == math.Trunc(v), discrete: true})
}

// numeral has 15 digits, which hides the noise of arithmetic on constants.
func numeral(v float64) string { return strconv.FormatFloat(v, 'g', 15, 64) }

// Bool returns True or False.
func (b *Builder) Bool(holds bool) *Expr {
	if holds {
		return b.yes
	}
	return b.no
}

// Quote returns a string.
func (b *Builder) Quote(text string) *Expr {
	return b.Make(Expr{Kind: Atom, Text: strconv.Quote(text)})
}

// Call returns the call of a function.
func (b *Builder) Call(name string, args ...*Expr) *Expr {
	return b.Make(Expr{Kind: Call, Text: name, Args: args})
}

// Keyword returns a named argument.
func (b *Builder) Keyword(name string, value *Expr) *Expr {
	return b.Make(Expr{Kind: Item, Text: name + " = ", Args: []*Expr{value}})
}

// Entry returns an item of a Table.
func (b *Builder) Entry(key string, value *Expr) *Expr {
	return b.Make(Expr{Kind: Item, Text: strconv.Quote(key) + ": ", Args: []*Expr{value}})
}

// Contains reports whether e or a part of it passes a test.
func (b *Builder) Contains(e *Expr, test func(*Expr) bool) (found bool) {
	Walk(func(part *Expr) {
		b.step()
		found = found || test(part)
	}, e)
	return found
}

// Fix marks the parameters in e as fixed, and returns its value.
func (b *Builder) Fix(e *Expr) float64 {
	if e.Kind == Literal {
		return e.Value
	}
	Walk(func(part *Expr) {
		b.step()
		if part.Param != nil {
			part.Param.Fixed = true
		}
	}, e)
	return e.Value
}

// Among reports whether e chooses among literals that are undefined or in a list.
func (b *Builder) Among(e *Expr, values ...float64) bool {
	b.step()
	if e.Kind == Literal {
		return math.IsNaN(e.Value) || slices.Contains(values, e.Value)
	}
	return e.discrete && b.Among(e.Args[1], values...) && b.Among(e.Args[2], values...)
}
