package simulation_test

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/basket"
)

// basketName is the name of the basket, which trades the symbols of a run beside their own books.
const basketName = "top"

// fillBound is how long a basket whose strategy always wants to buy may take to become full, without faults. A trader
// pauses up to 32 seconds after refused orders.
const fillBound = 45 * time.Second

// hasBasket reports whether the run has a basket. Other properties depend on whether the seed is even.
func (w *world) hasBasket() bool { return !*withSignals && (*withBaskets || w.seed%3 == 0) }

// losesPlaces reports whether the lowered limit of the run is only the number of the basket's places. With a lower budget too,
// each book would replace its orders by itself.
func (w *world) losesPlaces() bool { return w.hasBasket() && w.hasFault(loweredLimit) && w.seed%2 == 1 }

// basketSettings returns the settings of the basket's books. Their positions end soon, so that places change hands.
func (w *world) basketSettings() strategy.Settings {
	s := strategy.DefaultSettings(basketName)
	s.Status, s.Pause = strategy.On, strategy.Duration(time.Second)
	params := map[string]string{"profit_target": "0.0005", "buy_down_interval": "0.00005", "chunks": "1"}
	s.Strategy, s.MaxAge = "naive", strategy.Duration(700*time.Millisecond)
	switch w.seed / 3 % 4 {
	case 1:
		params["chunks"], params["rebuy_interval"] = "3", "0.0003"
	case 2:
		s.StopLoss, s.MaxAge = decimal.New(2, -3), 0
	case 3: // it buys at the market price, so with a maximum age it would go on after the last trade
		s.Strategy, s.StopLoss, s.MaxAge = "dca", decimal.New(2, -3), 0
		params = map[string]string{"safety_orders": "1", "deviation": "0.001", "profit_target": "0.001"}
	}
	if w.hasFault(loweredLimit) { // its buy orders have to outlast the dips, and not belong to a deal, which would keep them
		s.Strategy, params = "naive", map[string]string{"profit_target": "0.01", "buy_down_interval": "0.02", "chunks": "1"}
	}
	s.Params = make(strategy.Params)
	for name, value := range params {
		s.Params[name] = decimal.RequireFromString(value)
	}
	return withLastingExits(s)
}

// basketStart returns the request that starts the basket with a budget for each place.
func (w *world) basketStart(top, hold int, share int64, without ...string) api.BasketChange {
	s := w.basketSettings()
	s.Budget = decimal.NewFromInt(share * int64(hold))
	without = append(without, "BNB") // it has a price, but no trades
	return api.BasketChange{Top: &top, Hold: &hold, Without: &without, Trading: bookChange("", s).Trading}
}

// placeBudget is the budget of each place when the operator starts the basket.
const placeBudget = 600

// fillBasket starts the basket with more members than places, and waits until it is full.
func (w *world) fillBasket() {
	if !w.hasBasket() {
		return
	}
	first, hold := w.machines[w.names[0]], 1+w.randomInt("places", len(w.symbols)-1)
	if w.hasFault(loweredLimit) {
		hold = len(w.symbols) - 1
	}
	share := int64(placeBudget)
	if w.losesPlaces() { // the last place gets all of it
		share /= int64(hold)
	}
	var all []api.Basket
	undone := false
	for began := w.now(); w.now()-began < fillBound; time.Sleep(w.randomDuration("operator looks at the basket", 200*time.Millisecond, 300*time.Millisecond)) {
		all = nil
		err := w.callAPI(context.Background(), first, http.MethodGet, "/baskets", nil, &all)
		eligible := len(w.symbols)
		if len(all) > 0 {
			eligible -= ineligible(all[0])
			hold = min(hold, max(eligible, 1))
		}
		switch {
		case err != nil, len(all) > 0 && all[0].Choosing:
		case len(all) == 0 || all[0].Hold != hold || members(all[0]) < eligible: // also after a request that took effect late
			err := w.callAPI(context.Background(), first, http.MethodPost, "/baskets/"+basketName+"/start", w.basketStart(len(w.symbols), hold, share), nil)
			w.logf("operator: starts the basket with %d places: %s", hold, outcome(err))
		case all[0].Full:
			w.logf("the basket is full after %v", w.now()-began)
			return
		case w.now()-began > fillBound/3 && !undone: // a halt or a limit whose request timed out can take effect late
			w.logf("operator: undoes the changes of users again: %s", outcome(w.resetUserChanges()))
			undone = true
		}
	}
	w.recorder.addViolation("basket-fills", "the basket is not full after %v: %+v", fillBound, all)
}

// ineligible returns the number of symbols that the rule leaves out because a fault has enlarged their tick or halted them.
func ineligible(b api.Basket) int {
	n, all := 0, slices.Clone(b.Others)
	for _, m := range b.Members { // a leaving member can be ineligible
		all = append(all, m.BasketCandidate)
	}
	for _, c := range all {
		if c.Reason == basket.Coarse || strings.HasPrefix(c.Reason, "trading halted by the exchange") {
			n++
		}
	}
	return n
}

func members(b api.Basket) int {
	return len(slices.DeleteFunc(slices.Clone(b.Members), func(m api.BasketMember) bool { return m.State == api.MemberLeaving }))
}

// basketUser is a client that stops the basket, and starts it with other members, places and budgets.
type basketUser struct{ *client }

// act sends one random request to a random node, or none. The request may fail.
func (u *basketUser) act() {
	w := u.w
	m, path, body := w.machines[w.names[u.random.IntN(len(w.names))]], "/start", any(nil)
	switch n := u.random.IntN(12); {
	case n == 0:
		path = "/stop"
	case n < 6:
		top := len(w.symbols) - u.random.IntN(2)
		var without []string
		if u.random.IntN(2) == 0 {
			without = append(without, w.symbols[u.random.IntN(len(w.symbols))])
		}
		body = w.basketStart(top, 1+u.random.IntN(top-1), 200+100*u.random.Int64N(9), without...)
	default:
		return
	}
	err := w.callAPI(context.Background(), m, http.MethodPost, "/baskets/"+basketName+path, body, nil)
	text, _ := json.Marshal(body) // callAPI has failed with the same error
	w.logf("%s: POST %s %s at %s: %s", u.name, path, text, m.name, outcome(err))
}

// basketApplied handles a command of the basket that a node has applied. That changes the statuses of its books.
// The caller holds r.mu.
func (r *recorder) basketApplied(node string, index uint64, c replicated.Command) {
	var in []string
	switch {
	case *withSignals:
		if c.Basket != nil {
			r.modelApplied(node, index, c.Basket)
		}
		return
	case c.Choice != nil:
		in = basket.In(c.Choice.Ranking)
	}
	for _, symbol := range r.w.symbols {
		s := r.w.basketSettings()
		isStart := c.Basket != nil && !c.Basket.Stop
		if isStart && r.settings[bookKey{symbol, s.Book}].Status != strategy.Shutdown {
			continue
		}
		if !slices.Contains(in, symbol) { // only a stop ends the safety orders, and a start brings them back
			s.Status, s.KeepsDeal = strategy.Shutdown, s.HasDeals() && (isStart || c.Choice != nil)
		}
		r.bookChanged(exchange.MicrosOf(r.w.venue.now()), node, index, symbol, s)
	}
}

// basketStarted passes the limits in a command that starts the basket to the checker.
func (r *recorder) basketStarted(c *replicated.BasketChange) {
	var s strategy.Settings
	if err := json.Unmarshal(c.Trading, &s); err != nil {
		panic(err)
	}
	r.checker.RecordBasket(c.Name, *c.Hold, s.Budget, s.HasDeals())
}
