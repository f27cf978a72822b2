package app

import (
	"strings"
	"testing"

	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestWhyNamesASilentOwnerAndAFailure(t *testing.T) {
	if b := unanswered("XRPUSDT", &strategy.Settings{Status: strategy.On}, "n2"); b.State != api.WhyUnknown || !strings.Contains(b.Blockers[0].Text, "n2 owns XRPUSDT") {
		t.Errorf("silent owner: %+v", b)
	}
	if all := clusterBlockers(&strategy.Settings{Status: strategy.Off, Reason: "endless loop"}, "USDT", nil); !strings.Contains(all[0].Text, "endless loop") {
		t.Errorf("failed strategy: %+v", all)
	}
}
