package program_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/node/api"
)

func TestTextOfOthersCannotControlTheTerminal(t *testing.T) {
	const hostile = "\x1b]0;title\a\x1b[2J\u009b31m\x7f\rnode n1 is fine"
	node := commandtest.NewCluster(t)
	node.Events = []api.ClusterEvent{{Node: "n1", Kind: "owner", Text: hostile + "\nforged line"}}
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"cluster", "events"}, "␛]0;title␇␛[2J�31m�node n1 is fine forged line\n"},
		{[]string{"cluster", "events", "--json"}, `\u001b]0;title`},
		{[]string{"strategy", "add", hostile}, "open ␛]0;title"},
	} {
		var out bytes.Buffer
		program.Run(t.Context(), &out, &out, append(test.args, "--node", node.URL))
		if !strings.Contains(out.String(), test.want) || strings.ContainsAny(out.String(), "\x1b\a\r\x7f\u009b") {
			t.Errorf("hedgehog %q prints %q, want %q", test.args, out.String(), test.want)
		}
	}
}

func TestErrorsDoNotRepeatPasswords(t *testing.T) {
	node := commandtest.NewCluster(t)
	address := strings.Replace(node.URL, "://", "://ada:SECRET@", 1)
	run := func(args ...string) int {
		var out bytes.Buffer
		code := program.Run(t.Context(), &out, &out, args)
		if strings.Contains(out.String(), "SECRET") {
			t.Errorf("hedgehog %q prints %q", args, out.String())
		}
		return code
	}
	for _, args := range [][]string{
		{"exchange", "check-key", "--exchange", address},
		{"exchange", "check-key", "--exchange", "okx+" + address},
		{"status", "--node", "x" + address},
		{"status", "--node", node.URL, address},
	} {
		if run(args...) == program.ExitOK {
			t.Errorf("hedgehog %q has succeeded", args)
		}
	}
	// A check of a file has the errors of a node with these settings.
	path := filepath.Join(t.TempDir(), "hedgehog.yaml")
	for _, flag := range program.NewApp(io.Discard, io.Discard).Command("node").Flags {
		for _, value := range []string{address, "ada:SECRET@127.0.0.1", `http://ada:SECRET "SECRET@127.0.0.1`} {
			if err := os.WriteFile(path, fmt.Appendf(nil, "%s: %q\n", flag.Names()[0], value), 0o600); err != nil {
				t.Fatal(err)
			}
			run("config", "check", path)
		}
	}
	if err := os.WriteFile(path, []byte("http-cert: 'http://ada:SECRET \"SECRET@127.0.0.1'\nhttp-key: key.pem\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if run("node", "--config", path, "--data-dir", t.TempDir()) == program.ExitOK {
		t.Error("a node has started without its certificate")
	}
}
