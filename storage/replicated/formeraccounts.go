package replicated

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

const (
	formerAccountsDocument = "former_accounts"
	// maxFormerAccounts is the number of former accounts that are recorded. The oldest are forgotten.
	maxFormerAccounts = 1000
)

// FormerAccount is an account that the cluster has left.
type FormerAccount struct {
	Exchange string         `json:"exchange"`
	Money    strategy.Money `json:"money"`
	// Start and End are the times of the switches to and from the account. Start is 0 for the first account.
	Start exchange.Micros `json:"start,omitempty"`
	End   exchange.Micros `json:"end"`
	// TradingSince is the result of DB.TradingSince at the end.
	TradingSince exchange.Micros `json:"trading_since,omitempty"`
}

type formerAccounts struct {
	Accounts []FormerAccount `json:"accounts"`
}

// FormerAccounts returns the accounts that the cluster has left since strategy.V13, oldest first.
func (db *DB) FormerAccounts(ctx context.Context) ([]FormerAccount, error) {
	list, _, err := document[formerAccounts](ctx, db.file, formerAccountsDocument)
	if err != nil {
		return nil, fmt.Errorf("read the former accounts: %w", err)
	}
	return list.Accounts, nil
}

// recordFormer records the account that a switch leaves. Its positions must still be stored.
func (c *AccountChange) recordFormer(ctx context.Context, tx sqlite.Tx, a Account) error {
	version, err := clusterVersion(ctx, tx)
	if err != nil || !version.Has(strategy.FormerAccountsKept) || !c.hasSwitch() {
		return err
	}
	list, _, err := document[formerAccounts](ctx, tx, formerAccountsDocument)
	if err != nil {
		return err
	}
	former := FormerAccount{Exchange: a.Exchange, Money: a.Money, Start: a.Switch.Time, End: c.Switch.Time}
	former.TradingSince, err = tradingSince(ctx, tx)
	if err != nil {
		return err
	}
	list.Accounts = append(list.Accounts[max(len(list.Accounts)+1-maxFormerAccounts, 0):], former)
	return putDocument(ctx, tx, formerAccountsDocument, list)
}
