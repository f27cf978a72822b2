package symbolic

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"hedgehog/strategy/freqtrade/formula"
)

// label is a text with the values of parameters, such as f"ema_{self.period.value}". If a column is written and read under the same
// label, the parameters need not be fixed.
type label struct {
	text   string
	stem   string // without the values
	params []*formula.Expr
}

// sketch is a text that is not empty and only partly known. It is enough to name an entry or an exit.
type sketch struct {
	prefix string // up to the first unknown part
	stem   string // all known parts
}

func isText(v Value) bool { return is[string](v) || is[*label](v) || is[sketch](v) }

// Text returns the known parts of a text, and "" for other values.
func Text(v Value) string {
	switch v := v.(type) {
	case string:
		return v
	case *label:
		return v.text
	case sketch:
		return v.stem
	}
	return ""
}

// concat joins the texts of values.
func (m *Machine) concat(parts ...Value) Value {
	var l label
	var partial *sketch
	for _, part := range parts {
		if e, ok := part.(*formula.Expr); ok && !e.Series {
			part = &label{text: str(present(e)), params: []*formula.Expr{e}}
		}
		switch p := part.(type) {
		case *label:
			l = label{l.text + p.text, l.stem + p.stem, append(l.params, p.params...)}
		case nil, bool, int, float64, string:
			l.text, l.stem = l.text+str(p), l.stem+str(p)
		default:
			partial, l.stem = cmp.Or(partial, &sketch{prefix: l.text}), l.stem+Text(p)
		}
		m.limit(max(len(l.text), len(l.stem), len(l.params)))
	}
	switch {
	case partial != nil && l.stem == "":
		need(parts...)
		return m.unsupported("a text that changes")
	case partial != nil:
		return sketch{partial.prefix, l.stem}
	case l.params != nil:
		return &l
	}
	return l.text
}

// str is Python's function of that name for plain values.
func str(v Value) string {
	switch v {
	case nil:
		return "None"
	case true:
		return "True"
	case false:
		return "False"
	}
	if f, ok := v.(float64); ok && f == math.Trunc(f) {
		return fmt.Sprintf("%.1f", f)
	}
	return fmt.Sprint(v)
}

var (
	decimalsFormat = regexp.MustCompile(`^\.\df$`)
	numberFormat   = regexp.MustCompile(`^\+?,?\.\d[f%]$`)
	percentField   = regexp.MustCompile(`%([^a-z%]*.)`)
	braceField     = regexp.MustCompile(`\{([^}]*)\}`)
)

// formatted returns v as a part for concat.
func (m *Machine) formatted(v, format Value) Value {
	e := m.Formula(v)
	switch {
	case format == nil, format == "", format == "s", format == "d" && e != nil && e.Whole:
		return v
	case e != nil && !e.Series && decimalsFormat.MatchString(Text(format)):
		return fmt.Sprintf("%"+Text(format), m.Fix(e))
	case e != nil && numberFormat.MatchString(Text(format)): // it cannot fail, which matters for logging in a try block
		return marker("a formatted number")
	}
	return m.unsupported("this format")
}

// substitute replaces the fields in a template.
func (m *Machine) substitute(template string, field *regexp.Regexp, value func(n int, text string) Value) Value {
	m.limit(len(template))
	var parts []Value
	end := 0
	for n, at := range field.FindAllStringSubmatchIndex(template, -1) {
		parts, end = append(parts, template[end:at[0]], value(n, template[at[2]:at[3]])), at[1]
	}
	return m.concat(append(parts, template[end:])...)
}

func (m *Machine) percent(template string, values Value) Value {
	if l, ok := values.(*list); !ok || !l.tuple {
		values = m.newList(values)
	}
	return m.substitute(template, percentField, func(n int, format string) Value { return m.formatted(m.index(values, n), format) })
}

func (m *Machine) textMethod(text, name string, a arguments) Value {
	m.limit(len(text))
	if name == "format" {
		return m.substitute(text, braceField, func(n int, field string) Value {
			key, format, _ := strings.Cut(field, ":")
			if i, err := strconv.Atoi(cmp.Or(key, strconv.Itoa(n))); err == nil {
				return m.formatted(m.index(m.newList(a.list...), i), format)
			}
			return m.formatted(m.index(a.named, key), format)
		})
	}
	arg := func(i int) string { return as[string](m, a.list[i]) }
	switch a.signature(name) {
	case "lower/0":
		return strings.ToLower(text)
	case "upper/0":
		return strings.ToUpper(text)
	case "strip/0":
		return strings.TrimSpace(text)
	case "startswith/1":
		return strings.HasPrefix(text, arg(0))
	case "endswith/1":
		return strings.HasSuffix(text, arg(0))
	case "replace/2":
		m.limit(strings.Count(text, arg(0)) * len(arg(1)))
		return strings.ReplaceAll(text, arg(0), arg(1))
	case "split/0":
		return m.texts(strings.Fields(text))
	case "split/1":
		return m.texts(strings.Split(text, arg(0)))
	case "join/1":
		var parts []Value
		for _, item := range m.items(a.list[0]) {
			parts = append(parts, text, item)
		}
		return m.concat(parts[min(1, len(parts)):]...)
	}
	return m.unsupported("the method %s of a text", name)
}

func (m *Machine) texts(all []string) *list {
	l := m.newList()
	for _, text := range all {
		l.items = append(l.items, text)
	}
	return l
}
