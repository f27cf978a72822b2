package binanceserver

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

const (
	listenKeyLife = time.Hour
	// listenKeyParameters are accepted and ignored: only the API key counts.
	listenKeyParameters = "listenKey timestamp recvWindow signature"
)

// listenKey is the active key of an account's user data stream. futures.mu guards it.
type listenKey struct {
	text    string
	expiry  *time.Timer
	clients []*streamClient
}

// userEvent is an event of the user data stream.
type userEvent struct {
	Event     string `json:"e"`
	Time      int64  `json:"E"`
	Matched   int64  `json:"T,omitempty"`
	Order     object `json:"o,omitempty"`
	Account   object `json:"a,omitempty"`
	ListenKey string `json:"listenKey,omitempty"`
}

// openStream is api.open for futures. Each stream exists only under its own path.
func (f *futures) openStream(c *streamClient, name string) (cancel func()) {
	if strings.HasPrefix(c.url.Path, "/private/") {
		return f.listen(c, name)
	}
	lower, kind, _ := strings.Cut(name, "@")
	symbol := strings.ToUpper(lower) + f.suffix
	switch {
	case !strings.HasPrefix(c.url.Path, "/market/") || strings.ToLower(lower) != lower:
	case kind == "aggTrade":
		return c.subscribeTrades(c.conn, symbol)
	case kind == "markPrice":
		return c.follow(name, f.markEvents(symbol), 3*time.Second, symbol)
	case kind == "markPrice@1s":
		return c.follow(name, f.markEvents(symbol), time.Second, symbol)
	}
	return func() {}
}

// listen adds a client to a listen key. With an unknown key, the connection is silent.
func (f *futures) listen(c *streamClient, text string) (cancel func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, k := range f.listenKeys {
		if k.text == text {
			k.clients = append(k.clients, c)
			return func() {
				f.mu.Lock()
				defer f.mu.Unlock()
				k.clients = slices.DeleteFunc(k.clients, func(other *streamClient) bool { return other == c })
			}
		}
	}
	return func() {}
}

// identify sets the account of a request that needs an API key, but no signature.
func (f *futures) identify(r *request) error {
	key, _, err := f.keyOf(r)
	if r.account = key.Account; err == nil && !f.rights().Read {
		return keyRejected()
	}
	return err
}

// startListenKey returns the account's active key, or a new one.
func (f *futures) startListenKey(r *request) (any, error) {
	if err := f.identify(r); err != nil {
		return nil, err
	}
	account := r.account
	f.mu.Lock()
	if f.listenKeys[account] == nil {
		f.serial++
		f.listenKeys[account] = &listenKey{
			text:   fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %d %d", account, f.serial, f.micros()))),
			expiry: time.AfterFunc(listenKeyLife, func() { f.endListenKey(account) }),
		}
	}
	f.mu.Unlock()
	return f.extendListenKey(r)
}

func (f *futures) extendListenKey(r *request) (any, error) {
	if err := f.identify(r); err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	k := f.listenKeys[r.account]
	if k == nil {
		return nil, refuse(codeNoListenKey, "This listenKey does not exist.")
	}
	k.expiry.Reset(listenKeyLife)
	return object{"listenKey": k.text}, nil
}

func (f *futures) deleteListenKey(r *request) (any, error) {
	if err := f.identify(r); err != nil {
		return nil, err
	}
	f.endListenKey(r.account)
	return struct{}{}, nil
}

// ExpireListenKeys ends all listen keys of the futures API. Their connections are told so, and stay open but silent.
func (s *Server) ExpireListenKeys() {
	for _, key := range s.cfg.Keys {
		s.futures.endListenKey(key.Account)
	}
}

func (f *futures) endListenKey(account string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if k := f.listenKeys[account]; k != nil {
		k.expiry.Stop()
		event := userEvent{Event: "listenKeyExpired", Time: f.stamp(millis), ListenKey: k.text}
		k.send(func() []userEvent { return []userEvent{event} })
		delete(f.listenKeys, account)
	}
}

// publish sends events to the clients of an account. build is called later, and so may call the Engine.
func (f *futures) publish(account string, build func() []userEvent) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if k := f.listenKeys[account]; k != nil {
		k.send(build)
	}
}

func (k *listenKey) send(build func() []userEvent) {
	build = sync.OnceValue(build)
	for _, c := range k.clients {
		c.SendLater(func() (frames [][]byte) {
			wanted := c.url.Query().Get("events")
			for _, event := range build() {
				if wanted != "" && !slices.Contains(strings.Split(wanted, "/"), event.Event) {
					continue
				}
				payload, err := json.Marshal(event)
				if err != nil {
					// The events have only numbers and strings.
					panic(fmt.Sprintf("user data event does not marshal: %v", err))
				}
				frames = append(frames, c.wrap(k.text, payload))
			}
			return frames
		})
	}
}

// report publishes a report of the Engine, which is locked.
func (f *futures) report(r sim.Report) {
	if f.serves(r.Update.Symbol) {
		fillFirst := f.faults.Current().FillFirst
		f.publish(r.Account, func() []userEvent { return f.eventsOf(&r, fillFirst) })
	}
}

func (f *futures) eventsOf(r *sim.Report, fillFirst bool) (events []userEvent) {
	stop := r.Update.Order
	if len(r.Update.Fills) > 0 {
		events = append(events, f.accountUpdate(r.Account, stop.Symbol, "ORDER", decimal.Zero, r.Time))
	}
	if o, exists := f.ordinary(stop); exists {
		events = append(events, f.orderUpdate(r, &o))
	}
	if !stop.Type.HasStopPrice() {
		return events
	}
	if stop.Origin == nil {
		return append(events, algoUpdate(&stop, algoStatus(&stop), r.Time))
	}
	before := stop
	before.Status, before.ExecutedQuantity = exchange.New, decimal.Zero
	triggered := algoUpdate(&before, "TRIGGERED", r.Time)
	before.Origin, before.OriginalQuantity = nil, stop.Origin.Requested
	trigger := []userEvent{algoUpdate(&before, "TRIGGERING", r.Time), triggered}
	if r.Execution == sim.ExecutionNew && !fillFirst {
		events = append(trigger, events...)
	}
	if stop.Status.Done() && fillFirst {
		events = append(events, trigger...)
	}
	if stop.Status.Done() {
		events = append(events, algoUpdate(&stop, "FINISHED", r.Time))
	}
	return events
}

// expiryNumbers has the field er of an order's event.
var expiryNumbers = map[sim.ExpiryReason]string{sim.Displaced: "4", sim.Liquidated: "5", sim.NoLiquidity: "9"}

func (f *futures) orderUpdate(r *sim.Report, o *sim.Order) userEvent {
	kind, lifetime := orderTerms(o)
	fields := object{
		"s": bare(o.Symbol), "c": o.ClientID, "S": o.Side, "o": kind, "ot": kind, "f": lifetime, "q": fixed{o.OriginalQuantity}, "p": fixed{o.Price},
		"ap": averagePrice(o), "sp": "0", "x": r.Execution, "X": o.Status, "i": o.ID, "z": fixed{o.ExecutedQuantity}, "T": r.Time.Millis(),
		"l": "0", "L": "0", "n": "0", "t": 0, "m": false, "rp": "0", "b": "0", "a": "0", "R": o.ReduceOnly, "wt": "CONTRACT_PRICE",
		"ps": "BOTH", "cp": false, "pP": false, "V": "EXPIRE_MAKER", "pm": "NONE", "gtd": 0, "er": "0",
	}
	if r.Execution == sim.ExecutionPrevented {
		fields["x"], fields["er"] = sim.ExecutionExpired, "1"
	} else if number, has := expiryNumbers[o.ExpiryReason]; has {
		fields["er"] = number
	}
	if o.Forced() == sim.JournalLiquidation {
		fields["x"], fields["o"], fields["ot"] = "CALCULATED", "LIQUIDATION", "LIQUIDATION"
	}
	for _, fill := range r.Update.Fills {
		for _, t := range f.tradesOf(r.Account, o.Symbol) {
			if t.TradeID == fill.TradeID {
				maps.Copy(fields, object{
					"l": fixed{t.Quantity}, "L": fixed{t.Price}, "n": fixed{t.Commission}, "N": t.CommissionAsset, "t": t.TradeID, "m": t.Maker, "rp": rounded(t.profit),
				})
			}
		}
	}
	return userEvent{Event: "ORDER_TRADE_UPDATE", Time: r.Time.Millis(), Matched: r.Time.Millis(), Order: fields}
}

func algoUpdate(o *sim.Order, status string, at exchange.Micros) userEvent {
	quantity, orderID := algoOrigin(o)
	fields := object{
		"caid": o.ClientID, "aid": AlgoID(o.ID), "at": "CONDITIONAL", "o": stopMarket, "s": bare(o.Symbol), "S": o.Side, "ps": "BOTH", "f": "GTC",
		"q": quantity, "X": status, "ai": orderID, "tp": fixed{o.StopPrice}, "p": "0", "V": "EXPIRE_MAKER", "wt": "CONTRACT_PRICE", "pm": "NONE",
		"cp": false, "pP": false, "R": o.ReduceOnly, "tt": o.WorkingTime.Millis(), "gtd": 0,
	}
	if orderID != "" {
		maps.Copy(fields, object{"ap": averagePrice(o), "aq": fixed{o.ExecutedQuantity}, "act": "MARKET"})
	}
	if o.ExpiryReason == sim.NoPosition || o.ExpiryReason == sim.Claimed {
		fields["rm"] = "Reduce Only reject"
	}
	return userEvent{Event: "ALGO_UPDATE", Time: at.Millis(), Matched: at.Millis(), Order: fields}
}

// accountUpdate has the present state of a position and of the wallets. change is that of the wallet, apart from trading.
func (f *futures) accountUpdate(account, name, reason string, change decimal.Decimal, at exchange.Micros) userEvent {
	symbol, _ := f.engine.Symbol(name) // zero if it is no longer listed
	symbol.Name = name
	p, marginType := f.positionOf(account, symbol, false), "cross"
	if f.settingsOf(account, name).isolated {
		marginType = "isolated"
	}
	wallets := slices.DeleteFunc(f.wallets(account), func(w wallet) bool { return w.asset != symbol.QuoteAsset })
	fields := object{
		"m": reason,
		"B": answers(wallets, func(w *wallet) object {
			return object{"a": w.asset, "wb": rounded(w.total), "cw": rounded(w.free), "bc": fixed{change}}
		}),
		"P": []object{{
			"s": bare(name), "pa": fixed{p.Size}, "ep": fixed{p.entry}, "bep": fixed{p.entry}, "cr": "0", "up": rounded(p.profit),
			"mt": marginType, "iw": rounded(p.wallet), "ps": "BOTH",
		}},
	}
	if reason != "ORDER" {
		fields["S"] = bare(name)
	}
	return userEvent{Event: "ACCOUNT_UPDATE", Time: at.Millis(), Matched: at.Millis(), Account: fields}
}
