// Package symbolic finds the formulas that a freqtrade strategy computes. It evaluates the syntax tree with formulas in place of
// prices. It has no access to the network or Python's modules, reads files only through a Folder, and its steps are bounded.
//
// Three rules keep it from guessing:
//
//   - What it does not understand becomes an Unknown, and so does everything that is computed from it or may be changed by it.
//     That matters only if it reaches an order: most strategies compute indicators that they never use.
//   - If a condition is not constant, both branches are evaluated. Variables and results then choose by that condition, and objects
//     that a branch changes become unknown.
//   - What one call from freqtrade stores is unknown to all others; see Machine.Run.
package symbolic

import (
	"cmp"
	"fmt"
	"slices"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
)

// Limits of an evaluation.
const (
	maxSteps    = 5_000_000
	maxFormulas = 200_000
	maxDepth    = 3000 // nested expressions and blocks, through all calls
	maxCalls    = 40   // nested calls
	maxCases    = 300  // of a choice
	maxItems    = 5000 // of a list, and bytes of a computed string

	// What stays in memory counts for several steps.
	findingSteps = 20
	keySteps     = 6

	// tooDeepSteps is the cost of a call beyond maxCalls. A function that calls itself twice makes 2^maxCalls of them.
	tooDeepSteps = maxSteps / 1000
)

// Finding is a part of a strategy that is not translated, or that behaves differently.
type Finding struct {
	Line   int    // in the original; 0 if it has none; see Machine.Locate
	Text   string // what it is, as a sentence
	Advice string // what to do, as a sentence; may be empty
	Blocks bool   // it affects orders, so the script is only a draft
}

// Machine evaluates one file.
type Machine struct {
	*formula.Builder
	Findings []Finding      // those that apply whether or not a value is used
	Classes  []*Class       // of the file, in their order
	Imports  []string       // the files that were read from the folder
	Comments map[int]string // by line

	folder  Folder
	modules map[string]*scope // by dotted path; nil for those that the folder lacks

	library  *scope
	current  *activation
	provider *provider

	discarded *python.Node // the latest expression that is a statement, and so is there for its effects

	steps, depth int
	refusals     int // how often an unknown was made or read
	trying       int // number of open try blocks
	clock        int // counts the mutable objects; each has the time of its birth
	doubt        doubt

	firstRun int      // the clock when Run first began; younger objects are unknown after their run anyway
	runStart int      // the clock when Run began; 0 outside of it
	forget   []func() // make what this run has stored unknown
	stored   map[place]bool
	callback bool // the dataframe ends with the present candle
}

// doubt describes code that may or may not run. It makes the objects unknown that it changes, unless it has created them.
type doubt struct {
	since int // the clock when it began
	why   *Unknown
}

// place is an element of a container, or all of it.
type place struct{ container, key Value }

// Evaluate evaluates the top level of a file and calls use. The folder may be nil. It returns a *python.Error if the file is not
// Python, or a limit is exceeded.
func Evaluate(source []byte, folder Folder, use func(*Machine) error) (err error) {
	m := &Machine{stored: make(map[place]bool), Comments: make(map[int]string), folder: folder, modules: make(map[string]*scope)}
	m.Builder = formula.NewBuilder(func() { m.spend(1) })
	defer func() {
		switch reason := recover().(type) {
		case nil:
		case *python.Error:
			err = reason
		case *Unknown:
			err = m.failure(reason.Reasons[0].Text)
		default:
			panic(reason)
		}
	}()
	m.library = m.module(libraryTree(), true)
	if _, err := m.file(source, ".", 0); err != nil {
		return err
	}
	return use(m)
}

func (m *Machine) failure(text string) *python.Error {
	file, line := m.Locate(m.Line)
	if file != "" {
		text = "in " + file + ": " + text
	}
	return &python.Error{Line: line, Text: text}
}

func (m *Machine) module(body []*python.Node, library bool) *scope {
	s := &scope{vars: map[string]Value{"__name__": "strategy"}, library: library}
	m.current = &activation{scope: s, guard: m.Bool(true)}
	m.block(body)
	return s
}

func (m *Machine) spend(steps int) {
	if m.steps += steps; m.steps > maxSteps || m.Builder != nil && m.Size() > maxFormulas || m.depth > maxDepth {
		panic(m.failure("the strategy is too complex to convert: remove the parts that you do not use"))
	}
}

func (m *Machine) birth() int {
	m.clock++
	return m.clock
}

// Run evaluates one call from freqtrade. Afterwards, whatever it has stored in older objects is unknown, since a script has no such
// state. Earlier runs may have read the former values, so callers repeat all runs until Stored no longer grows.
func (m *Machine) Run(call func()) {
	m.runStart = m.birth()
	m.firstRun = cmp.Or(m.firstRun, m.runStart)
	call()
	for _, forget := range m.forget {
		forget()
	}
	m.runStart, m.forget = 0, nil
}

// Stored returns the number of places in which the strategy keeps state.
func (m *Machine) Stored() int { return len(m.stored) }

// changed must follow each change of a mutable object. lose makes the changed place unknown.
func (m *Machine) changed(p place, born int, lose func(*Unknown)) {
	if born < m.doubt.since {
		lose(m.doubt.why)
	}
	if born < min(m.runStart, m.firstRun) {
		why := m.state()
		m.stored[p], m.forget = true, append(m.forget, func() { lose(why) })
	}
}

func (m *Machine) state() *Unknown {
	return m.unknown("Compute it from the candles with scan, or keep it in m.memory of a function decide.", "This keeps a value from one call to the next.")
}

// Unknown is a value that could not be translated.
type Unknown struct {
	Reasons []Finding

	views   []Value // the objects that a change of this value may change
	foreign bool    // calling it may act on the bot or the outside world
}

// Common advice.
const (
	rewrite   = "Write this part manually."
	useScan   = "Rewrite it with scan, which gives each candle the previous result."
	lookAhead = "It looks ahead, so its backtests cannot be repeated live. Use only the present and earlier candles."
	noAccess  = "A script sees only candles and its own position. Remove this part, or replace it with a constant."
)

func (m *Machine) unknown(advice, format string, args ...any) *Unknown {
	m.refusals++
	return &Unknown{Reasons: []Finding{{Line: m.Line, Text: fmt.Sprintf(format, args...), Advice: advice, Blocks: true}}}
}

func (m *Machine) unsupported(format string, args ...any) *Unknown {
	return m.unknown(rewrite, "The converter cannot translate %.120s.", fmt.Sprintf(format, args...))
}

// broken is the value of an expression that raises an exception in Python. That ends a callback even if the value is not used.
func (m *Machine) broken(format string, args ...any) *Unknown {
	u := m.unknown("This fails in freqtrade too. Correct the original.", format, args...)
	switch {
	case m.trying > 0 || m.current.guard.Cause != nil:
	case m.callback:
		m.Report(u)
	default:
		m.note(u.Reasons[0].Text, u.Reasons[0].Advice)
	}
	return u
}

// Report adds the reasons of an unknown to the findings.
func (m *Machine) Report(u *Unknown) {
	m.spend(findingSteps * len(u.Reasons))
	m.Findings = append(m.Findings, u.Reasons...)
}

func (m *Machine) note(text, advice string) {
	m.Report(&Unknown{Reasons: []Finding{{Line: m.Line, Text: text, Advice: advice}}})
}

// attempt returns the result of f. Like Python's own operations, those of the machine fail deep within their arguments: they panic
// with an *Unknown, which becomes the result.
func attempt(f func() Value) (v Value) {
	defer func() {
		switch reason := recover().(type) {
		case nil:
		case *Unknown:
			v = reason
		default:
			panic(reason)
		}
	}()
	return f()
}

// unknownAmong returns an unknown with the reasons of all values, or nil if they are known.
func unknownAmong(values ...Value) (all *Unknown) {
	const mostReasons = 30
	for _, v := range values {
		u, ok := resolved(v).(*Unknown)
		if !ok {
			continue
		}
		if all == nil {
			all = &Unknown{Reasons: slices.Clip(u.Reasons)}
			continue
		}
		for _, reason := range u.Reasons {
			if len(all.Reasons) < mostReasons && !slices.Contains(all.Reasons, reason) {
				all.Reasons = append(all.Reasons, reason)
			}
		}
	}
	return all
}

// need ends the attempt unless all values are known.
func need(values ...Value) {
	if u := unknownAmong(values...); u != nil {
		panic(u)
	}
}

// viewOf returns u as a value that may share its contents with others.
func (u *Unknown) viewOf(values ...Value) *Unknown {
	return &Unknown{Reasons: u.Reasons, foreign: u.foreign, views: slices.DeleteFunc(values, func(v Value) bool {
		other, ok := v.(*Unknown)
		return ok && len(other.views) == 0 || isPlain(v) || is[*formula.Expr](v)
	})}
}

// spoil makes the contents of an object unknown.
func (m *Machine) spoil(v Value, why *Unknown) {
	why = why.viewOf()
	for _, container := range m.containers(v) {
		switch c := container.(type) {
		case *column:
			m.update(c, why)
		case *list:
			c.lost = why
			m.changedList(c)
		case *Dict:
			m.spend(len(c.keys) / 8)
			for _, key := range c.keys {
				if !is[*Unknown](c.values[key]) {
					m.put(c, key, why)
				}
			}
			c.rest = why
			m.changed(place{container: c}, c.born, func(*Unknown) {})
		}
	}
}

// containers returns the columns, lists and dictionaries that a change of v may change, unless they are unknown already.
func (m *Machine) containers(v Value) (all []Value) {
	seen := make(map[Value]bool)
	for queue := []Value{v}; len(queue) > 0; queue = queue[1:] {
		m.spend(1)
		if seen[queue[0]] {
			continue
		}
		seen[queue[0]] = true
		switch next := resolved(queue[0]).(type) {
		case *Unknown:
			queue = append(queue, next.views...)
		case *choice:
			for _, c := range next.cases {
				queue = append(queue, c.Value)
			}
		case row:
			queue = append(queue, next.frame)
		case tail:
			queue = append(queue, next.of)
		case *locator:
			queue = append(queue, next.of)
		case *Frame:
			queue = append(queue, next.columns)
		case *Object:
			queue = append(queue, next.attrs)
		case *column, *list, *Dict:
			all = append(all, next)
		}
	}
	if u, ok := v.(*Unknown); ok { // loops make long chains of views
		u.views = all
	}
	return all
}
