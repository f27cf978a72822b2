// Lint is staticcheck with more analyzers: those of go vet, and others that .ci/lint applies to new code only.
// One program loads each package once, and keeps the findings of all analyzers in one cache.
package main

import (
	"log"
	"os"

	"codeberg.org/polyfloyd/go-errorlint/errorlint"
	"github.com/kisielk/errcheck/errcheck"
	"github.com/nishanths/exhaustive/passes/exhaustive"
	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/suite/vet"
	"honnef.co/go/tools/analysis/lint"
	"honnef.co/go/tools/lintcmd"
	"honnef.co/go/tools/simple"
	"honnef.co/go/tools/staticcheck"
	"honnef.co/go/tools/stylecheck"
	"honnef.co/go/tools/unused"
)

func main() {
	cmd := lintcmd.NewCommand("lint")
	cmd.AddAnalyzers(simple.Analyzers...)
	cmd.AddAnalyzers(staticcheck.Analyzers...)
	cmd.AddAnalyzers(stylecheck.Analyzers...)
	cmd.AddAnalyzers(unused.Analyzer)
	for _, a := range vet.Suite {
		cmd.AddAnalyzers(adapt(a))
	}

	// Text goes to a terminal or a buffer, and nothing is lost if a reader does not close.
	errcheck.DefaultExcludedSymbols = append(errcheck.DefaultExcludedSymbols,
		"fmt.Fprint", "fmt.Fprintf", "fmt.Fprintln", "(io.ReadCloser).Close", "(*database/sql.Rows).Close")
	cmd.AddAnalyzers(
		adapt(errcheck.Analyzer),
		adapt(enable(errorlint.NewAnalyzer(), "errorf")),
		adapt(enable(exhaustive.Analyzer, "d"))) // a default case covers the missing ones
	cmd.AddAnalyzers(adapt(ifCall), adapt(oneFact), adapt(lineWidth))

	cmd.ParseFlags(os.Args[1:])
	cmd.Run()
}

// enable sets a flag of the analyzer.
func enable(a *analysis.Analyzer, flag string) *analysis.Analyzer {
	if err := a.Flags.Set(flag, "true"); err != nil {
		log.Fatalf("%s: %v", a.Name, err)
	}
	return a
}

// adapt prepares an analyzer for staticcheck's driver, which drops findings whose category is not the analyzer's name.
func adapt(a *analysis.Analyzer) *lint.Analyzer {
	run := a.Run
	a.Run = func(pass *analysis.Pass) (any, error) {
		report := pass.Report
		pass.Report = func(d analysis.Diagnostic) {
			d.Category = a.Name
			report(d)
		}
		return run(pass)
	}
	return &lint.Analyzer{Analyzer: a, Doc: &lint.RawDocumentation{Title: a.Name, Text: a.Doc}}
}
