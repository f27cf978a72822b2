package setup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/config"
)

// serviceSetup returns a setup of the service, and its output.
func serviceSetup(t *testing.T) (*setup, *strings.Builder) {
	output := new(strings.Builder)
	s := &setup{service: true, c: &cli.Context{Context: t.Context(), App: &cli.App{ErrWriter: output}}}
	s.Dialogue = config.NewDialogue(s.c)
	return s, output
}

func TestServiceGetsNoPortThatItMayNotOpen(t *testing.T) {
	typeLine(t, "443")
	s, output := serviceSetup(t)
	s.askWebhookAddress("0.0.0.0")
	if s.Err == nil || !strings.Contains(output.String(), "may not open ports below 1024") {
		t.Errorf("error %v after %q", s.Err, output)
	}
}

func TestServiceGetsNoFileThatItCannotRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	typeLine(t, path)
	s, _ := serviceSetup(t)
	if _, err := s.askFile("Key", ""); err == nil || !strings.Contains(err.Error(), "sudo install -o hedgehog -m 600 "+path) {
		t.Errorf("error %v", err)
	}
}

func TestPastedKeyIsNotRepeated(t *testing.T) {
	typeLine(t, "-----BEGIN PRIVATE KEY-----\nthe-key\n-----END PRIVATE KEY-----")
	s, _ := serviceSetup(t)
	if _, err := s.askFile("Key", ""); err == nil || strings.Contains(err.Error(), "the-key") {
		t.Errorf("error %v", err)
	}
}

func TestFilesAreReadAsAnotherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	private := filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(private, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{private: false, os.DevNull: true} {
		if got := canRead(t.Context(), "nobody", path); got != want {
			t.Errorf("%s: %t, want %t", path, got, want)
		}
	}
}
