package script

import (
	"strings"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// Explanations show conditions as they are written. Each condition remembers its operands and the location of the operator or
// call that made it, so the text is also found through variables, loops and functions.

// location is a line and a column of the script.
type location struct{ line, column int32 }

// location returns the location of the operator or call that is running.
func (b *builder) location() location {
	for t, depth := b.owner.thread, 0; depth < t.CallStackDepth(); depth++ {
		if at := t.CallFrame(depth).Pos; at.Line > 0 { // built-in functions have no line
			return location{at.Line, at.Col}
		}
	}
	return location{}
}

// sourceMap finds the expressions of a script and their texts.
type sourceMap struct {
	lines       [][]rune
	expressions map[location]syntax.Expr
}

func (p *program) mapSource() *sourceMap {
	m := &sourceMap{expressions: make(map[location]syntax.Expr)}
	tree, err := options.Parse(p.file, p.source, 0)
	if err != nil {
		return m // compile has reported it
	}
	for line := range strings.SplitSeq(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(p.source), "\n") {
		m.lines = append(m.lines, []rune(line))
	}
	add := func(at syntax.Position, e syntax.Expr) { m.expressions[location{at.Line, at.Col}] = e }
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.BinaryExpr:
			add(n.OpPos, n)
		case *syntax.UnaryExpr:
			add(n.OpPos, n)
		case *syntax.CallExpr:
			add(n.Lparen, n)
		case *syntax.AssignStmt: // such as &=
			add(n.OpPos, &syntax.BinaryExpr{X: n.LHS, Op: n.Op, Y: n.RHS})
		}
		return true
	})
	return m
}

// text returns the source of an expression on one line, without comments.
func (m *sourceMap) text(e syntax.Expr) string {
	from, to := e.Span()
	var parts []string
	for n := from.Line; n <= min(to.Line, int32(len(m.lines))); n++ {
		line := m.lines[n-1]
		if n == to.Line {
			line = line[:min(int(to.Col)-1, len(line))]
		}
		if n == from.Line {
			line = line[min(int(from.Col)-1, len(line)):]
		}
		part := string(line)
		if n < to.Line {
			part, _, _ = strings.Cut(strings.TrimSuffix(part, `\`), "#")
		}
		parts = append(parts, part)
	}
	text := strings.Join(parts, " ")
	if strings.Count(text, "[") > strings.Count(text, "]") { // the span of x[i] lacks the last bracket
		text += "]"
	}
	return strategy.ShortLine(text)
}

// maxLabels is the maximum number of labels for one result. It leaves room for prices and the size in a stored decision.
const maxLabels = strategy.MaxTerms - 8

// labeler lists the parts of one result.
type labeler struct {
	*sourceMap
	nodes  []series.Node
	labels []series.Label
}

// label adds the labels of a result with the value v to the graph.
func (b *builder) label(name string, node series.Ref, v starlark.Value, exit, short bool) {
	if short {
		name = "short " + name
	}
	l := labeler{sourceMap: b.owner.program.sourceMap(), nodes: b.Nodes}
	l.add(0, name, nil, node, v)
	if conditions, ok := v.(*starlark.Dict); ok {
		for key, condition := range conditions.Entries() {
			text, _ := nameOf(key) // named has checked both
			part, _ := b.operand(condition, true)
			l.add(1, text, nil, part, condition)
		}
	}
	if len(l.labels) > maxLabels {
		l.labels = append(l.labels[:maxLabels], series.Label{Text: "… (more conditions)", Depth: 1})
	}
	for _, label := range l.labels {
		label.Exit, label.Short = exit, short
		b.Labels = append(b.Labels, label)
	}
}

// add adds a label for a value, followed by its parts. written is the expression that has the text, or nil.
func (l *labeler) add(depth int, text string, written syntax.Expr, node series.Ref, v starlark.Value) {
	f, isFormula := v.(*formula)
	if isFormula {
		node = f.node // before it was aligned with other candles
	}
	l.labels = append(l.labels, series.Label{Text: text, Depth: depth, Node: node})
	if !isFormula || depth == strategy.MaxTermDepth {
		return
	}
	switch made := l.expressions[f.at]; {
	case made == nil:
	case made == written || l.joins(f):
		l.addOperands(depth+1, f)
	default: // a variable, or the result of a function
		l.add(depth+1, l.text(made), made, node, f)
	}
}

// joins reports whether an "and" or an "or" of the script has made f.
func (l *labeler) joins(f *formula) bool {
	e, binary := l.expressions[f.at].(*syntax.BinaryExpr)
	op := l.nodes[f.node].Op
	return binary && e.Op != syntax.IN && len(f.operands) == 2 && (op == series.And || op == series.Or)
}

// addOperands adds the operands of a logical operator. A chain such as "a and b and c" becomes one list.
func (l *labeler) addOperands(depth int, f *formula) {
	var written []syntax.Expr
	switch e := l.expressions[f.at].(type) {
	case *syntax.UnaryExpr:
		written = []syntax.Expr{e.X}
	case *syntax.BinaryExpr:
		switch {
		case l.joins(f):
			written = []syntax.Expr{e.X, e.Y}
		case e.Op == syntax.NOT_IN && l.nodes[f.node].Op == series.Not:
			l.addOperands(depth, f.operands[0].(*formula))
		case e.Op == syntax.IN || e.Op == syntax.NOT_IN:
			written = []syntax.Expr{e.X}
		}
	}
	for i := 0; i < min(len(written), len(f.operands)) && len(l.labels) <= maxLabels; i++ {
		e := withoutParentheses(written[i])
		part, ok := f.operands[i].(*formula)
		if ok && l.joins(part) && l.nodes[part.node].Op == l.nodes[f.node].Op {
			l.addOperands(depth, part)
		} else {
			l.add(depth, l.text(e), e, l.nodes[f.node].Args[i], f.operands[i])
		}
	}
}

func withoutParentheses(e syntax.Expr) syntax.Expr {
	if p, ok := e.(*syntax.ParenExpr); ok {
		return withoutParentheses(p.X)
	}
	return e
}

// Explain implements strategy.Explainer with the indicators and the printed lines, which a backtest shows too.
func (s *scripted) Explain(_ *strategy.Input, plan strategy.Plan) (e strategy.Explanation) {
	for _, indicator := range plan.Indicators {
		var values []string
		for _, v := range indicator.Values {
			values = append(values, strategy.FormatValue(v))
		}
		t := strategy.Term{Text: strategy.ShortLine(indicator.Name), Detail: strings.Join(values, ", ")}
		if len(values) == 1 {
			t.Value, t.Detail = t.Detail, ""
		}
		e.Common = append(e.Common, t)
	}
	const maxPrinted = 5
	for _, line := range s.printed[:min(len(s.printed), maxPrinted)] {
		e.Common = append(e.Common, strategy.Term{Text: "printed", Detail: strategy.ShortLine(line)})
	}
	if len(plan.Orders) == 0 {
		e.Waiting = "decide to return an order"
	}
	return e
}
