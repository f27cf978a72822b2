package setup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/config"
)

func TestStoppedServiceStartsOnlyWithConsent(t *testing.T) {
	newLimits := plan{limits: new(limits)}
	newFile := plan{settings: map[string]string{"telegram-chat": "7"}}
	for name, tc := range map[string]struct {
		setup       setup
		answer      string
		asks, fails bool
	}{
		"limits, by default": {setup{service: true, plan: newLimits}, "", true, true},
		"limits, confirmed":  {setup{service: true, plan: newLimits}, "yes", true, false},
		"alerts, declined":   {setup{service: true, plan: newFile}, "no", true, true},
		"no change":          {setup: setup{service: true}},
		"running service":    {setup: setup{service: true, running: true, plan: newFile}},
		"new account":        {setup: setup{service: true, plan: plan{newAccount: true, limits: new(limits)}}},
		"no service":         {setup: setup{plan: newLimits}},
	} {
		t.Run(name, func(t *testing.T) {
			typeLine(t, tc.answer)
			var output strings.Builder
			s := tc.setup
			s.before.Account.Exchange = "binance"
			s.Dialogue = config.NewDialogue(&cli.Context{Context: t.Context(), App: &cli.App{ErrWriter: &output}})
			s.confirmStart()
			if strings.Contains(output.String(), "can buy at once") != tc.asks || (s.Err != nil) != tc.fails {
				t.Errorf("output %q, error %v; want a question: %t, an error: %t", &output, s.Err, tc.asks, tc.fails)
			}
		})
	}
}

// typeLine replaces the standard input until the test ends.
func typeLine(t *testing.T, line string) {
	path := filepath.Join(t.TempDir(), "input")
	if err := os.WriteFile(path, []byte(line+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	input, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	former := os.Stdin
	os.Stdin = input
	t.Cleanup(func() {
		os.Stdin = former
		_ = input.Close()
	})
}

func TestAnswerAboutTradesKeepsOtherAlerts(t *testing.T) {
	for _, test := range []struct {
		kinds  string
		wanted bool
		want   string
	}{
		{"critical Exit", true, "critical entry exit"},
		{"critical entry exit", false, "critical stop-loss"},
		{"stop-loss entry exit", false, "stop-loss"},
	} {
		if got := strings.Join(withTrades(strings.Fields(test.kinds), test.wanted), " "); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}
