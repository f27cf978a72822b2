package simulation_test

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// lastingFault is a fault that stays until the end of the run.
type lastingFault struct {
	name    string
	outcome crashOutcome
	begin   func(*lastingRun) error // may take time
}

// crashOutcome is what has to become of coins beyond their stop in spite of a fault. Of two faults, the lower counts.
type crashOutcome int

const (
	shownUnprotected crashOutcome = iota // no node can know: positions are unprotected
	soldOrTold                           // they are sold, or a critical problem names their symbol
	sold                                 // they are sold
	soldQuietly                          // they are sold, and no problem with positions is reported
)

// These are the lasting faults that other parts of a run depend on.
const (
	restore      = "restore"
	loweredLimit = "lowered limit"
	delisting    = "delisting"
)

// lastingFaults returns the faults in the order in which they begin. With the run that has none, their number is prime,
// so that each meets the properties that depend on a remainder of the seed.
func lastingFaults() []lastingFault {
	return []lastingFault{
		{"small positions", soldQuietly, (*lastingRun).buySmall},
		{"killed node", soldQuietly, (*lastingRun).killNode},
		{restore, soldOrTold, (*lastingRun).restoreBackup},
		{"silent order updates", sold, (*lastingRun).loseOrderUpdates},
		{"silent trades", soldQuietly, func(e *lastingRun) error { e.w.breakStreams(tradeStreams, true, e.w.names...); return nil }},
		{"published maximum", sold, (*lastingRun).publishMaximum},
		{"unpublished maximum", sold, (*lastingRun).hideMaximum},
		{"locked coins", soldOrTold, (*lastingRun).lockCoins},
		{loweredLimit, soldQuietly, (*lastingRun).lowerLimit},
		{"unreachable exchange", shownUnprotected, (*lastingRun).cutOffExchange},
		{"failing requests", shownUnprotected, (*lastingRun).failRequests},
		{delisting, soldOrTold, func(*lastingRun) error { return nil }}, // see crashPrices
	}
}

// buySmall starts a book whose positions cost 7.75 each. After the crash, each is below Binance's minimum of 5.
func (e *lastingRun) buySmall() error {
	defer time.Sleep(time.Second) // for its orders
	return e.w.addGrid(smallBook, e.w.symbols[len(e.w.symbols)-1], 124, "0.01", "16")
}

// killNode ends the owner of a symbol.
func (e *lastingRun) killNode() error {
	w := e.w
	m := w.machines[w.recorder.ownerOf(w.symbols[w.randomInt("symbol of the killed node", len(w.symbols))])]
	if m == nil { // the symbol is moving
		m = w.machines[w.names[0]]
	}
	m.crash([]string{killed, powerCut}[w.randomInt("how the node ends", 2)])
	return nil
}

// startComparison is when traders compare their orders once more after their start. That would hide lost updates.
const startComparison = 21 * time.Second

// loseOrderUpdates has the streams of order updates stay silent, or end and refuse connections.
func (e *lastingRun) loseOrderUpdates() error {
	w := e.w
	time.Sleep(startComparison)
	w.breakStreams(orderStreams, w.randomInt("order streams stay connected", 2) == 0, w.names...)
	return nil
}

// streamKind is what a stream of the exchange carries.
type streamKind string

const (
	tradeStreams streamKind = "trades"
	orderStreams streamKind = "order updates"
)

// streamEvents has texts by which the events of all protocols are recognized.
var streamEvents = map[streamKind][]string{
	tradeStreams: {`"e":"trade"`, `"e":"aggTrade"`, `"channel":"trades-all"`},
	orderStreams: {`"executionReport"`, `"ORDER_TRADE_UPDATE"`, `"ALGO_UPDATE"`, `"algoClOrdId"`},
}

// breakStreams breaks streams of the nodes. Silent ones stay connected. Others end, and cannot connect again.
func (w *world) breakStreams(kind streamKind, silent bool, nodes ...string) {
	w.logf("%v get no more %s; the streams stay connected: %t", nodes, kind, silent)
	for _, name := range nodes {
		if silent {
			w.changeVenue(func(v *venue) { v.silenced[name] = append(v.silenced[name], streamEvents[kind]...) })
			continue
		}
		address := w.addressOf(name).String()
		w.changeVenue(func(v *venue) { v.refused[address] = append(v.refused[address], kind) })
		w.venue.dropStreams(name)
	}
}

// serveStream serves a request for a websocket.
func (v *venue) serveStream(answer http.ResponseWriter, r *http.Request) {
	kind := tradeStreams
	if slices.Contains([]string{"/ws-api/v3", "/ws/v5/private", "/private/ws"}, r.URL.Path) {
		kind = orderStreams
	}
	v.w.mu.Lock()
	refuses := slices.Contains(v.refused[r.RemoteAddr], kind)
	v.w.mu.Unlock()
	if refuses {
		http.Error(answer, "maintenance", http.StatusServiceUnavailable)
		return
	}
	v.handler.ServeHTTP(answer, r)
}

// withoutFrames returns a chunk of a stream without the frames that contain one of the texts. OKX's confirmations of
// subscriptions stay.
func withoutFrames(chunk []byte, texts []string) []byte {
	has := func(frame []byte) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(frame, []byte(text)) })
	}
	if !has(chunk) {
		return chunk
	}
	return slices.Concat(slices.DeleteFunc(framesOf(chunk), func(frame []byte) bool { return has(frame) && !bytes.Contains(frame, []byte(`"event":"`)) })...)
}

// marketMaximum is the largest value of a market sale after the crash. Most positions are worth more.
var marketMaximum = decimal.NewFromInt(70)

// publishMaximum limits the market orders of all symbols.
func (e *lastingRun) publishMaximum() error {
	for _, symbol := range e.w.symbols {
		s := e.rules[symbol]
		if atOKX() {
			s.Filters.MarketMaxNotional = marketMaximum
		} else {
			s.Filters.MarketMaxQuantity = s.FloorQuantity(marketMaximum.Div(e.price(symbol).Mul(crash)))
		}
		if err := e.w.venue.engine.SetSymbol(s); err != nil {
			return err
		}
	}
	return nil
}

// hideMaximum limits the market orders of all symbols without showing that in their rules.
func (e *lastingRun) hideMaximum() error {
	for _, symbol := range e.w.symbols {
		if err := e.w.venue.engine.SetMarketMaximum(symbol, marketMaximum); err != nil {
			return err
		}
	}
	return nil
}

// lockCoins has the user cancel the orders that lock coins, and offer all coins far above the price. Stops that lock
// nothing stay, and fail when they trigger.
func (e *lastingRun) lockCoins() error {
	v := e.w.venue
	for _, symbol := range e.w.symbols {
		if err := v.cancelOrders(symbol, func(o sim.Order) bool { return o.Side == exchange.Sell && !o.Unreserved }); err != nil {
			return err
		}
		rules := e.rules[symbol]
		o := exchange.OrderRequest{Symbol: symbol, ClientID: "offer" + rules.BaseAsset, Side: exchange.Sell, Type: exchange.Limit,
			Price: rules.FloorPrice(e.price(symbol).Mul(decimal.New(12, -1))), Quantity: rules.FloorQuantity(v.engine.Free(account, rules.BaseAsset))}
		if !rules.Sellable(o.Quantity, o.Price) {
			continue
		}
		e.w.mu.Lock()
		v.shortOf[symbol] = true
		e.w.mu.Unlock()
		e.w.recorder.checker.ExpectForeign(o.ClientID)
		if _, err := v.engine.Place(sim.PlaceRequest{Account: account, Order: o, UserAgent: "browser"}); err != nil {
			return err
		}
	}
	return nil
}

// cancelOrders cancels, as a user would, the chosen orders of a symbol.
func (v *venue) cancelOrders(symbol string, chosen func(sim.Order) bool) error {
	for {
		open := v.engine.OpenOrders(account, symbol) // again, since an OCO ends as a whole
		i := slices.IndexFunc(open, chosen)
		if i < 0 {
			return nil
		}
		if _, err := v.engine.Cancel(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: symbol, ID: open[i].ID}, UserAgent: "browser"}); err != nil {
			return err
		}
	}
}

// lowerLimit lowers a limit to a part of what is in use, and checks the buy orders before the crash fills them.
func (e *lastingRun) lowerLimit() error {
	w := e.w
	time.Sleep(e.sendsFrom - w.now())
	part := decimal.New(int64(10+w.randomInt("part of the limit", 80)), -2)
	lowered := func(s scope) decimal.Decimal { return e.usage(s, w.now()).cost.Mul(part).Ceil().Add(decimal.New(1, 0)) }
	limits, scopes := strategy.DefaultLimits(), []scope{{}}
	method, path, body := http.MethodPut, "/limits", any(&limits)
	var most usage
	switch kind := w.randomInt("lowered limit", 3); {
	case w.losesPlaces():
		scopes, most.positions = []scope{{book: basketName}}, 1
		method, path, body = http.MethodPost, "/baskets/"+basketName+"/start", w.basketStart(len(w.symbols), 1, placeBudget)
	case w.hasBasket():
		scopes, most.cost = []scope{{book: basketName}}, decimal.NewFromInt(placeBudget)
		method, path, body = http.MethodPost, "/baskets/"+basketName+"/start", api.BasketChange{Hold: new(1), Trading: bookChange("", map[string]any{"budget": most.cost}).Trading}
	case kind == 0:
		most.cost = lowered(scope{})
		limits.Assets = map[string]strategy.AssetLimits{"USDT": {Budget: most.cost}}
	case kind == 1:
		scopes = nil
		for _, symbol := range w.symbols {
			scopes = append(scopes, scope{symbol: symbol})
		}
		most.cost = lowered(scopes[0])
		limits.Assets = map[string]strategy.AssetLimits{"USDT": {SymbolBudget: most.cost}}
	case kind == 2:
		most.positions = 1 + int(part.Mul(decimal.NewFromInt(int64(e.usage(scope{}, w.now()).positions))).IntPart())
		limits.Positions = most.positions
	}
	if err := w.retryAPI(w.runningMachines()[0], method, path, body); err != nil {
		return err
	}
	w.logf("operator: has lowered the limit of %v to %v", scopes, most)
	since := w.now()
	e.fall(dip)
	time.Sleep(evidenceBound)
	for _, s := range scopes {
		e.checkLimit(s, most, since)
	}
	return nil
}

// cutOffExchange breaks the links between all nodes and the exchange.
func (e *lastingRun) cutOffExchange() error {
	e.w.setLinks(func(links map[link]linkConditions) {
		for _, name := range e.w.names {
			links[link{name, venueName}], links[link{venueName, name}] = linkConditions{cut: true}, linkConditions{cut: true}
		}
	})
	e.expectUnprotected()
	return nil
}

// failRequests has the exchange answer all requests with an error. Its streams go on.
func (e *lastingRun) failRequests() error {
	e.w.mu.Lock()
	e.w.venue.errorPercent = 100
	e.w.mu.Unlock()
	e.expectUnprotected()
	return nil
}

// backupEvery is the time between two backups in a run with a restore.
const backupEvery = 5 * time.Second

// backupDir returns the directory to which all nodes write backups.
func (w *world) backupDir() string { return filepath.Join(w.dir, node.BackupDir) }

// keepBackup waits for the next backup, and returns a file with it that the nodes do not delete.
func (w *world) keepBackup() (string, error) {
	time.Sleep(backupEvery)
	backups, err := backup.List(w.backupDir())
	if err != nil {
		return "", err
	}
	kept := filepath.Join(w.dir, "kept")
	return kept, os.Link(backups[0].Path, kept)
}

// restoreBackup loses all machines, and starts one from a backup. That lacks a book, and the latest orders and fills
// of the others. In half of the runs, the crash comes while the books still wait for requests of the former cluster.
func (e *lastingRun) restoreBackup() error {
	w := e.w
	kept, err := w.keepBackup()
	if err != nil {
		return err
	}
	if err := w.addGrid(lostBook, w.symbols[w.randomInt("symbol of the lost book", len(w.symbols))], 400, "0.004", "4"); err != nil {
		return err
	}
	time.Sleep(time.Second)
	e.fall(dip)
	time.Sleep(w.randomDuration("before the machines are lost", time.Millisecond, 2*time.Second))
	for _, name := range w.names {
		w.machines[name].crash(powerCut)
		w.turns.awaitIdle() // until everything that depended on the node has noticed
	}
	if err := w.startRestored(kept, false, w.names[0]); err != nil {
		return err
	}
	e.sendsFrom = w.now() + trader.RecoverAfter + restoredBound
	time.Sleep(restoredBound)
	if w.randomInt("crash while the books wait", 2) == 0 {
		time.Sleep(e.sendsFrom - w.now())
	}
	return nil
}

// restoredBound is the time for a restored node to start and to take the symbols.
const restoredBound = 5 * time.Second

// resumeRestored ends the halt of a restore. One that the backup has stays.
func resumeRestored(ctx context.Context, db *replicated.DB) error {
	halt, index, err := db.Halt(ctx)
	if err != nil || halt.By != "the restore" {
		return err
	}
	_, term, err := db.Applied(ctx)
	data, encodeErr := replicated.Command{Halt: &replicated.Halt{Time: halt.Time + 1}}.Encode()
	if err := errors.Join(err, encodeErr); err != nil {
		return err
	}
	results, err := db.ApplyEntries(ctx, []replicated.Entry{{Index: index + 1, Term: term, Data: data}})
	if err != nil {
		return err
	}
	return results[0].Err
}

// startRestored starts a new cluster with the state of a backup. The model of Raft has no snapshots, so each node gets a copy
// of the restored database. Unless it is to stay halted, the user resumes before the nodes do anything.
func (w *world) startRestored(file string, halted bool, nodes ...string) error {
	ctx, m, dir := context.Background(), w.machines[nodes[0]], filepath.Join(w.dir, "restored")
	r, err := node.Restore(ctx, node.RestoreConfig{Source: file, DataDir: dir, Name: m.name})
	if err != nil {
		return err
	}
	w.logf("%s is restored from a backup with %d positions", m.name, r.Positions)
	db, err := storage.Open(ctx, filepath.Join(dir, "hedgehog.db"))
	if err != nil {
		return err
	}
	var resumeErr error
	if !halted {
		resumeErr = resumeRestored(ctx, db.Replicated)
	}
	index, term, err := db.Replicated.Applied(ctx)
	if err := errors.Join(resumeErr, err, db.Close()); err != nil {
		return err
	}
	var servers []consensus.Server
	for _, name := range nodes {
		m, disk := w.machines[name], dir+"."+name
		w.copyDisk(dir, disk, killed)
		if err := os.Remove(filepath.Join(disk, "raft", "directory-id")); err != nil {
			return err
		}
		directory, _, err := member.DirectoryID(disk)
		if err := errors.Join(err, member.StoreDirectoryID(disk, directory)); err != nil {
			return err
		}
		servers = append(servers, consensus.Server{Name: name, Directory: directory, Address: peerAddress(m), Voter: true})
		w.mu.Lock()
		m.disk, m.restored = disk, true
		w.mu.Unlock()
	}
	w.recorder.endLog()
	w.raft.restart(servers, index, term)
	if onPaper() {
		w.followRestoredLog()
	}
	for _, name := range nodes {
		w.machines[name].start()
		time.Sleep(w.randomDuration("next node", time.Millisecond, 200*time.Millisecond))
	}
	return nil
}

// restart makes a new group of servers whose state has the entries up to index. Their commands are gone, so no other
// server can join. All nodes must have ended.
func (g *raftGroup) restart(servers []consensus.Server, index, term uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	log := slices.Repeat([]raftEntry{{term: term, servers: servers, changed: 1}}, int(index))
	g.committed, g.history = nil, log
	g.names, g.members = nil, make(map[string]*raftMember)
	for _, s := range servers {
		g.names, g.members[s.Name] = append(g.names, s.Name), &raftMember{term: term, log: slices.Clone(log)}
	}
}
