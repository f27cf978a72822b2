// Package python parses the source of Python 3.13 into a syntax tree. It accepts files as editors save them, and bounds their size
// and nesting. It is no validator: it accepts a few programs that Python rejects, and drops type annotations.
package python

import "fmt"

// Limits of a source.
const (
	MaxSource = 4 << 20 // bytes
	maxTokens = 1 << 20
	maxWord   = 400 // bytes of a name, a path or a number
	maxDepth  = 1000
)

// Error is a syntax error or an exceeded limit.
type Error struct {
	Line int
	Text string

	cause error
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Text) }

// Unwrap returns human.ErrNotUTF8 if a stray byte is the cause, and otherwise nil.
func (e *Error) Unwrap() error { return e.cause }

// fail ends Parse with an error.
func fail(line int, format string, args ...any) {
	panic(&Error{Line: line, Text: fmt.Sprintf(format, args...)})
}

// Node is an expression or a statement. Its Kind says which fields it uses. Optional parts are nil.
type Node struct {
	Kind       Kind
	Line       int
	Text       string
	Value      any
	X, Y, Z    *Node
	List       []*Node
	Body, Else []*Node
}

// Kind is the form of a Node.
type Kind string

// The expressions and their parts.
const (
	Constant      Kind = "constant"      // Value is nil, a bool, an int, a float64 or a string
	Name          Kind = "name"          // Text
	Format        Kind = "f-string"      // List has constants and fields
	Field         Kind = "field"         // {X!Text:Y}; Text is "=" for {X=}
	Tuple         Kind = "tuple"         // (List)
	List          Kind = "list"          // [List]
	Set           Kind = "set"           // {List}
	Dict          Kind = "dict"          // {List}, of pairs and stars
	Pair          Kind = "pair"          // X: Y
	Star          Kind = "star"          // *X or **X, as Text says
	Unary         Kind = "unary"         // Text X
	Binary        Kind = "binary"        // X Text Y, including "and" and "or"
	Compare       Kind = "comparison"    // X List, where each element is a Unary such as "< X" or "not in X"
	Conditional   Kind = "conditional"   // Y if X else Z
	Attribute     Kind = "attribute"     // X.Text
	Index         Kind = "index"         // X[Y]
	Slice         Kind = "slice"         // X:Y:Z
	Call          Kind = "call"          // X(List)
	Keyword       Kind = "keyword"       // Text=X; among parameters, Text can begin with stars
	Walrus        Kind = "walrus"        // X := Y
	Lambda        Kind = "lambda"        // lambda List: Body, which is one Return
	Comprehension Kind = "comprehension" // X List, of For and If without bodies; Text is the closing bracket
	Other         Kind = "other"         // Text names it: yield, await, ..., a complex number or a pattern with "as"
)

// The statements and their parts. An expression is a statement too.
const (
	Assign    Kind = "assignment" // List[0] = List[1] = X
	Augmented Kind = "augmented"  // X Text= Y
	If        Kind = "if"         // if X: Body else: Else
	For       Kind = "for"        // for X in Y: Body else: Else
	While     Kind = "while"      // while X: Body else: Else
	Try       Kind = "try"        // try: Body, the clauses of List, else: Else, finally: Z.Body
	With      Kind = "with"       // with List: Body, where each element is a Clause
	Match     Kind = "match"      // match X: the clauses of List
	Clause    Kind = "clause"     // X as Y if Z: Body
	Def       Kind = "def"        // @Z.List def Text(List): Body
	Class     Kind = "class"      // @Z.List class Text(List): Body
	Import    Kind = "import"     // List has keywords: Text is the new name or "*", and Value its dotted path
	Return    Kind = "return"     // return X
	Raise     Kind = "raise"      // raise X
	Assert    Kind = "assert"     // assert X, which is a tuple if there is a message
	Delete    Kind = "del"        // del X
	Global    Kind = "global"     // global X
	Nonlocal  Kind = "nonlocal"   // nonlocal X
	Pass      Kind = "pass"       // also stands for declarations of types
	Break     Kind = "break"
	Continue  Kind = "continue"
)

// Walk calls visit for n, which may be nil, and for all nodes below it.
func (n *Node) Walk(visit func(*Node)) {
	if n == nil {
		return
	}
	visit(n)
	for _, children := range [][]*Node{{n.X, n.Y, n.Z}, n.List, n.Body, n.Else} {
		for _, child := range children {
			child.Walk(visit)
		}
	}
}
