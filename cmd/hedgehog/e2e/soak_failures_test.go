//go:build linux

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// failureLog is a test that also saves its failures with the run's data, and repeats them at its end. In the output of a long run,
// they are hard to find.
type failureLog struct {
	testing.TB
	path string

	mu   sync.Mutex
	text []byte
}

// logFailures returns a failureLog for a run whose data is in dir. It removes dir if the test passes.
func logFailures(t testing.TB, dir string) *failureLog {
	l := &failureLog{TB: t, path: filepath.Join(dir, "failures.txt")}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("data, logs, journal and these failures are in %s:\n%s", dir, l.text)
		} else if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return l
}

func (l *failureLog) Error(args ...any) {
	l.Helper()
	message := fmt.Sprintln(args...)
	l.TB.Error(strings.TrimSuffix(message, "\n"))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = fmt.Append(l.text, time.Now().Format("15:04:05.000 "), message)
	// The file is written at once, because a run that is interrupted or times out has no cleanup.
	if err := os.WriteFile(l.path, l.text, 0o600); err != nil {
		l.TB.Error(err)
	}
}

func (l *failureLog) Errorf(format string, args ...any) {
	l.Helper()
	l.Error(fmt.Sprintf(format, args...))
}

func (l *failureLog) Fatal(args ...any) {
	l.Helper()
	l.Error(args...)
	l.FailNow()
}

func (l *failureLog) Fatalf(format string, args ...any) {
	l.Helper()
	l.Fatal(fmt.Sprintf(format, args...))
}

// failingTest is a test whose failures do not fail the real one.
type failingTest struct {
	testing.TB
	errors, stops int
	lastLog       string
}

func (f *failingTest) Error(...any)                    { f.errors++ }
func (f *failingTest) FailNow()                        { f.stops++ }
func (f *failingTest) Failed() bool                    { return f.errors > 0 }
func (f *failingTest) Logf(format string, args ...any) { f.lastLog = fmt.Sprintf(format, args...) }

func TestFailedSoakEndsWithItsFailuresAndSavesThem(t *testing.T) {
	dir, failing := t.TempDir(), new(failingTest)
	t.Run("soak", func(t *testing.T) {
		failing.TB = t
		l := logFailures(failing, dir)
		l.Errorf("failover took %d s", 7)
		l.Logf("the report")
		l.Fatalf("no %s", "leader")
	})
	saved, err := os.ReadFile(filepath.Join(dir, "failures.txt"))
	check(t, err)
	want := regexp.MustCompile(`[\d:.]+ failover took 7 s\n[\d:.]+ no leader\n$`)
	if !want.Match(saved) || !want.MatchString(failing.lastLog) {
		t.Errorf("saved %q and ended with %q, want both failures", saved, failing.lastLog)
	}
	if failing.errors != 2 || failing.stops != 1 {
		t.Errorf("the test got %d errors and %d stops, want 2 and 1", failing.errors, failing.stops)
	}
}
