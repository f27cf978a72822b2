package integration_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// finding is an element of the JSON output.
type finding struct{ Check, Status, Text string }

// examine runs "hedgehog doctor --json" and returns its results and exit code.
func examine(t *testing.T, args ...string) (findings []finding, code int) {
	t.Helper()
	r := programtest.Run(t.Context(), append([]string{"doctor", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(r.Stdout), &findings); err != nil {
		t.Fatalf("exit code %d, %v in %q, errors %q", r.Code, err, r.Stdout, r.Stderr)
	}
	return findings, r.Code
}

// check checks that there is a finding whose text contains the words.
func check(t *testing.T, findings []finding, check, status string, words ...string) {
	t.Helper()
	for _, f := range findings {
		found := f.Check == check && f.Status == status
		for _, word := range words {
			found = found && strings.Contains(f.Text, word)
		}
		if found {
			return
		}
	}
	t.Errorf("no %s of %q with %q in %+v", status, check, words, findings)
}

// newNode returns a fake node whose cluster has the version of the program, and answers with the ports
// and issues.
func newNode(t *testing.T, ports []api.PortCheck, issues []api.Issue) *commandtest.Node {
	t.Helper()
	node := commandtest.NewNode(t)
	status := commandtest.ThreeNodes()
	for i := range status.Nodes {
		status.Nodes[i].Version = program.NewApp(io.Discard, io.Discard).Version
	}
	node.Status = []api.Status{{Exchange: api.ExchangeStatus{Name: "sim"}}}
	node.Answers["/api/v1/cluster"] = status
	node.Answers["/api/v1/cluster/ports"] = ports
	node.Answers["/api/v1/overview"] = api.Overview{Issues: issues}
	return node
}

func port(from, to, port string, open bool) api.PortCheck {
	return api.PortCheck{From: from, To: to, Port: port, Address: "192.0.2." + to[1:] + ":7946", Open: open}
}

func TestDoctorOutput(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	figures := strings.NewReplacer(dir, "DIR", program.NewApp(io.Discard, io.Discard).Version, "VERSION")
	space := regexp.MustCompile(`[\d.]+ GB`)
	for _, test := range []struct {
		golden string
		ports  []api.PortCheck
		issues []api.Issue
		code   int
	}{
		{"healthy", []api.PortCheck{port("n1", "n2", "TCP 7946", true), port("n2", "n1", "TCP 7946", true)}, nil, program.ExitOK},
		{"problems", []api.PortCheck{
			port("n1", "n2", "TCP 7946", true), port("n1", "n2", "UDP 7946", false), port("n1", "n2", "TCP 7947", false),
			port("n2", "n3", "TCP 7946", false), port("n2", "n3", "UDP 7946", false),
		}, []api.Issue{
			{Severity: api.Warning, Kind: "node down", Node: "n3", Text: "Node n3 has failed: restart it, or remove it with 'hedgehog cluster remove n3'."},
			{Severity: api.Notice, Kind: "market halted", Symbol: "XRPETH", Text: "XRPETH: trading halted by the exchange. Trading resumes when the exchange reopens the market."},
		}, program.ExitFailure},
	} {
		t.Run(test.golden, func(t *testing.T) {
			node := newNode(t, test.ports, test.issues)
			r := programtest.Run(t.Context(), "doctor", "--node", node.URL, "--data-dir", dir)
			if r.Code != test.code {
				t.Errorf("exit code %d, want %d; errors %q", r.Code, test.code, r.Stderr)
			}
			commandtest.CheckGolden(t, "doctor/"+test.golden, space.ReplaceAllString(figures.Replace(r.Stdout), "N GB"))
		})
	}
}

func TestDoctorFailsOnlyForACertificateThatHasExpired(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for severity, want := range map[api.Severity]int{api.Warning: program.ExitOK, api.Critical: program.ExitFailure} {
		node := newNode(t, nil, []api.Issue{{Severity: severity, Kind: api.IssueCertificate, Node: "n2", Text: "Renew it."}})
		findings, code := examine(t, "--node", node.URL, "--data-dir", dir)
		if code != want || !slices.ContainsFunc(findings, func(f finding) bool { return f.Text == "Renew it." }) {
			t.Errorf("%s: exit code %d with %+v, want %d and the problem's text", severity, code, findings, want)
		}
	}
}

func TestDoctorWarnsOfAdvisoryProblemsWithoutFailing(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		issue  api.Issue
		status string
		code   int
	}{
		{api.Issue{Severity: api.Warning, Kind: api.IssueAlerts, Node: "n1", Subject: "heartbeat check"}, "warning", program.ExitOK},
		{api.Issue{Severity: api.Warning, Kind: api.IssueAlerts, Node: "n1"}, "problem", program.ExitFailure},
		{api.Issue{Severity: api.Warning, Kind: api.IssueKey}, "warning", program.ExitOK},
		{api.Issue{Severity: api.Critical, Kind: api.IssueKey}, "problem", program.ExitFailure},
		{api.Issue{Severity: api.Warning, Kind: api.IssueKey, Node: "n1"}, "problem", program.ExitFailure},
		{api.Issue{Severity: api.Warning, Kind: api.IssueOrder, Subject: "fees of grid"}, "warning", program.ExitOK},
		{api.Issue{Severity: api.Warning, Kind: api.IssueOrder, Subject: "grid purchases"}, "problem", program.ExitFailure},
	} {
		test.issue.Text = "Do this."
		findings, code := examine(t, "--node", newNode(t, nil, []api.Issue{test.issue}).URL, "--data-dir", dir)
		shown := slices.ContainsFunc(findings, func(f finding) bool { return f.Text == "Do this." && f.Status == test.status })
		if code != test.code || !shown {
			t.Errorf("%+v: exit code %d with %+v, want %d and a %s", test.issue, code, findings, test.code, test.status)
		}
	}
}

// A server whose firewall blocks UDP does not get the answers to its own requests either.
func TestServersThatReceiveUDPAreNotBlamedForOneThatDoesNot(t *testing.T) {
	for _, test := range []struct {
		name   string
		ports  []api.PortCheck
		blamed []string // nodes whose firewall must allow UDP
	}{
		{"one of three", []api.PortCheck{
			port("n1", "n2", "UDP 7946", false), port("n1", "n3", "UDP 7946", true),
			port("n2", "n1", "UDP 7946", false), port("n2", "n3", "UDP 7946", false),
			port("n3", "n1", "UDP 7946", true), port("n3", "n2", "UDP 7946", false),
		}, []string{"n2", "n2"}},
		{"one of two", []api.PortCheck{
			port("n1", "n2", "UDP 7946", false), port("n2", "n1", "UDP 7946", false),
		}, []string{"n2", "n1"}}, // it can be either
		{"between two of three", []api.PortCheck{
			port("n1", "n2", "UDP 7946", false), port("n1", "n3", "UDP 7946", true),
			port("n2", "n1", "UDP 7946", false), port("n2", "n3", "UDP 7946", true),
			port("n3", "n1", "UDP 7946", true), port("n3", "n2", "UDP 7946", true),
		}, []string{"n2", "n1"}},
		{"nobody has tried to reach the sender", []api.PortCheck{
			port("n1", "n2", "UDP 7946", false), port("n3", "n2", "UDP 7946", true),
		}, []string{"n2"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			findings, _ := examine(t, "--node", newNode(t, test.ports, nil).URL, "--data-dir", t.TempDir())
			var blamed []string
			for _, f := range findings {
				if _, after, ok := strings.Cut(f.Text, "cannot reach UDP 7946 of "); ok {
					blamed = append(blamed, after[:2])
				}
			}
			if !slices.Equal(blamed, test.blamed) {
				t.Errorf("blamed %v, want %v: %+v", blamed, test.blamed, findings)
			}
		})
	}
}

func TestSilentNodeWithOpenPortsPointsToTheMTU(t *testing.T) {
	node := newNode(t, []api.PortCheck{
		port("n2", "n1", "TCP 7947", true), port("n2", "n1", "UDP 7946", true),
		port("n2", "n3", "TCP 7947", true), port("n2", "n3", "UDP 7946", false), // the kernel accepts connections for a paused process
	}, nil)
	node.Missing = "n1,n3"
	findings, _ := examine(t, "--node", node.URL, "--data-dir", t.TempDir())
	check(t, findings, "ports", "problem", "n1 is running", "MTU")
	check(t, findings, "ports", "problem", "n3 did not answer")
}

func TestDoctorRecommendsTheProfileForTheRoundTrip(t *testing.T) {
	for _, test := range []struct {
		profile       string
		ms            int64
		status, words string
		blamesUDP     bool // which gets no answer in time in any of the cases
	}{
		{"lan", 2, "ok", "lan suits", true},
		{"lan", 60, "problem", "profile: wan", true},
		{"lan", 155, "problem", "n1 and n2 takes 155 ms", false},
		{"wan", 155, "ok", "wan suits", true},
		{"wan", 1200, "problem", "closer", false},
	} {
		t.Run(fmt.Sprint(test.profile, test.ms), func(t *testing.T) {
			measured := port("n2", "n1", "TCP 7946", true)
			measured.Profile, measured.RoundTripUS = test.profile, 1000*test.ms
			ports := []api.PortCheck{port("n1", "n2", "TCP 7946", true), port("n1", "n2", "UDP 7946", false), measured}
			findings, _ := examine(t, "--node", newNode(t, ports, nil).URL, "--data-dir", t.TempDir())
			check(t, findings, "profile", test.status, test.words)
			if slices.ContainsFunc(findings, func(f finding) bool { return strings.Contains(f.Text, "cannot reach UDP") }) != test.blamesUDP {
				t.Errorf("want a closed UDP port: %t, in %+v", test.blamesUDP, findings)
			}
		})
	}
}

func TestVersionsDiffer(t *testing.T) {
	node := newNode(t, nil, nil)
	status := node.Answers["/api/v1/cluster"].(api.ClusterStatus)
	status.Nodes[2].Version = "0.9"
	findings, code := examine(t, "--node", node.URL, "--data-dir", t.TempDir())
	check(t, findings, "version", "problem", "others run n3 0.9", "hedgehog cluster upgrade")
	if code != program.ExitFailure {
		t.Errorf("exit code %d, want %d", code, program.ExitFailure)
	}
	status.Nodes[1].Version = "0.8" // the node that answers
	findings, _ = examine(t, "--node", node.URL, "--data-dir", t.TempDir())
	check(t, findings, "version", "problem", "the node runs 0.8: restart the node")
}

func TestExposedFilesAreFound(t *testing.T) {
	dir := t.TempDir()
	key := commandtest.WriteFile(t, "api-key", "key")
	for _, path := range []string{dir, key} {
		if err := os.Chmod(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HEDGEHOG_API_KEY_FILE", key)
	t.Setenv("HEDGEHOG_API_SECRET", "secret")
	findings, _ := examine(t, "--node", newNode(t, nil, nil).URL, "--data-dir", dir)
	check(t, findings, "data directory", "problem", "chmod 700 "+dir)
	check(t, findings, "secrets", "problem", "chmod 600 "+key)
}

func TestInvalidSettingsAreAProblem(t *testing.T) {
	findings, code := examine(t, "--node", newNode(t, nil, nil).URL, "--data-dir", t.TempDir(), "--profile", "moon")
	check(t, findings, "settings", "problem", `profile "moon"`)
	if code != program.ExitFailure {
		t.Errorf("exit code %d, want %d", code, program.ExitFailure)
	}
}

func TestWrongClock(t *testing.T) {
	x := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"serverTime":%d}`, time.Now().Add(-time.Hour).UnixMilli())
	}))
	defer x.Close()
	findings, _ := examine(t, "--node", newNode(t, nil, nil).URL, "--data-dir", t.TempDir(), "--exchange", x.URL)
	check(t, findings, "exchange", "ok")
	check(t, findings, "clock", "problem", "1h0m0s ahead of the exchange's", "NTP")
}

// While no node runs, the doctor itself tries the exchange, the key, and the node to join.
func TestNodeThatDoesNotRun(t *testing.T) {
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--key-rights", "read,trade,withdraw")
	address := x.Await("simulated exchange listening")["url"].(string)
	secret := filepath.Join(t.TempDir(), "secret")
	programtest.MustRun(t, "cluster", "keygen", "--out", secret)
	closed := commandtest.ClosedAddress(t)
	findings, code := examine(t, "--node", commandtest.ClosedAddress(t), "--data-dir", filepath.Join(t.TempDir(), "new"),
		"--exchange", address, "--secret-file", secret, "--join", closed)
	check(t, findings, "node", "problem", "start it")
	check(t, findings, "data directory", "note", "does not exist yet")
	check(t, findings, "exchange", "ok")
	check(t, findings, "clock", "ok")
	check(t, findings, "api key", "problem", "may withdraw")
	check(t, findings, "ports", "problem", "cannot reach TCP "+closed[strings.LastIndex(closed, ":")+1:])
	if code != program.ExitFailure {
		t.Errorf("exit code %d, want %d", code, program.ExitFailure)
	}
}

func TestWrongSecretIsFoundBeforeTheNodeStarts(t *testing.T) {
	right, wrong := filepath.Join(t.TempDir(), "right"), filepath.Join(t.TempDir(), "wrong")
	programtest.MustRun(t, "cluster", "keygen", "--out", right)
	programtest.MustRun(t, "cluster", "keygen", "--out", wrong)
	bind := commandtest.NodeAddress(t)
	other := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--bind", bind, "--secret-file", right)
	other.Await("node started")
	args := []string{"--node", commandtest.ClosedAddress(t), "--data-dir", t.TempDir(), "--join", bind, "--secret-file"}
	findings, _ := examine(t, append(args, right)...)
	check(t, findings, "ports", "ok", bind, "same secret")
	check(t, findings, "profile", "ok", "lan suits")
	findings, _ = examine(t, append(args, wrong)...)
	check(t, findings, "ports", "problem", "another cluster secret", "hedgehog join")
}

func TestLocationThatTheExchangeDoesNotServe(t *testing.T) {
	x := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusUnavailableForLegalReasons)
		fmt.Fprint(w, `{"code":0,"msg":"Service unavailable from a restricted location."}`)
	}))
	defer x.Close()
	findings, _ := examine(t, "--node", newNode(t, nil, nil).URL, "--data-dir", t.TempDir(), "--exchange", x.URL)
	check(t, findings, "exchange", "problem", "run the node in a country that it serves", "restricted location.")
}

func TestExchangeThatDoesNotAnswer(t *testing.T) {
	findings, _ := examine(t, "--node", newNode(t, nil, nil).URL, "--data-dir", t.TempDir(), "--exchange", "http://"+commandtest.ClosedAddress(t))
	check(t, findings, "exchange", "problem", "check this machine's connection")
}

func TestFarExchangeIsAProblemOnlyIfOrdersWouldBeLate(t *testing.T) {
	for distance, slow := range map[string]bool{"350ms": false, "900ms": true} {
		t.Run(distance, func(t *testing.T) {
			t.Parallel()
			x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--distance", distance)
			url := x.Await("simulated exchange listening")["url"].(string)
			const advice = "need at most 800 ms; run all nodes with the profile wan"
			findings, _ := examine(t, "--node", newNode(t, nil, nil).URL, "--data-dir", t.TempDir(), "--exchange", url)
			if slow {
				check(t, findings, "exchange", "problem", advice)
			} else {
				check(t, findings, "exchange", "ok", "answers in")
			}
			r := programtest.Run(t.Context(), "exchange", "check-key", "--exchange", url)
			if r.Code != program.ExitOK || strings.Contains(r.Stdout, advice) != slow || strings.Contains(r.Stdout, "no problems found") == slow {
				t.Errorf("check-key: exit code %d, output %q, errors %q", r.Code, r.Stdout, r.Stderr)
			}
		})
	}
}

func TestDoctorChecksTheExchangeThatTheNodeWasGivenByFlag(t *testing.T) {
	url := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0").Await("simulated exchange listening")["url"].(string)
	dir := t.TempDir()
	n, at := startNode(t, dir, "--exchange", url)
	findings, _ := examine(t, "--node", at, "--data-dir", dir)
	check(t, findings, "settings", "ok", "exchange "+url)
	check(t, findings, "exchange", "ok", url+" answers")
	findings, _ = examine(t, "--node", at, "--data-dir", dir, "--exchange", "sim")
	check(t, findings, "settings", "note", "started with exchange "+url)
	n.Stop()
	findings, _ = examine(t, "--node", at, "--data-dir", dir)
	check(t, findings, "settings", "ok", "exchange sim by default", "flags")
}

func TestDoctorKnowsTheSecretOfTheUsersNodes(t *testing.T) {
	bind := commandtest.NodeAddress(t)
	startNode(t, t.TempDir(), "--name", "a", "--bind", bind)
	findings, _ := examine(t, "--node", commandtest.ClosedAddress(t), "--data-dir", t.TempDir(), "--name", "b", "--join", bind)
	check(t, findings, "ports", "ok", bind, "same secret")
}

func TestChecksNameTheSwitchToAnotherExchange(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	db := commandtest.MustOpenDatabase(t, dir)
	account := replicated.Account{Exchange: "paper", Money: strategy.Paper}
	if err := storagetest.Apply(t, db, replicated.Command{Account: &replicated.AccountChange{Account: account}}).Err; err != nil {
		t.Fatal(err)
	}
	commandtest.MustClose(t, db)
	file := filepath.Join(t.TempDir(), "hedgehog.yaml")
	for _, name := range []string{"paper", "sim"} {
		if err := os.WriteFile(file, []byte("exchange: "+name+"\ndata-dir: "+dir+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		r := programtest.Run(t.Context(), "config", "check", file)
		if r.Code != 0 || strings.Contains(r.Stdout, "--new-account") != (name == "sim") {
			t.Errorf("config check with the exchange %s: %+v", name, r)
		}
	}
	findings, _ := examine(t, "--config", file, "--node", newNode(t, nil, nil).URL)
	check(t, findings, "data directory", "problem", "paper", "--new-account")
}
