package replicated

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// maxAbandoned is the maximum length of AccountSwitch.Abandoned in bytes.
const maxAbandoned = 16 << 10

// AccountSwitch describes the cluster's move to another account. Orders and market data are not replicated, so each
// node compares these times with those of its own database, and archives what is outdated.
type AccountSwitch struct {
	// Time identifies the switch.
	Time exchange.Micros `json:"time"`
	// PricesSince is the Time of the latest switch to another source of prices; 0: there was none.
	PricesSince exchange.Micros `json:"prices_since,omitempty"`
	// Abandoned is a message that names the real orders and positions of the former account; empty: there were none.
	Abandoned string `json:"abandoned,omitempty"`
}

func (c *AccountChange) hasSwitch() bool { return c.Switch != AccountSwitch{} || len(c.Unlisted) > 0 }

func (c *AccountChange) validateSwitch() error {
	if !c.hasSwitch() {
		return nil
	}
	if !c.Replace {
		return invalid("replace", c.Replace, "true in a switch")
	}
	if text := c.Switch.Abandoned; len(text) > maxAbandoned || !utf8.ValidString(text) {
		return invalid("abandoned", fmt.Sprintf("%.40q", text), fmt.Sprint("at most ", maxAbandoned, " bytes of UTF-8"))
	}
	err := cmp.Or(validNumber("time", int64(c.Switch.Time), 1), validNumber("prices_since", int64(c.Switch.PricesSince), 0))
	for _, symbol := range c.Unlisted {
		err = cmp.Or(err, validSymbol(symbol))
	}
	return err
}

// leave deletes what belongs to the former account. Commands before V12 have no switch, and only reset trading.
func (c *AccountChange) leave(ctx context.Context, tx sqlite.Tx, former Account) error {
	halt, _, err := document[Halt](ctx, tx, haltDocument)
	if err != nil {
		return err
	}
	if err := c.recordFormer(ctx, tx, former); err != nil {
		return err
	}
	if err := resetTrading(ctx, tx); err != nil || !c.hasSwitch() {
		return err
	}
	if halt.Time != 0 { // nodes restore a halt unless they see a later resume
		if err := putDocument(ctx, tx, haltDocument, Halt{Level: strategy.NotHalted, Time: halt.Time + 1}); err != nil {
			return err
		}
	}
	if err := raiseVersion(ctx, tx, strategy.AccountSwitches); err != nil {
		return err
	}
	statements := []string{"UPDATE documents SET document = json_remove(document, '$.coins') WHERE name = '" + unclaimedDocument + "'"}
	if c.Switch.PricesSince != former.Switch.PricesSince {
		statements = append(statements, "DELETE FROM watermarks", "DELETE FROM documents WHERE name GLOB '"+collectionDocument+"*'")
	}
	if c.Money == strategy.RealMoney { // a limit for play money must not raise the default for real money
		statements = append(statements, fmt.Sprintf(`UPDATE documents SET document = json_remove(document, '$.leverage')
			WHERE name = '%s' AND document ->> 'leverage' NOT BETWEEN 1 AND %d`, limitsDocument, strategy.DefaultRealLeverage))
	}
	for _, statement := range statements {
		if _, err := tx.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return removeSymbols(ctx, tx, c.Unlisted)
}

// removeSymbols deletes the settings and books of symbols, and the baskets that name any of them. All baskets must have ended.
// Assignments and the states of books stay, since epochs and the numbers of positions must never go back.
func removeSymbols(ctx context.Context, tx sqlite.Tx, symbols []string) error {
	baskets, err := storedBaskets(ctx, tx)
	if err != nil {
		return err
	}
	for _, b := range baskets {
		named := func(symbol string) bool {
			return slices.Contains(b.Symbols, symbol) || b.Follow != nil && b.Follow.Members[symbol] != nil
		}
		if slices.ContainsFunc(symbols, named) {
			if err := deleteBasket(ctx, tx, b.Name()); err != nil {
				return err
			}
		}
	}
	for _, table := range []string{"streaming_settings", "collecting_settings", "aggregating_settings", "books", "cluster_symbols"} {
		for _, symbol := range symbols {
			if _, err := tx.Exec(ctx, "DELETE FROM "+table+" WHERE symbol = ?", symbol); err != nil {
				return err
			}
		}
	}
	return nil
}
