package symbolic

import (
	"cmp"
	"maps"
	"slices"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
)

// scope has the variables of a module, a class or a call.
type scope struct {
	vars    map[string]Value
	shared  map[string]bool // those that are global or nonlocal
	outer   *scope
	class   *Class   // whose body it is
	stars   []string // the prefixes of "from … import *"
	library bool     // its code is that of library.py
}

// activation is a running function or module.
type activation struct {
	scope   *scope
	guard   *formula.Expr // when the present statement runs, unless one of the returns has applied
	returns []Case
	calls   int      // number of callers
	jumped  *Unknown // the present loop has a break or a continue that may or may not run
	super   Value    // what super() returns
}

// flow says how a statement has ended.
type flow int

const (
	proceeds flow = iota
	returns
	breaks
	continues
)

func proceed() flow { return proceeds }

func (m *Machine) block(body []*python.Node) flow {
	m.depth++
	defer func() { m.depth-- }()
	for _, n := range body {
		m.visit(n)
		if f := m.statement(n); f != proceeds {
			return f
		}
	}
	return proceeds
}

func (m *Machine) later(body []*python.Node) func() flow { return func() flow { return m.block(body) } }

func (m *Machine) visit(n *python.Node) {
	if !m.current.scope.library {
		m.Line = n.Line
	}
	m.spend(1)
}

func (m *Machine) statement(n *python.Node) flow {
	switch n.Kind {
	case python.Assign:
		v := m.eval(n.X)
		for _, target := range n.List {
			m.assign(target, v)
		}
	case python.Augmented:
		m.augment(n)
	case python.If:
		return m.branch(m.Truth(m.eval(n.X)), m.later(n.Body), m.later(n.Else))
	case python.For, python.While:
		return m.loop(n)
	case python.Break:
		return breaks
	case python.Continue:
		return continues
	case python.Return:
		return m.leave(m.eval(n.X))
	case python.Raise:
		return m.raise()
	case python.Assert:
		return m.assert(n.X)
	case python.Try:
		return m.try(n)
	case python.With:
		for _, item := range n.List {
			m.assign(item.Y, unknownAmong(m.eval(item.X), m.unsupported("the value of a with statement")))
		}
		return m.block(n.Body)
	case python.Match:
		return m.match(m.eval(n.X), n.List)
	case python.Def:
		m.bind(n.Text, m.define(n))
	case python.Class:
		m.bind(n.Text, m.defineClass(n))
	case python.Import:
		m.importNames(n.List)
	case python.Delete:
		m.delete(n.X)
	case python.Global, python.Nonlocal:
		n.X.Walk(m.share)
	default:
		m.discarded = n
		if u, ok := m.eval(n).(*Unknown); ok && u.foreign && n.Kind == python.Call { // it is called only for its effects
			m.Report(u)
		}
	}
	return proceeds
}

func (m *Machine) leave(v Value) flow {
	m.current.returns = append(m.current.returns, Case{m.current.guard, v})
	return returns
}

func (m *Machine) raise() flow { return m.leave(m.broken("This raises an exception.")) }

func (m *Machine) assert(test *python.Node) flow {
	if test.Kind == python.Tuple && len(test.List) > 0 {
		test = test.List[0]
	}
	if holds := m.Truth(m.eval(test)); holds.Cause == nil {
		return m.branch(holds, proceed, m.raise)
	}
	m.note("The script leaves out this assertion.", "")
	return proceeds
}

// share makes a variable unknown that a function declares as global or nonlocal.
func (m *Machine) share(name *python.Node) {
	if m.current.scope.shared == nil {
		m.current.scope.shared = make(map[string]bool)
	}
	m.current.scope.shared[name.Text] = true
	for s := m.current.scope.outer; s != nil && name.Kind == python.Name; s = s.outer {
		s.vars[name.Text], m.stored[place{container: name}] = m.state(), true
	}
}

// branch evaluates one of two alternatives, or both if the condition is not constant.
func (m *Machine) branch(condition *formula.Expr, then, otherwise func() flow) flow {
	if !condition.Series {
		if m.Fix(condition) != 0 {
			return then()
		}
		return otherwise()
	}
	a, s := m.current, m.current.scope
	guard, before, doubtBefore, returned := a.guard, s.vars, m.doubt, len(a.returns)
	why := cmp.Or(unknownAmong(condition.Cause), &Unknown{Reasons: []Finding{{m.Line, "This condition decides whether an object is changed.", rewrite, true}}})
	run := func(f func() flow, when *formula.Expr) (map[string]Value, bool) {
		m.spend(len(before) / 4)
		s.vars, a.guard, m.doubt = maps.Clone(before), m.And(guard, when), doubt{m.birth(), why}
		end := f()
		if end == breaks || end == continues {
			a.jumped = cmp.Or(unknownAmong(condition.Cause), m.unsupported("a break or a continue that depends on prices"))
		}
		return s.vars, end == returns
	}
	yes, yesReturns := run(then, condition)
	no, noReturns := run(otherwise, m.Or(m.Bool(yesReturns), m.Not(condition)))
	if a.guard, m.doubt = guard, doubtBefore; len(a.returns) > returned || a.jumped != nil {
		m.doubt = doubt{m.birth(), why}
	}
	switch {
	case yesReturns && noReturns:
		return returns
	case noReturns:
		s.vars = yes
	case !yesReturns:
		m.join(condition, yes, no)
	}
	return proceeds
}

// join sets the variables after two branches.
func (m *Machine) join(condition *formula.Expr, yes, no map[string]Value) {
	all := maps.Clone(no)
	maps.Copy(all, yes)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		x, inYes := yes[name]
		y, inNo := no[name]
		if inYes != inNo {
			m.bind(name, cmp.Or(unknownAmong(condition.Cause), m.unsupported("%s, which only some branches set", name)).viewOf(x, y))
		} else if x != y {
			m.bind(name, m.choose(condition, x, y))
		}
	}
}

func (m *Machine) loop(n *python.Node) flow {
	a := m.current
	outer, returned, doubtBefore := a.jumped, len(a.returns), m.doubt
	a.jumped = nil
	result := attempt(func() Value { return m.unroll(n) })
	if why, ok := result.(*Unknown); ok {
		a.returns = a.returns[:returned]
		m.repeat(n, why)
	}
	if a.jumped = outer; len(a.returns) == returned {
		m.doubt = doubtBefore
	}
	switch result {
	case proceeds:
		return m.block(n.Else)
	case returns:
		return returns
	}
	return proceeds
}

// unroll evaluates each round of a loop. It ends the attempt if their number is not known.
func (m *Machine) unroll(n *python.Node) flow {
	var items []Value
	source := m.eval(n.Y)
	if n.Kind == python.For {
		items = m.items(source)
	}
	if l, ok := source.(*list); ok && l.set {
		m.note("A set has no fixed order. The script follows the one in the file.", "")
	}
	for round := 0; n.Kind == python.While || round < len(items); round++ {
		if round > maxItems {
			panic(m.unsupported("a loop with more than %d rounds", maxItems))
		}
		if n.Kind == python.For {
			m.assign(n.X, items[round])
		} else if !as[bool](m, m.Truth(m.eval(n.X))) {
			break
		}
		end := m.block(n.Body)
		if m.current.jumped != nil {
			panic(m.current.jumped)
		}
		if end == returns || end == breaks {
			return end
		}
		if l, ok := source.(*list); ok && (l.lost != nil || len(l.items) != len(items)) {
			panic(m.unsupported("a loop that changes its own list"))
		}
	}
	return proceeds
}

// repeat makes everything unknown that a loop can change. The second round sees what the first has changed.
func (m *Machine) repeat(n *python.Node, why *Unknown) {
	for _, body := range [][]*python.Node{n.Body, n.Body, n.Else} {
		n.Walk(func(part *python.Node) {
			m.spend(1)
			if part.Kind == python.Assign {
				m.loseVariables(why, part.List...)
			} else if part.Kind == python.For || part.Kind == python.Augmented || part.Kind == python.Walrus {
				m.loseVariables(why, part.X)
			}
		})
		m.branch(m.Truth(why), m.later(body), proceed)
	}
}

func (m *Machine) loseVariables(why *Unknown, targets ...*python.Node) {
	for _, target := range targets {
		if target.Kind == python.Name {
			m.bind(target.Text, why.viewOf(m.current.scope.vars[target.Text]))
		}
		m.loseVariables(why, target.List...)
	}
}

// try takes it that only unknown code can raise an exception.
func (m *Machine) try(n *python.Node) flow {
	end, returned, refusals := proceeds, len(m.current.returns), m.refusals
	m.trying++
	rest := n.Body
	for ; len(rest) > 0 && end == proceeds && m.refusals == refusals; rest = rest[1:] {
		end = m.block(rest[:1])
	}
	rest = slices.Concat(rest, n.Else)
	if m.refusals > refusals {
		m.visit(n)
		raised := m.Truth(m.unsupported("a try block that may raise an exception"))
		for _, handler := range n.List {
			m.assign(handler.Y, raised.Cause)
			m.branch(raised, m.later(handler.Body), proceed)
		}
		for i := returned; i < len(m.current.returns); i++ {
			m.current.returns[i].Value = unknownAmong(m.current.returns[i].Value, raised.Cause)
		}
		m.branch(raised, proceed, m.later(rest))
	} else if end == proceeds {
		end = m.block(rest)
	}
	m.trying--
	final := m.block(n.Z.Body)
	if final != proceeds {
		m.Report(m.unsupported("a jump out of a finally block"))
	}
	return cmp.Or(final, end)
}

func (m *Machine) match(subject Value, clauses []*python.Node) flow {
	if len(clauses) == 0 {
		return proceeds
	}
	condition := m.matches(subject, clauses[0].X)
	if guard := clauses[0].Z; guard != nil && !condition.Is(false) {
		condition = m.And(condition, m.Truth(m.eval(guard)))
	}
	return m.branch(condition, m.later(clauses[0].Body), func() flow { return m.match(subject, clauses[1:]) })
}

func (m *Machine) matches(subject Value, pattern *python.Node) *formula.Expr {
	m.visit(pattern)
	switch pattern.Kind {
	case python.Name:
		m.bind(pattern.Text, subject)
		return m.Bool(true)
	case python.Binary:
		return m.Or(m.matches(subject, pattern.X), m.matches(subject, pattern.Y))
	case python.Constant, python.Unary, python.Attribute:
		return m.Truth(m.Apply("==", subject, m.eval(pattern)))
	default:
		return m.Truth(m.unsupported("this pattern"))
	}
}
