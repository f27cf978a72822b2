package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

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

// Allow allows orders with real money on the account, and warns of missing safeguards. A dry run sends no test alert.
func (rm *RealMoney) Allow(ctx context.Context, q api.RealMoneyQuery, dryRun bool) (api.Account, error) {
	o, err := rm.overview.Get(ctx)
	if err != nil {
		return api.Account{}, err
	}
	if err := rm.check(ctx, &o, q, dryRun); err != nil {
		return api.Account{}, fmt.Errorf("%w: %w", replicated.ErrConflict, err)
	}
	account, err := rm.account.commitAccount(ctx, replicated.Command{Account: &replicated.AccountChange{AllowRealMoney: true}})
	for _, i := range o.Issues {
		if problems.IsMissingSafeguard(i) {
			account.Warnings = append(account.Warnings, i.Text)
		}
	}
	if o.Account.NeedsReport {
		account.Warnings = slices.Concat(registry.FuturesWarnings(o.Account.Exchange), o.Account.Limits.LeverageWarnings(), account.Warnings)
	}
	return account, err
}

// check returns what the user must do first.
func (rm *RealMoney) check(ctx context.Context, o *api.Overview, q api.RealMoneyQuery, dryRun bool) error {
	switch a := &o.Account; {
	case a.Exchange != rm.venue: // this node's copy of the account can be behind
		return errors.New("this node's account is not the cluster's yet: check 'hedgehog status', and try again")
	case a.RealMoneyAllowed:
		return nil
	case !q.Unverified && registry.NeedsUnverified(a.Exchange):
		return errors.New("nobody has verified Hedgehog at this exchange yet: accept the risk with 'hedgehog trade allow-real-money --unverified'")
	case a.NeedsReport && a.ID == "" && !rm.account.hasNoID():
		return errors.New("this node has not read the account yet: try again in a few seconds, and check 'hedgehog status' if that lasts")
	case a.NeedsReport:
		if err := checkFutures(o, q); err != nil || dryRun {
			return err
		}
		if err := rm.testAlert(ctx); err != nil {
			return fmt.Errorf("%w: correct the node's alert settings, and try again", err)
		}
	}
	return nil
}

// checkFutures returns the first condition that a real futures account lacks. The report comes last, because it costs money.
func checkFutures(o *api.Overview, q api.RealMoneyQuery) error {
	a, silent := &o.Account, slices.IndexFunc(o.Issues, problems.IsNoAlerts)
	hash := registry.AccountHash(a.Exchange, a.ID)
	flags := "--report report.json"
	if registry.NeedsUnverified(a.Exchange) {
		flags += " --unverified"
	}
	advice := fmt.Sprintf("run 'hedgehog exchange verify --exchange %s --orders --json > report.json' with the node's API key, "+
		"and then 'hedgehog trade allow-real-money %s'", a.Exchange, flags)
	switch {
	case a.ID == "":
		return errors.New("the account has no id yet: transfer money to its futures wallet, and restart the node")
	case len(a.Limits.BoundedAssets()) == 0:
		return &strategy.Refusal{Kind: strategy.RefusedMissingLimit, Asset: registry.MarginAsset(a.Exchange)}
	case silent >= 0:
		return errors.New(strings.TrimSuffix(o.Issues[silent].Text, "."))
	case q.ReportResult == "":
		return errors.New("real futures need a check of this account: " + advice)
	case q.ReportAccount != hash:
		return errors.New("the report is of another account, or was made without --orders: " + advice)
	case q.ReportResult == "different":
		return errors.New("the exchange differs from what Hedgehog expects, so stops may fail: please send us the report in an issue")
	case q.ReportResult != "passed":
		return errors.New("the report is incomplete: " + advice)
	default:
		return nil
	}
}
