package program_test

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestHelpBeginsWithSetup(t *testing.T) {
	if lines := strings.Split(programtest.MustRun(t, "--help"), "\n"); !strings.HasPrefix(lines[4], "  hedgehog setup ") {
		t.Errorf("the help begins with %q", lines[:5])
	}
}

func TestHelpGroupsTheCommands(t *testing.T) {
	_, list, _ := strings.Cut(programtest.MustRun(t, "--help"), "COMMANDS:\n\n")
	list, _, _ = strings.Cut(list, "\n\nGLOBAL OPTIONS:")
	var got strings.Builder
	for section := range strings.SplitSeq(list, "\n\n") {
		heading, lines, _ := strings.Cut(section, "\n")
		got.WriteString("\n" + strings.TrimSpace(heading))
		for line := range strings.Lines(lines) {
			names, _, _ := strings.Cut(strings.TrimSpace(line), "  ")
			got.WriteString(" " + strings.ReplaceAll(names, ", ", "/"))
		}
	}
	const want = `
Trading: trade basket/portfolio signal buy sell position order
Safety: halt resume limits reconcile
Results: status top why profit balance positions orders fills log/logs
Research: strategy backtest optimize
Market data: data stream collect aggregate trades candles watch
Servers: setup node config cluster join doctor drill restore token alerts
Other: exchange man completion version`
	if got.String() != want {
		t.Errorf("got%s\n\nwant%s", &got, want)
	}
}

// retiredTerms maps patterns to the terms that replace them. Flags such as --commission keep their names.
var retiredTerms = map[string]string{
	`the page`:               "the web UI",
	`baskets? with weights`:  "portfolio",
	`fates?`:                 "status",
	`(a|the) places?|slots?`: "max positions",
	`books?`:                 "strategy",
	`basket's members|its members|portfolio member`: "symbols",
	`trade shutdown`: "trade finish",
	`basket start \w+ --budget \d+ --(weights|symbols)`: "portfolio start",
	`findings?`:                    "problem",
	`remainders?`:                  "dust",
	`study|studies|(a|the) search`: "optimization",
	`length of (a|the) candles?|candles of length`: "timeframe",
	`past trades`:                   "market data",
	`limits? of (daily )?loss(es)?`: "loss limit",
	`commissions?`:                  "fee",
	`by hand`:                       "manual",
	`mend(s|ed)?`:                   "repair",
	`meaningless`:                   "invalid",
	`without any node`:              "if all nodes fail",
	`go(es)? on`:                    "continue",
	`for good`:                      "permanently",
	`(that|those) of`:               "the noun itself",
}

func TestHelpHasNoRetiredTerms(t *testing.T) {
	helps := make(map[string]string)
	var read func(path string, commands []*cli.Command)
	read = func(path string, commands []*cli.Command) {
		help := programtest.MustRun(t, strings.Fields(path+" --help")...)
		helps[path] = strings.Join(strings.Fields(strings.ToLower(help)), " ")
		for _, c := range commands {
			read(path+" "+c.Name, c.Subcommands)
		}
	}
	read("", program.NewApp(io.Discard, io.Discard).Commands)
	for pattern, term := range retiredTerms {
		retired := regexp.MustCompile(` (` + pattern + `)\b`)
		for path, help := range helps {
			if found := retired.FindStringSubmatch(help); found != nil {
				t.Errorf("hedgehog%s --help says %q: use %s", path, found[1], term)
			}
		}
	}
}
