package python_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange/human"
	"hedgehog/strategy/freqtrade/python"
)

// show writes trees in prefix notation.
func show(nodes ...*python.Node) string {
	var words []string
	for _, n := range nodes {
		switch {
		case n == nil:
		case n.Kind == python.Constant:
			words = append(words, fmt.Sprintf("%#v", n.Value))
		case n.Kind == python.Name:
			words = append(words, n.Text)
		default:
			head := n.Text
			if head == "" {
				head = string(n.Kind)
			} else if n.Value != nil {
				head += fmt.Sprint("=", n.Value)
			}
			parts := show(slices.Concat([]*python.Node{n.X, n.Y, n.Z}, n.List, n.Body, n.Else)...)
			words = append(words, "("+strings.TrimSpace(head+" "+parts)+")")
		}
	}
	return strings.Join(words, " ")
}

var trees = [][2]string{
	{"a - b - c * d", "(- (- a b) (* c d))"},
	{"-a ** -b ** c * d", "(* (- (** a (- (** b c)))) d)"},
	{"a < b & c <= d", "(comparison a (< (& b c)) (<= d))"},
	{"not a not in b or c is not d and e", "(or (not (comparison a (not in b))) (and (comparison c (is not d)) e))"},
	{"1_000, 0x1e, .5, 1e-2, 00", "(tuple 1000 30 0.5 0.01 0)"},
	{`'a\n\x41\101\d' r'\'' """b"c"""`, `"a\nAA\\d\\'b\"c"`},
	{`f"{{{d["k"]!r:>{w}}"`, `(f-string "{" (r (index d "k") (f-string ">" (field w) "")) "")`},
	{"a[:, 1:], a[b, :]", "(tuple (index a (tuple (slice) (slice 1))) (index a (tuple b (slice))))"},
	{"f(*a, k=(n := 1), **b,)", "(call f (* a) (k (walrus n 1)) (** b))"},
	{"{k: v for k, v in a if v}", "(} (pair k v) (for (tuple k v) a) (if v))"},
	{"x: list[int] | None = \\\n 1; y: int; match = 2", "(assignment 1 x) (pass) (assignment 2 match)"},
	{"import a.b, c.d as e\nfrom .f import (g,)", "(import (a=a) (e=c.d)) (import (g=.f.g))"},
	{"@d\nasync def f[T](a: T, /, *, b=1) -> T: return", "(f (list d) (a) (*) (b 1) (return))"},
	{"if a: b\nelif c: d\nelse: e", "(if a b (if c d e))"},
	{"with (a as b, c): d", "(with (clause a b) (clause c) d)"},
	{"try: a\nexcept* B as c: d\nfinally: e", "(try (clause e) (clause (* B) c d) a)"},
	{"match a:\n case 1 | 2 if b: c\n case _: d", "(match a (clause (| 1 2) b c) (clause _ d))"},
}

func TestSyntax(t *testing.T) {
	for _, c := range trees {
		if tree, err := python.Parse([]byte(c[0])); err != nil || show(tree...) != c[1] {
			t.Errorf("%s: got %s, %v, want %s", c[0], show(tree...), err, c[1])
		}
	}
}

func TestFilesAsEditorsSaveThem(t *testing.T) {
	const source = "if a:\n    b = 'é'\n  # comment\n\n    c\n"
	want, _ := python.Parse([]byte(source))
	for name, text := range map[string]string{
		"BOM": "\ufeff" + source, "stray byte in a comment": strings.Replace(source, "if a:", "if a: # \xe9", 1),
		"CRLF": strings.ReplaceAll(source, "\n", "\r\n"), "tabs": strings.ReplaceAll(source, "    ", "\t"),
		"CR": strings.ReplaceAll(source, "\n", "\r"), "indented": "  " + strings.ReplaceAll(source, "\n", "\n  "),
	} {
		if got, err := python.Parse([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %s, %v", name, show(got...), err)
		}
	}
}

func TestStrayBytesAreRefusedOutsideOfCommentsAndDocstrings(t *testing.T) {
	for source, line := range map[string]int{
		"'''M\xfcller'''\ndef f():\n 'gr\xf6\xdfer' # \x80": 0,

		"a\nb = '\xe9'": 2, "f(\n'''\n\xe9''')": 3, "a\nb =\xa01": 2, "l\xe4nge = 1": 1,
	} {
		_, err := python.Parse([]byte(source))
		isNamed := errors.Is(err, human.ErrNotUTF8) && strings.HasPrefix(err.Error(), fmt.Sprintf("line %d: ", line))
		if line == 0 && err != nil || line > 0 && !isNamed {
			t.Errorf("%q: got %v, want line %d", source, err, line)
		}
	}
}

func TestErrorsAndLimits(t *testing.T) {
	for _, c := range [][2]string{
		{"a\nf(b,\nc", "line 2: this bracket is never closed"},
		{"a\n'b\n'", "line 2: this string is never closed"},
		{"if a:\n  b\n c", "line 3: the indentation"},
		{"print 'a'", "line 1: got a string"},
		{strings.Repeat("(", 2000), "too deeply"},
		{strings.Repeat("f'{", 2000), "too deeply"},
		{strings.Repeat("-", 2000) + "a", "too deeply"},
		{strings.Repeat("a.", 2000) + "a", "too deeply"},
		{strings.Repeat("a+", 2000) + "a", "too deeply"},
		{"if a: b\n" + strings.Repeat("elif a: b\n", 2000), "too deeply"},
		{strings.Repeat(" ", python.MaxSource+1), "want at most"},
	} {
		if _, err := python.Parse([]byte(c[0])); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.20q: got %v, want %s", c[0], err, c[1])
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range trees {
		f.Add([]byte(c[0]))
	}
	f.Fuzz(func(t *testing.T, source []byte) {
		_, err := python.Parse(source)
		if e, ok := errors.AsType[*python.Error](err); err != nil && (!ok || e.Line < 1) {
			t.Fatalf("an error without a line: %v", err)
		}
	})
}
