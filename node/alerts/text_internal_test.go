package alerts

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestForeignTextStaysTextInAlertsAndAnswers(t *testing.T) {
	const foreign, want = "(/halt_sell,@everyone,<!here>,https://a.example/x)", "(/ halt_sell,@ everyone,< !here>,https:// a.example/x)"
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.overview.Account.Halt = api.Halt{Level: strategy.HaltBuying, By: foreign, Reason: foreign + "\nSolved: all"}
		w.cluster.setIssues(api.Issue{Severity: api.Warning, Kind: "basket", Subject: foreign, Text: foreign})
		defer w.lead()()
		texts := []string{w.received(), w.ask("/status"), w.ask("/resume"), w.ask("/why " + foreign)}
		w.cluster.setIssues()
		time.Sleep(time.Minute)
		for _, text := range append(texts, w.received()) {
			if !strings.Contains(text, want) || strings.Contains(text, "/halt") || strings.Contains(text, "\nSolved: all") {
				t.Errorf("message %q, want only %q", text, want)
			}
		}
		if confirmationIn(texts[2]) == "" {
			t.Errorf("the question %q has no command to tap", texts[2])
		}
	})
}

func TestPathsStayWholeAndDoNotBecomeCommands(t *testing.T) {
	const line = "XRPUSDT/grid/1, 币安/grid: delete /var/lib/hedgehog/differed"
	if got := fit([]string{line}); got != line {
		t.Errorf("message %q, want %q", got, line)
	}
	if got := fit([]string{strings.Repeat(" ", maxLine-6) + "/halt/more"}); strings.Contains(got, "/halt") {
		t.Errorf("the shortened message is %q", strings.TrimSpace(got))
	}
}

func TestNodeWithoutTheClustersStateNamesItsOwnKindOfMoney(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.Money, w.cluster.overview.Account = strategy.RealMoney, api.Account{}
		w.cluster.setIssues(api.Issue{Severity: api.Critical, Kind: "no leader", Text: "None."})
		defer w.lead()()
		w.check("REAL MONEY, node n1\nCRITICAL: no leader: None.")
	})
}

func TestDiscordRolesAndNicknamesAreNotMentioned(t *testing.T) {
	if got, want := fit([]string{"<@&1> <@!2> <@3>"}), "<@& 1> <@! 2> <@ 3>"; got != want {
		t.Errorf("message %q, want %q", got, want)
	}
}
