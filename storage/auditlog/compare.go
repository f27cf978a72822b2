package auditlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// maxValue is the maximum length of a value in bytes.
	maxValue = 1000
	// maxChanges is the approximate size limit for the changes of an entry, in bytes. Starting 3,000 symbols fits.
	maxChanges = 96 << 10
)

// Object identifies something that has fields. Both parts are optional.
type Object struct{ Symbol, Name string }

// State has the values of some objects. They are compared by their JSON, so new fields need no code here.
type State map[Object]any

// Compare returns the differences between two states, sorted.
func Compare(before, after State) ([]Change, error) {
	objects := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.SortFunc(objects, func(a, b Object) int { // books come before their symbol
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(b.Name, a.Name))
	})
	var changes []Change
	for _, o := range slices.Compact(objects) {
		from, fromErr := Flatten(before[o])
		to, toErr := Flatten(after[o])
		if err := cmp.Or(fromErr, toErr); err != nil {
			return nil, err
		}
		if c := o.Change(from, to); len(c.Fields) > 0 {
			changes = append(changes, c)
		}
	}
	return changes, nil
}

// Change returns the differences between two results of Flatten. A missing field equals a zero one.
func (o Object) Change(before, after map[string]string) Change {
	c := Change{Name: clip(o.Name)}
	if o.Symbol != "" {
		c.Symbols = []string{clip(o.Symbol)}
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		from, to := before[name], after[name]
		// A missing parameter has its default, which need not be zero.
		if from != to && (!isZero(from) || !isZero(to) || strings.HasPrefix(name, "params.")) {
			c.Fields = append(c.Fields, Field{Name: name, Old: clip(from), New: clip(to)})
		}
	}
	return c
}

func isZero(value string) bool {
	return value == "" || value == "0" || value == "0s" || value == "false"
}

// Flatten returns the values in the JSON of v as text, by their dotted names.
func Flatten(v any) (map[string]string, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var tree any
	if err := d.Decode(&tree); err != nil {
		return nil, err
	}
	fields := make(map[string]string)
	flatten(fields, "", tree)
	return fields, nil
}

func flatten(fields map[string]string, name string, tree any) {
	switch tree := tree.(type) {
	case nil:
	case map[string]any:
		for key, member := range tree {
			flatten(fields, strings.TrimPrefix(name+"."+key, "."), member)
		}
	case []any:
		fields[name] = strings.TrimSuffix(fmt.Sprintln(tree...), "\n")
	default:
		fields[name] = fmt.Sprint(tree)
	}
}

func clip(text string) string {
	if len(text) > maxValue {
		text = text[:maxValue] + "…"
	}
	return strings.ToValidUTF8(text, "")
}

// Add adds changes to the entry. Symbols with the same changes share a Change.
func (e *Entry) Add(changes []Change) {
	size := 0
	for _, c := range e.Changes {
		size += c.size()
	}
	for _, c := range changes {
		same := slices.IndexFunc(e.Changes, func(d Change) bool { return d.Name == c.Name && slices.Equal(d.Fields, c.Fields) })
		if same >= 0 {
			c = Change{Symbols: c.Symbols}
		}
		switch {
		case size+c.size() > maxChanges:
			e.Omitted++
			continue
		case same >= 0:
			e.Changes[same].Symbols = append(e.Changes[same].Symbols, c.Symbols...)
		default:
			e.Changes = append(e.Changes, c)
		}
		size += c.size()
	}
}

// size estimates the length of the change's JSON.
func (c Change) size() int {
	size := len(c.Name)
	for _, s := range c.Symbols {
		size += len(s) + len(`"",`)
	}
	for _, f := range c.Fields {
		size += len(f.Name) + len(f.Old) + len(f.New) + len(`{"name":"","old":"","new":""},`)
	}
	return size
}
