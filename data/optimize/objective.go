package optimize

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Objective is what a search maximizes: the name of a figure, or an expression of figures and numbers such as
// "profit_share - 2*max_drawdown_share". It can have + - * /, parentheses, min and max, and the comparisons < <= > >=,
// which are 1 or 0. A cost on its own is minimized.
type Objective string

// Profit is the default objective: the profit in the quote asset, including open positions at the last price.
const Profit Objective = "profit"

// term computes a part of an objective. It returns nil if a figure has no value, and for a division by 0.
type term func(*Figures) *decimal.Decimal

// figures are the names in objectives.
var figures = map[string]term{
	"profit":             func(f *Figures) *decimal.Decimal { return &f.Profit },
	"profit_share":       func(f *Figures) *decimal.Decimal { return &f.ProfitShare },
	"realized":           func(f *Figures) *decimal.Decimal { return &f.Realized },
	"fees":               func(f *Figures) *decimal.Decimal { return &f.Fees },
	"max_drawdown_share": func(f *Figures) *decimal.Decimal { return &f.MaxDrawdownShare },
	"exposure":           func(f *Figures) *decimal.Decimal { return &f.Exposure },
	"buy_and_hold_share": func(f *Figures) *decimal.Decimal { return &f.BuyAndHoldShare },
	"cycles":             func(f *Figures) *decimal.Decimal { return new(decimal.NewFromInt(int64(f.Cycles))) },
	"refused":            func(f *Figures) *decimal.Decimal { return new(decimal.NewFromInt(int64(f.Refused))) },
	"win_rate":           func(f *Figures) *decimal.Decimal { return f.WinRate },
	"profit_factor":      func(f *Figures) *decimal.Decimal { return f.ProfitFactor },
	"cagr":               func(f *Figures) *decimal.Decimal { return f.CAGR },
	"sharpe":             func(f *Figures) *decimal.Decimal { return f.Sharpe },
	"sortino":            func(f *Figures) *decimal.Decimal { return f.Sortino },
	"calmar":             func(f *Figures) *decimal.Decimal { return f.Calmar },
	// A drawdown below 0.01 % counts as 0.01 %.
	"drawdown_adjusted": func(f *Figures) *decimal.Decimal {
		return new(f.ProfitShare.DivRound(decimal.Max(f.MaxDrawdownShare, decimal.New(1, -4)), scorePlaces))
	},
}

// operators are the operators and functions in objectives.
var operators = map[string]func(a, b decimal.Decimal) *decimal.Decimal{
	"+": func(a, b decimal.Decimal) *decimal.Decimal { return new(a.Add(b)) },
	"-": func(a, b decimal.Decimal) *decimal.Decimal { return new(a.Sub(b)) },
	"*": func(a, b decimal.Decimal) *decimal.Decimal { return new(a.Mul(b).Round(2 * scorePlaces)) },
	"/": func(a, b decimal.Decimal) *decimal.Decimal {
		if b.IsZero() {
			return nil
		}
		return new(a.DivRound(b, scorePlaces))
	},
	"<":   func(a, b decimal.Decimal) *decimal.Decimal { return oneIf(a.LessThan(b)) },
	"<=":  func(a, b decimal.Decimal) *decimal.Decimal { return oneIf(a.LessThanOrEqual(b)) },
	">":   func(a, b decimal.Decimal) *decimal.Decimal { return oneIf(a.GreaterThan(b)) },
	">=":  func(a, b decimal.Decimal) *decimal.Decimal { return oneIf(a.GreaterThanOrEqual(b)) },
	"min": func(a, b decimal.Decimal) *decimal.Decimal { return new(decimal.Min(a, b)) },
	"max": func(a, b decimal.Decimal) *decimal.Decimal { return new(decimal.Max(a, b)) },
}

func oneIf(holds bool) *decimal.Decimal {
	if holds {
		return new(decimal.New(1, 0))
	}
	return new(decimal.Zero)
}

const (
	// scorePlaces is the number of decimal places of a quotient.
	scorePlaces = 8
	// maxObjective is the maximum length of an objective in bytes.
	maxObjective = 200
)

// FigureNames returns the names that an objective can have, sorted.
func FigureNames() []string { return slices.Sorted(maps.Keys(figures)) }

// Validate returns an error that says what is wrong with the objective.
func (o Objective) Validate() error {
	if _, err := o.compile(); err != nil {
		return fmt.Errorf("objective %.*q: %w", maxObjective, string(o), err)
	}
	return nil
}

// IsCost reports whether the objective is a single figure of which less is better.
func (o Objective) IsCost() bool {
	name := strings.ToLower(strings.Trim(string(o), "() \t\n"))
	return slices.Contains([]string{"max_drawdown_share", "fees", "refused"}, name)
}

// Score returns the value of the objective. Higher is better, except for a cost. It returns nil if there is none, because a figure has
// none or the objective is invalid.
func (o Objective) Score(f *Figures) *decimal.Decimal {
	t, err := o.compile()
	if err != nil {
		return nil
	}
	return t(f)
}

// worst stands for a score without a value, and for that of invalid settings.
var worst = decimal.New(-1, 100)

// order returns the score, negated for a cost, or worst. With flaws it is less than either.
func (o Objective) order(f *Figures) decimal.Decimal {
	score := *cmp.Or(o.Score(f), &worst)
	if o.IsCost() {
		score = score.Neg()
		if f.idle() { // a sampler would seek the settings that never trade
			score = worst
		}
	}
	if len(f.Flaws) > 0 {
		return score.Add(worst.Shift(1))
	}
	return score
}

// standing is like order, but puts settings that never trade after all valid ones that do: their 0 would beat every loss.
// Samplers use order, so that a stored search continues with the same proposals.
func (o Objective) standing(f *Figures) decimal.Decimal {
	if f.idle() && len(f.Flaws) == 0 {
		return o.order(f).Add(worst).Add(worst)
	}
	return o.order(f)
}

// rank sorts trials of one window by their in-sample score, best first, then those that never trade, and those with flaws
// last. Trials with equal scores are sorted by their settings.
func (o Objective) rank(trials []Trial) {
	type scored struct {
		score decimal.Decimal
		trial *Trial
	}
	all, unsorted := make([]scored, len(trials)), slices.Clone(trials)
	for i := range unsorted {
		all[i] = scored{o.standing(&unsorted[i].In), &unsorted[i]}
	}
	slices.SortFunc(all, func(a, b scored) int {
		if c := b.score.Cmp(a.score); c != 0 {
			return c
		}
		return compareSettings(&a.trial.Settings, &b.trial.Settings)
	})
	for i := range all {
		trials[i] = *all[i].trial
	}
}

var errExpression = errors.New(`want a figure such as sharpe, or an expression such as "profit_share - 2*max_drawdown_share" ` +
	"with + - * / < <= > >=, parentheses, min(a, b) and max(a, b)")

func (o Objective) compile() (term, error) {
	if len(o) > maxObjective {
		return nil, fmt.Errorf("want at most %d characters", maxObjective)
	}
	e, err := parser.ParseExpr(string(o)) // Go's syntax is the usual one
	if err != nil {
		return nil, errExpression
	}
	return compile(e)
}

func compile(e ast.Expr) (term, error) {
	switch e := e.(type) {
	case *ast.Ident:
		if t := figures[strings.ToLower(e.Name)]; t != nil {
			return t, nil
		}
		return nil, fmt.Errorf("there is no figure %s: want one of %s", e.Name, strings.Join(FigureNames(), ", "))
	case *ast.BasicLit:
		n, err := exchange.ParseAmount(e.Value)
		return func(*Figures) *decimal.Decimal { return &n }, err
	case *ast.ParenExpr:
		return compile(e.X)
	case *ast.UnaryExpr:
		if e.Op == token.SUB {
			return combine("-", &ast.BasicLit{Value: "0"}, e.X)
		}
	case *ast.BinaryExpr:
		return combine(e.Op.String(), e.X, e.Y)
	case *ast.CallExpr:
		if name, ok := e.Fun.(*ast.Ident); ok && len(e.Args) == 2 {
			return combine(name.Name, e.Args[0], e.Args[1])
		}
	}
	return nil, errExpression
}

// combine returns the term that applies one of the operators to two expressions.
func combine(operator string, x, y ast.Expr) (term, error) {
	apply := operators[operator]
	if apply == nil {
		return nil, errExpression
	}
	left, err := compile(x)
	if err != nil {
		return nil, err
	}
	right, err := compile(y)
	return func(f *Figures) *decimal.Decimal {
		if a, b := left(f), right(f); a != nil && b != nil {
			return apply(*a, *b)
		}
		return nil
	}, err
}
