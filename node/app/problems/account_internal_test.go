package problems

import (
	"testing"

	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/risk"
)

func TestLimitOfLossesIsAnIssueAfterThePriceHasRecovered(t *testing.T) {
	issues := OfAccount(replicated.RiskState{Assets: map[string]*risk.Asset{"USDT": {Lost: risk.DailyLoss}}})
	const want = "The daily loss limit was reached: entries are blocked for USDT until midnight UTC, or until 'hedgehog resume'."
	if len(issues) != 1 || issues[0].Text != want || issues[0].Severity != api.Critical {
		t.Errorf("issues %+v, want %q", issues, want)
	}
}

func TestClientsRecognizeTheIssueOfNoQuorum(t *testing.T) {
	if !(api.Issue{Kind: api.IssueNoLeader}).NoQuorum() {
		t.Errorf("api.Issue does not know the kind %q", api.IssueNoLeader)
	}
}
