package integration_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"time"
)

var record = flag.String("record", "", "record the answers of this release in testdata/released/`NAME`.txt")

// corrections are deliberate changes of answers, such as that of a wrong result. Each replaces a text in the
// answers of one release, or of all if it is empty, to the calls that begin with call. Texts that are joined by |&| are
// replaced only in an answer that has them all.
var corrections = []struct{ release, call, was, is, reason string }{
	{"8bdc121", "n2 POST /propose", "knows versions up to 1:", "knows versions up to 15:", "the command version is now 15"},
	{"8bdc121", "trade PATCH /api/v1/symbols/BTCUSDT", `to open another position"`, `to open another position\n  min_distance: least distance between ` +
		`the buy prices of open positions, in multiples of rebuy_interval"`, "naive has a new parameter"},
	{"8bdc121", "", "request body too large", "request body too large: want at most 65536 bytes", "the error includes the size limit"},
	{"8bdc121", "admin POST /api/v1/strategies", "want at most 65536 bytes", "want at most 262144 bytes", "this endpoint has a higher limit"},
	{"8bdc121", "trade POST /api/v1/backtests", "http: request body too large: want at most 65536 bytes", `json: unknown field \"unknown\"`, "the limit is higher because the request can contain a script"},
	{"8bdc121", "admin POST /api/v1/halt", `"halt": {"by":"me"`, `"halt": {"by":"admin"`, "an authenticated caller could impersonate another user"},
	{"af35d8b", "read GET /api/v1/export", "candles, equity", "candles, equity, funding", "funding rates can be exported"},
	{"95bd857", "n2 POST /propose", "knows versions up to 4:", "knows versions up to 15:", "the command version is now 15"},
	{"95bd857", "", "decide: add def decide(m):", "decide and no entry: add a line such as entry = close > ta.sma(close, 50), or def decide(m):", "scripts can have series"},
	{"95bd857", "", "candles(timeframe, count, ", "candles(timeframe, count=200, ", "the count has a default"},
	{"520b5db", "", "decide: add def decide(m):", "decide and no entry: add a line such as entry = close > ta.sma(close, 50), or def decide(m):", "scripts can have series"},
	{"520b5db", "", "candles(timeframe, count, ", "candles(timeframe, count=200, ", "the count has a default"},
	{"95bd857", "", "buy(spend=None, quantity=None, price=None, lot=0, leg=0", "buy(spend=None, quantity=None, price=None, lot=0, leg=0, stop=None, target=None", "new arguments"},
	{"95bd857", "", "sell(quantity=None, price=None, lot=0, leg=0", "sell(quantity=None, price=None, lot=0, leg=0, stop=None", "a new argument"},
	{"95bd857", "", "or a quantity, at a limit price or at the market price", "or a quantity, at a limit price or at the market price, with the prices of a stop-loss and a take-profit", "new arguments"},
	{"95bd857", "", "or everything, at a limit price or at the market price", "or everything, at a limit price or at the market price; with only a stop, it raises the stop-loss instead", "a new argument"},
	{"95bd857", "", "held, entry and buying", "held, entry, opened, peak and buying", "new fields"},
	{"520b5db", "", "buy(spend=None, quantity=None, price=None, lot=0, leg=0", "buy(spend=None, quantity=None, price=None, lot=0, leg=0, stop=None, target=None", "new arguments"},
	{"520b5db", "", "sell(quantity=None, price=None, lot=0, leg=0", "sell(quantity=None, price=None, lot=0, leg=0, stop=None", "a new argument"},
	{"520b5db", "", "or a quantity, at a limit price or at the market price", "or a quantity, at a limit price or at the market price, with the prices of a stop-loss and a take-profit", "new arguments"},
	{"520b5db", "", "or everything, at a limit price or at the market price", "or everything, at a limit price or at the market price; with only a stop, it raises the stop-loss instead", "a new argument"},
	{"520b5db", "", "held, entry and buying", "held, entry, opened, peak and buying", "new fields"},
	{"95bd857", "", `\"1m\", \"5m\", \"15m\", \"1h\", \"4h\" or \"1d\"`, timeframes, "there are more lengths"},
	{"520b5db", "", `\"1m\", \"5m\", \"15m\", \"1h\", \"4h\" or \"1d\"`, timeframes, "there are more lengths"},
	{"95bd857", "", `high, help=\"\")`, `high, help=\"\", choices=None)`, "a parameter can be a choice"},
	{"95bd857", "", "its value, a whole number if default, low and high are.", "its value: a number from low to high, one of the texts in choices, or True or False.", "the same"},
	{"520b5db", "", `high, help=\"\")`, `high, help=\"\", choices=None)`, "a parameter can be a choice"},
	{"520b5db", "", "its value, a whole number if default, low and high are.", "its value: a number from low to high, one of the texts in choices, or True or False.", "the same"},
	{"", "", "nbdevdn=2, matype=0)", "nbdevdn=2, matype=0, sample=False)", "a new argument"},
	{"", "", "timeperiod=5, nbdev=1)", "timeperiod=5, nbdev=1, sample=False)", "a new argument"},
	{"", "trade POST /api/v1/orders", `\"manual\" of XRPUSDT: no trader of the book runs on this node: look at 'hedgehog status'`,
		"XRPUSDT: a manual sale sells only manually bought coins, and there are none", "the true reason, without a wait"},
	{"95bd857", "", "; 1 in new books", "", "a parameter's help has only its meaning"},
	{"520b5db", "", "; 1 in new books", "", "a parameter's help has only its meaning"},
	{"95bd857", "", "candles of 1 minutes", "candles of 1 minute", "grammar"},
	{"520b5db", "", "candles of 1 minutes", "candles of 1 minute", "grammar"},
	{"520b5db", "n2 POST /propose", "knows versions up to 4:", "knows versions up to 15:", "the command version is now 15"},
	{"ba533b9", "n2 POST /propose", "knows versions up to 7:", "knows versions up to 15:", "the command version is now 15"},
	{"", "n2 POST /propose", "knows versions up to 9:", "knows versions up to 15:", "the command version is now 15"},
	{"e8ec4f4", "n2 POST /propose", "knows versions up to 10:", "knows versions up to 15:", "the command version is now 15"},
	{"ef3dd6c", "trade POST /api/v1/scripts/check", `\n\nfee = `, `\nwarmup = 1  # candles for the first decision\n\nfee = `,
		"a converted script began 200 candles later than its original"},
	{"ef3dd6c", "n2 POST /propose", "knows versions up to 11:", "knows versions up to 15:", "the command version is now 15"},
	{"af35d8b", "n2 POST /propose", "knows versions up to 8:", "knows versions up to 15:", "the command version is now 15"},
	{"c3776e9", "n2 POST /propose", "knows versions up to 12:", "knows versions up to 15:", "the command version is now 15"},
	{"c316af0", "n2 POST /propose", "knows versions up to 13:", "knows versions up to 15:", "the command version is now 15"},
	{"b812b6f", "n2 POST /propose", "knows versions up to 14:", "knows versions up to 15:", "the command version is now 15"},
	{"95bd857", "", "a quantity or everything", "a quantity or all of one lot", "sell has always applied to one lot"},
	{"520b5db", "", "a quantity or everything", "a quantity or all of one lot", "sell has always applied to one lot"},
	{"ba533b9", "", "a quantity or everything", "a quantity or all of one lot", "sell has always applied to one lot"},
	{"", "", `"high":"20","low":"1","name":"safety_orders"`, `"high":"30","low":"1","name":"safety_orders"`, "dca can have more"},
	{"", "", "want one of dca, grid", "want one of dca, dca-short, grid", "a new strategy"},
	{"", "trade PATCH /api/v1/symbols/BTCUSDT", `each gets an equal part of the budget"`, `each gets an equal part of the budget` +
		`\n  buy_above: buy the levels above the price at once, so that a rise earns too` +
		`\n  spacing: whether the levels are an equal amount or an equal percentage apart` +
		`\n  trail_up: with lower and upper: raise the range level by level when the price is above it"`, "grid has new parameters"},
	{"", "", "no such search", "no such optimization", "wording"},
	{"", "", "there is no basket \\\"top\\\" with weights", "there is no portfolio \\\"top\\\"", "wording"},
	{"", "", "Basket model has refused", "Portfolio model has refused", "wording"},
	{"", "", "log in on the page", "log in to the web UI", "wording"},
	{"", "", "requests from pages of other sites", "cross-site requests", "wording"},
	{"", "", "is not a symbol's name", "is not a valid symbol", "wording"},
	{"", "", "a repetition is recognized", "duplicates are detected", "wording"},
	{"", "", "is no service of systemd, which would start it again", "is not a systemd service, so it would not restart", "wording"},
	{"", "", `or another program will"`, `or another program will restart it"`, "wording"},
	{"", "", "naive belongs to Hedgehog", "naive is built in", "wording"},
	{"", "", "no trader of the book runs on this node", "the strategy is not running on this node", "wording"},
	{"", "", ": look at 'hedgehog", ": check 'hedgehog", "wording"},
	{"", "", "The length of a candle, which", "The candle timeframe, which", "wording"},
	{"", "", "length of a candle", "timeframe in minutes", "wording"},
	{"", "", "another length or symbol", "another timeframe or symbol", "wording"},
	{"", "", "max_age=None)", "max_age=None, max_losses=None, loss_window=None, loss_pause=None)", "new arguments"},
	{"", "", "loss_pause=None)", "loss_pause=None, take_profit_unless=None)", "a new argument"},
	{"", "", "is there again at the next call", "persists between calls", "wording"},
	{"", "", "which is start at first.", "which is start at first; a tuple as start gives it several values.", "scan can have several values"},
	{"", "", `\"2h\", \"4h\", \"6h\",`, `\"2h\", \"3h\", \"4h\", \"6h\", \"8h\",`, "there are more timeframes"},
	{"", "", "2h, 4h, 6h,", "2h, 3h, 4h, 6h, 8h,", "the same"},
	{"", "", "leg=0, stop=None, target=None)", "leg=0, stop=None, target=None, name=None)", "a new argument"},
	{"", "", "leg=0, stop=None)", "leg=0, stop=None, name=None)", "a new argument"},
	{"e8ec4f4", "read GET /api/v1/status", polledAt(52, 53), polledAt(53, 52), "prices are polled side by side, so the turns have shifted"},
	{"", "read GET /api/v1/status", polledAt(51, 52), polledAt(52, 51), "the same"},
}

// polledAt returns the texts with the minutes in which the prices of BTCUSDT and XRPUSDT were last polled.
func polledAt(btc, xrp int) string {
	return fmt.Sprintf(`00:%d", "step_size": "0.00001"|&|00:%d", "step_size": "0.1"`, btc, xrp)
}

// corrected returns a text after a correction, and reports whether that applies.
func corrected(text, was, is string) (string, bool) {
	replacements := strings.Split(is, "|&|")
	for i, old := range strings.Split(was, "|&|") {
		if !strings.Contains(text, old) {
			return "", false
		}
		text = strings.ReplaceAll(text, old, replacements[i])
	}
	return text, true
}

const timeframes = `\"1m\", \"3m\", \"5m\", \"15m\", \"30m\", \"1h\", \"2h\", \"4h\", \"6h\", \"12h\", \"1d\" or \"1w\"`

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
	{` of type (struct {.*}|[\w.*\[\]]+)"}`, ` of type …"}`},
	{`("average_seconds":\d+)\.\d+`, `$1`},
	{`(?m)^(# HELP|# TYPE go_|# TYPE process_|go_|process_).*\n`, ``},
	{`(?m)^(hedgehog_[a-z_]+({.*})?) \S+$`, `$1`}, // values of metrics
}

// times matches fields with microseconds of the first days of 2000, when virtual time begins.
var times = regexp.MustCompile(`":94[67]\d{12}\b`)

// withoutRun returns the text of an answer without what differs between runs. Of times it keeps only the minutes,
// because a release may work faster or slower than another.
func withoutRun(text string) string {
	for _, v := range variable {
		text = regexp.MustCompile(v.pattern).ReplaceAllString(text, v.replacement)
	}
	return times.ReplaceAllStringFunc(text, func(found string) string {
		us, _ := strconv.ParseInt(found[2:], 10, 64)
		return time.UnixMicro(us).UTC().Format(`":"Jan 2 15:04"`)
	})
}

// TestReleasedAnswersStayTheSame sends the calls of each recorded release to a node. A program that was written for
// that release must get the same answers. Only additions are allowed: fields, lines of
// text, and things with a name in a list.
func TestReleasedAnswersStayTheSame(t *testing.T) {
	if testing.Short() {
		t.Skip("sends hundreds of calls for each release")
	}
	t.Setenv("NOTIFY_SOCKET", "") // a drill kills a process that systemd would start again
	if *record != "" {
		recordRelease(t, releasePath(*record))
	}
	paths, err := filepath.Glob(releasePath("*"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("recordings %v, %v; want at least one", paths, err)
	}
	used := make([]bool, len(corrections))
	answered := make(map[string][]*call) // by recording, since several releases have the same
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".txt")
		released := parseTranscript(t, readText(t, path))
		for j, r := range released {
			formatted := formatTranscript(released[j : j+1])
			for i, c := range corrections {
				if c.release != "" && c.release != name {
					continue
				}
				if text, ok := corrected(formatted, c.was, c.is); ok && strings.HasPrefix(r.String(), c.call) {
					released[j], used[i] = parseTranscript(t, text)[0], true
					formatted = formatTranscript(released[j : j+1])
				}
			}
		}
		t.Run(name, func(t *testing.T) {
			text := readText(t, path)
			if answered[text] == nil {
				now := parseTranscript(t, text)
				send(t, now)
				answered[text] = now
			}
			for i, c := range answered[text] {
				if found := c.differences(released[i]); len(found) > 0 {
					t.Errorf("%s\n%s", c, strings.Join(found, "\n"))
				}
			}
		})
	}
	for i, c := range corrections {
		if !used[i] {
			t.Errorf("the recording of %s has no %q in the answer to %s: remove the correction", c.release, c.was, c.call)
		}
	}
}

func releasePath(name string) string { return filepath.Join("testdata", "released", name+".txt") }

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// recordRelease writes the answers to the calls in testdata/requests.txt to a new file.
func recordRelease(t *testing.T, path string) {
	t.Helper()
	if _, err := os.Stat(path); err == nil {
		t.Fatalf("%s exists, and what was released does not change", path)
	}
	calls := expand(t, parseTranscript(t, readText(t, filepath.Join("testdata", "requests.txt"))))
	send(t, calls)
	if t.Failed() {
		t.FailNow()
	}
	if err := os.WriteFile(path, []byte(formatTranscript(calls)), 0o644); err != nil {
		t.Fatal(err)
	}
}

// differences returns how the answer differs from a released one, but for additions.
func (c *call) differences(released *call) []string {
	if released.answer == nil {
		return nil
	}
	var found []string
	for _, part := range []struct{ name, is, was string }{
		{"status", strconv.Itoa(c.answer.status), strconv.Itoa(released.answer.status)},
		{"headers", bracketed(c.answer.headers), bracketed(released.answer.headers)},
		{"requests to n2", strings.Join(c.asked, "; "), strings.Join(released.asked, "; ")},
	} {
		if part.is != part.was {
			found = append(found, fmt.Sprintf("%s: %s, was %s", part.name, part.is, part.was))
		}
	}
	if examples, ok := released.answer.content.([]any); ok && strings.HasSuffix(c.String(), "/scripts/examples") {
		for _, example := range byName(examples) {
			delete(example.(map[string]any), "source") // examples keep their names and summaries, but teach what is new
		}
	}
	return append(found, contentDifferences("answer", c.answer.content, released.answer.content)...)
}

func contentDifferences(at string, is, was any) (found []string) {
	switch was := was.(type) {
	case map[string]any:
		is, ok := is.(map[string]any)
		if !ok {
			break
		}
		for _, name := range slices.Sorted(maps.Keys(was)) {
			if value, ok := is[name]; ok {
				found = append(found, contentDifferences(at+"."+name, value, was[name])...)
			} else {
				found = append(found, fmt.Sprintf("%s.%s: missing, was %s", at, name, layOut(was[name], "")))
			}
		}
		return found
	case []any:
		is, ok := is.([]any)
		if names := byName(was); ok && len(names) > 0 {
			return contentDifferences(at, byName(is), names)
		}
		if !ok || len(is) != len(was) {
			break
		}
		for i := range was {
			found = append(found, contentDifferences(fmt.Sprintf("%s[%d]", at, i), is[i], was[i])...)
		}
		return found
	case series:
		is, ok := is.(series)
		if !ok {
			break
		}
		if len(is) == len(was) {
			return contentDifferences(at, []any(is), []any(was))
		}
		return seriesDifferences(at, is, was)
	default:
		if is == was {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s: %s, was %s", at, layOut(is, ""), layOut(was, ""))}
}

// byName returns a list of things with names, such as strategies, as fields: there may be new ones. It returns
// nothing for other lists.
func byName(list []any) map[string]any {
	names := make(map[string]any)
	for _, element := range list {
		fields, _ := element.(map[string]any)
		if name, ok := fields["name"].(string); ok {
			names[name] = element
		}
	}
	return names
}

// seriesDifferences finds each released line or value in the new ones, in the same order.
func seriesDifferences(at string, is, was series) (found []string) {
	for i, old := range was {
		next := slices.IndexFunc(is, func(v any) bool { return len(contentDifferences("", v, old)) == 0 })
		if next < 0 {
			found = append(found, fmt.Sprintf("%s: line %d is missing, was %s", at, i+1, layOut(old, "")))
			continue
		}
		is = is[next+1:]
	}
	return found
}
