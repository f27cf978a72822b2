package monitor

import (
	"strings"
	"testing"

	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/strategy"
)

func TestWhyNamesASilentOwnerAndAFailure(t *testing.T) {
	if b := unanswered("XRPUSDT", &strategy.Settings{Status: strategy.On}, "n2"); b.State != api.WhyUnknown || !strings.Contains(b.Blockers[0].Text, "n2 owns XRPUSDT") {
		t.Errorf("silent owner: %+v", b)
	}
	if all := problems.Blockers("XRPUSDT", "USDT", &strategy.Settings{Status: strategy.Off, Reason: "endless loop"}, nil); !strings.Contains(all[0].Text, "endless loop") {
		t.Errorf("failed strategy: %+v", all)
	}
}

func TestWhySaysThatNoMemberCanBuy(t *testing.T) {
	for state, want := range map[api.WhyState]string{
		api.WhyHolding: "a signal",
		api.WhyStopped: "a signal; all its symbols are stopped",
		api.WhyBlocked: "its blockers to clear: every running symbol is blocked",
	} {
		w := api.Why{Basket: &api.BasketWhy{Status: api.BasketOn, Waiting: []string{"a signal"}}, Books: []api.BookWhy{{State: api.WhyStopped}, {State: state}}}
		if noteIdleMembers(&w); w.Basket.Waiting[0] != want {
			t.Errorf("%s: %q, want %q", state, w.Basket.Waiting, want)
		}
	}
}
