package integration_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/alerts/telegramtest"
)

func TestNodeIsControlledFromTelegram(t *testing.T) {
	telegram := startTelegram(t)
	t.Setenv("HEDGEHOG_TELEGRAM_CHAT", "42")
	n := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--sim-symbols", "XRPUSDT")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	var seen []telegramtest.Message // and not awaited yet; answers and alerts come in any order
	await := func(want string) string {
		t.Helper()
		for {
			for i, m := range seen {
				if strings.HasPrefix(m.Text, "SIMULATED, node ") && strings.Contains(m.Text, want) {
					seen = slices.Delete(seen, i, i+1)
					return m.Text
				}
			}
			select {
			case m := <-telegram.Sent:
				seen = append(seen, m)
			case <-time.After(20 * time.Second):
				t.Fatalf("no message with %q, only %v", want, seen)
			}
		}
	}
	programtest.MustRun(t, "status", "--wait", "20s")
	telegram.Write(42, "/balance")
	await("USDT: ")
	telegram.Write(42, "/halt")
	await("Halted: entries are blocked")
	await("CRITICAL: halted: ")
	telegram.Write(42, "/resume")
	question := await("/yes_")
	telegram.Write(42, strings.Fields(question[strings.Index(question, "/yes_"):])[0])
	await("Trading is not halted")
	programtest.MustRun(t, "halt", "--reason", "a\nb")
	for by, want := range map[string]string{"telegram": "(Telegram)  resume  level halt → none", "cli": `(CLI)  halt    level halt, reason "a\nb"`} {
		if log := programtest.MustRun(t, "logs", "--by", by, "--since", "1h", "halt"); !strings.Contains(log, want) {
			t.Errorf("audit log without %q:\n%s", want, log)
		}
	}
}
