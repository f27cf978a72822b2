package integration_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// inDirectory creates a configuration file in a new working directory.
func inDirectory(t *testing.T, content string) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("hedgehog.yaml", []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestNodeReadsTheFile(t *testing.T) {
	data := t.TempDir()
	inDirectory(t, "name: alpha\ndata-dir: "+data+"\nhttp: 127.0.0.1:0\nsim-symbols: [XRPUSDT, BNBBTC]\nzone: east\n")
	t.Setenv("HEDGEHOG_ZONE", "west")
	n := programtest.Start(t, "node", "--config", "hedgehog.yaml")
	if line := n.Await("configuration file read"); line["file"] != "hedgehog.yaml" {
		t.Errorf("log line %v", line)
	}
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	var status api.Status
	commandtest.MustDecode(t, programtest.MustRun(t, "status", "--wait", "20s", "--json"), &status)
	if status.Node != "alpha" || status.DataDir != data || status.Exchange.Symbols != 3 { // with one perpetual
		t.Errorf("status %+v", status)
	}
}

func TestMistypedAlertKindCausesAWarning(t *testing.T) {
	const warning = `alert-kinds has the unknown name "warnings", which selects no alerts: replace it with ` +
		"critical, warning, notice, entry, exit, stop-loss or a kind from docs/operations/troubleshooting.md#alerts"
	inDirectory(t, "data-dir: "+t.TempDir()+"\nhttp: 127.0.0.1:0\nalert-kinds: [critical, order refused, warnings]\n")
	said := programtest.MustRun(t, "config", "check", "hedgehog.yaml")
	if !strings.Contains(said, "hedgehog.yaml:3: "+warning+"\n") || strings.Count(said, "unknown name") != 1 {
		t.Errorf("config check says %q, want one warning about line 3", said)
	}

	n := programtest.Start(t, "node", "--config", "hedgehog.yaml")
	line := n.Await("alerts may be missed")
	if line["level"] != "WARN" || line["reason"] != warning {
		t.Errorf("log line %v, want the warning", line)
	}
	n.Await("node started")
	n.Stop()

	t.Setenv("HEDGEHOG_ALERT_KINDS", "notice, warnings")
	said = programtest.MustRun(t, "config", "check", "hedgehog.yaml")
	if !strings.Contains(said, "hedgehog.yaml: HEDGEHOG_ALERT_KINDS: "+warning+"\n") {
		t.Errorf("config check says %q, want a warning about the variable", said)
	}
}

func TestConfigurationKeepsAHighFeeOrSlippageWithoutAPercentSign(t *testing.T) {
	inDirectory(t, "data-dir: "+t.TempDir()+"\nhttp: 127.0.0.1:0\nslippage: 0.01\ncommission: 0.01\n")
	n := programtest.Start(t, "node", "--config", "hedgehog.yaml")
	n.Await("node started")
	n.Stop()

	r := programtest.Run(t.Context(), "node", "--config", "hedgehog.yaml", "--slippage", "0.02")
	programtest.CheckFailureContains(t, r, program.ExitUsage, "--slippage 0.02 is unclear")
}

const everySource = `# a comment
name: alpha
data-dir: /var/lib/hedgehog
exchange: paper
wallet: [USDT=5000, BTC=0.1]
zone: east
join: [192.0.2.1:7946, 192.0.2.3:7946]
secret-file: /etc/hedgehog/cluster-secret
alert-interval: 90s
telegram-token: 123:hush
api-key-file: /etc/hedgehog/api-key
`

func TestShowSaysWhereSettingsComeFrom(t *testing.T) {
	inDirectory(t, everySource)
	t.Setenv("HEDGEHOG_CONFIG", "hedgehog.yaml")
	t.Setenv("HEDGEHOG_DATA_DIR", "srv")
	if err := os.Mkdir("srv", 0o700); err != nil {
		t.Fatal(err)
	}
	saved := member.Saved{Settings: map[string]string{"bind": "192.0.2.9:7946", "exchange": "sim"}}
	if err := saved.Write("srv"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HEDGEHOG_ZONE", "west")
	t.Setenv("HEDGEHOG_API_KEY", "hush") // replaces the file with the key too
	t.Setenv("HEDGEHOG_LOG_LEVEL", "debug")
	args := []string{"config", "show", "--zone", "north", "--sim-seed", "7"}
	shown := programtest.MustRun(t, args...)
	asJSON := programtest.MustRun(t, append(args, "--json")...)
	if strings.Contains(shown+asJSON, "hush") {
		t.Errorf("a secret is shown:\n%s%s", shown, asJSON)
	}
	var lines strings.Builder
	for line := range strings.Lines(shown) {
		if !strings.HasSuffix(line, " default\n") {
			lines.WriteString(strings.Join(strings.Fields(line), " ") + "\n")
		}
	}
	if want := `name alpha hedgehog.yaml:2
data-dir srv HEDGEHOG_DATA_DIR
exchange paper hedgehog.yaml:4
api-key (hidden) HEDGEHOG_API_KEY
wallet USDT=5000,BTC=0.1 hedgehog.yaml:5
sim-seed 7 --sim-seed
bind 192.0.2.9:7946 srv/cluster.json
join 192.0.2.1:7946,192.0.2.3:7946 hedgehog.yaml:7
secret-file /etc/hedgehog/cluster-secret hedgehog.yaml:8
zone north --zone
telegram-token (hidden) hedgehog.yaml:10
alert-interval 1m30s hedgehog.yaml:9
log-level debug HEDGEHOG_LOG_LEVEL
`; lines.String() != want {
		t.Errorf("shown\n%s\nwant\n%s", lines.String(), want)
	}
	if want := `{
    "name": "telegram-token",
    "value": "",
    "secret": true,
    "source": "hedgehog.yaml:10"
  }`; !strings.Contains(asJSON, want) {
		t.Errorf("JSON lacks %s:\n%s", want, asJSON)
	}
}

func TestShowHidesPasswordsInURLs(t *testing.T) {
	inDirectory(t, "node: https://user:hush@192.0.2.1:8080\nrest-url: https://user:hush@192.0.2.2\nbackup-dir: /srv/a@b\n")
	t.Setenv("HEDGEHOG_CONFIG", "hedgehog.yaml")
	for _, args := range [][]string{
		{"config", "show"}, {"config", "show", "--json"}, {"config", "show", "--node", "user:hush@192.0.2.1:8080"},
	} {
		shown := programtest.MustRun(t, args...)
		if strings.Contains(shown, "hush") {
			t.Errorf("%q shows a password:\n%s", args, shown)
		}
		for _, want := range []string{"192.0.2.1:8080", "https://192.0.2.2", "/srv/a@b"} {
			if !strings.Contains(shown, want) {
				t.Errorf("%q lacks %s:\n%s", args, want, shown)
			}
		}
	}
}

func TestCheckListsAllMistakes(t *testing.T) {
	path := commandtest.WriteFile(t, "hedgehog.yaml", `name: a b
data_dir: x
exchange: binance
api-key: hush
api-secret-file: nowhere
sim-symbols: [XRPUSDT]
profile: fast
alert-interval: soon
alert-quiet-critical: maybe
join:
  - n2
  - 192.0.2.3:7946
sim-seed: -1
revoke-tokens: true
name: c
zone:
peer: [192.0.2.1:7947]
telegram: {token: x}
http-cert: cert.pem
secret: hush
secret-file: secret
rest-url: http://api.binance.com
log-level: loud
alert-summary: 08:00
log-format: text
`)
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HEDGEHOG_LOG_FORMAT", "json")
	t.Setenv("HEDGEHOG_EXCHNAGE", "binance")
	r := programtest.Run(t.Context(), "config", "check", path)
	if r.Code != program.ExitFailure || strings.Contains(r.Stdout+r.Stderr, "hush") {
		t.Errorf("exit code %d", r.Code)
	}
	commandtest.CheckGolden(t, "config/check", strings.ReplaceAll(r.Stdout+r.Stderr, filepath.Dir(path)+"/", ""))
}

func TestInvalidFiles(t *testing.T) {
	for _, test := range []struct{ name, content, want string }{
		{"no YAML", "join: [a\nname: alpha", "hedgehog.yaml:2: invalid YAML: "},
		{"a tab", "name: alpha\n\tzone: x", "hedgehog.yaml:2: invalid YAML: "},
		{"a list", "- name", "hedgehog.yaml:1: want lines such as name: alpha"},
		{"two documents", "name: a\n---\nname: b", "hedgehog.yaml:2: a second YAML document"},
		{"too large", strings.Repeat("#\n", 1<<17) + "#", "hedgehog.yaml: the file is larger than 256 KiB"},
		{"an invalid setting", "name: a\nprofile: fast", `profile "fast": want local, lan or wan`},
	} {
		t.Run(test.name, func(t *testing.T) {
			inDirectory(t, test.content)
			r := programtest.Run(t.Context(), "node", "--config", "hedgehog.yaml", "--data-dir", t.TempDir())
			programtest.CheckFailureContains(t, r, program.ExitUsage, test.want)
			if test.name == "too large" && strings.Count(r.Stderr, "hedgehog.yaml") != 1 {
				t.Errorf("errors %q do not name the file once", r.Stderr)
			}
			if test.name == "an invalid setting" && !strings.Contains(r.Stderr, "hedgehog config check hedgehog.yaml") {
				t.Errorf("errors %q do not lead to the line", r.Stderr)
			}
		})
	}
	t.Run("missing", func(t *testing.T) {
		r := programtest.Run(t.Context(), "node", "--config", "nowhere.yaml")
		programtest.CheckFailureContains(t, r, program.ExitUsage, "nowhere.yaml: no such file")
		r = programtest.Run(t.Context(), "config", "check", "nowhere.yaml")
		programtest.CheckFailureContains(t, r, program.ExitFailure, "hedgehog config new")
	})
}

func TestCommandsFindTheNodeInTheFile(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Status = []api.Status{{Node: "alpha"}}
	node.Answers["POST /api/v1/halt"] = api.Account{}
	inDirectory(t, "http: "+strings.TrimPrefix(node.URL, "http://")+"\n")
	t.Setenv("HEDGEHOG_CONFIG", "hedgehog.yaml")
	programtest.MustRun(t, "status")
	programtest.MustRun(t, "halt", "--yes")

	inDirectory(t, "node: "+node.URL+"\nhttps: x\n") // an emergency is no time for a mistake in the file
	r := programtest.Run(t.Context(), "halt", "--yes")
	if want := "warning: hedgehog.yaml:2: unknown key \"https\": did you mean http?\n"; r.Code != program.ExitOK || r.Stderr != want {
		t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
	}
	if len(node.Changes) != 2 {
		t.Errorf("the node was asked %q", node.Changes)
	}
}

func TestNewOwnerReplacedTheNodeInTheFile(t *testing.T) {
	node := commandtest.NewCluster(t)
	inDirectory(t, "node: "+node.URL+"\n")
	t.Setenv("HEDGEHOG_CONFIG", "hedgehog.yaml")
	programtest.MustRun(t, "cluster", "pin", "XRPETH", "--node", "n2")
	programtest.MustRun(t, "cluster", "assign", "XRPETH", "--node", "n2")
	if sent := node.Sent(); len(sent) != 2 {
		t.Errorf("requests %q, want two", sent)
	}
}

func TestKeyOfTheFileIsChecked(t *testing.T) {
	private, public := commandtest.Ed25519Key(t)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT", "--ed25519-key", "own="+public)
	url := x.Await("simulated exchange listening")["url"].(string)
	inDirectory(t, "exchange: "+url+"\napi-key: own\napi-secret-file: "+commandtest.WriteFile(t, "key.pem", private)+"\n")
	t.Setenv("HEDGEHOG_CONFIG", "hedgehog.yaml")
	programtest.MustRun(t, "exchange", "check-key")

	inDirectory(t, "exchange: "+url+"\napi-key: own\napi-secret-file: nowhere.pem\n")
	r := programtest.Run(t.Context(), "exchange", "check-key")
	programtest.CheckFailure(t, r, program.ExitFailure, "api-secret-file: open nowhere.pem: no such file or directory")
}

func TestNewFile(t *testing.T) {
	t.Chdir(t.TempDir())
	programtest.MustRun(t, "config", "new", "--defaults")
	if info, err := os.Stat("hedgehog.yaml"); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("mode %v, %v", info.Mode(), err)
	}
	if checked := programtest.MustRun(t, "config", "check", "hedgehog.yaml"); checked != "hedgehog.yaml: no mistakes in 3 settings\n" {
		t.Errorf("checked: %s", checked)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "config", "new", "--defaults"), program.ExitFailure, "hedgehog.yaml exists: use --force to replace it")
	programtest.MustRun(t, "config", "new", "--defaults", "--force")
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "config", "new", "other.yaml"), program.ExitUsage, "use --defaults")
}

func TestFileOfThePackageHasNoMistakes(t *testing.T) {
	programtest.MustRun(t, "config", "check", "../../../deploy/debian/hedgehog.yaml")
}

// hedgehog setup edits the installed file. If the package's file changes too, dpkg asks which one to keep.
func TestFileOfThePackageNeverChanges(t *testing.T) {
	const path, released = "deploy/debian/hedgehog.yaml", "acad803c7e5c3af1cf8fddb1cae71f77bf7a9dec74a32ee9c24dda187a9278b6"
	if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, path)))); sum != released {
		t.Errorf("%s differs from that of release 0.12, so unattended upgrades would fail: undo the change", path)
	}
}

func TestNewFileAsks(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "etc", "hedgehog.yaml")
	output, code := programtest.RunOnTerminal(t, "nasdaq\nbinance-demo\na b\nalpha\n/srv/hedgehog\n\n\nyes\n\n192.0.2.1:7946\n192.0.2.2:7946, 192.0.2.3:7946\n", "config", "new", path)
	if code != program.ExitOK {
		t.Fatalf("exit code %d:\n%s", code, output)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`exchange "nasdaq": want sim`, `name "a b": want`, "create " + filepath.Dir(path) + "/api-key, readable only by you", "hedgehog cluster keygen --out"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
	var set strings.Builder
	for line := range strings.Lines(string(content)) {
		if !strings.HasPrefix(line, "#") && line != "\n" {
			set.WriteString(strings.ReplaceAll(line, dir, "DIR"))
		}
	}
	if want := `name: alpha
data-dir: /srv/hedgehog
exchange: binance-demo
api-key-file: DIR/etc/api-key
api-secret-file: DIR/etc/api-secret
bind: 192.0.2.1:7946
join: ['192.0.2.2:7946', '192.0.2.3:7946']
secret-file: DIR/etc/cluster-secret
`; set.String() != want {
		t.Errorf("settings\n%s\nwant\n%s", set.String(), want)
	}
}

func TestCheckFindsWhatNewHasWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	programtest.MustRun(t, "config", "new", "--defaults")
	if said := programtest.MustRun(t, "config", "check"); !strings.HasPrefix(said, "hedgehog.yaml: no mistakes") {
		t.Errorf("says %q", said)
	}
}
