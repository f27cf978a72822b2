// Package foreign recognizes a whole freqtrade strategy or Pine script that is given in place of a script, and says what to
// do with it. Text with the syntax of a script is never foreign, whatever its comments and strings contain.
package foreign

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"hedgehog/exchange/human"
	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/habit"
	"hedgehog/strategy/script/output"
)

const (
	freqtradeStrategy = "this is a freqtrade strategy"
	pineScript        = "this is Pine Script: keep it at TradingView and send its alerts to a webhook (docs/trading/webhooks.md), " +
		`or port it: add timeframe = "15m" or another, begin comments with #, and change the following lines`
)

// Check returns an error with advice for the command line if the source in a file is foreign.
func Check(path, source string) error {
	if isFreqtrade(source) {
		return fmt.Errorf("%s: %s; to convert it: hedgehog strategy convert %s", path, freqtradeStrategy, ShellWord(path))
	}
	var all []error
	for _, f := range pine(source) {
		if f.Line == 0 {
			all = append(all, fmt.Errorf("%s: %s", path, f.Message))
		} else {
			all = append(all, fmt.Errorf("%s:%d: %s", path, f.Line, f.Message))
		}
	}
	return errors.Join(all...)
}

// Review returns the findings in a foreign source, and nil for any other. It also converts a freqtrade strategy, if it can.
func Review(source string) (findings []output.Finding, converted *freqtrade.Result) {
	if !isFreqtrade(source) {
		return pine(source), nil
	}
	r, err := freqtrade.Convert([]byte(source), freqtrade.Options{})
	if errors.Is(err, freqtrade.ErrSeveralClasses) {
		err = fmt.Errorf("%w with hedgehog strategy convert FILE --class NAME", err)
	}
	if err != nil {
		return []output.Finding{{Severity: output.Error, Message: freqtradeStrategy + ", but it cannot be converted: " + err.Error()}}, nil
	}
	findings = []output.Finding{{Severity: output.Error,
		Message: freqtradeStrategy + ": convert it first; if your config.json or a parameter file overrides its settings, use hedgehog strategy convert"}}
	for _, f := range r.Findings {
		severity := output.Warning
		if f.Blocks {
			severity = output.Error
		}
		findings = append(findings, output.Finding{Line: f.Line, Severity: severity, Message: Message(f)})
	}
	return findings, r
}

// Message returns the text of a converter's finding, followed by its advice.
func Message(f freqtrade.Finding) string {
	return human.Printable(strings.TrimSpace(f.Text + " " + f.Advice))
}

// subclass matches a class that only changes the settings of another strategy.
var subclass = regexp.MustCompile(`(?ms)^class \w+\(.*^\s+(stoploss|minimal_roi|timeframe|trailing_stop|buy_params|sell_params)\s*=`)

func isFreqtrade(source string) bool {
	code := habit.WithoutDocstrings(source)
	return (freqtrade.Recognize([]byte(code)) || subclass.MatchString(code)) && !script.Parses(source)
}

func pine(source string) []output.Finding {
	if !habit.IsPine(source) || script.Parses(source) {
		return nil
	}
	var names []string
	for _, help := range script.Reference() {
		names = append(names, help.Name)
	}
	return append([]output.Finding{{Severity: output.Error, Message: pineScript}}, habit.Pine(source, names)...)
}

// ShellWord returns a path as it is typed in a suggested command: in quotes, if a shell would split or expand it.
func ShellWord(path string) string {
	if strings.ContainsAny(path, " \t\n\"'`$&|;<>()[]{}*?!#") {
		return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
	}
	return path
}
