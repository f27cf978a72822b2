package integration_test

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

var (
	tightFirst = flag.Uint64("tight-first", 0, "first seed of TestTightMoneyPassesBetweenBooks")
	tightRuns  = flag.Uint64("tight-runs", 8, "number of its seeds; with -short, a quarter of them run")
)

const (
	turnBudget  = 500 // of each script, in USDT
	turnCount   = 4
	turnDCACoin = "LTC"
	// A script holds its coin while the candles close at the higher price.
	turnHigh, turnLow = "100.1", "99.9"
	// A purchase waits for nine seconds, and last reads the account after eight. The rest is for the refusal and the order to travel.
	turnFreedBy, turnBoughtBy = 7, 12 // seconds of the candle
)

// turnScripts have the same signals.
var turnScripts = map[string]string{
	"rules": "entry, exit = close > 100, close < 100",
	"decide": `def decide(m):
    if m.close[-1] < 100:
        return sell()
    if not m.held:
        return buy(spend = m.budget)
`,
	"memory": `def decide(m):
    if m.close[-1] < 100:
        m.memory["bought"] = False
        return sell()
    if not m.memory.get("bought"):
        m.memory["bought"] = True
        return buy(spend = m.budget)
`,
}

// turnStory is two or three books on an account that pays for one script, for dca if it trades, and has a leftover.
type turnStory struct {
	setup
	scripts      []string // in the order of tightCoins
	leftover     int64    // in USDT
	limited      bool     // a risk limit is tight instead of the account; the budgets exceed it, so it cuts nothing
	safetyOrders int      // 0: dca does not trade
	deal         string   // its further parameters, as fields of a JSON object
	grid         string   // further parameters of a grid that bids in place of the safety orders; "": dca trades
	endsAt       string   // the price that ends that grid after the last turn
	paid         int64    // for each of the user's coins with which dca or the grid begins; 0: it begins with cash
	turns        []turn   // one for each candle from the second on
}

// turn is what happens in one candle.
type turn struct {
	holders []int // the scripts whose signal is to hold; at most one of them lacks its coins
	lags    []int // by script: the seconds after which it sees the candle's start, if it sells
	outage  outage
}

// outage is a shutdown of all nodes, and their restart.
type outage int

const (
	noOutage      outage = iota
	outageAtStart        // of the candle, so that all books decide right after the restart
	outageHalfway        // of the candle, when a purchase may be waiting for money
)

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func drawTurnStory(seed uint64) turnStory {
	r := rand.New(rand.NewPCG(seed, 136))
	s := turnStory{leftover: oneOf[int64](r, 20, 20, 100, 250), limited: r.IntN(6) == 0, safetyOrders: oneOf(r, 0, 0, 3, 5)}
	s.setup = setup{okx: r.IntN(2) == 0, paper: r.IntN(3) == 0, nodes: oneOf(r, 1, 1, 3), distance: oneOf(r, 0, tightDistance)}
	count := 2
	if s.safetyOrders == 0 {
		count = oneOf(r, 2, 3)
	}
	for range count {
		s.scripts = append(s.scripts, oneOf(r, "rules", "decide", "memory"))
	}
	holders := []int{r.IntN(count)}
	s.turns = []turn{{holders: holders, lags: make([]int, count)}}
	for range turnCount {
		other := (holders[0] + 1 + r.IntN(count-1)) % count
		allHaveCoins := s.leftover > turnBudget/10 && !s.limited
		switch {
		case len(holders) == 1 && r.IntN(3) == 0: // nobody sells
			holders = []int{holders[0], other}
		case len(holders) == 1, allHaveCoins: // all others sell
			holders = []int{other}
		default: // the purchase that has waited gets its money
			holders = holders[1:]
		}
		next := turn{holders: holders, outage: oneOf(r, noOutage, noOutage, noOutage, outageAtStart, outageHalfway)}
		if len(holders) == 2 && s.safetyOrders > 0 {
			next.outage = oneOf(r, noOutage, outageAtStart, outageHalfway)
		}
		for range count {
			next.lags = append(next.lags, r.IntN(6))
		}
		s.turns = append(s.turns, next)
	}
	r = rand.New(rand.NewPCG(seed, 138))
	s.deal = fmt.Sprintf(`"trail":%q,"first_scale":%q`, oneOf(r, "0", "0.003"), oneOf(r, "1", "1", "2"))
	if s.safetyOrders > 0 && r.IntN(3) == 0 {
		s.safetyOrders = 22
		s.deal += `,"deviation":"0.005","step_scale":"1","volume_scale":"1"`
	}
	r = rand.New(rand.NewPCG(seed, 139))
	if s.safetyOrders > 0 && s.safetyOrders <= 5 && r.IntN(2) == 0 {
		s.grid = fmt.Sprintf(`"spacing":%q,"trail_up":%q`, oneOf(r, "arithmetic", "geometric"), oneOf(r, "false", "true"))
		s.endsAt = oneOf(r, "79", "79", "121")
	}
	r = rand.New(rand.NewPCG(seed, 154))
	if s.safetyOrders > 0 {
		s.paid = oneOf[int64](r, 0, 0, 100, 110)
	}
	return s
}

// dcaBudget is so low that no script's purchase fits whole into the leftover and the money of cancelled safety orders.
// One that did could take that money after a restart.
func (s turnStory) dcaBudget() int64 {
	if s.safetyOrders == 0 {
		return 0
	}
	return turnBudget - 10 - s.leftover
}

// own returns the user's coins that dca or the grid begins with. They cost as much as a level of the grid.
func (s turnStory) own() strategy.Coins {
	if s.paid == 0 {
		return strategy.Coins{}
	}
	hundredths := 100 * s.dcaBudget() / int64(min(s.safetyOrders, 5)+2) / s.paid
	return strategy.Coins{Quantity: decimal.New(hundredths, -2), Price: decimal.New(s.paid, 0)}
}

// savedCoins returns what the user buys at the exchange before the start. An account with play money gets the coins that it lacks.
func (s turnStory) savedCoins() int64 {
	if s.paid == 0 || s.paper {
		return 0
	}
	return 2
}

// begin starts dca or the grid. A handover must cause no fill, but the grid buys for its other level above the price.
func (s turnStory) begin(r *tightRun, name, settings string) {
	if s.paid == 0 {
		r.trade(turnDCACoin, name, settings)
		return
	}
	if s.savedCoins() > 0 {
		saved := exchange.OrderRequest{Symbol: turnDCACoin + "USDT", ClientID: "saved", Side: exchange.Buy, Type: exchange.Market}
		saved.Quantity = decimal.New(s.savedCoins(), 0)
		if _, err := r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: saved}); err != nil {
			r.t.Fatal(err)
		}
	}
	want := len(r.fills(turnDCACoin))
	if s.grid != "" {
		want++
	}
	request := api.StartRequest{Symbols: []string{r.symbol(turnDCACoin)}, Own: new(s.own())}
	request.Trading = fmt.Appendf(nil, `{"strategy":%q,%s}`, name, settings)
	started, err := r.first().Start(r.t.Context(), request)
	if err != nil || len(started.Settings) != 1 {
		r.t.Fatalf("start %s with %s: %+v, %v", name, s.own(), started, err)
	}
	time.Sleep(8 * time.Second)
	r.expect(len(r.fills(turnDCACoin)) == want && r.bids(turnDCACoin) == s.safetyOrders, "the handover has other fills or bids")
}

func (s turnStory) coins() []string { return tightCoins[:len(s.scripts)] }

// holds reports whether a script's signal in a candle is to hold its coin.
func (s turnStory) holds(script, candle int) bool {
	return candle > 0 && slices.Contains(s.turns[candle-1].holders, script)
}

func (s turnStory) start(t *testing.T) *tightRun {
	prices := map[string]string{turnDCACoin: "100"}
	for _, coin := range s.coins() {
		prices[coin] = turnLow
	}
	money := turnBudget + s.leftover + s.dcaBudget()
	balance := money - s.own().Cost().IntPart() + 100*s.savedCoins()
	if s.limited {
		balance *= 100
	}
	r := startTightRun(t, s.setup, balance, prices)
	if s.limited {
		r.send("PUT /limits", `{"assets":{"USDT":{"budget":"%d"}}}`, money)
	}
	if s.grid != "" { // two levels are above the price
		const settings = `"budget":"%d","pause":"0s","stop_price":"80","take_profit_price":"120",
			"params":{"buy_above":"true","lower":"%d","upper":"105","levels":"%d",%s}`
		s.begin(r, "grid", fmt.Sprintf(settings, s.dcaBudget(), 101-2*s.safetyOrders, s.safetyOrders+2, s.grid))
	} else if s.safetyOrders > 0 {
		const settings = `"budget":"%d","stop_loss":"0.2","params":{"safety_orders":"%d",%s}`
		s.begin(r, "dca", fmt.Sprintf(settings, s.dcaBudget(), s.safetyOrders, s.deal))
	}
	for i, name := range s.scripts {
		r.addScript(name, turnScripts[name])
		r.trade(tightCoins[i], name, fmt.Sprintf(`"budget":"%d","pause":"0s"`, turnBudget))
	}
	return r
}

// play runs a turn from second 55 of the candle before until second 54 of its own.
func (s turnStory) play(r *tightRun, candle int, turn turn) {
	r.sleepUntil(candle-1, 55)
	for i, coin := range s.coins() {
		price := turnLow
		if slices.Contains(turn.holders, i) {
			price = turnHigh
		}
		r.setPrice(coin, price)
	}
	switch turn.outage {
	case outageAtStart:
		r.shutDown()
		time.Sleep(max(time.Until(r.at(candle, 2)), 0))
		r.restart()
	case noOutage, outageHalfway:
		r.sleepUntil(candle, 0)
		for i, coin := range s.coins() {
			if !slices.Contains(turn.holders, i) {
				r.silence(coin, r.at(candle, turn.lags[i]))
			}
		}
	}
	if turn.outage == outageHalfway {
		r.sleepUntil(candle, turnBoughtBy+1)
		r.shutDown()
		r.restart()
	}
	r.sleepUntil(candle, 54)
}

// costAt returns the cost of the coins that a script holds at a time. It always sells them all.
func costAt(fills []exchange.Fill, at time.Time) (cost float64) {
	for _, f := range fills {
		switch {
		case f.Time.Time().After(at):
		case f.Side == exchange.Buy:
			cost += valueOfFill(f)
		default:
			cost = 0
		}
	}
	return cost
}

// turnFills has the fills of each script.
type turnFills [][]exchange.Fill

// room returns the money that the other scripts leave to one at a time, without their fees and losses.
func (s turnStory) room(fills turnFills, script int, at time.Time) float64 {
	left := float64(turnBudget + s.leftover)
	for i := range fills {
		if i != script {
			left -= costAt(fills[i], at)
		}
	}
	return left
}

// purchaseFor returns the amount of a purchase that has a room. It is 0 if the purchase must wait for money.
func (s turnStory) purchaseFor(room float64) float64 {
	least := turnBudget / 10.0
	if s.limited {
		least = turnBudget
	}
	if room < least {
		return 0
	}
	return min(room, turnBudget)
}

// judge compares the fills and open orders at the end of a turn with its signals.
func (s turnStory) judge(r *tightRun, candle int) {
	var fills turnFills
	for _, coin := range s.coins() {
		fills = append(fills, r.fills(coin))
	}
	for i, coin := range s.coins() {
		in := fmt.Sprintf("in candle %d, %s", candle, coin)
		before, after := costAt(fills[i], r.at(candle, 0)), costAt(fills[i], time.Now())
		switch {
		case !s.holds(i, candle):
			r.expect(after == 0, in+" has not sold")
		case before > 0:
			r.expect(after == before, in+" has traded without a signal")
		default:
			s.judgePurchase(r, fills, i, candle)
		}
		r.expect(after <= turnBudget+1, in+" has exceeded its budget")
		for _, f := range fills[i] {
			at := f.Time.Time()
			r.expect(!s.limited || costAt(fills[i], at) <= s.room(fills, i, at)+1, in+" has exceeded the limit")
		}
	}
	if s.safetyOrders > 0 {
		bids := r.bids(turnDCACoin)
		r.expect(bids == s.safetyOrders, fmt.Sprintf("in candle %d, dca has %d of %d safety orders", candle, bids, s.safetyOrders))
	}
}

// judgePurchase checks the amount and the time of the purchase that a script owes in a candle.
func (s turnStory) judgePurchase(r *tightRun, fills turnFills, script, candle int) {
	signal := candle
	for s.holds(script, signal-1) {
		signal--
	}
	coin, outage := tightCoins[script], s.turns[candle-1].outage
	// After a restart, a script that had no money in an earlier candle can be the first to buy.
	least := min(s.room(fills, script, r.at(signal, 0)), s.room(fills, script, r.at(signal, 54)))
	hadNoMoney := s.purchaseFor(least) == 0
	hasBought := costAt(fills[script], time.Now()) > 0
	if hadNoMoney && !hasBought && s.scripts[script] == "memory" { // its memory stands, as the manual says, so it asks no more
		if signal == candle && outage == noOutage {
			told := r.first().problems(r.t, api.IssueOrder) + r.first().problems(r.t, api.IssueSignalExpired)
			r.expect(strings.Contains(told, coin), "no problem names the lost purchase of "+coin)
		}
		return
	}
	freedBy, boughtBy := r.at(candle, turnFreedBy), r.at(candle, turnBoughtBy)
	if hadNoMoney || outage == outageAtStart { // a purchase without money is retried ever more rarely
		freedBy, boughtBy = time.Now(), time.Now()
	}
	spent, want := costAt(fills[script], boughtBy), s.purchaseFor(s.room(fills, script, freedBy))
	// A cut of up to a tenth does not wait. Fees and losses take some USDT of the leftover.
	r.expect(spent >= 0.9*want-10, fmt.Sprintf("in candle %d, %s has bought for %.0f in time, want %.0f", candle, coin, spent, want))
}

// endGrid lets the price jump beyond one of the grid's ends, and return. Only the buy orders that this jump passes may still fill.
func (s turnStory) endGrid(r *tightRun) {
	purchases := func() int {
		return len(slices.DeleteFunc(r.fills(turnDCACoin), func(f exchange.Fill) bool { return f.Side != exchange.Buy }))
	}
	want := purchases()
	if s.endsAt == "79" {
		want += s.safetyOrders
	}
	r.hold(turnDCACoin, s.endsAt, 10)
	r.hold(turnDCACoin, "100", 10)
	r.shutDown()
	r.restart()
	r.hold(turnDCACoin, "100", 30)
	r.expect(purchases() == want && r.bids(turnDCACoin) == 0, "the grid buys after its end")
	coins := s.own().Quantity.InexactFloat64() - float64(s.savedCoins())
	for _, f := range r.fills(turnDCACoin) {
		coins += map[exchange.Side]float64{exchange.Buy: 1, exchange.Sell: -1}[f.Side] * f.Quantity.InexactFloat64()
	}
	r.expect(math.Abs(coins) < 0.1, "the grid has sold other than its coins at its end")
}

// TestTightMoneyPassesBetweenBooks lets scripts take turns on one account, beside dca or a grid and across restarts. A buyer must get
// the money that a seller frees within seconds, must not wait longer for money that stays in use, and must leave the others their bids.
func TestTightMoneyPassesBetweenBooks(t *testing.T) {
	runs := *tightRuns
	if testing.Short() {
		runs /= 4
	}
	for seed := *tightFirst; seed < *tightFirst+runs; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withScriptsInVirtualTime(t, func(t *testing.T) {
				s := drawTurnStory(seed)
				t.Logf("-tight-first %d -tight-runs 1: %s, scripts %s, leftover %d, limited %t, %d safety orders, %s, own %s, turns %+v",
					seed, s.setup, s.scripts, s.leftover, s.limited, s.safetyOrders, cmp.Or(s.grid, s.deal), s.own(), s.turns)
				r := s.start(t)
				for i, turn := range s.turns {
					s.play(r, i+1, turn)
					s.judge(r, i+1)
				}
				if s.grid != "" {
					s.endGrid(r)
				}
			})
		})
	}
}
