package script

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/strategy/series"
)

// In Starlark, comparisons, in, and, or and not always give True, False or an operand. In a script with series they become
// calls of functions whose names are the operators, which no script can write. For other values they do the same as before.

// rewrite compiles the script for series.
func (p *program) rewrite() (*starlark.Program, error) {
	tree, err := options.Parse(p.file, p.source, 0)
	if err != nil {
		return nil, err
	}
	replaceOperators(reflect.ValueOf(tree))
	return starlark.FileProgram(tree, func(name string) bool { return slices.Contains(predeclared, name) || seriesNames().Has(name) })
}

// replaceOperators replaces the operators in a part of a syntax tree. syntax.Walk cannot replace nodes.
func replaceOperators(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		replaceOperators(v.Elem())
	case reflect.Slice:
		for at := range v.Len() {
			replaceOperators(v.Index(at))
		}
	case reflect.Struct:
		for at := range v.NumField() {
			if v.Field(at).CanSet() {
				replaceOperators(v.Field(at))
			}
		}
	case reflect.Interface:
		replaceOperators(v.Elem())
		if e, ok := v.Interface().(syntax.Expr); ok {
			v.Set(reflect.ValueOf(asCall(e)))
		}
	default:
	}
}

var comparisons = []syntax.Token{syntax.LT, syntax.LE, syntax.GT, syntax.GE, syntax.EQL, syntax.NEQ}

// asCall returns the call for an operator, and other expressions as they are.
func asCall(e syntax.Expr) syntax.Expr {
	call := func(name string, at syntax.Position, args ...syntax.Expr) syntax.Expr {
		return &syntax.CallExpr{Fn: &syntax.Ident{NamePos: at, Name: name}, Lparen: at, Args: args, Rparen: at}
	}
	switch e := e.(type) {
	case *syntax.UnaryExpr:
		if e.Op == syntax.NOT {
			return call("not", e.OpPos, e.X)
		}
	case *syntax.BinaryExpr:
		switch {
		case e.Op == syntax.IN || slices.Contains(comparisons, e.Op):
			return call(e.Op.String(), e.OpPos, e.X, e.Y)
		case e.Op == syntax.NOT_IN:
			return call("not", e.OpPos, call("in", e.OpPos, e.X, e.Y))
		case e.Op == syntax.AND || e.Op == syntax.OR: // the operator stays, so that the right side is evaluated only if it matters
			e.X = call("left of "+e.Op.String(), e.OpPos, e.X)
			return call(e.Op.String(), e.OpPos, e)
		}
	}
	return e
}

// declareOperators adds the functions that asCall calls.
func (b *builder) declareOperators(add func(name string, f function)) {
	add("not", func(args starlark.Tuple) (starlark.Value, error) {
		if hasFormula(args...) {
			return b.apply(series.Not, args...)
		}
		return !args[0].Truth(), nil
	})
	add("in", func(args starlark.Tuple) (starlark.Value, error) {
		if hasFormula(args[0]) {
			return b.among(args[0], args[1])
		}
		return starlark.Binary(syntax.IN, args[0], args[1])
	})
	for _, op := range comparisons {
		add(op.String(), func(args starlark.Tuple) (starlark.Value, error) {
			if hasFormula(args...) && !slices.Contains(args, starlark.Value(starlark.None)) { // x == None asks whether there is an x
				return b.apply(series.Op(op.String()), args...)
			}
			holds, err := starlark.Compare(op, args[0], args[1])
			return starlark.Bool(holds), err
		})
	}
	for _, op := range []series.Op{series.And, series.Or} {
		add("left of "+string(op), func(args starlark.Tuple) (starlark.Value, error) {
			if b.left = append(b.left, args[0]); hasFormula(args[0]) {
				return starlark.Bool(op == series.And), nil
			}
			return args[0], nil
		})
		add(string(op), func(args starlark.Tuple) (starlark.Value, error) {
			x := b.left[len(b.left)-1]
			if b.left = b.left[:len(b.left)-1]; hasFormula(x) {
				return b.apply(op, x, args[0])
			}
			return args[0], nil
		})
	}
}

// among returns the condition that a series equals one of the elements of a list.
func (b *builder) among(x, list starlark.Value) (starlark.Value, error) {
	elements, ok := list.(starlark.Iterable)
	if !ok || hasFormula(list) {
		return nil, fmt.Errorf("in: got %s: want a list such as [9, 10]", list.Type())
	}
	if b.owner.ready {
		return nil, errors.New("in: in decide, test the latest value, as in hour[-1] in [9, 10]")
	}
	found, err := b.apply(series.Or, starlark.False, starlark.False)
	count := 0
	for e := range starlark.Elements(elements) {
		if count++; err == nil && count > maxAmong {
			err = fmt.Errorf("in: want at most %d values", maxAmong)
		}
		if err == nil {
			e, err = b.apply(series.Equal, x, e)
		}
		if err != nil {
			return nil, err
		}
		found, err = b.apply(series.Or, found, e)
	}
	if err != nil {
		return nil, err
	}
	return b.value(found.(*formula).node, x)
}

// maxAmong is the maximum length of the list of among, whose work does not count as steps.
const maxAmong = 100
