package problems

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// nearly is the part of a limit from which on its use is an issue.
var nearly = decimal.New(9, -1)

// abandonedIssues reports what a change of the account has left at the exchange. No node can see when that is solved.
func abandonedIssues(s replicated.AccountSwitch, now exchange.Micros) []api.Issue {
	if s.Abandoned == "" || now-s.Time > exchange.Hour {
		return nil
	}
	return []api.Issue{{Severity: api.Critical, Kind: api.IssueAbandoned, Text: s.Abandoned, Since: s.Time}}
}

// missingKeyIssues reports that no node can trade. A cluster that has never had a key is not Keyless.
func (s *Snapshot) missingKeyIssues() []api.Issue {
	needed := len(s.Open) > 0 || slices.ContainsFunc(s.Symbols, func(symbol api.SymbolStatus) bool {
		return slices.ContainsFunc(symbol.Books, func(b strategy.Settings) bool { return b.Status != strategy.Off })
	})
	if !s.Keyless || s.Risk.Account.Wallet != nil {
		return nil
	}
	severity, effect := api.Warning, "the cluster cannot trade and sends no heartbeats"
	if needed {
		severity, effect = api.Critical, "strategies and positions are not managed"
	}
	text := fmt.Sprintf("No running node has an API key for %s, so %s: add the key with 'hedgehog setup'.", s.Risk.Account, effect)
	return []api.Issue{{Severity: severity, Kind: api.IssueKey, Text: text}}
}

// OfAccount returns the problems with the account and the risk limits.
func OfAccount(s replicated.RiskState) []api.Issue {
	issues := lossLimitIssues(&s)
	if s.Halt.Level != strategy.NotHalted {
		text := "Trading is halted by " + s.Halt.By
		if s.Halt.Reason != "" {
			text += " (" + s.Halt.Reason + ")"
		}
		issues = append(issues, api.Issue{Severity: api.Critical, Kind: api.IssueHalted,
			Text: text + ": resume it with " + risk.Resume + ".", Since: s.Halt.Time})
	}
	if s.Account.Money == strategy.RealMoney && !s.Account.RealMoneyAllowed {
		const text = "Orders with real money are not allowed yet: allow them with 'hedgehog trade allow-real-money'."
		issues = append(issues, api.Issue{Severity: api.Notice, Kind: api.IssueRealMoney, Text: text})
	}
	for name, a := range s.Assets {
		for _, b := range a.Braked {
			issues = append(issues, brakeIssue(name, b))
		}
		l := s.Limits.Assets[name]
		if a.Lost != "" {
			issues = append(issues, reachedIssue(name, a.Lost))
			if a.AlsoLost != "" {
				issues = append(issues, reachedIssue(name, a.AlsoLost))
			}
			continue
		}
		for _, used := range []struct {
			kind, flag  string
			amount, max decimal.Decimal
		}{
			{risk.DailyLoss, "daily-loss", a.Midnight.Sub(a.Profit()), l.DailyLoss},
			{risk.Drawdown, "drawdown", a.High.Sub(a.Profit()), l.Drawdown},
		} {
			if used.max.Sign() > 0 && !used.amount.LessThan(used.max.Mul(nearly)) {
				state := "nearly reached"
				if !used.amount.LessThan(used.max) {
					state = "reached at the latest prices"
				}
				issues = append(issues, api.Issue{Severity: api.Warning, Kind: api.IssueLimit, Symbol: name, Subject: used.kind,
					Text: fmt.Sprintf("The %s limit is %s: %s of %s %s. Change it with 'hedgehog limits set --asset %[5]s --%s AMOUNT'.",
						used.kind, state, human.RoundMoney(used.amount), used.max, name, used.flag)})
			}
		}
	}
	return issues
}

func reachedIssue(asset, limit string) api.Issue {
	until := map[string]string{risk.DailyLoss: "midnight UTC, or until "}[limit]
	return api.Issue{Severity: api.Critical, Kind: api.IssueLimit, Symbol: asset, Subject: limit,
		Text: fmt.Sprintf("The %s limit was reached: entries are blocked for %s until %s%s.", limit, asset, until, risk.Resume)}
}

func brakeIssue(asset string, b risk.BrakedBook) api.Issue {
	return api.Issue{Severity: api.Critical, Kind: api.IssueBrake, Symbol: b.Symbol, Subject: b.Book, Since: b.Time,
		Text: fmt.Sprintf("The brake has blocked the entries of %s in %s, after %s within an hour had cost about %s %s. "+
			"Its buy orders are cancelled, and exits and sales still work. Fix or stop the strategy or its signals, and then run %s.",
			b.Book, b.Symbol, human.Count(b.Trips, "losing round trip"), human.Money(b.Loss), asset, risk.Resume)}
}
