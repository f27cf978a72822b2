package trader

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The compiler rejects upward calls, but not assignments to the fields of positions and orders.
func TestEachFieldHasOneWriter(t *testing.T) {
	writers := map[*regexp.Regexp]string{
		regexp.MustCompile(`\.(Bought|Cost|Sold|Income|Held|Withdrawn|Fees|Cash|End|changed|shortage|state)\b`): "ledger",
		regexp.MustCompile(`\.State$`):     "executor.go transition",
		regexp.MustCompile(`\.Exit$`):      "ledger_exits.go setExit",
		regexp.MustCompile(`\.Stop$`):      "ledger_exits.go setStop",
		regexp.MustCompile(`\.Target$`):    "ledger_exits.go setTarget",
		regexp.MustCompile(`\.Returns$`):   "ledger_exits.go setReturns",
		regexp.MustCompile(`\.ExitState$`): "ledger.go carryOver",
	}
	copies := map[string]bool{"book.go ask in.Cash": true}                     // not the ledger's value
	ofOrders := regexp.MustCompile(`^([okt]|p\.Orders\[.*\])\.(Stop|Target)$`) // orders have fields with the same names
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	seen := make(map[string]bool)
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		var place string
		for node := range ast.Preorder(file) {
			var targets []ast.Expr
			switch n := node.(type) {
			case *ast.FuncDecl:
				place = name + " " + n.Name.Name
			case *ast.AssignStmt:
				targets = n.Lhs
			case *ast.IncDecStmt:
				targets = []ast.Expr{n.X}
			}
			for _, target := range targets {
				for fields, writer := range writers {
					if text := types.ExprString(target); fields.MatchString(text) && !ofOrders.MatchString(text) && !copies[place+" "+text] {
						if seen[writer] = true; !strings.HasPrefix(place, writer) {
							t.Errorf("%s assigns %s, which only %s may", place, text, writer)
						}
					}
				}
			}
		}
	}
	if len(seen) != len(writers) {
		t.Errorf("found assignments only for %v", seen)
	}
}
