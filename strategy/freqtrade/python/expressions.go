package python

import "strings"

// The precedences that the parser refers to.
const (
	precOr         = 1
	precNot        = 3
	precComparison = 4
	precBitOr      = 5
	precSign       = 11
)

// precedence has the binary operators. Here, "not" begins "not in".
var precedence = map[string]int{
	"or": precOr, "and": 2, "<": 4, "<=": 4, ">": 4, ">=": 4, "==": 4, "!=": 4, "in": 4, "is": 4, "not": 4, "|": precBitOr, "^": 6, "&": 7,
	"<<": 8, ">>": 8, "+": 9, "-": 9, "*": 10, "/": 10, "//": 10, "%": 10, "@": 10, "**": 12,
}

// separated reads items with commas between them, and their closing token.
func (p *parser) separated(closing string, item func() *Node) (all []*Node) {
	for !p.at(closing) {
		if all = append(all, item()); !p.accept(",") {
			break
		}
	}
	p.expect(closing)
	return all
}

// tuple reads one item, or a tuple without parentheses.
func (p *parser) tuple(item func() *Node) *Node {
	first := item()
	if !p.at(",") {
		return first
	}
	n := &Node{Kind: Tuple, Line: first.Line, List: []*Node{first}}
	for p.accept(",") && !p.at(newline, ";", "=", ")", "]", "}", "in") && (!p.at(":") || p.tokens[1].kind != newline) {
		n.List = append(n.List, item())
	}
	return n
}

func (p *parser) expressions() *Node { return p.tuple(p.expression) }

func (p *parser) loopTarget() *Node {
	n := p.tuple(func() *Node { return p.binary(precBitOr) })
	p.expect("in")
	return n
}

func (p *parser) expression() *Node {
	defer p.restore(p.descend())
	line := p.tokens[0].line
	switch {
	case p.at("*", "**"):
		return &Node{Kind: Star, Line: line, Text: p.next().kind, X: p.expression()}
	case p.accept("lambda"):
		return &Node{Kind: Lambda, Line: line, Text: "lambda", List: p.parameters(":"),
			Body: []*Node{{Kind: Return, Line: line, X: p.expression()}}}
	case p.accept("yield"):
		if p.accept("from") || !p.at(newline, ";", ")") {
			p.expressions()
		}
		return &Node{Kind: Other, Line: line, Text: "yield"}
	}
	x := p.binary(precOr)
	switch {
	case p.pattern && p.accept("as"):
		return &Node{Kind: Other, Line: line, Text: "a pattern with as", X: x, Y: p.atom()}
	case !p.pattern && p.accept("if"):
		test := p.binary(precOr)
		p.expect("else")
		return &Node{Kind: Conditional, Line: line, X: test, Y: x, Z: p.expression()}
	case p.accept(":="):
		return &Node{Kind: Walrus, Line: line, X: x, Y: p.expression()}
	}
	return x
}

// binary reads operators with at least a precedence.
func (p *parser) binary(least int) *Node {
	defer p.restore(p.descend())
	x := p.unary()
	for level := precedence[p.tokens[0].kind]; level >= least; level = precedence[p.tokens[0].kind] {
		p.descend()
		if level == precComparison {
			x = p.comparison(x)
			continue
		}
		op := p.next()
		x = &Node{Kind: Binary, Line: op.line, Text: op.kind, X: x, Y: p.binary(min(level+1, precSign))} // ** groups from the right
	}
	return x
}

func (p *parser) comparison(first *Node) *Node {
	n := &Node{Kind: Compare, Line: first.Line, X: first}
	for precedence[p.tokens[0].kind] == precComparison {
		op := p.next()
		if op.kind == "not" {
			op.kind += " " + p.expect("in").kind
		} else if op.kind == "is" && p.accept("not") {
			op.kind = "is not"
		}
		n.List = append(n.List, &Node{Kind: Unary, Line: op.line, Text: op.kind, X: p.binary(precBitOr)})
	}
	return n
}

func (p *parser) unary() *Node {
	kind, level := Unary, precSign
	switch p.tokens[0].kind {
	case "+", "-", "~":
	case "not":
		level = precNot
	case "*":
		kind = Star
	case "await":
		kind = Other
	default:
		return p.primary()
	}
	op := p.next()
	return &Node{Kind: kind, Line: op.line, Text: op.kind, X: p.binary(level)}
}

func (p *parser) primary() *Node {
	x := p.atom()
	for p.at(".", "(", "[") {
		p.descend()
		switch t := p.next(); t.kind {
		case ".":
			x = &Node{Kind: Attribute, Line: t.line, X: x, Text: p.expect(identifier).text}
		case "(":
			x = &Node{Kind: Call, Line: t.line, X: x, List: p.separated(")", p.argument)}
		default:
			x = &Node{Kind: Index, Line: t.line, X: x, Y: p.tuple(p.slice)}
			p.expect("]")
		}
	}
	return x
}

func (p *parser) argument() *Node {
	x := p.expression()
	if x.Kind == Name && p.accept("=") {
		return &Node{Kind: Keyword, Line: x.Line, Text: x.Text, X: p.expression()}
	}
	return p.comprehension(x, ")")
}

func (p *parser) slice() *Node {
	n := p.node(Slice)
	if !p.at(":") {
		if n.X = p.expression(); !p.at(":") {
			return n.X
		}
	}
	for _, part := range []**Node{&n.Y, &n.Z} {
		if p.accept(":") && !p.at(":", ",", "]") {
			*part = p.expression()
		}
	}
	return n
}

// comprehension returns x with the loops that follow it, if there are any.
func (p *parser) comprehension(x *Node, closing string) *Node {
	if !p.at("for", "async") {
		return x
	}
	defer p.restore(p.depth)
	n := &Node{Kind: Comprehension, Line: x.Line, Text: closing, X: x}
	for p.at("for", "async", "if") {
		p.descend()
		p.accept("async")
		clause := p.node(If)
		if p.accept("if") {
			clause.X = p.binary(precOr)
		} else {
			p.expect("for")
			clause.Kind, clause.X, clause.Y = For, p.loopTarget(), p.binary(precOr)
		}
		n.List = append(n.List, clause)
	}
	return n
}

func (p *parser) atom() *Node {
	n := p.node(Constant)
	switch {
	case p.at(identifier):
		n.Kind, n.Text = Name, p.next().text
	case p.at(number):
		return numberOf(p.next())
	case p.at(quote):
		return p.strings()
	case p.at("True", "False"):
		n.Value = p.next().kind == "True"
	case p.accept("None"):
	case p.accept("..."):
		n.Kind, n.Text = Other, "..."
	case p.accept("("):
		if n.Kind = Tuple; !p.at(")") {
			n = p.comprehension(p.expressions(), ")")
		}
		p.expect(")")
	case p.accept("["):
		return p.collection(List, "]")
	case p.accept("{"):
		return p.collection(Set, "}")
	default:
		p.unexpected("an expression")
	}
	return n
}

func (p *parser) collection(kind Kind, closing string) *Node {
	n := p.node(kind)
	var loop *Node
	n.List = p.separated(closing, func() *Node {
		x := p.expression()
		if kind == Set && p.accept(":") {
			x = &Node{Kind: Pair, Line: x.Line, X: x, Y: p.expression()}
		}
		if p.at("for", "async") {
			loop = p.comprehension(x, closing)
		}
		return x
	})
	if loop != nil {
		return loop
	}
	if kind == Set && (n.List == nil || n.List[0].Kind == Pair || n.List[0].Kind == Star && n.List[0].Text == "**") {
		n.Kind = Dict
	}
	return n
}

// strings joins adjacent strings.
func (p *parser) strings() *Node {
	n := p.node(Format)
	var text strings.Builder
	flush := func() *Node {
		defer text.Reset()
		return &Node{Kind: Constant, Line: n.Line, Value: text.String()}
	}
	for p.accept(quote) {
		for !p.accept(unquote) {
			if p.at(characters) {
				text.WriteString(p.next().text)
			} else {
				n.List = append(n.List, flush(), p.field())
			}
		}
	}
	if n.List = append(n.List, flush()); len(n.List) == 1 {
		return n.List[0]
	}
	return n
}

func (p *parser) field() *Node {
	n := &Node{Kind: Field, Line: p.expect("{").line, X: p.expressions()}
	if p.accept("=") {
		n.Text = "="
	}
	if p.accept("!") {
		n.Text += p.expect(identifier).text
	}
	if p.accept(":") {
		n.Y = p.strings()
	}
	p.expect("}")
	return n
}
