package strategy

import (
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
)

// Limits of the names that scripts give their entries and exits.
const (
	MaxName  = 50  // bytes
	MaxNames = 200 // of one entry or exit
)

// CheckName returns an error unless a text can be the name of an entry or an exit.
func CheckName(name string) error {
	if name == "" || len(name) > MaxName || ShortLine(name) != name {
		return fmt.Errorf("name %.60q: want 1 to %d bytes of printable text, with single spaces between words", name, MaxName)
	}
	return nil
}

// NameProfit is the result of the closed positions with one name.
type NameProfit struct {
	Name   string          `json:"name"`
	Closed int             `json:"closed"` // number of positions
	Won    int             `json:"won"`    // number of those with a profit
	Profit decimal.Decimal `json:"profit"` // in the quote asset, after commissions
}

// ProfitByName has the results of closed positions by the names that a script has given.
type ProfitByName struct {
	// The closed positions with a named entry, sorted by name. Beyond 400 names, the rest counts as "(others)".
	ByEntryName []NameProfit `json:"by_entry_name,omitempty"`
	// The positions that a named exit has closed, in the same form.
	ByExitName []NameProfit `json:"by_exit_name,omitempty"`
}

// Count adds a closed position. Its names may be empty.
func (b *ProfitByName) Count(entry, exit string, profit decimal.Decimal) {
	won := max(profit.Sign(), 0)
	if entry != "" {
		b.ByEntryName = addName(b.ByEntryName, NameProfit{entry, 1, won, profit})
	}
	if exit != "" {
		b.ByExitName = addName(b.ByExitName, NameProfit{exit, 1, won, profit})
	}
}

// Plus returns the sum of b and other, which shares no memory with them.
func (b ProfitByName) Plus(other ProfitByName) (sum ProfitByName) {
	for _, n := range slices.Concat(b.ByEntryName, other.ByEntryName) {
		sum.ByEntryName = addName(sum.ByEntryName, n)
	}
	for _, n := range slices.Concat(b.ByExitName, other.ByExitName) {
		sum.ByExitName = addName(sum.ByExitName, n)
	}
	return sum
}

// addName adds n to a sorted list. The list has room for the names of both directions, but decide can make up any number.
func addName(all []NameProfit, n NameProfit) []NameProfit {
	compare := func(known NameProfit, name string) int { return strings.Compare(known.Name, name) }
	at, found := slices.BinarySearchFunc(all, n.Name, compare)
	if !found && len(all) >= 2*MaxNames {
		n.Name = "(others)"
		at, found = slices.BinarySearchFunc(all, n.Name, compare)
	}
	if !found {
		return slices.Insert(all, at, n)
	}
	all[at] = NameProfit{n.Name, all[at].Closed + n.Closed, all[at].Won + n.Won, all[at].Profit.Add(n.Profit)}
	return all
}
