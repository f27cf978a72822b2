package integration_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member/backup"
)

// restorable is a node in virtual time that can lose its data. It trades LTCUSDT, which costs 100 at first.
type restorable struct {
	*solitaryNode
	t      *testing.T
	dir    string
	stop   func()
	backup string        // the path of the one to restore
	behind time.Duration // how far the node's clock is behind the exchange's, from its next start
}

// withRestorable runs a test with a restorable that streams LTCUSDT.
func withRestorable(t *testing.T, test func(r *restorable)) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		r := &restorable{t: t, dir: dir, backup: filepath.Join(dir, "copy.backup.gz")}
		r.start()
		defer func() { r.stop() }()
		r.call("PATCH /symbols/LTCUSDT", `{"streaming":true}`, nil)
		r.price("100")
		test(r)
	})
}

func (r *restorable) start() {
	r.solitaryNode, r.stop = startSolitaryNodeBehind(r.t, r.dir, r.behind, copyOften, "LTCUSDT", "BTCUSDT")
}

// backUp waits for a backup of the present state.
func (r *restorable) backUp() {
	r.t.Helper()
	time.Sleep(61 * time.Second)
	files, err := backup.List(filepath.Join(r.dir, "data", node.BackupDir))
	if err != nil {
		r.t.Fatal(err)
	}
	writeFile(r.t, r.backup, readText(r.t, files[0].Path))
	r.price("100")
}

// restore replaces the node by one that has run for ten seconds with the backup. The user has resumed it at once.
func (r *restorable) restore() {
	r.t.Helper()
	r.loseData()
	started := time.Now()
	r.solitaryNode, r.stop = launchSolitaryNode(r.t, r.dir, r.behind, copyOften, "LTCUSDT", "BTCUSDT")
	r.call("POST /halt", `{"level":""}`, nil)
	time.Sleep(time.Until(started.Add(solitaryStart)))
}

// loseData stops the node, and replaces its data by the backup.
func (r *restorable) loseData() {
	r.t.Helper()
	r.stop()
	r.stop = func() {}
	data := filepath.Join(r.dir, "data")
	if err := os.RemoveAll(data); err != nil {
		r.t.Fatal(err)
	}
	if _, err := node.Restore(r.t.Context(), node.RestoreConfig{Source: r.backup, DataDir: data, Name: "n1"}); err != nil {
		r.t.Fatal(err)
	}
}

// settle waits until the search is final, and the books have recovered.
func (r *restorable) settle() {
	time.Sleep(90 * time.Second)
	r.price("100")
}

func (r *restorable) price(price string) {
	r.t.Helper()
	r.tradeAt(r.t, map[string]exchange.Units{"LTCUSDT": exchange.MustParseUnits(price)})
}

// call sends a request that must succeed, and decodes the answer unless into is nil.
func (r *restorable) call(request, body string, into any) {
	r.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	if answer := r.change(r.t, "", method, "/api/v1"+path, body); into != nil {
		if err := json.Unmarshal([]byte(answer), into); err != nil {
			r.t.Fatal(err)
		}
	}
}

// wantRefusal checks the answer to a claim of LTCUSDT.
func (r *restorable) wantRefusal(claim string, status int, text string) {
	r.t.Helper()
	transport := &http.Transport{DialContext: r.api.dial}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport}).Post("http://127.0.0.1:8080/api/v1/positions/"+claim, "application/json", strings.NewReader(litecoin))
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()
	if answer, _ := io.ReadAll(response.Body); response.StatusCode != status || !strings.Contains(string(answer), text) {
		r.t.Errorf("%s: %d %s, want %d and %q", claim, response.StatusCode, answer, status, text)
	}
}

const litecoin = `{"symbol":"LTCUSDT"}`

func (r *restorable) buy(fields string) {
	r.t.Helper()
	r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"strategy":"manual","status":"on"}}`, nil)
	r.price("100") // a new trader has none
	r.call("POST /orders", `{"symbol":"LTCUSDT","side":"BUY",`+fields+`}`, nil)
}

// onWebsite has the user buy or sell LTC without Hedgehog.
func (r *restorable) onWebsite(side exchange.Side, quantity string) {
	r.t.Helper()
	order := exchange.OrderRequest{Symbol: "LTCUSDT", ClientID: fmt.Sprint("web", time.Now().UnixMilli()), Side: side, Type: exchange.Market, Quantity: decimal.RequireFromString(quantity)}
	if _, err := r.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: order}); err != nil {
		r.t.Fatal(err)
	}
	time.Sleep(110 * time.Millisecond) // for the exchange's limit of orders
}

// wantUnclaimed checks that the only issue about unclaimed coins has the text, or that there is none if that is empty.
func (r *restorable) wantUnclaimed(text string) {
	r.t.Helper()
	var overview api.Overview
	r.call("GET /overview", "", &overview)
	issues := slices.DeleteFunc(overview.Issues, func(i api.Issue) bool { return !strings.Contains(i.Text, "position adopt") })
	if text == "" && len(issues) == 0 {
		return
	}
	if text == "" || len(issues) != 1 || issues[0].Severity != api.Critical || issues[0].Kind != "coins differ" || issues[0].Symbol != "LTCUSDT" || !strings.Contains(issues[0].Text, text) {
		r.t.Fatalf("issues %+v, want %q", issues, text)
	}
}

// wantHeld checks what all books hold.
func (r *restorable) wantHeld(want string) {
	r.t.Helper()
	var books []api.Profit
	r.call("GET /profit", "", &books)
	held := decimal.Zero
	for _, b := range books {
		held = held.Add(b.Held)
	}
	if held.String() != want {
		r.t.Errorf("the books hold %s, want %s", held, want)
	}
}

// claim sends a claim of LTCUSDT, and checks what it reports.
func (r *restorable) claim(how, want string) {
	r.t.Helper()
	var c api.Claim
	r.call("POST /positions/"+how, litecoin, &c)
	if got := fmt.Sprintf("%s for %s, %s missing, %d cancelled", c.Quantity, c.Cost, c.Missing, c.Canceled); got != want || (c.Position != nil) != (how == "adopt") {
		r.t.Errorf("%s: %s with the position %+v, want %s", how, got, c.Position, want)
	}
	r.wantUnclaimed("")
}

func TestCoinsOfALostBookAreReportedAndCanBeAdopted(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.onWebsite(exchange.Buy, "20") // the user's own
		r.backUp()
		r.buy(`"spend":"500"`)
		r.restore()
		r.wantUnclaimed("bought 4.995 LTC for 500 USDT")
		r.wantRefusal("adopt", http.StatusConflict, "try again in a minute")
		r.settle()
		var differences []api.Difference
		r.call("POST /reconcile", "", &differences)
		if !slices.ContainsFunc(differences, func(d api.Difference) bool { return d.Problem && d.Symbol == "LTCUSDT" && d.Amount.String() == "4.995" }) {
			t.Errorf("differences %+v, want a problem with 4.995 LTC", differences)
		}

		r.claim("adopt", "4.995 for 500, 0 missing, 0 cancelled")
		r.wantRefusal("adopt", http.StatusNotFound, "no restore has left coins of LTCUSDT")
		r.wantHeld("4.995")
		r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"stop_loss":"0.05"}}`, nil)
		r.price("90")
		var books []api.Profit
		if r.call("GET /profit", "", &books); len(books) != 1 || !books[0].Held.IsZero() || books[0].Realized.String() != "-50.89955" {
			t.Errorf("after the stop-loss: %+v, want nothing held and a loss of 50.89955", books)
		}
	})
}

func TestCoinsThatABookRecoversAreNotUnclaimed(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.onWebsite(exchange.Buy, "20")
		r.buy(`"spend":"100"`)
		r.backUp()
		r.buy(`"spend":"500"`)
		r.restore()
		r.wantUnclaimed("")
		r.settle()
		r.wantUnclaimed("")
		r.wantHeld("5.994")
	})
}

// The new book has the name of the lost one, and so its ids differ only in the generation.
func TestCoinsOfALostBookThatIsStartedAgainAreUnclaimed(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.backUp()
		r.buy(`"spend":"500"`)
		r.restore()
		time.Sleep(20 * time.Second) // for a lease
		r.price("100")
		r.buy(`"spend":"100"`)
		r.settle()
		r.claim("adopt", "4.995 for 500, 0 missing, 0 cancelled")
		r.wantHeld("5.994")
	})
}

func TestBookThatWasStoppedInTheBackupDoesNotRecoverClaimedCoins(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.buy(`"spend":"100"`)
		r.call("POST /orders", `{"symbol":"LTCUSDT","side":"SELL"}`, nil)
		r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"status":"stopping"}}`, nil)
		r.backUp()
		r.buy(`"spend":"500"`)
		r.restore()
		r.settle()
		r.claim("adopt", "4.995 for 500, 0 missing, 0 cancelled")
		r.settle()
		r.wantHeld("4.995")
	})
}

func TestWhatALostOrderBuysLaterIsUnclaimed(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.backUp()
		r.buy(`"quantity":"2","price":"95"`)
		r.buy(`"quantity":"3","price":"80"`)
		r.restore()
		r.settle()
		r.wantUnclaimed("can still buy LTC")
		r.price("94")
		time.Sleep(20 * time.Second)
		r.wantUnclaimed("bought 1.998 LTC for 190 USDT that no strategy holds (open orders: 1)")
		r.claim("adopt", "1.998 for 190, 0 missing, 1 cancelled")
		if open := r.engine.OpenOrders("hedgehog", "LTCUSDT"); len(open) > 0 {
			t.Errorf("open orders %+v, want none", open)
		}
	})
}

func TestAdoptionFreesCoinsFromTheSellOrdersOfALostBook(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.backUp()
		r.buy(`"spend":"500"`)
		r.call("POST /orders", `{"symbol":"LTCUSDT","side":"SELL","quantity":"0.999"}`, nil)
		r.call("POST /orders", `{"symbol":"LTCUSDT","side":"SELL","price":"120"}`, nil)
		r.restore()
		r.settle()
		r.claim("adopt", "3.996 for 400, 0 missing, 1 cancelled")
		r.call("POST /positions/close", `{"symbol":"LTCUSDT","book":"manual","number":0}`, nil)
		r.wantHeld("0")
	})
}

func TestUnclaimedCoinsThatTheUserSells(t *testing.T) {
	lose := func(r *restorable) {
		r.backUp()
		r.buy(`"spend":"500"`)
		r.restore()
		r.settle()
	}
	t.Run("all", func(t *testing.T) {
		withRestorable(t, func(r *restorable) {
			lose(r)
			r.onWebsite(exchange.Sell, "4.99")
			time.Sleep(40 * time.Second)
			r.wantUnclaimed("")
		})
	})
	t.Run("a part", func(t *testing.T) {
		withRestorable(t, func(r *restorable) {
			lose(r)
			r.onWebsite(exchange.Sell, "0.999")
			time.Sleep(40 * time.Second)
			r.wantUnclaimed("the account has 3.996 LTC that no strategy holds, of 4.995")
			r.claim("adopt", "3.996 for 400, 0.999 missing, 0 cancelled")
		})
	})
}

func TestSecondRestoreKeepsWhatWasClaimedAndWhatWasNot(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.backUp()
		r.buy(`"spend":"500"`)
		r.restore()
		r.settle()
		r.backUp()
		r.restore()
		r.settle()
		r.wantUnclaimed("bought 4.995 LTC")
		r.claim("release", "4.995 for 500, 0 missing, 0 cancelled")
		r.wantHeld("0")
		r.backUp()
		r.buy(`"spend":"100"`)
		r.restore()
		r.settle()
		r.wantUnclaimed("bought 0.999 LTC")
	})
}

// Only the open order is older than the latest thousand.
func TestLostOrderBeforeManyOthersIsFound(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.backUp()
		r.buy(`"quantity":"2","price":"95"`)
		for range 1000 {
			r.onWebsite(exchange.Buy, "0.1")
		}
		r.restore()
		r.settle()
		r.price("94")
		time.Sleep(20 * time.Second)
		r.wantUnclaimed("bought 1.998 LTC for 190 USDT")
	})
}

// loseOrders restores a backup that lacks 4.995 LTC, their sell order and two buy orders.
func (r *restorable) loseOrders() {
	r.t.Helper()
	r.backUp()
	r.buy(`"spend":"500"`)
	r.call("POST /orders", `{"symbol":"LTCUSDT","side":"SELL","price":"120"}`, nil)
	r.buy(`"quantity":"2","price":"95"`)
	r.buy(`"quantity":"3","price":"80"`)
	r.restore()
}

func (r *restorable) wantOnlyTheSellOrder() {
	r.t.Helper()
	if open := r.engine.OpenOrders("hedgehog", "LTCUSDT"); len(open) != 1 || open[0].Side != exchange.Sell {
		r.t.Errorf("open orders %+v, want only the sell order", open)
	}
}

func TestHaltCancelsTheBuyOrdersOfALostBook(t *testing.T) {
	t.Run("by itself, during the search", func(t *testing.T) {
		withRestorable(t, func(r *restorable) {
			r.loseOrders()
			r.call("POST /halt", `{"level":"halt"}`, nil)
			time.Sleep(20 * time.Second)
			r.wantOnlyTheSellOrder()
			var left api.Unclaimed
			if r.call("POST /halt/unclaimed", "", &left); !left.Searching {
				t.Errorf("%+v, want that the search goes on", left)
			}
			r.settle()
			r.claim("adopt", "4.995 for 500, 0 missing, 1 cancelled")
		})
	})
	for name, startedAgain := range map[string]bool{"on request": false, "beside a book of the same name": true} {
		t.Run(name, func(t *testing.T) {
			withRestorable(t, func(r *restorable) {
				r.loseOrders()
				if r.settle(); startedAgain {
					r.buy(`"spend":"100"`)
				}
				if open := r.engine.OpenOrders("hedgehog", "LTCUSDT"); len(open) != 3 {
					t.Fatalf("open orders %+v, want all three before the halt", open)
				}
				var halting sync.WaitGroup // a call waits after its answer, and the leader would be first
				defer halting.Wait()
				halting.Go(func() { r.call("POST /halt", `{"level":"halt"}`, nil) })
				time.Sleep(10 * time.Millisecond)
				var left api.Unclaimed
				r.call("POST /halt/unclaimed", "", &left)
				if got, want := fmt.Sprint(left), "{false [{LTCUSDT LTC 4.995 2 [] }] [] []}"; got != want {
					t.Errorf("left %s, want %s", got, want)
				}
				r.wantOnlyTheSellOrder()
			})
		})
	}
}

func TestLostOrdersHaveOneRemedy(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.loseOrders()
		r.settle()
		var differences []api.Difference
		if r.call("POST /reconcile", "", &differences); len(differences) != 1 || !strings.Contains(differences[0].Text, "position adopt") {
			t.Errorf("differences %+v, want only the unclaimed coins", differences)
		}
		var overview api.Overview
		if r.call("GET /overview", "", &overview); strings.Contains(fmt.Sprint(overview.Issues), "order cancel") {
			t.Errorf("issues %+v, want no advice to cancel orders", overview.Issues)
		}
		r.wantUnclaimed("(open orders: 3)")
	})
}

func TestRestoreInventsNoTransfers(t *testing.T) {
	reconcile := func(r *restorable) (transfers []api.Difference) {
		r.call("POST /reconcile", "", &transfers)
		return slices.DeleteFunc(transfers, func(d api.Difference) bool { return !strings.Contains(d.Text, "outside of Hedgehog") })
	}
	for _, how := range []string{"recover", "adopt", "release"} {
		t.Run(how, func(t *testing.T) {
			withRestorable(t, func(r *restorable) {
				wantNone := func(when string) {
					if transfers := reconcile(r); len(transfers) > 0 {
						t.Errorf("%s: %+v, want no transfers", when, transfers)
					}
				}
				if how == "recover" {
					r.buy(`"spend":"100"`)
				}
				r.backUp()
				r.buy(`"spend":"500"`)
				r.restore()
				wantNone("during the search")
				r.settle()
				r.buy(`"spend":"100"`) // only assets of books are compared
				if wantNone("after the search"); how != "recover" {
					r.claim(how, "4.995 for 500, 0 missing, 0 cancelled")
				}
				wantNone("at the end")
				r.onWebsite(exchange.Buy, "1")
				if transfers := reconcile(r); len(transfers) != 2 {
					t.Errorf("transfers %+v, want those of a purchase on the website", transfers)
				}
			})
		})
	}
}

func TestAdoptionDuringHaltSellSaysThatItSells(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.loseOrders()
		r.settle()
		r.call("POST /halt", `{"level":"sell"}`, nil)
		var c api.Claim
		if r.call("POST /positions/adopt", litecoin, &c); !c.Selling {
			t.Errorf("%+v, want that it is being sold", c)
		}
		r.price("100")
		r.wantHeld("0")
	})
}

func TestStartBesideUnclaimedCoinsWarns(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.loseOrders()
		r.settle()
		start := func() string {
			var s api.Settings
			r.call("PATCH /symbols/LTCUSDT", `{"book":"dca","trading":{"strategy":"dca","status":"on","budget":"300"}}`, &s)
			return strings.Join(s.Warnings, "\n")
		}
		if warnings := start(); !strings.Contains(warnings, "before the cluster was restored (open orders: 3)") {
			t.Errorf("warnings %q, want one of the lost orders", warnings)
		}
		r.claim("release", "4.995 for 500, 0 missing, 3 cancelled")
		if warnings := start(); warnings != "" {
			t.Errorf("warnings %q after the release", warnings)
		}
	})
}
