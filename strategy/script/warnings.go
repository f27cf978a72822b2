package script

import (
	"fmt"
	"slices"
	"strings"

	"go.starlark.net/syntax"

	"hedgehog/strategy"
	"hedgehog/strategy/script/habit"
	"hedgehog/strategy/script/output"
)

// Warnings returns what the text of a script without errors says, but probably does not mean. It does not run the script.
func Warnings(s strategy.Script) []output.Finding {
	tree, err := options.Parse(s.Name, s.Source, 0)
	if err != nil {
		return nil
	}
	return slices.Concat(unusedNames(tree, strings.Split(s.Source, "\n")), longPeriods(tree), salesWithoutLot(tree), habit.Doubts(s.Source))
}

// longestPeriods has the indicators that never forget a value. With a longer period, the first candle of their window still
// counts for several percent.
var longestPeriods = map[string]int64{"ema": 300, "dema": 300, "tema": 300, "t3": 300, "trix": 300, "keltner": 300,
	"rsi": 200, "atr": 200, "natr": 200, "adx": 200, "supertrend": 200}

// longPeriods returns warnings about periods above longestPeriods. It knows numbers, the defaults of parameters, and variables that
// have one of these.
func longPeriods(tree *syntax.File) (warnings []output.Finding) {
	variables := make(map[string]int64)
	var value func(e syntax.Expr) int64
	value = func(e syntax.Expr) (n int64) {
		switch e := e.(type) {
		case *syntax.Literal:
			n, _ = e.Value.(int64)
		case *syntax.Ident:
			n = variables[e.Name]
		case *syntax.BinaryExpr:
			if e.Op == syntax.EQ {
				n = value(e.Y)
			}
		case *syntax.CallExpr:
			if isName(e.Fn, "param") && len(e.Args) > 1 {
				n = value(e.Args[1])
			}
		}
		return n
	}
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.AssignStmt:
			if name, ok := n.LHS.(*syntax.Ident); ok {
				variables[name.Name] = value(n.RHS)
			}
		case *syntax.CallExpr:
			f, ok := n.Fn.(*syntax.DotExpr)
			if !ok || !isName(f.X, "ta") {
				break
			}
			most := longestPeriods[strings.ToLower(f.Name.Name)]
			if most > 0 && len(warnings) < habit.MaxWarnings && slices.ContainsFunc(n.Args, func(arg syntax.Expr) bool { return value(arg) > most }) {
				warnings = append(warnings, output.Finding{Line: int(f.Dot.Line), Severity: output.Warning, Message: fmt.Sprintf(
					"with a period above %d, ta.%s depends on where its 900 to 999 candles begin, so it differs from that of a chart and jumps every 100 candles: "+
						`use a shorter period with longer candles, such as those of candles("4h")`, most, f.Name.Name)})
			}
		}
		return true
	})
	return warnings
}

// SetsStops reports whether the text of a script gives positions a stop of their own.
func SetsStops(s strategy.Script) (found bool) {
	tree, err := options.Parse(s.Name, s.Source, 0)
	if err != nil {
		return false
	}
	decide := hasDecide(tree)
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.AssignStmt:
			found = found || !decide && (isName(n.LHS, "stop") || isName(n.LHS, "trail"))
		case *syntax.CallExpr:
			found = found || (isName(n.Fn, "buy") || isName(n.Fn, "sell")) && hasArgument(n, "stop")
		}
		return true
	})
	return found
}

func hasDecide(tree *syntax.File) bool {
	return slices.ContainsFunc(tree.Stmts, func(s syntax.Stmt) bool { d, ok := s.(*syntax.DefStmt); return ok && d.Name.Name == "decide" })
}

// unusedNames returns warnings about the names that the top level sets, and that stand nowhere else.
func unusedNames(tree *syntax.File, lines []string) (warnings []output.Finding) {
	decide := hasDecide(tree)
	uses := map[string]int{"timeframe": 1, "warmup": 1, "decide": 1, "_": 1}
	for _, r := range results {
		if !decide {
			uses[r.name]++
		}
	}
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Ident:
			uses[n.Name]++
		case *syntax.DotExpr: // its name is no variable
			uses[n.Name.Name]--
		case *syntax.BinaryExpr:
			if name, ok := n.X.(*syntax.Ident); ok && n.Op == syntax.EQ { // nor is that of an argument
				uses[name.Name]--
			}
		}
		return true
	})
	for _, s := range tree.Stmts {
		set, ok := s.(*syntax.AssignStmt)
		if !ok {
			continue
		}
		name, ok := set.LHS.(*syntax.Ident)
		if !ok || uses[name.Name] > 1 || len(warnings) == habit.MaxWarnings {
			continue
		}
		value := "…"
		if from, to := set.RHS.Span(); from.Line == to.Line && int(to.Line) <= len(lines) {
			if line := []rune(lines[to.Line-1]); from.Col <= to.Col && int(to.Col) <= len(line)+1 && len(line) <= maxLine {
				value = string(line[from.Col-1 : to.Col-1])
			}
		}
		warnings = append(warnings, output.Finding{Line: int(name.NamePos.Line), Column: int(name.NamePos.Col), Severity: output.Warning,
			Message: habit.Unused(name.Name, value, decide)})
	}
	return warnings
}
