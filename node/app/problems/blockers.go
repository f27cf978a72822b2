package problems

import (
	"strings"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

// Blockers returns what keeps a book from trading: its status, and those of the issues that concern it. quote is the quote asset
// of its symbol.
func Blockers(symbol, quote string, book *strategy.Settings, issues []api.Issue) (all []strategy.Blocker) {
	add := func(kind strategy.BlockerKind, text string) {
		all = append(all, strategy.Blocker{Kind: kind, Text: text})
	}
	switch {
	case book.Status == strategy.On:
	case book.Reason != "" && exchange.IsPerpetual(symbol):
		add(strategy.BlockedStopped, "the strategy was stopped: "+strategy.ForPerpetual(book.Reason))
	case book.Reason != "":
		add(strategy.BlockedStopped, "the strategy was stopped: "+book.Reason)
	case book.KeepsDeal:
		add(strategy.BlockedStopped, "the strategy is finishing: it starts no new deal, and the open one keeps its safety orders")
	case book.Status == strategy.Shutdown:
		add(strategy.BlockedStopped, "the strategy is finishing its positions and opens no new ones")
	default:
		add(strategy.BlockedStopped, "the strategy was stopped and opens nothing until it is started again")
	}
	for _, i := range issues {
		switch {
		case i.Kind == api.IssueHalted:
			add(strategy.BlockedHalt, i.Text)
		case i.Kind == api.IssueRealMoney:
			add(strategy.BlockedRealMoney, i.Text)
		case i.Kind == api.IssueLimit && i.Severity == api.Critical && i.Symbol == quote:
			add(strategy.BlockedLimit, i.Text)
		case i.Symbol != symbol:
		case i.Kind == api.IssueBrake && i.Subject == book.Book:
			add(strategy.BlockedLimit, i.Text)
		case i.Kind == api.IssueOrder && strings.HasPrefix(i.Subject, book.Book+" "):
			add(strategy.BlockedOrder, i.Text)
		case i.Kind == string(audit.Positions):
			add(strategy.BlockedOrder, i.Text)
		case i.Kind == api.IssueMarket:
			add(strategy.BlockedMarket, i.Text)
		case i.Kind == api.IssueSilent:
			add(strategy.BlockedPrice, i.Text)
		case i.Kind == api.IssueUnassigned:
			add(strategy.BlockedNode, i.Text)
		}
	}
	return all
}
