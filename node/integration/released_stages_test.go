package integration_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// releasedAccount is a node with its exchange, in a directory of a release's recording.
type releasedAccount struct {
	dir       string
	money     strategy.Money
	limits    string // those of USDT, as the user has sent them; empty: none
	paysInBNB bool
	books     []releasedBook
}

// releasedBook is the only book of its symbol. It goes through the recorded stages with the released program, and through the
// continued ones with this program.
type releasedBook struct {
	symbol              string
	settings            string // as the user has sent them
	stored              string // the settings, if the node stores them in another form
	script              string // the source of the strategy, which has the name "script"
	own                 string // the user's coins with which it begins, such as "2@60"
	basket              string // the name of the basket that has only this symbol
	onSignal            bool   // the basket waits for signals
	recorded, continued []bookStage
	added               []plainOrder // the orders that the upgrade places
	profit              float64      // of the closed positions, if the exchange's fills alone do not give it
}

// engineSymbol returns the simulated exchange's name of the symbol, which lacks OKX's dash.
func (b releasedBook) engineSymbol() string { return strings.ReplaceAll(b.symbol, "-", "") }

// bookStage is a price, and what the exchange has of a book once it has acted on that price.
type bookStage struct {
	request string // what the user sends before the price moves: a method, a path below /api/v1, and a body
	price   float64
	status  strategy.Status // empty: on
	fills   []plainOrder    // since the stage before
	open    []plainOrder
}

// noBook is the status of a symbol whose book has been removed, as that of a stopped basket is after its last sale.
const noBook strategy.Status = "no book"

// after returns the stage with a request.
func (s bookStage) after(request string) bookStage {
	s.request = request
	return s
}

// stageOf returns a stage by its index. After the last one, nothing happens any more.
func stageOf(stages []bookStage, i int) bookStage {
	if i < len(stages) {
		return stages[i]
	}
	return stages[len(stages)-1].unchanged()
}

// unchanged returns the stage that follows s if the price stays.
func (s bookStage) unchanged() bookStage {
	return bookStage{price: s.price, status: s.status, open: s.open}
}

// plainOrder is an open order or a fill.
type plainOrder struct {
	kind            string // buy, sell or stop
	price, quantity float64
}

func buyFor(price, amount float64) plainOrder   { return plainOrder{"buy", price, amount / price} }
func sellAt(price, quantity float64) plainOrder { return plainOrder{"sell", price, quantity} }
func stopAt(price, quantity float64) plainOrder { return plainOrder{"stop", price, quantity} }

func plainOrderOf(side exchange.Side, price, quantity decimal.Decimal) plainOrder {
	return plainOrder{strings.ToLower(string(side)), price.InexactFloat64(), quantity.InexactFloat64()}
}

// matchOrders reports whether two lists have the same orders, but for rounding and the fees that are paid in coins.
func matchOrders(got, want []plainOrder) bool {
	compare := func(a, b plainOrder) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.price, b.price), cmp.Compare(a.quantity, b.quantity))
	}
	match := func(a, b plainOrder) bool {
		samePrice := math.Abs(a.price/b.price-1) < 0.001
		sameQuantity := math.Abs(a.quantity/b.quantity-1) < 0.01
		return a.kind == b.kind && samePrice && sameQuantity
	}
	return slices.EqualFunc(slices.SortedFunc(slices.Values(got), compare), slices.SortedFunc(slices.Values(want), compare), match)
}

// TestReleasedBooksGoOn opens each recorded account from its database, and with -all-releases also from its backup and its
// snapshot. The books must have their settings, profits and orders, and trade on.
func TestReleasedBooksGoOn(t *testing.T) {
	if testing.Short() {
		t.Skip("trades on with the books of each release")
	}
	sources := []string{"database"}
	if *allReleases {
		sources = append(sources, "backup", "snapshot")
	}
	for _, name := range chosenReleases(t, releasesBefore(t, release015)...) {
		accounts := releasedAccounts
		if name == release015 {
			accounts = accountsOf015
		}
		for _, a := range accounts {
			for _, source := range sources {
				t.Run(name+"/"+a.dir+"/"+source, func(t *testing.T) { a.goOn(t, filepath.Join(releasedtest.Unpack(t, name), a.dir), source) })
			}
		}
	}
}

// record starts the books on a new node in dir, and takes them through their recorded stages.
func (a releasedAccount) record(t *testing.T, dir string) {
	synctest.Test(t, func(t *testing.T) {
		n, stop := a.start(t, dir, copyOften)
		defer stop()
		if a.money == strategy.RealMoney {
			n.allowRealMoney(t)
		}
		if a.limits != "" {
			n.send(t, `PUT /limits {"assets":{"USDT":`+a.limits+`},"distance":"0.5","brake":30,"leverage":4}`)
		}
		for range 3 { // a script needs candles
			time.Sleep(time.Minute)
			n.tradeAt(t, n.prices(func(b releasedBook) bookStage { return b.recorded[0] }))
		}
		for _, b := range a.books {
			n.startBook(t, b)
		}
		n.play(t, func(b releasedBook) []bookStage { return b.recorded })
		n.checkStored(t)
		if usdt := orFail(n.db.Replicated.RiskState(t.Context()))(t).Assets["USDT"]; a.paysInBNB && usdt.FeesValue.IsZero() {
			t.Errorf("the profit lacks the fees in BNB: %+v", usdt)
		}
		time.Sleep(3 * time.Minute) // for a backup and a snapshot
	})
	keepLatestBackup(t, dir)
	recordDatabase(t, dir)
}

// goOn takes the books of the node in dir through their continued stages.
func (a releasedAccount) goOn(t *testing.T, dir, source string) {
	last := checkReleasedDatabase(t, dir)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(last.Time().Add(time.Hour)))
		switch source {
		case "backup":
			restoreData(t, dir)
		case "snapshot":
			removeDatabase(t, dir)
		}
		n, stop := a.start(t, dir, func(*node.Config, *node.Environment) {})
		defer stop()
		if source == "backup" {
			n.change(t, "", "POST", "/api/v1/halt", `{"level":""}`)
		}
		time.Sleep(2 * time.Minute) // a recovered cluster waits before it trades
		n.play(t, func(b releasedBook) []bookStage {
			resumed := stageOf(b.recorded, len(b.recorded))
			resumed.open = slices.Concat(resumed.open, b.added)
			return []bookStage{resumed}
		})
		if version := orFail(n.db.Replicated.ClusterState(t.Context()))(t).Version; version != replicated.CommandVersion {
			t.Fatalf("cluster version %d, want the upgrade to %d", version, replicated.CommandVersion)
		}
		n.checkStored(t)
		n.play(t, func(b releasedBook) []bookStage { return b.continued })
	})
}

// accountNode is the running node of a releasedAccount.
type accountNode struct {
	*solitaryNode
	releasedAccount
	db      *storage.DB
	checked map[string]int // by symbol: the number of fills that earlier stages have had
}

// start starts the account's node and exchange in dir.
func (a releasedAccount) start(t *testing.T, dir string, change func(*node.Config, *node.Environment)) (n *accountNode, stop func()) {
	t.Helper()
	var symbols []string
	for _, b := range a.books {
		symbols = append(symbols, b.engineSymbol())
	}
	if a.paysInBNB {
		symbols = append(symbols, "BNBUSDT", "XRPBNB") // an account begins with a balance in each quote asset
	}
	s, stopNode := startSolitaryNodeWith(t, dir, func(c *node.Config, env *node.Environment) {
		if a.money == strategy.RealMoney {
			countAsRealMoney(c)
		}
		if exchange.IsPerpetual(symbols[0]) {
			c.Exchange = "okx-futures+" + c.Exchange
		}
		change(c, env)
	}, symbols...)
	s.engine.PayCommissionsInBNB(a.paysInBNB)
	n = &accountNode{solitaryNode: s, releasedAccount: a, checked: make(map[string]int)}
	for _, b := range a.books {
		n.checked[b.symbol] = len(n.fills(b))
	}
	n.db = orFail(storage.OpenReadOnly(t.Context(), filepath.Join(dir, "data", "hedgehog.db")))(t)
	return n, func() {
		if err := n.db.Close(); err != nil {
			t.Error(err)
		}
		stopNode()
	}
}

// send sends a request in the form of bookStage.request.
func (n *accountNode) send(t *testing.T, request string) string {
	t.Helper()
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	return n.change(t, "", method, "/api/v1"+path, body)
}

// startBook starts a book or its basket, with the script or the coins that it needs.
func (n *accountNode) startBook(t *testing.T, b releasedBook) {
	t.Helper()
	path := "/symbols/start"
	fields := fmt.Sprintf(`"symbols":[%q],"trading":%s`, b.symbol, b.settings)
	if b.basket != "" {
		path = "/baskets/" + b.basket + "/start"
	}
	if b.onSignal {
		fields += `,"on_signal":true`
	}
	if b.script != "" {
		n.send(t, fmt.Sprintf(`POST /strategies {"name":"script","source":%q}`, b.script))
	}
	if b.own != "" {
		coins := coinsOf(b.own)
		n.buyByHand(t, b, coins.Quantity.Mul(decimal.New(2, 0))) // the strategy must not sell the other half
		fields += fmt.Sprintf(`,"own":{"quantity":"%s","price":"%s"}`, coins.Quantity, coins.Price)
	}
	n.send(t, "POST "+path+" {"+fields+"}")
}

// buyByHand has the user buy coins without the node.
func (n *accountNode) buyByHand(t *testing.T, b releasedBook, quantity decimal.Decimal) {
	t.Helper()
	order := exchange.OrderRequest{Symbol: b.symbol, ClientID: "web1", Side: exchange.Buy, Type: exchange.Market, Quantity: quantity}
	orFail(n.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: order}))(t)
	n.tradeAt(t, n.prices(func(b releasedBook) bookStage { return b.recorded[0] }))
	n.checked[b.symbol] = len(n.fills(b))
}

// fills returns a book's fills according to the exchange.
func (n *accountNode) fills(b releasedBook) []exchange.Fill {
	return n.engine.Fills("hedgehog", b.engineSymbol(), sim.FillQuery{})
}

// prices returns the price of each symbol in a stage.
func (n *accountNode) prices(stage func(releasedBook) bookStage) map[string]exchange.Units {
	prices := make(map[string]exchange.Units)
	for _, b := range n.books {
		prices[b.engineSymbol()] = exchange.MustParseUnits(strconv.FormatFloat(stage(b).price, 'f', 4, 64))
	}
	if n.paysInBNB {
		prices["BNBUSDT"] = exchange.MustParseUnits("500")
	}
	return prices
}

// play takes all books through their stages side by side, and checks each stage.
func (n *accountNode) play(t *testing.T, stages func(releasedBook) []bookStage) {
	t.Helper()
	count := 0
	for _, b := range n.books {
		count = max(count, len(stages(b)))
	}
	for i := range count {
		stage := func(b releasedBook) bookStage { return stageOf(stages(b), i) }
		for _, b := range n.books {
			if request := stage(b).request; request != "" {
				n.send(t, request)
			}
		}
		for range 6 { // longer than a pause, and than a stop order needs to move
			n.tradeAt(t, n.prices(stage))
			time.Sleep(10 * time.Second)
		}
		for _, b := range n.books {
			n.checkStage(t, b, stage(b))
		}
		if t.Failed() {
			t.FailNow()
		}
	}
}

// checkStage checks a book's new fills and open orders at the exchange, and its status.
func (n *accountNode) checkStage(t *testing.T, b releasedBook, want bookStage) {
	t.Helper()
	var fills, open []plainOrder
	for _, f := range n.fills(b)[n.checked[b.symbol]:] {
		fills = append(fills, plainOrderOf(f.Side, f.Price, f.Quantity))
	}
	n.checked[b.symbol] += len(fills)
	if !matchOrders(fills, want.fills) {
		t.Errorf("%s at %v: fills %v, want %v", b.symbol, want.price, fills, want.fills)
	}
	for _, o := range n.engine.OpenOrders("hedgehog", b.engineSymbol()) {
		if o.StopPrice.IsPositive() {
			open = append(open, stopAt(o.StopPrice.InexactFloat64(), o.OriginalQuantity.InexactFloat64()))
		} else {
			open = append(open, plainOrderOf(o.Side, o.Price, o.OriginalQuantity))
		}
	}
	if !matchOrders(open, want.open) {
		t.Errorf("%s at %v: open orders %v, want %v", b.symbol, want.price, open, want.open)
	}
	if got, status := n.settings(t, b)["status"], cmp.Or(want.status, strategy.On); got != string(status) {
		t.Errorf("%s at %v: status %v, want %s", b.symbol, want.price, got, status)
	}
}

// settings returns a book's settings as the API shows them, or only the status noBook.
func (n *accountNode) settings(t *testing.T, b releasedBook) map[string]any {
	t.Helper()
	var answer struct{ Books []map[string]any }
	text := n.change(t, "", http.MethodGet, "/api/v1/symbols/"+b.symbol, "")
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&answer); err != nil || len(answer.Books) > 1 {
		t.Fatalf("settings %s, %v; want one book", text, err)
	}
	if len(answer.Books) == 0 {
		return map[string]any{"status": string(noBook)}
	}
	return answer.Books[0]
}

// checkStored checks that the node has the user's settings and limits, and the profits and fees of the recorded stages.
func (n *accountNode) checkStored(t *testing.T) {
	t.Helper()
	safety := orFail(n.db.Replicated.RiskState(t.Context()))(t)
	if a := safety.Account; a.Money != n.money || a.RealMoneyAllowed != (n.money == strategy.RealMoney) {
		t.Errorf("account %+v, want %s money that may be traded", a, n.money)
	}
	n.checkLimits(t, safety.Limits)
	for _, b := range n.books {
		for _, lost := range lostContent(b.symbol, n.settings(t, b), parseContent(cmp.Or(b.stored, b.settings))) {
			t.Error(lost)
		}
		n.checkProfit(t, b)
		n.checkFeesInBNB(t, b)
	}
}

// checkLimits compares the limits with those that the user has sent.
func (n *accountNode) checkLimits(t *testing.T, got strategy.Limits) {
	t.Helper()
	if n.limits == "" {
		if len(got.Assets) > 0 {
			t.Errorf("limits %+v, want none", got)
		}
		return
	}
	stored := string(orFail(json.Marshal(got.Assets["USDT"]))(t))
	for _, lost := range lostContent("limits", parseContent(stored), parseContent(n.limits)) {
		t.Error(lost)
	}
}

// checkProfit compares the profit of a book's closed positions with the exchange's fills up to the last sale of all its coins.
// Release 0.15 has left fees in BNB out of it.
func (n *accountNode) checkProfit(t *testing.T, b releasedBook) {
	t.Helper()
	valuesFees := !orFail(n.db.Replicated.RiskState(t.Context()))(t).Assets["USDT"].FeesValue.IsZero()
	var cash, held, want float64
	for _, f := range n.fills(b) {
		quantity := f.Quantity.InexactFloat64()
		if f.Side == exchange.Sell {
			quantity = -quantity
		}
		held += quantity
		cash -= quantity * f.Price.InexactFloat64()
		if f.CommissionAsset == "USDT" {
			cash -= f.Commission.InexactFloat64()
		}
		if f.CommissionAsset == "BNB" && valuesFees {
			cash -= 500 * f.Commission.InexactFloat64()
		}
		if math.Abs(held) < 1 { // fees and dust
			want = cash
		}
	}
	want = cmp.Or(b.profit, want)
	earnings := orFail(n.db.Replicated.Earnings(t.Context(), b.symbol))(t)
	if len(earnings) != 1 || math.Abs(earnings[0].Profit.InexactFloat64()-want) > 0.1 { // dust is worth less
		t.Errorf("earnings %+v, want a profit of %.2f", earnings, want)
	}
}

// checkFeesInBNB compares the BNB that a book's positions have paid with the exchange's fills.
func (n *accountNode) checkFeesInBNB(t *testing.T, b releasedBook) {
	t.Helper()
	var got, want decimal.Decimal
	for _, f := range n.fills(b) {
		if inBNB := f.CommissionAsset == "BNB"; inBNB != n.paysInBNB {
			t.Errorf("fill %+v, want its fee in BNB: %t", f, n.paysInBNB)
		} else if inBNB {
			want = want.Add(f.Commission)
		}
	}
	for _, p := range storagetest.Positions(t, n.db, b.symbol) {
		got = got.Add(p.Fees["BNB"])
	}
	if !got.Equal(want) {
		t.Errorf("the positions of %s have paid %s BNB, want %s", b.symbol, got, want)
	}
}
