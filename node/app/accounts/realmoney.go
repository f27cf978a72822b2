package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/registry"
	"hedgehog/node/api"
	"hedgehog/node/app/monitor"
	"hedgehog/node/app/problems"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// RealMoney gives the permission for entries with real money. Exits and stops need none.
type RealMoney struct {
	venue     string
	account   *Account
	overview  *monitor.Overview
	testAlert func(context.Context) error
}

// Allow allows orders with real money on the account, and warns of a missing heartbeat. A dry run sends no test alert.
func (rm *RealMoney) Allow(ctx context.Context, q api.RealMoneyQuery, dryRun bool) (api.Account, error) {
	o, err := rm.overview.Get(ctx)
	if err != nil {
		return api.Account{}, err
	}
	if err := rm.check(ctx, &o, q, dryRun); err != nil {
		return api.Account{}, fmt.Errorf("%w: %w", replicated.ErrConflict, err)
	}
	change := &replicated.AccountChange{AllowRealMoney: true}
	var notes []string
	if o.Account.NeedsReport {
		change.SafetyOrders, notes = rm.safetyOrders(&o.Account, q)
		if q.ReportResult == "different" { // real money was allowed before
			notes = append([]string{"In this report, " + errDifferent.Error() + "."}, notes...)
		}
	}
	account, err := rm.account.commitAccount(ctx, replicated.Command{Account: change})
	for _, i := range o.Issues {
		if i.Kind == api.IssueNoHeartbeat {
			account.Warnings = append(account.Warnings, i.Text)
		}
	}
	if o.Account.NeedsReport {
		risks := slices.Concat(registry.FuturesWarnings(o.Account.Exchange), o.Account.Limits.LeverageWarnings())
		account.Warnings = slices.Concat(risks, notes, account.Warnings)
	}
	return account, err
}

// safetyOrders returns the result about safety orders that a request's report adds to a real futures account, or "". The warnings
// say why dca still gets no real money.
func (rm *RealMoney) safetyOrders(a *api.Account, q api.RealMoneyQuery) (_ exchange.SafetyOrderCheck, warnings []string) {
	reported := exchange.SafetyOrderCheck(q.ReportSafetyOrders)
	switch {
	case reported == "", reported == exchange.SafetyOrdersBlocked:
	case q.ReportResult == "different": // safety orders rely on all other answers too
		reported = exchange.SafetyOrdersDifferent
	case q.ReportResult != "passed" && reported == exchange.SafetyOrdersPassed:
		reported = exchange.SafetyOrdersIncomplete
	}
	var added exchange.SafetyOrderCheck
	if reported.Conclusive() {
		added = reported
	}
	if now := cmp.Or(added, a.SafetyOrders, reported); now != exchange.SafetyOrdersPassed {
		warnings = []string{registry.SafetyOrderAdvice(a.Exchange, true, now) + "."}
	}
	return added, warnings
}

// check returns what the user must do first.
func (rm *RealMoney) check(ctx context.Context, o *api.Overview, q api.RealMoneyQuery, dryRun bool) error {
	switch a := &o.Account; {
	case a.Exchange != rm.venue: // this node's copy of the account can be behind
		return errors.New("this node's account is not the cluster's yet: check 'hedgehog status', and try again")
	case a.RealMoneyAllowed && a.NeedsReport && q.ReportSafetyOrders != "":
		return checkReportAccount(a, q)
	case a.RealMoneyAllowed, a.Money != strategy.RealMoney: // the log refuses the latter
		return nil
	case !q.Unverified && registry.NeedsUnverified(a.Exchange):
		return errors.New("nobody has verified Hedgehog at this exchange yet: accept the risk with 'hedgehog trade allow-real-money --unverified'")
	case a.NeedsReport && a.ID == "" && !rm.account.hasNoID():
		return errors.New("this node has not read the account yet: try again in a few seconds, and check 'hedgehog status' if that lasts")
	case a.NeedsReport && a.ID == "":
		return errors.New("the account has no id yet: transfer money to its futures wallet, and restart the node")
	}
	if err := rm.checkSafeguards(ctx, o); err != nil {
		return err
	}
	if o.Account.NeedsReport { // it comes last, because it costs money
		if err := checkReport(&o.Account, q); err != nil {
			return err
		}
	}
	if dryRun {
		return nil
	}
	if err := rm.testAlert(ctx); err != nil {
		return fmt.Errorf("%w: correct the node's alert settings, and try again", err)
	}
	return nil
}

// checkSafeguards returns the first that an account lacks of limits, alerts and a token.
func (rm *RealMoney) checkSafeguards(ctx context.Context, o *api.Overview) error {
	stored, err := rm.account.db.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	silent := slices.IndexFunc(o.Issues, problems.IsNoAlerts)
	switch a := &o.Account; {
	case len(a.Limits.BoundedAssets()) == 0:
		return strategy.MissingLimits(registry.MarginAsset(a.Exchange))
	case silent >= 0:
		return errors.New(strings.TrimSuffix(o.Issues[silent].Text, "."))
	case len(stored.Tokens) == 0:
		return errors.New("real money needs an access token, or anyone on a node's machine could trade with it: " +
			"run 'hedgehog token create admin --role admin --out admin.token', and give commands --token-file admin.token")
	default:
		return nil
	}
}

var errDifferent = errors.New("the exchange differs from what Hedgehog expects, so stops may fail: please send us the report in an issue")

// checkReport returns an error unless a request has a passed report of a real futures account.
func checkReport(a *api.Account, q api.RealMoneyQuery) error {
	advice := registry.ReportAdvice(a.Exchange, false)
	otherAccount := checkReportAccount(a, q)
	switch {
	case q.ReportResult == "":
		return errors.New("real futures need a check of this account: " + advice)
	case otherAccount != nil:
		return otherAccount
	case q.ReportResult == "different":
		return errDifferent
	case q.ReportResult != "passed":
		return errors.New("the report is incomplete: " + advice)
	default:
		return nil
	}
}

// checkReportAccount returns an error unless the report in a request is of the account.
func checkReportAccount(a *api.Account, q api.RealMoneyQuery) error {
	hash := registry.AccountHash(a.Exchange, a.ID)
	if q.ReportAccount == hash {
		return nil
	}
	advice := registry.ReportAdvice(a.Exchange, a.RealMoneyAllowed)
	return errors.New("the report is of another account, or was made without --orders: " + advice)
}
