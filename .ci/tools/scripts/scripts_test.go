// Package scripts_test tests the scripts of .ci in small repositories.
package scripts_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// repository is a git repository with a copy of the scripts.
type repository struct {
	t   *testing.T
	dir string
	log string // the file to which its Makefile writes; commands find it in $LOG
}

func newRepository(t *testing.T, files map[string]string) repository {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	r := repository{t: t, dir: t.TempDir(), log: filepath.Join(t.TempDir(), "log")}
	for _, name := range []string{"changed", "related", "release-parts", "report", "run", "stage", "verify"} {
		script, err := os.ReadFile(filepath.Join("..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		r.write(map[string]string{".ci/" + name: string(script)})
	}
	r.write(map[string]string{".gitignore": "bin\n", ".ci/check-skips": "#!/bin/sh\n", ".ci/related.tsv": "# none\n"})
	r.write(map[string]string{"bin/apt-get": "#!/bin/sh\n"}) // .ci/run must install nothing
	r.must("git init --quiet --initial-branch main")
	r.commit(files)
	return r
}

func (r repository) write(files map[string]string) {
	r.t.Helper()
	for name, text := range files {
		path := filepath.Join(r.dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
			r.t.Fatal(err)
		}
	}
}

func (r repository) commit(files map[string]string) {
	r.t.Helper()
	r.write(files)
	r.must("git add --all && git -c user.name=test -c user.email=test@example.com commit --quiet --message change")
}

// run runs a shell command without the caller's settings of git and make. It returns its output, and whether it has succeeded.
func (r repository) run(command string) (output string, ok bool) {
	c := exec.CommandContext(r.t.Context(), "sh", "-c", command)
	c.Dir = r.dir
	c.Env = []string{"HOME=" + r.dir, "LOG=" + r.log, "PATH=" + filepath.Join(r.dir, "bin") + ":" + os.Getenv("PATH")}
	text, err := c.CombinedOutput()
	return string(text), err == nil
}

func (r repository) must(command string) string {
	r.t.Helper()
	output, ok := r.run(command)
	if !ok {
		r.t.Fatalf("%s has failed:\n%s", command, output)
	}
	return output
}

// wantMade compares the targets and variables that make has got since the last call, in any order.
func (r repository) wantMade(want ...string) {
	r.t.Helper()
	got := strings.Split(strings.TrimSpace(r.must(`cat "$LOG" && rm "$LOG"`)), "\n")
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		r.t.Errorf("made\n got %q\nwant %q", got, want)
	}
}

// makefile logs each target. If events/TARGET exists, these are the events of its tests, and it fails if one of them is a failure.
const makefile = `Makefile: ;
%:
	@echo '$(strip $@ $(PACKAGES) $(TESTS) $(if $(TESTS),$(STATE_VIEWS)))' >>"$$LOG"
	@[ ! -e events/$@ ] || { cp events/$@ "$$GOTESTSUM_JSONFILE" && ! grep -q '"fail"' events/$@; }
`

// event returns a line of go test -json for the package node. test is "" for the package itself.
func event(action, test, rest string) string {
	if test != "" {
		test = `,"Test":"` + test + `"`
	}
	return `{"Time":"2027-01-01T00:00:00Z","Action":"` + action + `","Package":"hedgehog/node"` + test + rest + "}\n"
}

func testEvents(result, test, seconds string) string {
	return event("run", test, "") + event(result, test, `,"Elapsed":`+seconds)
}

var failedPackage = event("fail", "", `,"Elapsed":9`)

func TestRunContinuesAfterAFailureAndRepeatsOnlyThat(t *testing.T) {
	message := event("output", "TestB", `,"Output":"    b_test.go:7: sold twice\n"`)
	events := testEvents("pass", "TestA", "0.5") + message + testEvents("fail", "TestB", "7.25") + failedPackage
	r := newRepository(t, map[string]string{"Makefile": makefile, "events/test": events})
	if output, ok := r.run(".ci/run"); ok || !strings.Contains(output, "b_test.go:7: sold twice") {
		t.Errorf("success %t, want a failure with its message:\n%s", ok, output)
	}
	r.wantMade("format", "build", "lint", "page-check", "test", "test-slow", "test-modules", "race")
	if got, want := r.must("cat bin/ci/tests.tsv"), "7.25\tnode\tTestB\tfail\ttest\n0.5\tnode\tTestA\tpass\ttest\n"; got != want {
		t.Errorf("times\n got %q\nwant %q", got, want)
	}

	if output, ok := r.run(".ci/run --failed"); ok {
		t.Errorf("it passes without a fix:\n%s", output)
	}
	r.wantMade("test ./node ^(TestB)$")
	r.commit(map[string]string{"events/test": testEvents("pass", "TestB", "1")})
	r.must(".ci/run --failed")
	r.wantMade("test ./node ^(TestB)$")
}

func TestRunRepeatsAWholeStageIfTestsMayNotHaveRun(t *testing.T) {
	for name, events := range map[string]string{
		"no build": failedPackage,
		"panic":    event("output", "TestA", `,"Output":"panic: nil map\n"`) + testEvents("fail", "TestA", "1") + failedPackage,
		"exit":     testEvents("fail", "TestA", "1") + event("run", "TestB", "") + failedPackage,
	} {
		t.Run(name, func(t *testing.T) {
			r := newRepository(t, map[string]string{"Makefile": makefile, "events/test-slow": events})
			r.must(`! .ci/run && rm "$LOG" && ! .ci/run --failed`)
			r.wantMade("test-slow")
		})
	}
}

func testFile(name string) string { return "func " + name + "(t *testing.T) {}\n" }

// newProject returns a repository in which a commit has fixed the last line of a rule, and has added a test of whole nodes for it.
func newProject(t *testing.T) repository {
	files := map[string]string{
		"Makefile": makefile, ".ci/related.tsv": "node/rules\tnode/integration\tbasket*\n", "docs/a.md": "a\n",
		"node/rules/rule.go": "a\nb\nc\n", "node/rules/rule_test.go": testFile("TestRule"), "node/rules/testdata/x.go": "x\n",
		"node/integration/baskets_test.go": testFile("TestBasket"), "node/web/browser_test.go": testFile("TestStates"),
	}
	for _, letter := range "ABCDEFGH" {
		files["node/integration/other"+string(letter)+"_test.go"] = testFile("TestOther" + string(letter))
	}
	r := newRepository(t, files)
	r.commit(map[string]string{"node/rules/rule.go": "a\nb\nfixed\n", "node/integration/fix_test.go": testFile("TestFix")})
	return r
}

func TestVerifyChoosesWhatAChangeConcerns(t *testing.T) {
	const whole = "test-all ./node/rules"
	for _, tt := range []struct {
		name, file, text string
		want             []string
	}{
		{"old line", "node/rules/rule.go", "x\nb\nfixed\n", []string{whole, "test-all ./node/integration ^(TestBasket)$", "mixed-seeds"}},
		{"undone fix", "node/rules/rule.go", "a\nb\nc\n", []string{whole, "test-all ./node/integration ^(TestBasket|TestFix)$", "mixed-seeds"}},
		{"test of a package", "node/rules/rule_test.go", testFile("TestOther"), []string{whole}},
		{"new test of a suite", "node/integration/new_test.go", testFile("TestNew"), []string{"test-all ./node/integration ^(TestNew)$"}},
		{"helper of a suite", "node/integration/help_test.go", "help\n", []string{"test-all ./node/integration ^()$"}},
		{"view", "node/web/browser/states/why.mjs", "a\n", []string{"page-check", "test-all ./node/web ^(TestStates)$ why"}},
		{"manual", "docs/a.md", "b\n", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newProject(t)
			r.write(map[string]string{tt.file: tt.text})
			r.must(".ci/verify main")
			r.wantMade(append([]string{"format", "build", "bin/tools/gotestsum", "lint"}, tt.want...)...)
		})
	}
}

func TestVerifyFailsWithAStageAndNamesWhatItHasLeftOut(t *testing.T) {
	r := newProject(t)
	r.commit(map[string]string{"events/test-all": testEvents("fail", "TestA", "1"), "node/rules/mutants_test.go": "\n"})
	output, ok := r.run(".ci/verify HEAD~1")
	if ok {
		t.Errorf("it passes:\n%s", output)
	}
	for _, want := range []string{"10 of 10 tests of node/integration", "the simulation's seeds", "make nightly PARTS='mutants'"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
}

func TestVerifyRefusesWhatItCannotCheck(t *testing.T) {
	r := newProject(t)
	for command, want := range map[string]string{
		".ci/verify main":    "nothing has changed since main",
		".ci/verify nowhere": "want a commit or a branch",
		"git rm -q node/integration/baskets_test.go && .ci/verify main; status=$?; git reset -q --hard; exit $status": "correct the row of node/rules",
	} {
		if output, ok := r.run(command); ok || !strings.Contains(output, want) {
			t.Errorf("%s: success %t, want a failure with %q:\n%s", command, ok, want, output)
		}
	}
}

func TestEachRowOfTheTableHasFiles(t *testing.T) {
	if _, err := os.Stat("../../../.git"); err != nil {
		t.Skip("needs a clone")
	}
	if output, err := exec.CommandContext(t.Context(), "../../related", "HEAD").CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
}
