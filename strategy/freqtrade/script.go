package freqtrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/symbolic"
)

// draftLine keeps an incomplete script from loading.
const draftLine = `fail("this draft lacks parts of the strategy: resolve each TODO, and then remove this line")  # REMOVE THIS LINE`

// write sets the script and the findings of the result.
func (t *translation) write(statements []formula.Statement) {
	var roots []*formula.Expr
	for _, s := range statements {
		roots = append(roots, s.Value)
	}
	t.inspect(roots)
	rules := t.Print(statements, nil)
	top := fmt.Sprintf("timeframe = %q\n", t.result.Timeframe) + t.warmup(roots) + "\n"
	if fixed := t.strategy.Fixed(); len(fixed) > 0 {
		t.note(fixed[0], "These parameters keep their present values: "+strings.Join(fixed, ", ")+".", "To change one, convert the strategy again.")
	}
	if commented := t.Print(statements, t.Comments); len(t.heading()+top+commented) <= strategy.MaxSource {
		rules = commented
	}
	if size := len(t.heading() + top + rules); size > strategy.MaxSource {
		t.block("", fmt.Sprintf("The script has %d bytes, and may have %d.", size, strategy.MaxSource), "Remove some of its rules.")
	}
	t.result.Script = t.heading() + top + rules
}

// inspect reports what is missing or different in the formulas that reach an order.
func (t *translation) inspect(roots []*formula.Expr) {
	formula.Walk(func(e *formula.Expr) {
		if u, ok := e.Cause.(*symbolic.Unknown); ok && e.Kind == formula.Missing {
			t.Report(u)
		}
		if e.Caveat != "" && !e.Position {
			t.Findings = append(t.Findings, Finding{Line: e.Line, Text: e.Caveat})
		}
		if e.Text == "position.high" || e.Text == "position.low" {
			t.note("", "Unlike trade.max_rate and min_rate, position.high and low count only the close of the entry's candle.", "")
		}
		if e.Text == "symbol = " {
			t.result.Symbols = append(t.result.Symbols, strings.Trim(e.Args[0].Text, `"`))
		}
	}, roots...)
	if len(t.result.Symbols) > 0 && t.opts.Settings["stake_currency"] == nil {
		t.note("", "Without a configuration, the stake currency counts as USDT.", "Check the symbols in candles(…).")
	}
}

// heading lists the findings in the result, and returns the start of the script.
func (t *translation) heading() string {
	all := slices.Concat(t.opts.Findings, t.Findings)
	for i, f := range all {
		if file, line := t.Locate(f.Line); file != "" {
			all[i].Line, all[i].Text = 0, fmt.Sprintf("In %s, line %d: %s", file, line, f.Text)
		}
	}
	t.result.Findings = tidy(all)
	var text strings.Builder
	fmt.Fprintf(&text, "\"%.100s, converted from freqtrade.\"\n\n", t.result.Class)
	for _, f := range t.result.Findings {
		label := "Note"
		if f.Blocks {
			label = "TODO"
		}
		if f.Line > 0 {
			label += fmt.Sprintf(" (line %d)", f.Line)
		}
		text.WriteString(comment(label + ": " + f.Text + " " + f.Advice))
	}
	if !t.result.Whole() {
		text.WriteString(draftLine + "\n")
	}
	return strings.TrimSpace(text.String()) + "\n\n"
}

// tidy sorts findings, and joins those that differ only in their lines. Texts can quote the file, so it removes control characters.
func tidy(all []Finding) []Finding {
	slices.SortStableFunc(all, func(a, b Finding) int { return cmp.Compare(a.Line, b.Line) })
	var order, blocking, notes []Finding
	lines := make(map[Finding][]int)
	for _, f := range all {
		key := Finding{Text: f.Text, Advice: f.Advice, Blocks: f.Blocks}
		if lines[key] == nil {
			order = append(order, key)
		}
		lines[key] = append(lines[key], f.Line)
	}
	for _, f := range order {
		at := slices.Compact(lines[f])
		blocksToo := lines[Finding{Text: f.Text, Advice: f.Advice, Blocks: true}] != nil
		f.Line, f.Text = at[0], strings.Join(strings.FieldsFunc(f.Text, func(r rune) bool { return !unicode.IsPrint(r) }), " ")
		if others := strings.ReplaceAll(strings.Trim(fmt.Sprint(at[1:]), "[]"), " ", ", "); len(at) == 2 {
			f.Text += " See also line " + others + "."
		} else if len(at) > 2 {
			f.Text += " See also lines " + others + "."
		}
		if f.Blocks {
			blocking = append(blocking, f)
		} else if !blocksToo {
			notes = append(notes, f)
		}
	}
	return append(blocking, notes...)
}

// comment returns a text as the lines of a comment.
func comment(text string) string {
	const width = 110
	lines := []string{"#"}
	for word := range strings.FieldsSeq(text) {
		if len(lines[len(lines)-1])+len(word) >= width {
			lines = append(lines, "#  ")
		}
		lines[len(lines)-1] += " " + word
	}
	return strings.Join(lines, "\n") + "\n"
}
