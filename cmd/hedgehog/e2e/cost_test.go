package e2e_test

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

const (
	// costWarmUp is the time for the work that follows a start. costPeriod includes the close of a candle.
	costWarmUp = 10 * time.Second
	costPeriod = time.Minute
	// costSignals is the number of signals that each cluster gets.
	costSignals = 120
	// costGrowth is the highest ratio of writes, traffic and processor time to those of the last release.
	costGrowth = 1.25

	noWrites = "no writes were counted: set TMPDIR to a directory on a disk"
)

// comparedPrograms returns the environments of this program and of the release.
func comparedPrograms(b *testing.B) [2]environment {
	if *releasedProgram == "" {
		b.Skip("make bench-cost runs it, with the program of a release")
	}
	return [2]environment{{}, runs(*releasedProgram)}
}

// startCompared starts three nodes with the default profile.
func (c *cluster) startCompared(at environment) {
	c.profile = "lan"
	c.placeNode = func(m *member) { m.bind, m.at = commandtest.NodeAddress(c.t), at }
	c.startCluster("n1", "n2", "n3")
}

// reportRatio reports a figure of this program and of the release, and fails if their ratio is above the limit.
func reportRatio(b *testing.B, unit string, figures [2]float64, limit float64) {
	ratio := figures[0] / figures[1]
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(figures[0], unit)
	b.ReportMetric(figures[1], "released-"+unit)
	b.ReportMetric(ratio, "ratio-"+unit)
	text := fmt.Sprintf("%.2f %s, and %.2f in the release: the ratio is %.3f", figures[0], unit, figures[1], ratio)
	if ratio > limit {
		b.Errorf("%s, want at most %.3f", text, limit)
	} else {
		b.Log(text) // a benchmark that fails prints no metrics
	}
}

// procCounter returns the number after a label in a file of /proc.
func procCounter(b *testing.B, path, label string) (n float64) {
	text, err := os.ReadFile(path)
	if err != nil {
		b.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), label)
	if _, err := fmt.Sscan(rest, &n); err != nil {
		b.Fatalf("%s in %s: %v", label, path, err)
	}
	return n
}

// measureAndStop returns the growth of a byte counter in GB a day, and stops the cluster.
func (c *cluster) measureAndStop(counter func() float64) float64 {
	time.Sleep(costWarmUp)
	began, before := time.Now(), counter()
	time.Sleep(costPeriod)
	daily := (counter() - before) / 1e9 * 24 / time.Since(began).Hours()
	c.awaitMembers(3)
	for _, m := range c.running() {
		c.kill(m.name)
	}
	return daily
}

// BenchmarkCostWrites measures what a node writes to its disk, on average. The cluster trades, collects and aggregates ten
// symbols with a trade a second each. Its orders are too far from the price to fill.
func BenchmarkCostWrites(b *testing.B) {
	symbols := numberedSymbols(10)
	var daily [2]float64
	for i, at := range comparedPrograms(b) {
		c := openRandomMarket(b, symbols, "--rate", "1", "--prices", "realistic")
		c.startCompared(at)
		c.command(append(strings.Fields("trade start --budget 100 --set chunks=2 --set buy_down_interval=0.05"), symbols...)...)
		c.awaitTrading(symbols...)
		daily[i] = c.measureAndStop(func() float64 { return c.written(b) })
		if daily[i] == 0 {
			b.Fatal(noWrites)
		}
	}
	reportRatio(b, "GB/day", daily, costGrowth)
}

// written returns the bytes that each node has written to its disk, on average.
func (c *cluster) written(b *testing.B) (mean float64) {
	for _, m := range c.running() {
		mean += procCounter(b, fmt.Sprintf("/proc/%d/io", m.command.Process.Pid), "\nwrite_bytes:") / 3
	}
	return mean
}

func numberedSymbols(count int) (symbols []string) {
	for i := range count {
		symbols = append(symbols, fmt.Sprintf("S%dUSDT", i))
	}
	return symbols
}

// BenchmarkCostTraffic measures all packets of three nodes without symbols, with their headers. That includes the health probes
// of the exchange.
func BenchmarkCostTraffic(b *testing.B) {
	programs := comparedPrograms(b)
	devices, err := net.Interfaces()
	if err != nil || slices.ContainsFunc(devices, func(d net.Interface) bool { return d.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp }) {
		b.Skip("make bench-cost runs it, in a network namespace without other traffic")
	}
	var daily [2]float64
	for i, at := range programs {
		c := openRandomMarket(b, simulatedSymbols)
		c.startCompared(at)
		daily[i] = c.measureAndStop(func() float64 { return procCounter(b, "/proc/net/dev", " lo:") })
	}
	reportRatio(b, "GB/day", daily, costGrowth)
}

// BenchmarkCostSignal is BenchmarkSignal for symbols that a follower owns, which learns of a signal later than the leader.
// The two clusters get their signals in turn.
func BenchmarkCostSignal(b *testing.B) {
	var clusters [2]*cluster
	var owners [2]string
	for i, at := range comparedPrograms(b) {
		c := openRandomMarket(b, simulatedSymbols[:3])
		c.startCompared(at)
		clusters[i], owners[i] = c, c.others(c.leader())[0]
		if _, err := c.any().client.Pin(b.Context(), api.PinRequest{Symbols: c.symbols, Node: owners[i]}); err != nil {
			b.Fatal(err)
		}
		c.startModel()
	}
	time.Sleep(costWarmUp)
	var delays [2][]time.Duration
	for n := range costSignals {
		for i, c := range clusters {
			delays[i] = append(delays[i], c.timeSignal(n))
		}
	}
	var medians [2]float64
	for i, c := range clusters {
		if c.leader() == owners[i] || len(symbolsOf(c.owners(), owners[i])) != len(c.symbols) {
			b.Fatalf("%s has become the leader or lost symbols: repeat this on a quiet machine", owners[i])
		}
		slices.Sort(delays[i])
		medians[i] = delays[i][costSignals/2].Seconds() * 1000
	}
	reportRatio(b, "median-ms", medians, 1.1) // Raft's timers are random, so equal programs differ by a few percent
}

// usage is what a cluster has used so far, on each node, and the orders that its exchange has accepted.
type usage struct{ bytes, seconds, orders float64 }

// measureTogether starts a cluster of each program with a function, and returns what they use in the same costPeriod, so that
// other load on the machine hits both.
func measureTogether(b *testing.B, start func(environment) *cluster, warmUp time.Duration) (used [2]usage) {
	programs := comparedPrograms(b)
	clusters := [2]*cluster{start(programs[0]), start(programs[1])}
	read := func(sign float64) {
		for i, c := range clusters {
			used[i].bytes += sign * c.written(b)
			for _, m := range c.running() {
				used[i].seconds += sign * processorSeconds(b, m.command.Process.Pid) / 3
			}
		}
	}
	time.Sleep(warmUp)
	began := time.Now()
	read(-1)
	time.Sleep(costPeriod)
	read(1)
	for i, c := range clusters {
		for _, e := range c.entries() {
			if at := e.Time.Time().Sub(began); e.Event == sim.JournalOrder && 0 <= at && at < costPeriod {
				used[i].orders++
			}
		}
		if used[i].bytes == 0 {
			b.Fatal(noWrites)
		}
		c.awaitMembers(3)
	}
	return used
}

// BenchmarkCostOrders measures what an order costs each node, with 90 books that sell a second after each purchase.
func BenchmarkCostOrders(b *testing.B) {
	used := measureTogether(b, func(at environment) *cluster {
		c := openRandomMarket(b, numberedSymbols(30), "--rate", "1", "--prices", "realistic", "--balance", "USDT=100000000")
		c.startCompared(at)
		for _, book := range []string{"a", "b", "c"} {
			const busy = " --strategy naive --budget 500 --set chunks=1 --set buy_down_interval=0 --max-age 1s --buy-timeout 10s --pause 0s"
			c.command(append(strings.Fields("trade start --book "+book+busy), c.symbols...)...)
		}
		return c
	}, costWarmUp)
	now, released := used[0], used[1]
	b.Logf("%.0f orders, and %.0f in the release", now.orders, released.orders)
	reportRatio(b, "KB/order", [2]float64{now.bytes / 1e3 / now.orders, released.bytes / 1e3 / released.orders}, costGrowth)
	reportRatio(b, "ms/order", [2]float64{now.seconds * 1e3 / now.orders, released.seconds * 1e3 / released.orders}, costGrowth)
}

// BenchmarkCostQuiet measures what each node writes for 300 symbols that hold positions, and have a trade every five seconds.
func BenchmarkCostQuiet(b *testing.B) {
	const commissionsRead = 110 * time.Second // each node reads those of one symbol a second, once a day
	used := measureTogether(b, func(at environment) *cluster {
		c := openRandomMarket(b, numberedSymbols(300), "--rate", "0.2", "--prices", "realistic", "--balance", "USDT=100000000")
		c.startCompared(at)
		c.command(append(strings.Fields("trade start --strategy dca --budget 500"), c.symbols...)...)
		return c
	}, commissionsRead)
	daily := 24 / costPeriod.Hours() / 1e9
	reportRatio(b, "GB/day", [2]float64{used[0].bytes * daily, used[1].bytes * daily}, costGrowth)
}
