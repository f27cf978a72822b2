package backtest_test

import (
	"encoding/json"
	"errors"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/backtest"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/storage/releasedtest"
)

var record = flag.String("record", "", "record a search of this release in testdata/released/`NAME`.tar.zst")

// releasedSearch has the flags of the recorded searches.
const releasedSearch = "--walk-forward 2 --json --param chunks=1,5 --param profit_target=0.0005,0.001"

// TestReleasedSearchGoesOn opens the study that each release has stored. It has all trials with their figures. A wider
// search runs only the new ones, unless the study is outdated.
func TestReleasedSearchGoesOn(t *testing.T) {
	const search, printed = releasedSearch, "printed.json"
	if *record != "" {
		dir := newPast(t, 600)
		if err := os.WriteFile(filepath.Join(dir, printed), []byte(optimized(t, dir, strings.Fields(search)...)), 0o600); err != nil {
			t.Fatal(err)
		}
		recordWalletSearch(t, filepath.Join(dir, walletDir))
		releasedtest.Pack(t, dir, ".", "released/"+*record)
	}
	paths, err := filepath.Glob("testdata/released/*.tar.zst")
	if err != nil || len(paths) == 0 {
		t.Fatalf("recordings %v, %v; want at least one", paths, err)
	}
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".tar.zst")
		t.Run(name, func(t *testing.T) {
			dir := releasedtest.UnpackFrom(t, os.DirFS("."), "released/"+name)
			text, err := os.ReadFile(filepath.Join(dir, printed))
			if err != nil {
				t.Fatal(err)
			}
			var was, shown backtest.Outcome
			commandtest.MustDecode(t, string(text), &was)
			trials := len(was.Windows[0].Trials) + len(was.Windows[1].Trials)

			var list []backtest.StudyEntry
			commandtest.MustDecode(t, programtest.MustRun(t, "optimize", "list", "--data-dir", dir, "--json"), &list)
			if len(list) != 1 || list[0].Name != was.Study || int(list[0].Trials) != trials {
				t.Errorf("list %+v, want the study %s with %d trials", list, was.Study, trials)
			}

			commandtest.MustDecode(t, programtest.MustRun(t, "optimize", "show", was.Study, "--data-dir", dir, "--json"), &shown)
			if got, want := trialsOf(t, shown), trialsOf(t, was); got != want {
				t.Errorf("shown\n%s\nthe release printed\n%s", got, want)
			}

			wider := "optimize XRPUSDT --data-dir " + dir + " " + search + ",0.003"
			if slices.Contains(outdatedSearches, name) {
				checkStartsAnew(t, wider, shown)
			} else {
				checkContinues(t, wider, shown)
			}
			checkWalletSearch(t, name, filepath.Join(dir, walletDir))
		})
	}
}

// outdatedSearches are the recordings of releases 0.4 to 0.15, whose backtests had other rules.
var outdatedSearches = []string{
	"520b5db", "ba533b9", "19ef931", "1f97544", "29fa757", "af35d8b", "e8ec4f4", "ef3dd6c", "c3776e9", "c316af0", "b812b6f", "39122b1",
}

func releaseWarnings(o backtest.Outcome) int {
	return strings.Count(strings.Join(o.Warnings, "\n"), "an earlier release")
}

// checkContinues runs a command line that adds four trials to a study.
func checkContinues(t *testing.T, line string, study backtest.Outcome) {
	t.Helper()
	var continued backtest.Outcome
	text, notes := mustRunLine(t, line)
	commandtest.MustDecode(t, text, &continued)
	all := len(continued.Windows[0].Trials) + len(continued.Windows[1].Trials)
	if continued.Study != study.Study || continued.Kept != study.Kept || all != study.Kept+4 {
		t.Errorf("study %s has %d trials, %d from earlier runs; want %s with %d and %d",
			continued.Study, all, continued.Kept, study.Study, study.Kept+4, study.Kept)
	}
	if releaseWarnings(study)+releaseWarnings(continued) > 0 || strings.Contains(notes, "earlier release") {
		t.Errorf("warnings %q when shown, and %q with the notes %q when continued", study.Warnings, continued.Warnings, notes)
	}
}

// checkStartsAnew runs a command line that repeats an outdated study, with its name and without.
func checkStartsAnew(t *testing.T, line string, study backtest.Outcome) {
	t.Helper()
	if releaseWarnings(study) != 1 {
		t.Errorf("warnings %q, want one about the release", study.Warnings)
	}
	advice := "'hedgehog optimize show " + study.Study + "'"
	r := programtest.Run(t.Context(), strings.Fields(line+" --name "+study.Study)...)
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "another --name") || !strings.Contains(r.Stderr, advice) {
		t.Errorf("under its name: %+v, want a refusal with advice", r)
	}
	var anew backtest.Outcome
	text, notes := mustRunLine(t, line)
	commandtest.MustDecode(t, text, &anew)
	if anew.Study == study.Study || anew.Kept != 0 || releaseWarnings(anew) > 0 {
		t.Errorf("study %s has %d earlier trials and the warnings %q, want a new one", anew.Study, anew.Kept, anew.Warnings)
	}
	if !strings.Contains(notes, advice) {
		t.Errorf("notes %q; want %s in them", notes, advice)
	}
	if _, notes := mustRunLine(t, line); strings.Contains(notes, advice) {
		t.Errorf("notes %q when the new study continues", notes)
	}
}

// walletDir is a second data directory in the recordings since release 0.12. Its study has a wallet, and a script with a warm-up.
const walletDir = "wallet"

// withLateStarts are the releases in which that script has started late. Since 0.16, a search begins after the warm-up.
var withLateStarts = []string{"c3776e9", "c316af0", "b812b6f", "39122b1"}

func searchWithWallet(t *testing.T, dir string, flags ...string) programtest.Result {
	t.Helper()
	file := flatCandles(t, "AAAUSDT", 60, 0, 20, func(i int) int { return 100 + 10*(i/10) })
	script := tempFile(t, "late.star", "timeframe = \"1h\"\nwarmup = 4\nentry = close > 0\nexit = False")
	return programtest.Run(t.Context(), append([]string{"optimize", "AAAUSDT", "--data-dir", dir, "--file", file, "--strategy", script,
		"--budget", "100", "--wallet", "500", "--param", "stop_loss=5%,9%", "--json"}, flags...)...)
}

func recordWalletSearch(t *testing.T, dir string) {
	t.Helper()
	r := searchWithWallet(t, dir)
	if r.Code != program.ExitOK {
		t.Fatalf("optimize: %+v", r)
	}
	if err := os.WriteFile(filepath.Join(dir, "printed.json"), []byte(r.Stdout), 0o600); err != nil {
		t.Fatal(err)
	}
}

// checkWalletSearch shows the study of recordWalletSearch, if the release has one.
func checkWalletSearch(t *testing.T, release, dir string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "printed.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	var was, shown backtest.Outcome
	commandtest.MustDecode(t, string(text), &was)
	commandtest.MustDecode(t, programtest.MustRun(t, "optimize", "show", was.Study, "--data-dir", dir, "--json"), &shown)
	trials := trialsOf(t, shown)
	if want := trialsOf(t, was); trials != want {
		t.Errorf("shown\n%s\nthe release printed\n%s", trials, want)
	}
	if want := slices.Contains(withLateStarts, release); strings.Contains(trials, `"late_start"`) != want {
		t.Errorf("shown\n%s\nwant late starts: %t", trials, want)
	}
	if shown.Wallet.String() != "500" {
		t.Errorf("wallet %s, want 500", shown.Wallet)
	}
	if !slices.Contains(outdatedSearches, release) {
		return
	}
	if !strings.Contains(strings.Join(shown.Warnings, "\n"), "backtests have been corrected since") {
		t.Errorf("warnings %q, want one about the corrections", shown.Warnings)
	}
	var again backtest.Outcome
	commandtest.MustDecode(t, searchWithWallet(t, dir).Stdout, &again)
	if again.Study == was.Study || again.Kept != 0 {
		t.Errorf("the same search has continued %s with %d trials", again.Study, again.Kept)
	}
	if r := searchWithWallet(t, dir, "--name", was.Study); r.Code == program.ExitOK || !strings.Contains(r.Stderr, "from an earlier release") {
		t.Errorf("under its name: %+v, want a refusal", r)
	}
}

// trialsOf returns the settings and figures of all trials, a line each.
func trialsOf(t *testing.T, o backtest.Outcome) string {
	t.Helper()
	var text strings.Builder
	for _, w := range o.Windows {
		for _, trial := range w.Trials {
			if err := json.NewEncoder(&text).Encode([]any{trial.Window, trial.Settings.Params, trial.In, trial.Out}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return text.String()
}
