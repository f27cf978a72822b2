package integration_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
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

func TestFirstStartJudgesExitsByTheAccountsFees(t *testing.T) {
	const trading = `"status":"on","budget":"100","take_profit":"%s"}}`
	starts := map[string]string{
		"PATCH /symbols/XRPUSDT":  `{"book":"trend","trading":{"strategy":"trend",`,
		"POST /baskets/top/start": `{"top":1,"hold":1,"trading":{"strategy":"trend",`,
		"POST /baskets/mix/start": `{"weights":{"XRPUSDT":"1"},"trading":{`,
	}
	for _, c := range []struct{ commission, roundTrip, tooLow, enough string }{
		{"0.0035", "0.7%", "0.005", "0.008"},
		{"0.0002", "0.04%", "0.0003", "0.0015"},
	} {
		for route, begin := range starts {
			t.Run(c.commission+" "+route, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					r := startProblemRun(t, problemCase{commission: c.commission})
					answer := r.request(route, begin+fmt.Sprintf(trading, c.tooLow), http.StatusBadRequest)
					if want := "fees of a round trip, " + c.roundTrip; !strings.Contains(string(answer), want) {
						t.Errorf("%s, want %q", answer, want)
					}
					r.request(route, begin+fmt.Sprintf(trading, c.enough), http.StatusOK)
				})
			})
		}
	}
}
