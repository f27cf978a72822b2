package integration_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member/backup"
)

// handOver starts a strategy with 5 LTC that have cost 104. trading has the fields of a JSON object.
func (r *restorable) handOver(trading string) {
	r.t.Helper()
	r.call("POST /symbols/start", `{"symbols":["LTCUSDT"],"own":{"quantity":"5","price":"104"},"trading":{`+trading+`}}`, nil)
	r.price("100")
}

// wantLostOwnCoins checks that the only critical issue has the text, or that there is none if that is empty.
func (r *restorable) wantLostOwnCoins(text string) {
	r.t.Helper()
	var overview api.Overview
	r.call("GET /overview", "", &overview)
	issues := slices.DeleteFunc(overview.Issues, func(i api.Issue) bool { return i.Severity != api.Critical })
	if text == "" && len(issues) > 0 || text != "" && (len(issues) != 1 || !strings.Contains(issues[0].Text, text)) {
		r.t.Fatalf("issues %+v, want %q", issues, text)
	}
}

func TestHandoverIsBackedUpAtOnce(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.onWebsite(exchange.Buy, "20")
		r.backUp()
		dir := filepath.Join(r.dir, "data", node.BackupDir)
		for before := orFail(backup.List(dir))(r.t)[0].Path; orFail(backup.List(dir))(r.t)[0].Path == before; {
			time.Sleep(time.Second) // until a regular backup has just been written
		}
		r.handOver(`"strategy":"manual"`)
		time.Sleep(2 * time.Second)
		writeFile(r.t, r.backup, readText(r.t, orFail(backup.List(dir))(r.t)[0].Path))
		r.restore()
		r.settle()
		r.wantHeld("5")
		r.wantLostOwnCoins("")
	})
}

func TestRestoreFromBeforeAHandoverReportsTheCoins(t *testing.T) {
	const manual = `"strategy":"manual","stop_loss":"10%"`
	const dca = `"strategy":"dca","budget":"1000","params":{"safety_orders":"1","deviation":"2%","rsi_below":"1"}`
	for _, known := range []bool{false, true} {
		for name, c := range map[string]struct {
			trading, price, want string
			orders               int
		}{
			"a stop":        {manual, "100", "sold or offered 5 LTC that it had not bought", 1},
			"a filled stop": {manual, "90", "sold or offered 5 LTC that it had not bought", 0},
			"a deal":        {dca, "97.5", "or the 4.892", 1},
		} {
			t.Run(fmt.Sprintf("%s/the backup has the book: %t", name, known), func(t *testing.T) {
				withRestorable(t, func(r *restorable) {
					r.onWebsite(exchange.Buy, "20")
					if known {
						r.call("POST /symbols/start", `{"symbols":["LTCUSDT"],"trading":{`+c.trading+`}}`, nil)
					}
					r.backUp()
					r.handOver(c.trading)
					r.price(c.price)
					r.restore()
					r.settle()
					r.settle()
					r.wantLostOwnCoins(c.want)
					r.wantHeld("0")
					if open := r.engine.OpenOrders("hedgehog", "LTCUSDT"); len(open) != c.orders {
						r.t.Errorf("the open orders are %+v, want the %d from before the restore", open, c.orders)
					}
					r.wantRefusal("adopt", http.StatusConflict, "start the strategy with --own again")

					r.call("POST /positions/release", litecoin, nil)
					r.handOver(c.trading)
					r.settle()
					r.wantHeld("5")
					r.wantLostOwnCoins("")
				})
			})
		}
	}
}
