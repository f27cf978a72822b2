package symbolic

import (
	"errors"
	"maps"
	"path"
	"strings"

	"hedgehog/exchange/human"
	"hedgehog/strategy/freqtrade/python"
)

// Folder returns a file beside the strategy or in a folder below, such as "helpers/trend.py". It returns nil if it cannot read the file.
type Folder func(name string) []byte

const (
	maxImports = 50
	// fileLines exceeds the lines of any file. The lines of the nth imported file are counted from n × fileLines.
	fileLines = 2 * python.MaxSource
)

// Locate returns the file and the line for the Line of a finding. The file is "" for the strategy's own.
func (m *Machine) Locate(line int) (file string, _ int) {
	if line >= fileLines {
		file = m.Imports[line/fileLines-1]
	}
	return file, line % fileLines
}

// file evaluates the top level of a file in a directory, after the user's modules that it imports anywhere. So their variables exist
// before the first call from freqtrade, and count as state.
func (m *Machine) file(source []byte, dir string, firstLine int) (*scope, error) {
	body, err := python.Parse(source)
	if err != nil {
		return nil, err
	}
	for line, text := range python.Comments(source) {
		m.Comments[firstLine+line] = text
	}
	(&python.Node{Body: body}).Walk(func(n *python.Node) {
		n.Line = firstLine + n.Line%fileLines
		if n.Kind != python.Import {
			return
		}
		for _, name := range n.List {
			full := absolute(Text(name.Value), dir)
			name.Value = full
			module, _ := cutLast(full)
			m.load(module)
			m.load(full)
		}
	})
	m.Classes = nil
	return m.module(body, false), nil
}

// absolute returns the dotted path of an import as seen from the strategy's folder.
func absolute(name, dir string) string {
	if strings.HasPrefix(name, "..") && strings.Count(name, ".") == 2 { // from . import x
		name = name[1:]
	}
	if strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "..") {
		return strings.ReplaceAll(path.Join(dir, name[1:]), "/", ".")
	}
	return strings.TrimPrefix(name, "user_data.strategies.")
}

func cutLast(dotted string) (module, name string) {
	at := strings.LastIndex(dotted, ".")
	return dotted[:max(at, 0)], dotted[at+1:]
}

// installed reports whether a dotted path is in a library that comes with freqtrade.
func installed(dotted string) bool {
	library, _, _ := strings.Cut(dotted, ".")
	return harmless(library) || among(library, "freqtrade math functools")
}

// load evaluates a module, if the folder has it.
func (m *Machine) load(module string) {
	if _, tried := m.modules[module]; tried || m.folder == nil {
		return
	}
	m.modules[module] = nil // which ends a circle of imports
	if module == "" || module[0] == '.' || installed(module) {
		return
	}
	for _, ending := range []string{"/__init__.py", ".py"} {
		name := strings.ReplaceAll(module, ".", "/") + ending
		m.spend(findingSteps)
		source := m.folder(name)
		if source == nil || len(m.Imports) == maxImports {
			continue
		}
		m.spend(len(source) / 2)
		m.Imports = append(m.Imports, name)
		s, err := m.file(source, path.Dir(name), len(m.Imports)*fileLines)
		if errors.Is(err, human.ErrNotUTF8) {
			m.Findings = append(m.Findings, Finding{Text: name + " is left out: " + err.Error() + "."})
		} else if err != nil { // its text could quote a secret
			m.Findings = append(m.Findings, Finding{Text: name + " is left out, since it has a syntax error."})
		}
		m.modules[module] = s
		return
	}
}

// fromModule returns the variable of a user's module that a dotted path names.
func (m *Machine) fromModule(dotted string) (v Value, ok bool) {
	if module, name := cutLast(dotted); m.modules[module] != nil {
		v, ok = m.modules[module].vars[name]
	}
	return v, ok
}

func (m *Machine) importNames(names []*python.Node) {
	for _, name := range names {
		full := as[string](m, name.Value)
		module, last := cutLast(full)
		_, found := m.fromModule(full)
		if !found && m.modules[full] == nil && !installed(full) {
			m.refusals++ // the import may fail
		}
		switch s := m.current.scope; {
		case last != "*":
			m.bind(name.Text, m.imported(full))
		case m.modules[module] != nil:
			m.importAll(m.modules[module])
		default:
			s.stars = append(s.stars, module+".")
		}
	}
}

// importAll evaluates "from … import *" for a user's module.
func (m *Machine) importAll(from *scope) {
	public := maps.Clone(from.vars)
	maps.DeleteFunc(public, func(name string, _ Value) bool {
		if listed := from.vars["__all__"]; listed != nil {
			return m.Truth(m.Apply("in", name, listed)).Is(false)
		}
		return strings.HasPrefix(name, "_")
	})
	m.spend(len(from.vars) + len(from.stars))
	maps.Copy(m.current.scope.vars, public)
	m.current.scope.stars = append(m.current.scope.stars, from.stars...)
}
