package integration_test

import (
	"path/filepath"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/replicated"
)

func TestEveryNodeKnowsTheCommissionsOfTradedSymbols(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		symbols := sixSymbols[:2]
		c := startCluster(t, newActiveExchange(t, symbols...), "n1", "n2")
		c.startTrading(symbols...)
		for name, dir := range c.dirs {
			db, err := storage.OpenReadOnly(t.Context(), filepath.Join(dir, "hedgehog.db"))
			if err != nil {
				t.Fatal(err)
			}
			defer db.Close()
			waitFor(t, name+" to know all commissions", func() (map[string]replicated.Commission, bool) {
				commissions, err := db.Replicated.Commissions(t.Context())
				return commissions, err == nil && len(commissions) == len(symbols)
			})
		}
		status, err := c.any().Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range status.Symbols {
			if s.Commission == nil || s.Commission.Standard.Maker.String() != "0.001" {
				t.Errorf("the status of %s has the commission %+v, want 0.001 for makers", s.Symbol, s.Commission)
			}
		}
	})
}
