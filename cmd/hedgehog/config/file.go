package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// maxSize is the largest size of a configuration file in bytes.
const maxSize = 1 << 18

// entry is a setting of the file.
type entry struct {
	setting
	value string
	line  int
}

// problem is something that is wrong in the file.
type problem struct {
	line int // 0 if it belongs to no line
	text string
}

// in returns the problem with its place in the file.
func (p problem) in(path string) string {
	text := exchange.RedactPasswords(p.text)
	if p.line == 0 {
		return path + ": " + text
	}
	return fmt.Sprintf("%s:%d: %s", path, p.line, text)
}

// read returns the settings of a configuration file and everything that is wrong with them. The error
// says why the file cannot be read.
func read(path string) ([]entry, []problem, error) {
	document, err := human.ReadText(path, maxSize)
	if err != nil {
		return nil, nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil, err
	}
	entries, problems := parse(document)
	for _, e := range entries {
		if e.secret && info.Mode().Perm()&0o077 != 0 {
			problems = append(problems, problem{e.line, fmt.Sprintf("%s: other users can read the secret in this file: chmod 600 %s", e.name, path)})
		}
	}
	return entries, problems, nil
}

// Text that is copied from a web page can have the fence of a code block, and no-break spaces in its indentation
// and after its keys.
var (
	fence     = regexp.MustCompile("(?m)^```.*")
	lineStart = regexp.MustCompile(`(?m)^[ \x{A0}]*(?:[\w-]+:|-)?[ \x{A0}]*`)
)

// comment matches a comment, and also the rest of a value in quotes that has " #".
var comment = regexp.MustCompile(`(^|\s)#.*`)

// strayByteOr returns the problem of the first line with a stray byte outside its comment, or else the given one.
func strayByteOr(document []byte, other problem) []problem {
	for i, line := range strings.Split(string(document), "\n") {
		if err := human.CheckText(comment.ReplaceAllString(line, "")); err != nil {
			return []problem{{i + 1, err.Error()}}
		}
	}
	return []problem{other}
}

// parse returns the valid settings in a YAML document, and a problem for each of the others.
func parse(document []byte) ([]entry, []problem) {
	document = []byte(human.MarkStrayBytes(string(document))) // the parser refuses them even in comments
	document = lineStart.ReplaceAllFunc(fence.ReplaceAll(document, nil), func(start []byte) []byte {
		return bytes.ReplaceAll(start, []byte("\u00a0"), []byte(" "))
	})
	var documents []yaml.Node
	if err := yaml.Load(document, &documents, yaml.WithAllDocuments()); err != nil {
		var invalid *yaml.LoadError
		if errors.As(err, &invalid) {
			return nil, strayByteOr(document, problem{invalid.Mark.Line, "invalid YAML: " + invalid.Message})
		}
		return nil, strayByteOr(document, problem{0, "invalid YAML: " + err.Error()})
	}
	if len(documents) == 0 {
		return nil, nil
	}
	if len(documents) > 1 {
		return nil, []problem{{documents[1].Line, "a second YAML document begins here: want one"}}
	}
	root := documents[0].Content[0]
	if root.ShortTag() == "!!null" {
		return nil, nil
	}
	if root.Kind != yaml.MappingNode {
		return nil, strayByteOr(document, problem{root.Line, "want lines such as name: alpha"})
	}
	var entries []entry
	var problems []problem
	all := settings()
	for i := 0; i+1 < len(root.Content); i += 2 {
		key, value := root.Content[i], root.Content[i+1]
		e := entry{line: key.Line}
		err := human.CheckText(key.Value)
		if err == nil {
			e.setting, err = find(all, key.Value)
		}
		if err == nil {
			e.value, err = e.text(value)
		}
		if err == nil {
			err = conflict(entries, e)
		}
		if err != nil {
			problems = append(problems, problem{key.Line, err.Error()})
			continue
		}
		entries = append(entries, e)
	}
	return entries, problems
}

// conflict returns an error if a setting is already among the entries, or its alternative.
func conflict(entries []entry, e entry) error {
	for _, other := range entries {
		switch other.name {
		case e.name:
			return fmt.Errorf("%s is already in line %d", e.name, other.line)
		case e.alternative():
			return fmt.Errorf("%s and %s (line %d) are both set: use one", e.name, other.name, other.line)
		}
	}
	return nil
}

// text returns a value as a flag would have it. Its errors do not contain secrets.
func (s setting) text(value *yaml.Node) (string, error) {
	values := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode && s.separator != "" && len(value.Content) > 0 {
		values = value.Content
	}
	texts := make([]string, len(values))
	for i, v := range values {
		switch {
		case v.Kind == yaml.ScalarNode && v.ShortTag() == "!!null":
			return "", fmt.Errorf("%s has no value", s.name)
		case v.Kind != yaml.ScalarNode && s.separator != "":
			return "", fmt.Errorf("%s: want a value or a list of values, not %s", s.name, kind(v))
		case v.Kind != yaml.ScalarNode:
			return "", fmt.Errorf("%s: want one value, not %s", s.name, kind(v))
		}
		err := human.CheckText(v.Value)
		if err != nil {
			return "", fmt.Errorf("%s: %w", s.name, err)
		}
		if texts[i], err = s.plain(v.Value); err != nil {
			return "", fmt.Errorf("%s %.50q: %w", s.name, v.Value, err)
		}
	}
	return strings.Join(texts, s.separator), nil
}

func kind(v *yaml.Node) string {
	switch {
	case v.Kind == yaml.SequenceNode && len(v.Content) == 0:
		return "an empty list"
	case v.Kind == yaml.SequenceNode:
		return "a list"
	case v.Kind == yaml.AliasNode:
		return "an alias"
	default:
		return "keys and values"
	}
}

// sorted returns problems in the order of their lines.
func sorted(problems []problem) []problem {
	return slices.SortedStableFunc(slices.Values(problems), func(a, b problem) int { return cmp.Compare(a.line, b.line) })
}
