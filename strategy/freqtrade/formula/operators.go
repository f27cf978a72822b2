package formula

import "math"

// And returns the condition that both hold.
func (b *Builder) And(x, y *Expr) *Expr { return b.logic("and", true, x, y, min(x.Value, y.Value)) }

// Or returns the condition that at least one holds.
func (b *Builder) Or(x, y *Expr) *Expr { return b.logic("or", false, x, y, max(x.Value, y.Value)) }

func (b *Builder) logic(op string, neutral bool, x, y *Expr, value float64) *Expr {
	switch {
	case x == y, y.Is(neutral), x.Is(!neutral):
		return x
	case x.Is(neutral), y.Is(!neutral):
		return y
	case x.Text == "not" && x.Args[0] == y, y.Text == "not" && y.Args[0] == x:
		return b.Bool(!neutral)
	}
	return b.Make(Expr{Kind: Operator, Text: op, Args: []*Expr{x, y}, Condition: true, Value: value})
}

// Not returns the condition that x is false or undefined.
func (b *Builder) Not(x *Expr) *Expr {
	switch {
	case x.Kind == Literal:
		return b.Bool(x.Is(false))
	case x.Text == "not":
		return x.Args[0]
	}
	return b.Make(Expr{Kind: Operator, Text: "not", Args: []*Expr{b.Fill(x, b.Bool(false))}, Condition: true, Value: 1 - x.Value})
}

// Fill returns x, or y where x is undefined.
func (b *Builder) Fill(x, y *Expr) *Expr {
	switch {
	case x.Gaps == Never:
		return x
	case x.Kind == Literal:
		return y
	case x.discrete:
		b.step() // shared branches are visited once for each path
		return b.Where(x.Args[0], b.Fill(x.Args[1], y), b.Fill(x.Args[2], y))
	}
	e := b.Call("fill", x, y)
	e.Condition, e.Gaps = x.Condition, y.Gaps
	return e
}

// Defined returns the condition that x has a value.
func (b *Builder) Defined(x *Expr) *Expr {
	if !x.Series || x.Condition || x.Gaps == Never && !x.Position {
		return b.Bool(!math.IsNaN(x.Value))
	}
	e := b.Call("defined", x)
	e.Condition, e.Gaps = true, Never
	return e
}

// Numeric returns a condition as 1 or 0, and a number as it is.
func (b *Builder) Numeric(x *Expr) *Expr {
	if x.Condition {
		return b.Where(x, b.Number(1), b.Number(0))
	}
	return x
}

// Where returns x where a condition holds, and y elsewhere.
func (b *Builder) Where(condition, x, y *Expr) *Expr {
	switch {
	case x == y, !condition.Series && b.Fix(condition) != 0:
		return x
	case !condition.Series:
		return y
	case !x.Condition || !y.Condition:
		x, y = b.Numeric(x), b.Numeric(y)
		return b.Make(Expr{Kind: Call, Text: "where", Args: []*Expr{b.Fill(condition, b.Bool(false)), x, y},
			Positive: x.Positive && y.Positive, Whole: x.Whole && y.Whole, discrete: x.discrete && y.discrete})
	case condition.Text == "fill" && condition.Args[1].Is(false):
		return b.Where(condition.Args[0], x, y)
	case x.Is(true) && y.id < condition.id: // in the original's order
		return b.Or(y, condition)
	case x.Is(true):
		return b.Or(condition, y)
	case y.Is(true):
		return b.Or(b.Not(condition), x)
	}
	return b.Or(b.And(condition, x), b.And(y, b.Not(condition)))
}

// Holds compares two numbers. It reports false for ok if op is no comparison.
func Holds(op string, x, y float64) (holds, ok bool) {
	switch op {
	case "<", "<=":
		return x < y || op == "<=" && x == y, true
	case ">", ">=":
		return x > y || op == ">=" && x == y, true
	case "==", "!=":
		return (x == y) == (op == "=="), true
	}
	return false, false
}

// Compare returns a comparison. A column of flags that is compared with a number becomes the conditions that have set it.
func (b *Builder) Compare(op string, x, y *Expr) *Expr {
	b.step()
	if x.Condition && y.Kind == Literal {
		return b.flag(op, x, y.Value)
	}
	x, y = b.Numeric(x), b.Numeric(y)
	holds, _ := Holds(op, x.Value, y.Value)
	switch {
	case x.Kind == Literal && y.Kind == Literal:
		return b.Bool(holds)
	case x.discrete && y.Kind == Literal:
		e := b.Where(x.Args[0], b.Compare(op, x.Args[1], y), b.Compare(op, x.Args[2], y))
		if b.Among(x, 0, 1) && b.flag(op, e, y.Value) == e {
			e.Suggest(x.name, min(x.rank, Strong))
		}
		return e
	case op == "!=" && max(x.Gaps, y.Gaps) > Never:
		return b.Not(b.Compare("==", x, y))
	}
	return b.Make(Expr{Kind: Operator, Text: op, Args: []*Expr{x, y}, Condition: true, Value: b.Bool(holds).Value})
}

// flag compares a condition, which counts as 1 or 0, with a number.
func (b *Builder) flag(op string, x *Expr, y float64) *Expr {
	ifTrue, _ := Holds(op, 1, y)
	ifFalse, _ := Holds(op, 0, y)
	switch {
	case ifTrue == ifFalse:
		return b.Bool(ifTrue)
	case ifTrue:
		return x
	}
	return b.Not(x)
}

// Compute returns the result of +, -, *, /, %, min or max.
func Compute(op string, x, y float64) float64 {
	switch op {
	case "+":
		return x + y
	case "-":
		return x - y
	case "*":
		return x * y
	case "/":
		return x / y
	case "min":
		return min(x, y)
	case "max":
		return max(x, y)
	}
	rest := math.Mod(x, y)
	if rest*y < 0 {
		rest += y
	}
	return rest
}

// Arithmetic applies an operator of Compute.
func (b *Builder) Arithmetic(op string, x, y *Expr) *Expr {
	x, y = b.Numeric(x), b.Numeric(y)
	e := Expr{Kind: Operator, Text: op, Args: []*Expr{x, y}, Value: Compute(op, x.Value, y.Value),
		Whole: x.Whole && y.Whole && op != "/", Positive: x.Positive && y.Positive && op != "-" && op != "%"}
	switch zero, one := b.Number(0), b.Number(1); {
	case x.Kind == Literal && y.Kind == Literal:
		return b.Number(e.Value)
	case y == zero && (op == "+" || op == "-"), y == one && (op == "*" || op == "/"):
		return x
	case x == zero && op == "+", x == one && op == "*":
		return y
	case x == b.Number(-1) && op == "*", x == zero && op == "-":
		if y.Text == "-" && len(y.Args) == 1 {
			return y.Args[0]
		}
		e.Text, e.Args = "-", e.Args[1:]
	case op == "min" || op == "max":
		e.Kind = Call
	case (op == "/" || op == "%") && !y.Positive && !y.Position && (y.Series || y.Value == 0): // in a callback, Python would fail
		e.Gaps = Rarely
		e.Caveat = "A division by zero is undefined in a script, where pandas can yield infinity, and indicators skip such a value."
	}
	return b.Make(e)
}

// Abs returns the absolute value.
func (b *Builder) Abs(x *Expr) *Expr {
	if x = b.Numeric(x); x.Kind == Literal {
		return b.Number(math.Abs(x.Value))
	}
	return b.Make(Expr{Kind: Call, Text: "abs", Args: []*Expr{x}, Value: math.Abs(x.Value), Whole: x.Whole, Positive: x.Positive})
}

// Shift returns a series as it was some candles earlier.
func (b *Builder) Shift(x, candles *Expr) *Expr {
	if candles == b.Number(0) {
		return x
	}
	return b.Make(Expr{Kind: Member, Text: "shift", Args: []*Expr{x, candles}, Lookback: int(candles.Value),
		Condition: x.Condition, Positive: x.Positive, Whole: x.Whole})
}

// PerCandle returns x as a series of the script's own candles, so that shifts and indicators count those.
func (b *Builder) PerCandle(x *Expr) *Expr {
	e := b.Make(Expr{Kind: Call, Text: "per_candle", Args: []*Expr{b.Numeric(x)}, Series: true, Minutes: b.Minutes, Positive: x.Positive})
	if x.Condition {
		return b.Compare("==", e, b.Number(1))
	}
	return e
}
