package e2e_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
	nodemember "hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/node/web/browsertest"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

var keptAge = flag.String("aged", "", "keep the data directories of BenchmarkAge in this `directory`, or use those that are there")

// memoryCap is what a node may take on an aged directory, in MB.
const memoryCap = 300

func TestNodeRunsOnAnAgedDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "aged")
	makeNewDirectory(t, dir)
	ageDirectory(t, dir, 40)
	n := startAged(t, "n1", dir)
	n.trade()
	for _, address := range n.getAll() {
		n.tradeInFlood(address)
	}
	n.awaitBackup()
	n.join().checkMemory("joining")
	n.checkMemory("all")
}

// BenchmarkAge prints what a node takes on a data directory of five years. It fails beyond memoryCap, or if a view of the
// page takes twice as long as on a new directory.
func BenchmarkAge(b *testing.B) {
	kept := *keptAge
	if kept == "" {
		kept = b.TempDir()
	}
	if _, err := os.Stat(filepath.Join(kept, "aged")); err != nil {
		check(b, os.MkdirAll(kept, 0o700))
		makeNewDirectory(b, filepath.Join(kept, "new"))
		copyDirectory(b, filepath.Join(kept, "new"), filepath.Join(kept, "unfinished"))
		began, used := time.Now(), processorTime(b)
		ageDirectory(b, filepath.Join(kept, "unfinished"), 1)
		fmt.Printf("generated in %.0f s, with %.0f s of processor time\n", time.Since(began).Seconds(), (processorTime(b) - used).Seconds())
		check(b, os.Rename(filepath.Join(kept, "unfinished"), filepath.Join(kept, "aged")))
	}
	dir := b.TempDir()
	for _, name := range []string{"new", "aged"} {
		copyDirectory(b, filepath.Join(kept, name), filepath.Join(dir, name))
	}

	var n *agedNode
	step := func(what string, do func()) {
		began, used := time.Now(), 0.0
		if n != nil {
			used = n.seconds()
		}
		do()
		fmt.Printf("%-16s %6.1f s, %5.1f s of processor time, peak %3d MB\n", what, time.Since(began).Seconds(), n.seconds()-used, n.checkMemory(what))
	}
	step("start and trade", func() { n = startAged(b, "n1", filepath.Join(dir, "aged")); n.trade() })
	step("backup, events", func() { n.fillEvents(); n.awaitBackup() })
	step("snapshot", n.forceSnapshot)
	var largest []string
	step("every GET route", func() { largest = n.getAll() })
	step("floods", func() {
		for _, address := range largest {
			n.tradeInFlood(address)
		}
	})
	young := startAged(b, "n1", filepath.Join(dir, "new"))
	young.trade()
	step("views", func() { compareViews(b, young, n) })
	young.end(syscall.SIGTERM)
	var joined *agedNode
	step("join", func() { joined = n.join() })
	fmt.Printf("%-26s %5.1f s of processor time, peak %3d MB\n", "the node that has joined", joined.seconds(), joined.checkMemory("joining"))
}

// agedNode is a node with the built-in simulated exchange.
type agedNode struct {
	nodeProcess
	dir, bind string
	started   time.Time
}

// startAged starts a node. Those with their directories side by side have the same secret.
func startAged(t testing.TB, name, dir string, more ...string) *agedNode {
	t.Helper()
	n := &agedNode{dir: dir, bind: commandtest.NodeAddress(t), started: time.Now()}
	secret := filepath.Join(filepath.Dir(dir), "secret")
	if _, err := os.Stat(secret); err != nil {
		must(t, "cluster", "keygen", "--out", secret)
	}
	d := launch(t, append([]string{"node", "--name", name, "--data-dir", dir, "--exchange", "sim", "--http", "127.0.0.1:0",
		"--bind", n.bind, "--secret-file", secret, "--profile", "wan"}, more...)...)
	address := d.await("node started")["http"].(string)
	client, err := api.NewClient(address)
	check(t, err)
	n.nodeProcess = nodeProcess{d, address, client}
	return n
}

func (n *agedNode) await(what string, holds func() bool) {
	n.t.Helper()
	patience := 3 * timeout
	if _, fullScale := n.t.(*testing.B); fullScale {
		patience = 20 * time.Minute
	}
	eventuallyWithin(n.t, patience, 100*time.Millisecond, what, func() bool {
		select {
		case <-n.ended:
			n.t.Fatalf("the node has ended while the test waited for %s", what)
		default:
		}
		return holds()
	})
}

// buy places a manual order, and waits until its position holds coins.
func (n *agedNode) buy() (p api.Position) {
	ctx := n.t.Context()
	n.await("a purchase", func() (ok bool) {
		var err error
		p, err = n.client.PlaceOrder(ctx, api.ManualOrder{Symbol: agedSymbols[0], Side: exchange.Buy, Spend: decimal.New(20, 0)})
		return err == nil
	})
	n.await("its fill", func() bool {
		booked, err := n.client.Position(ctx, api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number})
		return err == nil && booked != nil && booked.Held.IsPositive()
	})
	return p
}

// trade buys by hand and sells again, and waits until every book has a position.
func (n *agedNode) trade() {
	ctx := n.t.Context()
	p := n.buy()
	id := api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number}
	n.await("its sale", func() bool {
		_, _ = n.client.ClosePosition(ctx, id) // fails before the purchase is booked, and after the sale
		p, err := n.client.Position(ctx, id)
		return err == nil && p != nil && p.End != 0 && p.Sold.Sign() > 0
	})
	n.await("positions of all books", func() bool {
		profits, err := n.client.Profit(ctx, "")
		return err == nil && len(slices.DeleteFunc(profits, func(p api.Profit) bool { return p.OpenPositions == 0 })) >= agedBooks-1
	})
}

// awaitBackup waits for the backup that a node writes when it has started.
func (n *agedNode) awaitBackup() {
	n.await("a backup", func() bool {
		files, err := backup.List(filepath.Join(n.dir, node.BackupDir))
		return err == nil && slices.ContainsFunc(files, func(f backup.File) bool { return !f.Time.Before(n.started.Truncate(time.Second)) })
	})
}

// fillEvents assigns and unassigns idle symbols until the list of events is full. A node keeps it only in memory.
// That takes four minutes, since each unassignment waits for the renewal of the lease.
func (n *agedNode) fillEvents() {
	request := api.AssignRequest{Symbols: []string{"DOGEUSDT", "LTCUSDT", "XRPETH"}}
	count := func() int {
		events, err := n.client.ClusterEvents(n.t.Context(), nodemember.MaxEvents, api.Page{})
		check(n.t, err)
		return len(events)
	}
	for before := count(); before < nodemember.MaxEvents; before = count() {
		n.await("an assignment", func() bool {
			_, err := n.client.Assign(n.t.Context(), request)
			return err == nil
		})
		// A change that is undone before it has taken effect leaves no event.
		n.await("its event", func() bool { return count() > before })
		request.Unassign = !request.Unassign
	}
}

// forceSnapshot commits changes until Raft writes a snapshot, which it considers every 10 to 20 seconds.
func (n *agedNode) forceSnapshot() {
	snapshots := func() []string {
		found, err := filepath.Glob(filepath.Join(n.dir, "raft", "snapshots", "*[0-9]"))
		check(n.t, err)
		return found
	}
	before := snapshots()
	unpin := api.PinRequest{Symbols: agedSymbols[:1]} // most other changes first forecast their effects, which takes far longer
	var changing sync.WaitGroup
	for range 32 {
		changing.Go(func() {
			for range 8192 / 32 {
				_, _ = n.client.Pin(n.t.Context(), unpin) // the node's own changes make up for a failure
			}
		})
	}
	changing.Wait()
	n.await("a snapshot", func() bool { return !slices.Equal(snapshots(), before) })
}

// join starts a new node, and returns it when it has all closed positions.
func (n *agedNode) join() *agedNode {
	cycles := func(of *agedNode) (sum int) {
		profits, _ := of.client.Profit(n.t.Context(), "")
		for _, p := range profits {
			sum += p.Cycles
		}
		return sum
	}
	want := cycles(n)
	if want < storagetest.AgedOrders/4 {
		n.t.Fatalf("the aged node has %d cycles", want)
	}
	joined := startAged(n.t, "n2", filepath.Join(filepath.Dir(n.dir), "n2"), "--join", n.bind, "--backup-dir", "off")
	joined.await("the state on the new node", func() bool { return cycles(joined) >= want })
	return joined
}

// describedRoute is what the API's description, which is generated from the table of routes, says about a GET route.
type describedRoute struct {
	Parameters []struct {
		Name     string
		Required bool
		Schema   struct {
			Type    string
			Maximum int64
		}
	}
}

// getAll requests every GET route: without options and with each one, for all symbols and for one, and with the highest limit.
// It returns the addresses that cost most: for each route all symbols with the highest limit, and a search that finds nothing.
func (n *agedNode) getAll() (largest []string) {
	var description struct {
		Paths map[string]struct{ Get *describedRoute }
	}
	check(n.t, yaml.Unmarshal(api.OpenAPI, &description))
	backtests, err := n.client.Backtests(n.t.Context())
	if err != nil || len(backtests) != agedBacktests {
		n.t.Fatalf("%d backtests, %v; want %d", len(backtests), err, agedBacktests)
	}
	weights := api.BasketChange{Symbols: agedSymbols[:1], Trading: []byte(`{"budget":"1"}`)} // it gets no signal
	_, err = n.client.StartBasket(n.t.Context(), "model", weights)
	check(n.t, err)
	values := map[string]string{
		"symbol": agedSymbols[0], "name": "grid", "id": backtests[0].ID, "currency": "USDT", "topic": "ORDERS:" + agedSymbols[0], "seconds": "1",
		"kind": "trades", "book": "manual", "number": fmt.Sprint(n.buy().Number),
	}
	for _, path := range slices.Sorted(maps.Keys(description.Paths)) {
		r := description.Paths[path].Get
		if r == nil {
			continue
		}
		path = strings.Replace(path, "/{name}/signals", "/model/signals", 1)
		base, options, little, maximum := url.Values{}, []string{""}, "", ""
		for _, p := range r.Parameters {
			switch {
			case p.Required && values[p.Name] == "":
				n.t.Fatalf("GET %s needs a value for %s", path, p.Name)
			case p.Required || p.Name == "seconds":
				base.Set(p.Name, values[p.Name])
				path = strings.Replace(path, "{"+p.Name+"}", values[p.Name], 1)
			case path == "/api/v1/export" && p.Name == "from_us": // it has a period in place of a limit
				base.Set(p.Name, fmt.Sprint(time.Now().Add(-time.Hour).UnixMicro()))
			case p.Name == "search":
				largest = append(largest, path+"?search=nosuch")
			case p.Name == "limit":
				little, maximum = "&limit=20", fmt.Sprint("&limit=", p.Schema.Maximum)
			case p.Name == "symbol" || p.Schema.Type == "boolean":
				for _, o := range options {
					if p.Name == "symbol" {
						options = append(options, o+"&symbol="+values[p.Name])
					} else if !strings.Contains(o, "true") {
						options = append(options, o+"&"+p.Name+"=true")
					}
				}
			}
		}
		if path == "/api/v1/why" { // the name must be a symbol's or a running strategy's
			base.Set("name", agedSymbols[0])
		}
		for _, o := range options {
			address := path + "?" + base.Encode() + o
			n.getLittle(address + little)
			if little != "" {
				n.get(address + maximum)
			}
		}
		largest = append(largest, path+"?"+base.Encode()+maximum)
	}
	return largest
}

// summarizedBytes returns the size of the rows that a report summarizes in a directory of five years, and 0 for other requests.
func summarizedBytes(address string) int {
	const (
		candleBytes   = 14   // compressed
		entryBytes    = 64   // of a position in an index
		positionBytes = 4096 // two do not fit in one of SQLite's pages
		month         = 30 * exchange.Day
	)
	candles := func(period exchange.Micros) (count int) {
		for _, minutes := range exchange.CandleMinutes {
			count += int(period / exchange.Minutes(minutes))
		}
		return count
	}
	path, _, _ := strings.Cut(address, "?")
	switch path {
	case "/api/v1/history/ranges":
		// It lists the holes in the history, and each block of candles has one.
		return candles(storagetest.AgedTime) * candleBytes
	case "/api/v1/why":
		// It shows the last closed position of each book. For a book without one, it searches the symbol's whole index.
		return agedBooks / len(agedSymbols) * replicated.KeepPositions * entryBytes
	case "/api/v1/profit/results":
		// It finds a book's positions of 30 days among those of all books, and values them with candles.
		positions := storagetest.AgedOrders / 2 / int(storagetest.AgedTime/month)
		return positions*entryBytes + positions/agedBooks*positionBytes + candles(month)*candleBytes
	default:
		return 0
	}
}

// getLittle is get for a request with a short answer. It fails if the node reads as much as a scan of the orders, fills or
// positions would. Other work of the node counts too, so it tries again.
func (n *agedNode) getLittle(address string) {
	const cacheBytes = 2 << 20 // SQLite keeps no more in memory
	maxRead := cacheBytes
	_, isBenchmark := n.t.(*testing.B)
	if isBenchmark { // in the test's smaller directory, reports need no more than other requests
		maxRead += summarizedBytes(address)
	}
	tries := 0
	n.await(fmt.Sprintf("GET %s to read at most %d bytes", address, maxRead), func() bool {
		before := n.figure("io", "rchar")
		n.get(address)
		read := n.figure("io", "rchar") - before
		if maxRead > cacheBytes {
			fmt.Printf("GET %s reads %.1f MB of at most %.1f\n", address, float64(read)/1e6, float64(maxRead)/1e6)
		}
		withinLimit := read <= maxRead || strings.HasPrefix(address, "/debug/")
		tries++
		if !withinLimit && isBenchmark && tries == 8 { // report the failure and continue measuring
			n.t.Errorf("GET %s reads %d bytes, want at most %d", address, read, maxRead)
			return true
		}
		return withinLimit
	})
}

// get checks that a request succeeds with no more than api.MaxRows.
func (n *agedNode) get(address string) {
	request, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet, n.url+address, nil)
	check(n.t, err)
	want, path := http.StatusOK, strings.TrimPrefix(request.URL.Path, "/api/v1")
	switch {
	case path == "/live":
		want = http.StatusSwitchingProtocols
		request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"MDEyMzQ1Njc4OWFiY2RlZg=="}}
	case strings.HasPrefix(path, "/searches/"), strings.HasPrefix(path, "/history/downloads/"):
		want = http.StatusNotFound // none outlasts a restart
	}
	response, err := http.DefaultClient.Do(request)
	check(n.t, err)
	defer func() { _ = response.Body.Close() }()
	var body []byte
	if path != "/live" && path != "/watch" {
		body, err = io.ReadAll(response.Body)
	}
	var rows []json.RawMessage
	_ = json.Unmarshal(body, &rows) // other answers have no rows
	if err != nil || response.StatusCode != want || len(rows) > api.MaxRows {
		n.t.Errorf("GET %s: %s with %d rows, %v: %.200s", address, response.Status, len(rows), err, body)
	}
}

// compareViews measures in a browser how long each view of the page takes to load on both nodes.
func compareViews(b *testing.B, young, old *agedNode) {
	b.Run("views", func(b *testing.B) { // skipped without a browser
		backtests, err := young.client.Backtests(b.Context())
		check(b, err)
		script := browsertest.Script(b.Context(), b, pageSources, "age.mjs", young.url, old.url, agedSymbols[0], backtests[0].ID)
		script.Stdout, script.Stderr = os.Stdout, os.Stderr
		if err := script.Run(); err != nil {
			b.Errorf("views of the page: %v", err)
		}
	})
}

// checkMemory returns the highest resident size of the node so far in MB, and fails if it is beyond memoryCap.
func (n *agedNode) checkMemory(after string) int {
	peak := n.figure("status", "VmHWM") >> 10
	if peak > memoryCap {
		n.t.Errorf("the node has taken %d MB after %s, want at most %d", peak, after, memoryCap)
	}
	return peak
}

// proc returns a file that Linux has about the node's process.
func (n *agedNode) proc(file string) string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", n.command.Process.Pid, file))
	if err != nil {
		n.t.Skipf("needs Linux: %v", err)
	}
	return string(text)
}

func (n *agedNode) figure(file, name string) int {
	found := regexp.MustCompile(name + `:\s*(\d+)`).FindStringSubmatch(n.proc(file))
	if found == nil {
		n.t.Fatalf("the node has no %s: it has ended", name)
	}
	value, err := strconv.Atoi(found[1])
	check(n.t, err)
	return value
}

// seconds returns the node's processor time.
func (n *agedNode) seconds() float64 { return processorSeconds(n.t, n.command.Process.Pid) }

func processorSeconds(t testing.TB, pid int) (seconds float64) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	check(t, err)
	_, stat, _ := strings.Cut(string(text), ") ")
	for _, ticks := range strings.Fields(stat)[11:13] {
		hundredths, err := strconv.ParseFloat(ticks, 64)
		check(t, err)
		seconds += hundredths / 100
	}
	return seconds
}

// processorTime returns that of the test's process.
func processorTime(t testing.TB) time.Duration {
	var usage syscall.Rusage
	check(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
