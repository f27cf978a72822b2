package backtest

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// warnOfUnused warns of files, and flags for files, that have no effect.
func warnOfUnused(c *cli.Context, r *load.Request, s *load.Setup) {
	for _, flag := range local.TableFlags() {
		if name := flag.Names()[0]; c.IsSet(name) && len(r.Files) == 0 {
			fmt.Fprintf(c.App.ErrWriter, "warning: --%s has no effect without --file\n", name)
		}
	}
	if r.Single() { // which refuses the files of other symbols
		return
	}
	for _, path := range r.Files {
		if !slices.ContainsFunc(s.Parts, func(p load.Part) bool {
			return slices.ContainsFunc(slices.Concat(p.Source.Files, p.Source.FundingFiles), func(f load.File) bool { return f.Path == path })
		}) {
			fmt.Fprintf(c.App.ErrWriter, "warning: %s has no rows of %s, and is not used\n", path, strings.Join(r.Symbols, " or "))
		}
	}
}

// warnOfScripts prints the warnings about the text of each script.
func warnOfScripts(w io.Writer, parts []load.Part) {
	printed := make(map[string]bool) // by source
	for i := range parts {
		if s := parts[i].Script; s != nil && !printed[s.Source] {
			printed[s.Source] = true
			for _, warning := range script.Warnings(*s) {
				fmt.Fprintf(w, "warning: %s, %s\n", s.ID(), warning)
			}
		}
	}
}

// inform prints what the user should know about the trades and the rules of each symbol, before the backtest runs. The most
// active symbols are too many for that.
func inform(w io.Writer, s *load.Setup) {
	if note := s.WarmUpNote(); note != "" {
		_, _ = fmt.Fprintln(w, "note:", note)
	}
	for i := range s.Parts {
		p := &s.Parts[i]
		if s.Ranks() || i > 0 && p.Symbol.Name == s.Parts[i-1].Symbol.Name {
			continue
		}
		for _, f := range slices.Concat(p.Source.Files, p.Source.FundingFiles) {
			if f.Assumption != "" {
				fmt.Fprintf(w, "note: %s: %s\n", f.Path, f.Assumption)
			}
			if f.Zone != "" {
				fmt.Fprintf(w, "note: the times of %s have no zone, and are read as %s; --timezone gives another\n", f.Path, f.Zone)
			}
		}
		if note := p.AggregateNote(); note != "" {
			if !p.Symbol.Perpetual() {
				note += "; to get single trades: hedgehog data download " + p.Symbol.Name
			}
			_, _ = fmt.Fprintln(w, "note:", note)
		}
		if minutes := s.ShorterMinutes(p); minutes > 0 {
			_, _ = fmt.Fprintf(w, "note: this uses the stored %s candles of %s; with a start, such as --from 90d, it downloads %s candles\n",
				strategy.TimeframeName(p.Source.Minutes), p.Symbol.Name, strategy.TimeframeName(minutes))
		}
		if p.RulesFrom == load.Guessed {
			fmt.Fprintf(w, "note: the rules of %s are %s; --exchange-info FILE gives the exchange's own\n", p.Symbol.Name, p.DescribeRules(""))
		}
	}
}

// warnOfMarkets prints that prices are estimated from candles, or that a script sells short on a spot symbol. It is for output
// without the notes of notesOf.
func warnOfMarkets(w io.Writer, parts []load.Part) {
	var printed []string
	warn := func(warning string) {
		if warning != "" && !slices.Contains(printed, warning) {
			fmt.Fprintln(w, "warning:", warning)
			printed = append(printed, warning)
		}
	}
	for i := range parts {
		if warning := parts[i].ShortWarning(); warning != "" {
			warn(parts[i].Script.ID() + ": " + warning)
		}
		warn(parts[i].Source.Warning())
	}
}

// notesOf describes a backtest in sentences for the reader of its result, each once. origins returns those with which a part's begin.
func notesOf(r *load.Request, b *load.Backtest, origins func(*load.Part) []string, results []backtest.Result) []string {
	var notes []string
	add := func(more ...string) {
		for _, note := range more {
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	for i := range b.Parts {
		p := &b.Parts[i]
		add(origins(p)...)
		if p.Source.Aggregate {
			add("The trades are aggregate trades: an order's fills at one price count as one trade.")
		}
		add(b.Notes(p)...)
	}
	if b.Ranks() {
		add(basketNotes(r, b)...)
	}
	if b.Weights != nil {
		add(report.ShortHistories(results)...)
	}
	return b.WithOrigin(notes)
}

// allOrigins returns the origins for notesOf that the full reports have: those of the settings and the rules, even if they are the
// defaults. rulesFile is that of --exchange-info.
func allOrigins(b *load.Backtest, rulesFile string) func(*load.Part) []string {
	rulesSource := map[load.Origin]string{load.Given: filepath.Base(rulesFile), load.Stored: "the database"}
	return func(p *load.Part) []string {
		notes := []string{"Settings: " + settingsSource(p) + "."}
		if !b.Ranks() {
			notes = append(notes, fmt.Sprintf("Rules of %s: %s.", p.Symbol.Name, p.DescribeRules(rulesSource[p.RulesFrom])))
		}
		return notes
	}
}

// settingsSource says where the settings of a part are from.
func settingsSource(p *load.Part) string {
	source := "the defaults"
	if p.FromBook {
		source = "strategy " + p.Settings.Book + " in the database"
	}
	if p.Changed {
		source += ", changed by flags"
	}
	return source
}

// basketNotes returns what the reader of a basket's result should know about the data.
func basketNotes(r *load.Request, b *load.Backtest) []string {
	var notes []string
	if b.Basket.Delisted == 0 {
		notes = append(notes, "No symbol with candles was delisted in this period. If delisted ones were not downloaded, the result is too good: "+
			downloadAdvice(r, b.Basket.Minutes)+" fetches them.")
	}
	needed, guessed, coarse := b.Basket.Minutes, 0, 0
	for _, s := range b.Tasks[0].Config.Series() {
		needed = min(needed, exchange.BaseMinutes(s.Minutes))
	}
	for i := range b.Parts {
		if b.Parts[i].RulesFrom == load.Guessed {
			guessed++
		}
		if b.Parts[i].Source.Minutes > needed {
			coarse++
		}
	}
	if coarse > 0 {
		notes = append(notes, fmt.Sprintf("The strategy decides from candles of %s, but %d of %d symbols have only longer ones: fetch them with %s.",
			human.Count(needed, "minute"), coarse, len(b.Parts), downloadAdvice(r, needed)))
	}
	if guessed > 0 {
		notes = append(notes, fmt.Sprintf("The rules of %d of %d symbols are assumed: they trade %s, or with those of their prices; --exchange-info FILE gives the exchange's own.",
			guessed, len(b.Parts), load.AssumedRules))
	}
	return notes
}

// warnOfLimits begins a result with the warning that its budget exceeds a risk limit.
func warnOfLimits(c *cli.Context, b *load.Backtest) {
	w := c.App.Writer
	if c.Bool("json") || c.Bool("csv") {
		w = c.App.ErrWriter
	}
	for _, note := range b.LimitNotes() {
		command.Sentence(w, "%s", note)
	}
}
