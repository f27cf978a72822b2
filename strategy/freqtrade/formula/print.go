package formula

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Statement is a rule at the end of a script. Without a name, it is a call such as exits(…).
type Statement struct {
	Name  string
	Value *Expr
}

// helpers are the definitions that a script gets if it uses their names.
var helpers = []struct{ name, source string }{
	{"undefined", "undefined = close / 0"},
	{"with_fees", "def with_fees(profit):\n    \"The price change that leaves a profit after fees.\"\n    return (1 + profit) * (1 + fee) / (1 - fee) - 1"},
	{"per_candle", "def per_candle(x):\n    \"Repeats x for each of the script's own candles, as in a merged dataframe.\"\n    return x + 0 * close"},
	{"ewm", "def ewm(x, alpha):\n    \"An exponential average in which the latest value has the weight alpha.\"\n" +
		"    return scan(lambda previous, value: previous + alpha * (value - previous), x, start = x)"},
	{"trend_bands", `def trend_bands(price, upper, lower):
    "The direction and the bands of pandas_ta's supertrend, which differ from those of ta.supertrend."
    def step(direction, top, bottom, price, upper, lower):
        inside = price <= top and price >= bottom
        return (
            where(inside, direction, where(price > top, 1, -1)),
            where(inside and direction < 0, min(upper, top), upper),
            where(inside and direction > 0, max(lower, bottom), lower),
        )
    return scan(step, price, upper, lower, start = (1, upper, lower))`},
}

// reserved are the names that have a meaning in scripts.
const reserved = `and as assert async await break class continue def del elif else except finally for from global if import in is lambda load
	nonlocal not or pass raise return try while with yield True False None abs min max int fail round sum ta math param candles buy sell exits
	where bars_since value_when crossed_above crossed_below hour weekday bar_index open high low close volume defined fill scan position plot
	sell_short entry exit entry_price exit_price stop target trail size timeframe warmup decide fee undefined with_fees per_candle ewm
	trend_bands`

const (
	width      = 110  // columns
	repeatable = 30   // bytes of an expression that is repeated rather than named
	longest    = 1500 // bytes of an expression without a name
	maxParams  = 100  // of a script
	maxKey     = 32   // bytes in the name of a parameter
)

type printer struct {
	uses    map[*Expr]int
	results map[*Expr][]*Expr // of calls that have several
	names   map[*Expr]string
	flat    map[*Expr]string // each expression on one line
	taken   map[string]int   // how often each name was wanted
	keys    map[string]int   // the same for the names of parameters

	comments map[int]string // those that are not printed yet
}

// Print returns the statements, after the parameters and variables that they need. It fixes parameters beyond a script's limit.
// Each comparison gets the comment of its line in the original.
func (b *Builder) Print(statements []Statement, comments map[int]string) string {
	p := &printer{map[*Expr]int{}, map[*Expr][]*Expr{}, map[*Expr]string{}, map[*Expr]string{}, map[string]int{}, map[string]int{},
		maps.Clone(comments)}
	for name := range strings.FieldsSeq(reserved) {
		p.taken[name] = 1
	}
	all := p.collect(statements)
	var params, variables, rules strings.Builder
	for _, e := range all {
		if e.Kind == Parameter {
			params.WriteString(p.parameter(e))
		} else {
			variables.WriteString(p.define(e))
		}
	}
	for _, s := range statements {
		rules.WriteString(p.assignment(s.Name, s.Value))
	}
	sections := slices.Concat([]string{params.String()}, b.helpersOf(all), []string{variables.String(), rules.String()})
	return strings.TrimSpace(blankLines.ReplaceAllString(strings.Join(sections, "\n\n"), "\n\n")) + "\n"
}

var (
	blankLines = regexp.MustCompile(`\n{3,}`)
	separators = regexp.MustCompile(`[^A-Za-z0-9]+`)
)

// collect returns the needed expressions in the original's order, and counts their uses.
func (p *printer) collect(statements []Statement) (all []*Expr) {
	var roots []*Expr
	for _, s := range statements {
		roots = append(roots, s.Value)
		p.uses[s.Value]++
	}
	Walk(func(e *Expr) {
		all = append(all, e)
		for _, arg := range e.Args {
			p.uses[arg]++
		}
		if e.Kind == Result {
			p.results[e.Args[0]] = append(p.results[e.Args[0]], e)
		}
	}, roots...)
	slices.SortFunc(all, func(a, b *Expr) int { return a.id - b.id })
	count := 0
	for _, optimized := range []bool{true, false} {
		for _, e := range all {
			if e.Param != nil && !e.Param.Fixed && e.Param.Optimize == optimized {
				count++
				e.Param.Fixed = count > maxParams
			}
		}
	}
	return all
}

func (b *Builder) helpersOf(all []*Expr) (sources []string) {
	if slices.ContainsFunc(all, func(e *Expr) bool { return e.Text == "fee" || e.Text == "with_fees" }) {
		sources = append(sources, "fee = "+numeral(b.Fee)+"  # of each order; freqtrade counts profits after fees")
	}
	for _, h := range helpers {
		if slices.ContainsFunc(all, func(e *Expr) bool {
			return e.Text == h.name || h.name == "undefined" && e.Kind == Missing
		}) {
			sources = append(sources, h.source)
		}
	}
	return sources
}

// unique returns an identifier like a text that is not taken yet.
func unique(text string, size int, taken map[string]int) string {
	base := strings.Trim(separators.ReplaceAllString(text, "_"), "_")
	if base == "" || base[0] <= '9' {
		base = "x" + base
	}
	name := base[:min(len(base), size)]
	for first := name; taken[name] > 0; {
		taken[first]++
		name = fmt.Sprintf("%.*s_%d", size-4, base, taken[first])
	}
	taken[name] = 1
	return name
}

func (p *printer) name(e *Expr, otherwise string) string {
	p.names[e] = unique(cmp.Or(e.name, otherwise), width/2, p.taken)
	return p.names[e]
}

func (p *printer) parameter(e *Expr) string {
	show := func(v float64) string {
		switch text := numeral(v); {
		case e.Condition:
			return map[bool]string{true: "True", false: "False"}[v != 0]
		case e.Whole || strings.ContainsAny(text, ".e"):
			return text
		default:
			return text + ".0"
		}
	}
	name, value := p.name(e, e.Param.Name), show(e.Value)
	if e.Param.Fixed {
		return fmt.Sprintf("%s = %s  # to change it, convert the strategy again\n", name, value)
	}
	if low, high := e.Param.Low, e.Param.High; !e.Condition { // freqtrade accepts a value outside the range
		value += fmt.Sprintf(", low = %s, high = %s", show(min(low, high, e.Value)), show(max(low, high, e.Value)))
	}
	return fmt.Sprintf("%s = param(%q, %s)\n", name, unique(strings.ToLower(name), maxKey, p.keys), value)
}

// define returns the assignment of e, or "" if e is written where it is used.
func (p *printer) define(e *Expr) string {
	p.flat[e] = p.compose(e, p.inline)
	size := len(p.flat[e])
	var targets []string
	switch {
	case e.Kind == Missing:
		return fmt.Sprintf("%s = undefined > 0  # TODO: replace it; until then, no rule that depends on it holds\n", p.name(e, fmt.Sprint("missing_line_", e.Value)))
	case e.Results > 1:
		targets = slices.Repeat([]string{"_"}, e.Results)
		for _, r := range p.results[e] {
			targets[int(r.Value)] = p.name(r, r.Text)
		}
		return p.assignment(strings.Join(targets, ", "), e)
	case len(e.Args) == 0, e.Kind == Result, e.Kind == Item, e.Kind == Table, e.Text == "exits", e.Text == "sell_short":
		return ""
	case e.rank >= Strong, size > longest, e.rank > 0 && size > width/2,
		p.uses[e] > 1 && (size > repeatable && e.Series || size > width || e.rank > 0 && e.Kind != Member):
		name := unique(cmp.Or(e.name, genericName(e)), width/2, p.taken)
		text := p.assignment(name, e)
		p.names[e] = name
		return text
	}
	return ""
}

func genericName(e *Expr) string {
	if name, ok := strings.CutPrefix(e.Text, "ta."); ok {
		return name
	}
	if e.Text == "shift" || e.Text == "per_candle" {
		return cmp.Or(e.Args[0].name, genericName(e.Args[0])) + "_" + e.Text
	}
	if e.Condition {
		return "condition"
	}
	return "value"
}

func (p *printer) assignment(target string, e *Expr) string {
	if target != "" {
		target += " = "
	}
	text := p.comment(e, "") + target + p.wrapped(e, 0, "", len(target))
	if strings.Contains(text, "\n") {
		return "\n" + text + "\n\n"
	}
	return text + "\n"
}

// The precedences that the printer refers to.
const (
	precAnd     = 2
	precNot     = 3
	precSign    = 7
	precPrimary = 8
)

var precedences = map[string]int{"or": 1, "and": precAnd, "not": precNot, "+": 5, "-": 5, "*": 6, "/": 6, "%": 6}

func precedence(e *Expr) int {
	const comparison = 4
	switch {
	case e.Kind != Operator:
		return precPrimary
	case e.Text == "-" && len(e.Args) == 1:
		return precSign
	}
	return cmp.Or(precedences[e.Text], comparison)
}

// inline returns e on one line, for a place that needs at least a precedence.
func (p *printer) inline(e *Expr, least int) string {
	if p.names[e] == "" && precedence(e) < least {
		return "(" + p.flat[e] + ")"
	}
	return cmp.Or(p.names[e], p.flat[e])
}

// compose returns e with the texts that show gives for its arguments.
func (p *printer) compose(e *Expr, show func(e *Expr, least int) string) string {
	join := func(args []*Expr, separator string, least int) string {
		texts := make([]string, len(args))
		for i, arg := range args {
			texts[i] = show(arg, least)
		}
		return strings.Join(texts, separator)
	}
	switch level := precedence(e); {
	case e.Kind == Call:
		return e.Text + "(" + join(e.Args, ", ", 0) + ")"
	case e.Kind == Table:
		return "{" + join(e.Args, ", ", 0) + "}"
	case e.Kind == Item:
		return e.Text + show(e.Args[0], 0)
	case e.Kind == Member && len(e.Args) == 1:
		return show(e.Args[0], precPrimary) + "." + e.Text
	case e.Kind == Member:
		return show(e.Args[0], precPrimary) + "." + e.Text + "(" + join(e.Args[1:], ", ", 0) + ")"
	case e.Kind != Operator:
		return e.Text
	case level <= precAnd:
		return join(p.terms(e), " "+e.Text+" ", precNot)
	case level == precNot:
		return "not " + show(e.Args[0], precPrimary)
	case level == precSign:
		return "-" + show(e.Args[0], precPrimary)
	default:
		return show(e.Args[0], level) + " " + e.Text + " " + show(e.Args[1], level+1)
	}
}

// terms returns the operands of a chain of "and" or of "or".
func (p *printer) terms(e *Expr) (all []*Expr) {
	for _, arg := range e.Args {
		if arg.Text == e.Text && p.names[arg] == "" {
			all = append(all, p.terms(arg)...)
		} else {
			all = append(all, arg)
		}
	}
	return all
}

// pending returns the comment that belongs before e and is not printed yet.
func (p *printer) pending(e *Expr) string {
	if _, compares := Holds(e.Text, 0, 0); p.names[e] == "" && (compares || strings.HasPrefix(e.Text, "crossed_")) {
		return p.comments[e.Line]
	}
	return ""
}

// comment returns the lines of the pending comment of e, which then counts as printed.
func (p *printer) comment(e *Expr, margin string) string {
	text := p.pending(e)
	if text == "" {
		return ""
	}
	delete(p.comments, e.Line)
	return margin + "# " + strings.ReplaceAll(text, "\n", "\n"+margin+"# ") + "\n"
}

// hasComments reports whether e combines conditions that have pending comments.
func (p *printer) hasComments(e *Expr) bool {
	combines := precedence(e) <= precAnd || e.Kind == Table || e.Kind == Item
	return combines && p.names[e] == "" && slices.ContainsFunc(e.Args, func(arg *Expr) bool {
		return p.pending(arg) != "" || p.hasComments(arg)
	})
}

// wrapped is like inline, but uses several lines if e does not fit after a margin and some used columns.
func (p *printer) wrapped(e *Expr, least int, margin string, used int) string {
	fits := len(margin)+used+len(p.inline(e, least)) <= width && !p.hasComments(e)
	if fits || p.names[e] != "" || len(margin) > width/2 {
		return p.inline(e, least)
	}
	inner := margin + "    "
	lines := func(args []*Expr, separator string, least int) string {
		texts := make([]string, len(args))
		for i, arg := range args {
			texts[i] = p.comment(arg, inner) + inner + p.wrapped(arg, least, inner, len(separator))
		}
		return "\n" + strings.Join(texts, separator+"\n")
	}
	switch {
	case precedence(e) <= precAnd:
		return "(" + lines(p.terms(e), " "+e.Text, precNot) + "\n" + margin + ")"
	case e.Kind == Call:
		return e.Text + "(" + lines(e.Args, ",", 0) + ",\n" + margin + ")"
	case e.Kind == Table:
		return "{" + lines(e.Args, ",", 0) + ",\n" + margin + "}"
	}
	text := p.compose(e, func(arg *Expr, least int) string { return p.wrapped(arg, least, margin, used+len(e.Text)) })
	if precedence(e) < least {
		return "(" + text + ")"
	}
	return text
}
