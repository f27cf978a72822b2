package main

import (
	"go/ast"
	"go/token"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/tools/go/analysis"
)

// maxColumns is the longest line, without its string literals. A tab is one column.
const maxColumns = 140

// maxParallelFields is the most fields that one statement may assign.
const maxParallelFields = 2

var ifCall = &analysis.Analyzer{
	Name: "ifcall",
	Doc:  "report an if whose first statement is a call that assigns no result, since its effect is easy to miss",
	Run: func(pass *analysis.Pass) (any, error) {
		for _, file := range pass.Files {
			for node := range ast.Preorder(file) {
				if s, ok := node.(*ast.IfStmt); ok && isBareCall(s.Init) {
					pass.Reportf(s.Init.Pos(), "the call assigns no result: move it before the if")
				}
			}
		}
		return nil, nil
	},
}

// isBareCall reports whether the statement is a call whose results, if any, are all discarded.
func isBareCall(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.ExprStmt:
		return isCall(s.X)
	case *ast.AssignStmt:
		return isCall(s.Rhs[0]) && !slices.ContainsFunc(s.Lhs, keepsValue)
	default:
		return false
	}
}

func isCall(e ast.Expr) bool {
	_, ok := ast.Unparen(e).(*ast.CallExpr)
	return ok
}

func keepsValue(target ast.Expr) bool {
	name, ok := target.(*ast.Ident)
	return !ok || name.Name != "_"
}

var oneFact = &analysis.Analyzer{
	Name: "onefact",
	Doc:  "report changes that are easy to miss: at the start of an if or switch, or among the assignments of many fields",
	Run: func(pass *analysis.Pass) (any, error) {
		for _, file := range pass.Files {
			for node := range ast.Preorder(file) {
				switch s := node.(type) {
				case *ast.IfStmt:
					if changedFields(s.Init) > 0 {
						pass.Reportf(s.Init.Pos(), "the statement changes a field: move it before the if")
					}
				case *ast.SwitchStmt:
					checkSwitch(pass, s.Init)
				case *ast.TypeSwitchStmt:
					checkSwitch(pass, s.Init)
				case *ast.AssignStmt:
					if n := changedFields(s); n > maxParallelFields && len(s.Rhs) > 1 { // the results of one call cannot be split
						pass.Reportf(s.Pos(), "the statement assigns %d fields: give each its own line", n)
					}
				}
			}
		}
		return nil, nil
	},
}

func checkSwitch(pass *analysis.Pass, first ast.Stmt) {
	if changedFields(first) > 0 || isBareCall(first) {
		pass.Reportf(first.Pos(), "the statement changes a field or assigns no result: move it before the switch")
	}
}

// changedFields returns how many fields a statement assigns. s may be nil.
func changedFields(s ast.Stmt) (n int) {
	var targets []ast.Expr
	switch s := s.(type) {
	case *ast.AssignStmt:
		targets = s.Lhs
	case *ast.IncDecStmt:
		targets = []ast.Expr{s.X}
	}
	for _, target := range targets {
		if isField(target) {
			n++
		}
	}
	return n
}

// isField reports whether an expression is a field, an element of one, or what one points to.
func isField(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.SelectorExpr:
		return true
	case *ast.IndexExpr:
		return isField(e.X)
	case *ast.StarExpr:
		return isField(e.X)
	default:
		return false
	}
}

var lineWidth = &analysis.Analyzer{
	Name: "linewidth",
	Doc:  "report lines that are too long without their string literals, except in generated files",
	Run: func(pass *analysis.Pass) (any, error) {
		for _, file := range pass.Files {
			if ast.IsGenerated(file) {
				continue
			}
			positions := pass.Fset.File(file.FileStart)
			source, err := os.ReadFile(positions.Name())
			if err != nil {
				return nil, err
			}
			for i, n := range columns(file, positions, string(source)) {
				if n > maxColumns {
					pass.Reportf(positions.LineStart(i+1), "the line has %d columns outside strings: break it at %d", n, maxColumns)
				}
			}
		}
		return nil, nil
	},
}

// columns returns the number of characters outside string literals in each line of a file.
func columns(file *ast.File, positions *token.File, source string) (counts []int) {
	for line := range strings.SplitSeq(source, "\n") {
		counts = append(counts, utf8.RuneCountInString(line))
	}
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			first := positions.PositionFor(literal.Pos(), false).Line - 1
			for i, part := range strings.Split(literal.Value, "\n") {
				counts[first+i] -= utf8.RuneCountInString(part)
			}
		}
	}
	return counts
}
