package integration_test

import (
	"os"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestValuesMeanTheSameInTheFileTheEnvironmentAndFlags(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	for _, test := range []struct{ name, typed, want string }{
		{"sim-seed", "042", "42"},
		{"sim-seed", "1_000", "1000"},
		{"data-dir", "~/data", home + "/data"},
		{"alert-interval", "1 day", "24h0m0s"},
		{"allow-withdrawals", "yes", "true"},
		{"exchange", "Ｐaper", "paper"},
		{"timezone", "Asia/Tokyo", "Asia/Tokyo"},
	} {
		for _, source := range []string{"file", "environment", "flag"} {
			t.Run(test.name+" in "+source, func(t *testing.T) {
				args := []string{"config", "show", "--json"}
				switch source {
				case "file":
					args = append(args, "--config", commandtest.WriteFile(t, "hedgehog.yaml", test.name+": "+test.typed))
				case "environment":
					t.Setenv("HEDGEHOG_"+strings.ToUpper(strings.ReplaceAll(test.name, "-", "_")), test.typed)
				case "flag":
					args = append(args, "--"+test.name+"="+test.typed)
				}
				var shown []struct{ Name, Value string }
				commandtest.MustDecode(t, programtest.MustRun(t, args...), &shown)
				values := make(map[string]string)
				for _, s := range shown {
					values[s.Name] = s.Value
				}
				if values[test.name] != test.want {
					t.Errorf("%s is %q, want %q", test.typed, values[test.name], test.want)
				}
			})
		}
	}
}

func TestFileCopiedFromAWebPage(t *testing.T) {
	inDirectory(t, "\ufeff```yaml\r\nname:\u00a0alpha\r\nsim-symbols:\r\n\u00a0\u00a0-\u00a0XRPUSDT\r\n```\r\n")
	if got := programtest.MustRun(t, "config", "check", "hedgehog.yaml"); got != "hedgehog.yaml: no mistakes in 2 settings\n" {
		t.Errorf("output %q", got)
	}
}

func TestInvalidVariableIsNamed(t *testing.T) {
	t.Setenv("HEDGEHOG_SIM_SEED", "1,000")
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "config", "show"), program.ExitUsage, `HEDGEHOG_SIM_SEED "1,000": want a whole number`)
}

func TestNodeKeepsItsDataInTheHomeDirectory(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	inDirectory(t, "data-dir: ~/data\nhttp: 127.0.0.1:0\nsim-symbols: xrp/usdt\n")
	programtest.Start(t, "node", "--config", "hedgehog.yaml").Await("node started")
	if _, err := os.Stat(home + "/data/hedgehog.db"); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat("~"); err == nil {
		t.Error("there is a directory with the name ~")
	}
}
