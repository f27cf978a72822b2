package python

import (
	"cmp"
	"slices"
	"strings"
)

// Parse returns the statements of a text from human.DecodeText. Its error is an *Error.
func Parse(source []byte) (body []*Node, err error) {
	defer func() {
		switch reason := recover().(type) {
		case nil:
		case *Error:
			err = reason
		default:
			panic(reason)
		}
	}()
	if len(source) > MaxSource {
		fail(1, "the file has %d bytes: want at most %d", len(source), MaxSource)
	}
	p := &parser{tokens: scan(source).tokens}
	return p.statements(end), nil
}

// parser never goes back, so its time is proportional to the number of tokens.
type parser struct {
	tokens  []token // those that are left; the last one is never removed
	depth   int
	pattern bool // it is reading the pattern of a case
}

func (p *parser) at(kinds ...string) bool { return slices.Contains(kinds, p.tokens[0].kind) }

func (p *parser) next() token {
	t := p.tokens[0]
	if len(p.tokens) > 1 {
		p.tokens = p.tokens[1:]
	}
	return t
}

func (p *parser) accept(kind string) bool { return p.at(kind) && p.next().kind == kind }

func (p *parser) expect(kind string) token {
	if !p.at(kind) {
		p.unexpected(kind)
	}
	return p.next()
}

func (p *parser) unexpected(want string) {
	t := p.tokens[0]
	fail(t.line, "got %.50s, want %s", cmp.Or(t.text, t.kind), want)
}

func (p *parser) node(kind Kind) *Node { return &Node{Kind: kind, Line: p.tokens[0].line} }

// descend counts a level of the tree, and returns the former depth for restore.
func (p *parser) descend() int {
	if p.depth++; p.depth > maxDepth {
		fail(p.tokens[0].line, "the code is nested too deeply")
	}
	return p.depth - 1
}

func (p *parser) restore(depth int) { p.depth = depth }

func (p *parser) statements(until string) (body []*Node) {
	for !p.accept(until) {
		if n := p.compound(); n != nil {
			body = append(body, n)
		} else {
			body = append(body, p.simpleLine()...)
		}
	}
	return body
}

func (p *parser) block() []*Node {
	p.expect(":")
	if !p.accept(newline) {
		return p.simpleLine()
	}
	p.expect(indent)
	return p.statements(dedent)
}

func (p *parser) blockAfter(keyword string) []*Node {
	if p.accept(keyword) {
		return p.block()
	}
	return nil
}

// compound returns the next statement if it has a block, and otherwise nil.
func (p *parser) compound() *Node {
	defer p.restore(p.descend())
	p.accept("async")
	n := p.node(Kind(p.tokens[0].kind))
	switch {
	case p.at("@", "def", "class"):
		return p.definition()
	case p.accept("if"), p.accept("while"):
		n.X, n.Body = p.expression(), p.block()
		if n.Else = p.blockAfter("else"); n.Else == nil && p.at("elif") {
			p.tokens[0].kind = "if"
			n.Else = []*Node{p.compound()}
		}
	case p.accept("for"):
		n.X, n.Y, n.Body, n.Else = p.loopTarget(), p.expressions(), p.block(), p.blockAfter("else")
	case p.accept("try"):
		for n.Body = p.block(); p.accept("except"); {
			handler := p.clause()
			handler.Body, n.List = p.block(), append(n.List, handler)
		}
		n.Else, n.Z = p.blockAfter("else"), p.node(Clause)
		n.Z.Body = p.blockAfter("finally")
	case p.accept("with"):
		if p.enclosesItems() && p.accept("(") {
			n.List = p.separated(")", p.clause)
		}
		for ; !p.at(":"); p.accept(",") {
			n.List = append(n.List, p.clause())
		}
		n.Body = p.block()
	case p.tokens[0].text == "match" && p.tokens[slices.IndexFunc(p.tokens, func(t token) bool { return t.kind == newline })-1].kind == ":":
		p.match(n)
	default:
		return nil
	}
	return n
}

// enclosesItems reports whether a colon follows the parenthesis that begins here.
func (p *parser) enclosesItems() bool {
	depth := 0
	for i, t := range p.tokens[:len(p.tokens)-1] {
		if depth += strings.Count(t.kind, "(") - strings.Count(t.kind, ")"); depth == 0 {
			return p.tokens[i+1].kind == ":"
		}
	}
	return false
}

func (p *parser) clause() *Node {
	n := p.node(Clause)
	if !p.at(":") {
		n.X = p.expression()
	}
	if p.accept("as") {
		n.Y = p.expression()
	}
	return n
}

// match reads patterns as the expressions that they look like.
func (p *parser) match(n *Node) {
	p.next()
	n.Kind, n.X = Match, p.expressions()
	for _, kind := range []string{":", newline, indent} {
		p.expect(kind)
	}
	for !p.accept(dedent) {
		if p.tokens[0].text != "case" {
			p.unexpected("case")
		}
		p.pattern = true
		c := &Node{Kind: Clause, Line: p.next().line, X: p.expressions()}
		if p.pattern = false; p.accept("if") {
			c.Z = p.expression()
		}
		c.Body, n.List = p.block(), append(n.List, c)
	}
}

func (p *parser) definition() *Node {
	decorators := p.node(List)
	for p.accept("@") {
		decorators.List = append(decorators.List, p.expression())
		p.expect(newline)
	}
	p.accept("async")
	if !p.at("def", "class") {
		p.unexpected("def or class")
	}
	n := p.node(Kind(p.next().kind))
	n.Z, n.Text = decorators, p.expect(identifier).text
	if p.accept("[") {
		p.parameters("]")
	}
	if n.Kind == Def {
		p.expect("(")
		n.List = p.parameters(")")
	} else if p.accept("(") {
		n.List = p.separated(")", p.argument)
	}
	if p.accept("->") {
		p.expression()
	}
	n.Body = p.block()
	return n
}

func (p *parser) parameters(closing string) []*Node {
	all := p.separated(closing, func() *Node {
		n := p.node(Keyword)
		if p.at("*", "**", "/") {
			n.Text = p.next().kind
		}
		if n.Text == "" || p.at(identifier) {
			n.Text += p.expect(identifier).text
		}
		if closing != ":" && p.accept(":") {
			p.expression()
		}
		if p.accept("=") {
			n.X = p.expression()
		}
		return n
	})
	return slices.DeleteFunc(all, func(n *Node) bool { return n.Text == "/" })
}

func (p *parser) simpleLine() []*Node {
	body := []*Node{p.simple()}
	for p.accept(";") && !p.at(newline) {
		body = append(body, p.simple())
	}
	p.expect(newline)
	return body
}

func (p *parser) simple() *Node {
	n := p.node(Kind(p.tokens[0].kind))
	switch {
	case p.accept("pass"), p.accept("break"), p.accept("continue"):
	case p.accept("del"), p.accept("assert"), p.accept("global"), p.accept("nonlocal"):
		n.X = p.expressions()
	case p.accept("return"), p.accept("raise"):
		if !p.at(newline, ";") {
			n.X = p.expressions()
		}
		if p.accept("from") {
			p.expression()
		}
	case p.at("import", "from"):
		return p.imports()
	case p.tokens[0].text == "type" && p.tokens[1].kind == identifier:
		for n.Kind = Pass; !p.at(newline, ";"); {
			p.next()
		}
	default:
		return p.assignment()
	}
	return n
}

func (p *parser) assignment() *Node {
	n := p.node(Assign)
	if n.X = p.expressions(); p.accept(":") {
		p.expression()
		if !p.at("=") {
			return p.node(Pass)
		}
	}
	if op, ok := strings.CutSuffix(p.tokens[0].kind, "="); ok && op != "" {
		p.next()
		n.Kind, n.Text, n.Y = Augmented, op, p.expressions()
		return n
	}
	for p.accept("=") {
		n.List = append(n.List, n.X)
		n.X = p.expressions()
	}
	if n.List == nil {
		return n.X
	}
	return n
}

func (p *parser) imports() *Node {
	n, from := p.node(Import), ""
	if p.accept("from") {
		from = p.path() + "."
	}
	p.expect("import")
	item := func() *Node {
		name := p.node(Keyword)
		path := p.path()
		if p.accept("as") {
			name.Text, name.Value = p.expect(identifier).text, from+path
		} else {
			name.Text, _, _ = strings.Cut(path, ".")
			name.Value = from + name.Text
		}
		return name
	}
	if p.accept("(") {
		n.List = p.separated(")", item)
		return n
	}
	for more := true; more; more = p.accept(",") {
		n.List = append(n.List, item())
	}
	return n
}

func (p *parser) path() (path string) {
	for p.at(identifier, ".", "...", "*") && len(path)+len(p.tokens[0].text) < maxWord {
		t := p.next()
		path += cmp.Or(t.text, t.kind)
	}
	if path == "" {
		p.unexpected(identifier)
	}
	return path
}
