package httpapi

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"
)

// words returns the phrases, the kinds of problems and the purposes of failures as TypeScript.
func words(t *testing.T) string {
	t.Helper()
	return constantsOf(t, "../../exchange/human/phrase/phrase.go", "", "phrases") +
		constantsOf(t, "../api/issuekinds.go", "Issue", "issueKinds") +
		constantsOf(t, "../api/failure.go", "", "nonBlockingPurposes")
}

// constantsOf returns a TypeScript object with the constants of a Go file. Their names lose the prefix.
func constantsOf(t *testing.T, path, prefix, object string) string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var fields strings.Builder
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		for i, value := range spec.Values {
			literal, ok := value.(*ast.BasicLit)
			if !ok {
				t.Fatalf("%s: %s is not a literal", path, spec.Names[i])
			}
			name := strings.TrimPrefix(spec.Names[i].Name, prefix)
			fmt.Fprintf(&fields, "  %s%s: %s,\n", strings.ToLower(name[:1]), name[1:], literal.Value)
		}
	}
	return fmt.Sprintf("\nexport const %s = {\n%s} as const;\n", object, fields.String())
}
