package alerts

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestOnlyAChatThatTakesCommandsIsAdvisedThem(t *testing.T) {
	const shell, command = "'hedgehog resume'", "/resume"
	conflict := func(w *world) { w.telegram.Fail("getUpdates", telegramtest.Failure{Status: http.StatusConflict}) }
	for name, tc := range map[string]struct {
		chat  int64
		fault func(*world)
		want  string
	}{
		"private chat":              {chat: chat, want: command},
		"group":                     {chat: -7, want: command},
		"channel":                   {chat: telegramtest.Channel, want: shell},
		"another program reads all": {chat: chat, fault: conflict, want: shell},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.config.TelegramChats = []int64{tc.chat}
			if tc.fault != nil {
				tc.fault(w)
			}
			other := make(chan string, 1)
			defer w.lead(&service{name: "email", send: func(_ context.Context, text string) error {
				other <- text
				return nil
			}})()
			time.Sleep(10 * time.Second)
			w.cluster.setIssues(api.Issue{Severity: api.Critical, Kind: api.IssueHalted, Text: "Not 'hedgehog halt', but " + shell})
			if got := (<-w.telegram.Sent).Text; !strings.HasSuffix(got, "'hedgehog halt', but "+tc.want) {
				t.Errorf("%s: message %q, want %s", name, got, tc.want)
			}
			if got := <-other; !strings.HasSuffix(got, shell) {
				t.Errorf("%s: another service got %q", name, got)
			}
		})
	}
}

func TestResumeEndsALossLimitOrTheBrakeWithoutAHalt(t *testing.T) {
	for _, blocked := range []api.AssetOverview{{LossLimit: "daily loss"}, {Braked: []string{"XRPUSDT/grid"}}} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.cluster.overview.Assets = []api.AssetOverview{blocked}
			w.cluster.setIssues(api.Issue{Severity: api.Notice, Kind: api.IssueLimit, Text: "Blocked until " + strategy.Resume})
			defer w.lead()()
			for _, text := range []string{w.received(), w.ask("/status")} {
				if !strings.Contains(text, "until /resume") {
					t.Errorf("message %q, want the advice /resume", text)
				}
			}
			question := w.ask("/resume")
			if confirmationIn(question) == "" || len(w.cluster.halts) > 0 {
				t.Fatalf("%+v: answer %q, want a question", blocked, question)
			}
			if answer := w.ask(confirmationIn(question)); len(w.cluster.halts) != 1 {
				t.Errorf("%+v: not resumed: %q", blocked, answer)
			}
		})
	}
}

func TestNoticesWaitUntilSetupHasFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		unfinished := []api.Issue{issue(api.Notice, api.IssueNoLossLimit, ""), issue(api.Notice, api.IssueRealMoney, "")}
		w.cluster.setIssues(unfinished...)
		defer w.lead()()
		time.Sleep(20 * time.Second)
		w.cluster.setIssues()
		time.Sleep(10 * time.Minute)
		w.check("")
		w.cluster.setIssues(unfinished...)
		time.Sleep(3 * time.Minute)
		if got := w.received(); strings.Count(got, "NOTICE") != 2 {
			t.Errorf("message %q, want both notices if they last", got)
		}
	})
}
