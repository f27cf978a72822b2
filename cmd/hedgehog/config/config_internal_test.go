package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/node"
)

func TestReferenceIsUpToDate(t *testing.T) {
	var table strings.Builder
	table.WriteString("| key | flag | environment | default | meaning |\n|---|---|---|---|---|\n")
	row := func(key, flag, variable, initial, usage string) {
		fmt.Fprintf(&table, "| %s | %s | %s | %s | %s |\n", key, flag, variable, initial, strings.ReplaceAll(usage, "|", `\|`))
	}
	code := func(text string) string { return "`" + text + "`" }
	for _, s := range settings() {
		flag, initial := "", s.initialText
		if s.flag {
			flag = code("--" + s.name)
		}
		if initial == "" && s.initial != "" {
			initial = code(strings.ReplaceAll(s.initial, ",", ", "))
		}
		row(code(s.name), flag, code(s.variable()), initial, s.usage)
	}
	for _, f := range node.Command().Flags {
		if s, ok := fromFlag(f); !ok {
			documented := f.(cli.DocGenerationFlag)
			variables := documented.GetEnvVars()
			for i := range variables {
				variables[i] = code(variables[i])
			}
			initial := ""
			if f, ok := f.(*cli.StringFlag); ok {
				initial = f.DefaultText
			}
			row("", code("--"+s.name), strings.Join(variables, ", "), initial, strings.ReplaceAll(documented.GetUsage(), "`", ""))
		}
	}
	commandtest.CheckGenerated(t, "../../../docs/reference/configuration.md", "settings", table.String())
}

// FuzzParse checks that every document is parsed or refused, and that accepted values can be written
// and read again.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"", "name: alpha\njoin: [a:1, b:2]\n", "alert-interval: 5m\nalert-quiet-critical: true", "api-secret: |\n  a\n  b\n",
		"name: &a x\nzone: *a", "<<: {name: a}", "? [a]\n: b", "name: [", "- a", "a: 1\n---\nb: 2", "join: a:1, b:2", "sim-seed: 0x10\nzone: \"\\u2028\"", "{name: ~}",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		entries, problems := parse(document)
		for _, p := range problems {
			if p.text == "" || p.line < 0 {
				t.Errorf("problem %+v", p)
			}
		}
		for _, e := range entries {
			if strings.Contains(e.value, "\u00a0") {
				continue // a no-break space after the key is a space
			}
			again, problems := parse([]byte(e.setting.line(e.value)))
			if len(problems) > 0 || len(again) != 1 || again[0].value != e.value {
				t.Errorf("%s %q is read as %+v, %+v", e.name, e.value, again, problems)
			}
		}
	})
}

func TestEverySecretHasAPlace(t *testing.T) {
	for _, s := range secrets {
		if !slices.ContainsFunc(settings(), func(other setting) bool { return other.name == s.name && other.secret }) {
			t.Errorf("no setting %s: there is no flag %s", s.name, s.after)
		}
	}
}

func TestFileAtTheDefaultPath(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.yaml")
	c := cli.NewContext(&cli.App{Metadata: make(map[string]any)}, nil, nil)
	c.Command = &cli.Command{Name: "node", Flags: []cli.Flag{command.ConfigFlag()}}
	if err := load(c, path, false); err != nil || command.LoadedConfigFile(c).Path != "" {
		t.Errorf("without a file: %v", err)
	}
	if err := os.WriteFile(path, []byte("api-key: k3y"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := load(c, path, false); err != nil || command.Getenv(c, "HEDGEHOG_API_KEY") != "k3y" {
		t.Errorf("the file is not used: %v", err)
	}
}

func TestUnreadableFileAtTheDefaultPathIsIgnored(t *testing.T) {
	if os.Getuid() == 0 {
		t.Skip("root can read every file")
	}
	path := filepath.Join(t.TempDir(), "hedgehog.yaml")
	c := cli.NewContext(&cli.App{Metadata: make(map[string]any)}, nil, nil)
	c.Command = &cli.Command{Name: "node", Flags: []cli.Flag{command.ConfigFlag()}}
	if err := os.WriteFile(path, []byte("api-key: k3y"), 0); err != nil {
		t.Fatal(err)
	}
	if err := load(c, path, false); err != nil || command.LoadedConfigFile(c).Ignored == nil {
		t.Errorf("a file that cannot be read is not ignored: %v", err)
	}
}

func TestEditingKeepsAllOtherLines(t *testing.T) {
	values := map[string]string{"exchange": "binance", "telegram-chat": "-42", "api-key": ""}
	for before, want := range map[string]string{
		"# mine\nexchange: paper\n\n# port\nhttp: :80":         "# mine\nexchange: binance\n\n# port\nhttp: :80\ntelegram-chat: [-42]\n",
		"telegram-chat:\n- 1\n# Anna\n- 2\n\n#exchange: sim\n": "telegram-chat: [-42]\n\n#exchange: sim\nexchange: binance\n",
		"api-key: |\n  old\nexchange-ipv4: true\n":             "exchange-ipv4: true\nexchange: binance\ntelegram-chat: [-42]\n",
		"# f\xfcr mich\nexchange: paper\n":                     "# f\xfcr mich\nexchange: binance\ntelegram-chat: [-42]\n",
		"{exchange: paper}\n":                                  "", // refused
	} {
		got, err := Edited(commandtest.WriteFile(t, "hedgehog.yaml", before), values)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q becomes %q, %v; want %q", before, got, err, want)
		}
	}
}

func TestUserFileAppliesOnlyToItsNode(t *testing.T) {
	t.Chdir(t.TempDir())
	dir := t.TempDir()
	path := commandtest.WriteFile(t, "hedgehog.yaml", "name: a\nexchange: binance\ndata-dir: "+dir)
	check := func(flags, want string) {
		t.Helper()
		var reason string
		app := &cli.App{Flags: node.Command().Flags, Action: func(c *cli.Context) error { reason = otherNode(c, path); return nil }}
		if err := app.Run(strings.Fields("node " + flags)); err != nil || (reason == "") != (want == "") || !strings.Contains(reason, want) {
			t.Errorf("%q: reason %q, %v, want %q", flags, reason, err, want)
		}
	}
	check("", "")
	check("--name a --exchange binance", "")
	check("--exchange sim --new-account", "")
	check("--exchange okx", "")
	check("--name b", "another name")
	check("--exchange sim", "another exchange")
	check("--data-dir other", "another data directory")
	if err := errors.Join(os.Symlink(dir, "link"), os.Mkdir(".hedgehog", 0o700)); err != nil {
		t.Fatal(err)
	}
	check("--data-dir link", "")
	check("", "")
	for _, flags := range []string{"--name a", "--exchange paper --new-account", "--wallet USDT=5", "--join 127.0.0.1:7946"} {
		check(flags, "rename .hedgehog")
	}
	if err := os.WriteFile(".hedgehog/hedgehog.db", []byte("damaged, so it may have an account"), 0o600); err != nil {
		t.Fatal(err)
	}
	check("", "rename .hedgehog")
}
