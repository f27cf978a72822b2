package setup

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/config"
	"hedgehog/exchange"
	"hedgehog/node"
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

func TestTypedKeyAndSecretAreKept(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { cancel() })) // ends the check of the key
	defer server.Close()
	typeOnTerminal(t, "the-key\nthe-secret\n")
	var output strings.Builder
	s := setup{c: &cli.Context{Context: ctx, App: &cli.App{ErrWriter: &output}}}
	s.Dialogue = config.NewDialogue(s.c)
	s.node = node.DefaultConfig()
	s.node.Exchange = "binance"
	s.node.RESTURL = server.URL
	s.node.StreamURL = "ws://" + server.Listener.Addr().String()
	s.node.APIURL = s.node.StreamURL + "/ws-api/v3"
	s.secrets = make(map[string]exchange.Secret)
	s.askKey()
	if s.secrets["api-key"] != "the-key" || s.secrets["api-secret"] != "the-secret" || !errors.Is(s.Err, context.Canceled) {
		t.Errorf("the answers have not reached the check: %v, after %q", s.Err, &output)
	}
}

// typeOnTerminal replaces the standard input by a terminal until the test ends.
func typeOnTerminal(t *testing.T, text string) {
	keyboard, terminal, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	former := os.Stdin
	os.Stdin = terminal
	t.Cleanup(func() {
		os.Stdin = former
		_ = errors.Join(keyboard.Close(), terminal.Close())
	})
	if _, err := keyboard.WriteString(text); err != nil {
		t.Fatal(err)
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
