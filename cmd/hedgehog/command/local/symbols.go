package local

import (
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// Symbols is the command.Catalog of commands with --data-dir.
type Symbols struct{}

// Has implements command.Catalog.
func (Symbols) Has(c *cli.Context, name string) bool {
	if UsesNode(c) && (command.NodeSymbols{}).Has(c, name) {
		return true
	}
	db, err := OpenDatabaseToRead(c) // it also has imported symbols that the exchange does not list
	if err != nil {
		return false
	}
	defer func() { _ = db.Close() }()
	if _, err := db.Replicated.Settings(c.Context, name); err == nil {
		return true
	}
	stored, _ := db.Market.Extents(c.Context, name)
	return len(stored) > 0
}

// List implements command.Catalog. A symbol is also in use if it has history.
func (Symbols) List(c *cli.Context) (used, listed []string) {
	if UsesNode(c) {
		used, listed = command.NodeSymbols{}.List(c)
	}
	db, err := OpenDatabaseToRead(c)
	if err != nil {
		return used, listed
	}
	defer func() { _ = db.Close() }()
	stored, _ := db.Market.HistorySymbols(c.Context)
	all, _ := db.Replicated.AllSettings(c.Context)
	for _, s := range all {
		if len(s.Books) > 0 {
			used = append(used, s.Symbol)
		}
	}
	return append(used, stored...), listed
}
