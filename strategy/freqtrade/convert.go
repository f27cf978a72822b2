// Package freqtrade translates a strategy of the trading bot freqtrade into a script. It runs none of the strategy's code.
//
// Package python parses the file, symbolic finds the formulas that its methods compute, and formula prints them. This package
// knows how freqtrade turns those methods and the settings into orders. It follows freqtrade 2024.10 with pandas 2.
package freqtrade

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
	"hedgehog/strategy/freqtrade/symbolic"
)

// MaxSource is the maximum size of a strategy's file in bytes.
const MaxSource = python.MaxSource

// Finding is a part of a strategy that is not translated, or that behaves differently.
type Finding = symbolic.Finding

// Options are what freqtrade knows besides the strategy's file. Values have the types that encoding/json decodes.
type Options struct {
	Class    string                    // needed only if the file has several strategies, and none is named like File
	BotClass string                    // the strategy that the configuration names; it counts after Class
	File     string                    // the base name of the file; may be empty
	Folder   symbolic.Folder           // has the modules that the file imports; may be nil
	Settings map[string]any            // override the class's attributes, and can appear in the script, so they must have no secrets
	Params   map[string]map[string]any // override the values of parameters, by space and name
	Findings []Finding                 // of the caller, to be listed with the others
}

// Result is a translation.
type Result struct {
	Class, Timeframe string
	Script           string    // unless the result is Whole, it fails to load until a marked line is removed
	Findings         []Finding // those that block first, and then by line
	Signals          bool      // all entry and exit signals are translated
	Short            bool      // the script sells short, so it needs a perpetual
	Perpetual        bool      // it is for perpetuals
	Imports          []string  // the files that were read from the Folder
	Symbols          []string  // the other symbols that it reads
	Flags            []string  // that backtests and baskets need for it, such as --leverage and its value
	MaxOpenTrades    int       // 0 if the strategy sets no limit
}

// Whole reports whether everything that affects orders is translated.
func (r *Result) Whole() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Blocks })
}

var hallmark = regexp.MustCompile(
	`(?m)(^|\r)[ \t\x{feff}]*(class\s+\w+\s*\([^)]*\bIStrategy\b|(from|import)\s+freqtrade\b|def\s+populate_\w+\s*\(\s*self\b)`)

// Recognize reports whether a text looks like a freqtrade strategy, even one with syntax errors.
func Recognize(source []byte) bool {
	return hallmark.Match(source[:min(len(source), MaxSource)])
}

// Convert translates a strategy. What it cannot translate is among the findings. It returns an error only if the file has no such
// strategy, or a *python.Error if it is not Python or exceeds a limit.
func Convert(source []byte, opts Options) (*Result, error) {
	t := &translation{opts: opts}
	if err := symbolic.Evaluate(source, opts.Folder, t.translate); err != nil {
		return nil, err
	}
	return &t.result, nil
}

// translation is the state of Convert.
type translation struct {
	*symbolic.Machine
	opts     Options
	strategy *symbolic.Strategy
	result   Result
	leverage float64
}

func (t *translation) translate(m *symbolic.Machine) error {
	class, err := chooseClass(m.Classes, t.opts)
	if err != nil {
		return err
	}
	settings := map[string]any{"stake_currency": "USDT"}
	maps.Copy(settings, t.opts.Settings)
	t.Machine, t.strategy, t.result.Class = m, m.NewStrategy(class, settings), class.Name
	if class.Foreign != nil {
		m.Report(class.Foreign)
	}
	if t.opts.BotClass != "" && t.opts.BotClass != class.Name {
		t.note("", "The configuration is for another strategy, but its settings override this one's.", "Check that it is the right file.")
	}
	t.readSettings()
	t.strategy.Start(t.opts.Params)
	if t.strategy.Get("timeframe") != t.result.Timeframe {
		t.block("bot_start", "bot_start can change the timeframe.", "Set it in the class.")
	}

	var statements []formula.Statement
	for stored, found := -1, len(m.Findings); stored < m.Stored(); {
		stored, m.Findings = m.Stored(), m.Findings[:found]
		statements = t.rules()
	}
	t.checkMethods()
	t.checkFutures()
	t.readProtections()
	t.result.Imports = m.Imports
	t.write(statements)
	return nil
}

func chooseClass(classes []*symbolic.Class, opts Options) (*symbolic.Class, error) {
	strategies := make(map[string]*symbolic.Class)
	for _, c := range classes {
		if c.Strategy || c.Name == opts.Class || c.Name == opts.BotClass {
			strategies[c.Name] = c
		}
	}
	names := slices.Sorted(maps.Keys(strategies))
	switch likeFile := strategies[strings.TrimSuffix(opts.File, ".py")]; {
	case len(names) == 0 && len(classes) > 0 && classes[len(classes)-1].Foreign != nil:
		reason := classes[len(classes)-1].Foreign.Reasons[0]
		return nil, fmt.Errorf("%w. %s %s", ErrMissingParent, reason.Text, reason.Advice)
	case len(names) == 0:
		return nil, errors.New("the file has no strategy: want a class such as MyStrategy(IStrategy)")
	case strategies[opts.Class] != nil:
		return strategies[opts.Class], nil
	case opts.Class != "":
		return nil, fmt.Errorf("class %.50q: want one of %.500s", opts.Class, strings.Join(names, ", "))
	case strategies[opts.BotClass] != nil:
		return strategies[opts.BotClass], nil
	case likeFile != nil:
		return likeFile, nil
	case len(names) > 1:
		return nil, fmt.Errorf("%w: choose one of %.500s", ErrSeveralClasses, strings.Join(names, ", "))
	}
	return strategies[names[0]], nil
}

// ErrSeveralClasses is returned when Options.Class has to say which strategy is meant.
var ErrSeveralClasses = errors.New("the file has several strategies")

// ErrMissingParent is returned when the file has no strategy, unless a class inherits from one that was not found.
var ErrMissingParent = errors.New("the file has no complete strategy")

// block reports that an attribute or a method is not translated.
func (t *translation) block(name, text, advice string) {
	t.Findings = append(t.Findings, Finding{Line: t.strategy.Line(name), Text: text, Advice: advice, Blocks: true})
}

// note reports how the translation of an attribute or a method differs.
func (t *translation) note(name, text, advice string) {
	t.Findings = append(t.Findings, Finding{Line: t.strategy.Line(name), Text: text, Advice: advice})
}
