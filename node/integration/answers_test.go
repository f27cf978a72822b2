package integration_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write the API's answers to testdata/answers.txt")

// TestAnswers sends the calls in testdata/requests.txt to a node. The transcript must be testdata/answers.txt, so that any change of
// an answer shows in a diff.
func TestAnswers(t *testing.T) {
	if testing.Short() {
		t.Skip("sends hundreds of calls")
	}
	t.Setenv("NOTIFY_SOCKET", "") // a drill kills a process that systemd would start again
	calls := expand(t, parseRequests(readText(t, filepath.Join("testdata", "requests.txt"))))
	send(t, calls)
	if t.Failed() {
		return
	}
	path, got := filepath.Join("testdata", "answers.txt"), formatTranscript(calls)
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want := readText(t, path); got != want {
		t.Errorf("%s differs; -update accepts it\n%s", path, changedCalls(got, want))
	}
}

// changedCalls describes how two transcripts differ, up to the first call that only one of them has.
func changedCalls(got, want string) string {
	var text strings.Builder
	gotCalls, wantCalls := splitCalls(got), splitCalls(want)
	for i := range min(len(gotCalls), len(wantCalls)) {
		if gotCalls[i] == wantCalls[i] {
			continue
		}
		text.WriteString("got:\n" + gotCalls[i] + "want:\n" + wantCalls[i])
		if request, _, _ := strings.Cut(gotCalls[i], "\n"); !strings.HasPrefix(wantCalls[i], request+"\n") {
			return text.String() + "The calls differ from here on."
		}
	}
	if len(gotCalls) != len(wantCalls) {
		text.WriteString("The calls differ at the end.")
	}
	return text.String()
}

// splitCalls splits a transcript before each line that is not indented.
func splitCalls(transcript string) (calls []string) {
	for line := range strings.Lines(transcript) {
		if len(calls) > 0 && strings.HasPrefix(line, " ") {
			calls[len(calls)-1] += line
		} else {
			calls = append(calls, line)
		}
	}
	return calls
}

// variable has what differs between runs in the text of an answer, or what nobody relies on, and its replacement.
var variable = []struct{ pattern, replacement string }{
	{`(?s)^(<|(# [^\n]*\n+)?openapi: |[^\n]*\x00).*`, `…`}, // pages, the API's description, and the command line
	{`(?m)^{.*"done":false}\n`, ``},                        // progress of a replay
	{`"(uptime_seconds|goroutines|lease_ms|index)":\d+`, `"$1":"…"`},
	{`"(choosing|next_choice_us)":\w+`, `"$1":"…"`}, // the leader may choose members before the response is sent
	{`"(data_dir|secret)":"[^"]*"`, `"$1":"…"`},
	{`"id":"9[0-9a-z]{9}"`, `"id":"…"`},      // of backtests, which contain the time
	{`\bhh_[\w-]+`, `…`},                     // access tokens
	{`"token":"[^"]*@[^"]*"`, `"token":"…"`}, // join tokens
	{`(hedgehog-n1-8080=)[^;]+`, `$1…`},      // session cookies
	{`(Go struct field )(\w*\.)*`, `$1…`},    // names of Go types in errors
	{` of type (struct {.*}|[\w.*\[\]]+)("}|: )`, ` of type …$2`},
	{`"since":"\d{4}-[^"]*"`, `"since":"…"`}, // of a node's fault, in the machine's time zone
	{`("average_seconds":\d+)\.\d+`, `$1`},
	{`(?m)^(# HELP|# TYPE go_|# TYPE process_|go_|process_).*\n`, ``},
	{`(?m)^(hedgehog_[a-z_]+({.*})?) \S+$`, `$1`}, // values of metrics
}

var variablePatterns = sync.OnceValue(func() (compiled []*regexp.Regexp) {
	for _, v := range variable {
		compiled = append(compiled, regexp.MustCompile(v.pattern))
	}
	return compiled
})

// times matches fields with microseconds of the first days of 2000, when virtual time begins.
var times = regexp.MustCompile(`":94[67]\d{12}\b`)

// withoutRun returns the text of an answer without what differs between runs. Of times it keeps only the minutes,
// so that one more round trip to the exchange does not change every later answer.
func withoutRun(text string) string {
	for i, pattern := range variablePatterns() {
		text = pattern.ReplaceAllString(text, variable[i].replacement)
	}
	return times.ReplaceAllStringFunc(text, func(found string) string {
		us, _ := strconv.ParseInt(found[2:], 10, 64)
		return time.UnixMicro(us).UTC().Format(`":"Jan 2 15:04"`)
	})
}
