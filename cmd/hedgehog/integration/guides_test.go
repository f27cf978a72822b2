package integration_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

var (
	// guideCommand matches a command in a block without its comment, or one in a sentence that has a flag.
	guideCommand = regexp.MustCompile("(?m)^ *hedgehog ([^#\n]+)|`hedgehog ([^`]+ --[^`]+)`")
	// changesTrading matches the commands that are run: those that name what they start or change, and those that add its script.
	changesTrading = regexp.MustCompile(`^((trade|basket|portfolio) (start|settings|stop|finish|remove)|signal|strategy (new|add)) [^-]`)

	placeholders = strings.NewReplacer("PERCENT", "15%", "DISTANCE", "15%", "SYMBOL", "XRPUSDT", "'", "")

	// guideStates has the commands that bring about what a page takes for granted.
	guideStates = map[string][]string{
		"docs/trading/stop-losses.md":        {"trade start XRPUSDT --strategy trend --budget 500"},
		"docs/operations/troubleshooting.md": {"trade start XRPUSDT --strategy trend --budget 500", "trade stop XRPUSDT"},
	}

	// inherentWarning matches the warnings that no guide can avoid.
	inherentWarning = regexp.MustCompile(strings.Join([]string{
		`has no stop-loss`,
		`the exchange holds stop orders for at most`,
		`one stop costs`, // the margin stop of a perpetual, which stands for the missing one
	}, "|"))
	// askedSale matches the forecast of a sale, which depends on what the prices have bought so far.
	askedSale = regexp.MustCompile(`^warning: \S+/\S+: (sells|closes) `)
	asksSale  = regexp.MustCompile(`--sell|--weights|^signal `)
)

// startSimulation starts a node with the simulated exchange as the default of commands, and returns its directory.
func startSimulation(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	n := programtest.Start(t, "node", "--data-dir", dir, "--http", "127.0.0.1:0", "--bind", "127.0.0.1:0", "--profile", "local",
		"--sim-symbols", "BTCUSDT,ETHUSDT,SOLUSDT,XRPUSDT,LTCUSDT")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	programtest.MustRun(t, "status", "--wait", "1m")
	return dir
}

// guideCommands returns the commands of a page that changesTrading matches, in their order and without placeholders.
func guideCommands(page string) (lines []string) {
	for _, found := range guideCommand.FindAllStringSubmatch(page, -1) {
		line := strings.Join(strings.Fields(placeholders.Replace(found[1]+found[2])), " ")
		if changesTrading.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

func TestCommandsOfTheGuidesAreAcceptedWithoutAWarning(t *testing.T) {
	names := []string{"README.md"}
	for _, dir := range []string{"start", "trading", "strategies", "operations"} {
		found, _ := fs.Glob(repository, "docs/"+dir+"/*.md") // the pattern is valid
		names = append(names, found...)
	}
	count := 0
	for _, name := range names {
		page := read(t, name)
		lines := guideCommands(page)
		if !slices.ContainsFunc(lines, func(line string) bool { return !strings.HasPrefix(line, "strategy ") }) {
			continue
		}
		count += len(lines)
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			startSimulation(t)
			for _, line := range slices.Concat(guideStates[name], lines) {
				if file, adds := strings.CutPrefix(line, "strategy add "); adds {
					saveScript(t, strings.Fields(file)[0], page)
				}
				checkGuideCommand(t, line)
				if words := strings.Fields(line); words[0] == "signal" && slices.Contains(words, "flat") {
					awaitSignals(t, words[1])
				}
			}
		})
	}
	if count < 50 {
		t.Errorf("only %d commands found", count)
	}
}

// awaitSignals waits until a portfolio has carried out its signals. Until then, the next command forecasts their sales.
func awaitSignals(t *testing.T, name string) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for now := range time.Tick(20 * time.Millisecond) {
		signals := programtest.MustRun(t, "signal", name, "--json")
		if !strings.Contains(signals, `"accepted"`) {
			return
		}
		if now.After(deadline) {
			t.Fatalf("the signals are not done: %s", signals)
		}
	}
}

// saveScript writes a script that no command of its page has written: the one that the page shows, or else the example of that name.
func saveScript(t *testing.T, file, page string) {
	t.Helper()
	if _, err := os.Stat(file); err == nil {
		return
	}
	if !strings.Contains(page, "Save this as `"+file) {
		programtest.MustRun(t, "strategy", "new", strings.TrimSuffix(file, ".star"))
		return
	}
	if err := os.WriteFile(file, []byte(pythonBlock.FindStringSubmatch(page)[1]), 0o600); err != nil {
		t.Fatal(err)
	}
}

func checkGuideCommand(t *testing.T, line string) {
	t.Helper()
	r := runLine(t, line)
	if r.Code != program.ExitOK {
		t.Errorf("hedgehog %s ends with %d: %s", line, r.Code, r.Stderr)
		return
	}
	for said := range strings.Lines(r.Stderr) {
		expected := inherentWarning.MatchString(said) || asksSale.MatchString(line) && askedSale.MatchString(said)
		if strings.HasPrefix(said, "warning: ") && !expected {
			t.Errorf("hedgehog %s: %s", line, said)
		}
	}
}
