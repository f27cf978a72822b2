package copies_test

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"
	"time"

	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/node/history/imports"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

var benchTrades = flag.Int64("trades", 1_000_000, "number of trades in BenchmarkCopyBesideImport")

// BenchmarkCopyBesideImport copies trades from another node, and imports the same ones from a CSV file. The blocks
// travel over TLS on loopback. Both nodes are in this process, so the added memory is that of both.
func BenchmarkCopyBesideImport(b *testing.B) {
	var copying, importing time.Duration
	var memory int64
	for b.Loop() {
		c := newCluster(b, strategy.V06, "n1", "n2")
		c.exchange.shift = 9000 * exchange.Day
		n1, n2, end := c.nodes["n1"], c.nodes["n2"], 1+*benchTrades
		for id := int64(1); id < end; id += 1 << 16 {
			n1.collect(id, min(id+1<<16, end))
		}
		n1.transmit = overTLS(c)
		importer, err := history.NewImporter(history.DefaultImport(writeCSV(c, end)), imports.Store{DB: storagetest.New(b).Market})
		c.check(err)

		took, added := measure(b, func() { n2.fetch(fromPeers) })
		copying, memory = copying+took, max(memory, added)
		n2.wantStored(1, end)

		took, _ = measure(b, func() { c.check(importer.Run(b.Context())) })
		if importing += took; importer.Results()[0].Written != *benchTrades {
			b.Fatalf("import: %+v", importer.Results())
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(copying.Seconds()/float64(b.N), "copy-s")
	b.ReportMetric(importing.Seconds()/float64(b.N), "import-s")
	b.ReportMetric(float64(memory)/1e6, "added-MB")
	if copying >= importing || memory >= 100e6 {
		b.Errorf("copying took %s and %d MB, importing %s: want it faster, with less than 100 MB", copying, memory/1e6, importing)
	}
}

func overTLS(c *testCluster) func([]byte) []byte {
	answers := make(chan []byte, 1)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(<-answers) }))
	c.t.Cleanup(server.Close)
	return func(answer []byte) []byte {
		answers <- answer
		response, err := server.Client().Get(server.URL)
		c.check(err)
		received, err := io.ReadAll(response.Body)
		c.check(errors.Join(err, response.Body.Close()))
		return received
	}
}

// writeCSV writes the trades below end in the format of Binance's archive.
func writeCSV(c *testCluster, end int64) (path string) {
	f, err := os.Create(filepath.Join(c.t.TempDir(), symbol+"-trades-2023-08.csv"))
	c.check(err)
	w := bufio.NewWriter(f)
	for id := int64(1); id < end; id++ {
		t, maker := c.exchange.trade(id), "False"
		if t.BuyerIsMaker {
			maker = "True"
		}
		_, _ = fmt.Fprintf(w, "%d,%s,%s,%s,%d,%s,True\n", id, t.Price, t.Quantity, t.Price*t.Quantity/1e8, t.Time/1000, maker)
	}
	c.check(errors.Join(w.Flush(), f.Close()))
	return f.Name()
}

// measure returns how long do takes, and by how many bytes it raises the resident memory at most.
func measure(b *testing.B, do func()) (took time.Duration, added int64) {
	resident := func() int64 {
		var size, pages int64
		statm, _ := os.ReadFile("/proc/self/statm")
		_, _ = fmt.Sscan(string(statm), &size, &pages)
		return pages * int64(os.Getpagesize())
	}
	debug.FreeOSMemory()
	before, peak := resident(), make(chan int64)
	if before == 0 {
		b.Skip("measuring memory needs /proc")
	}
	go func() {
		for highest := before; ; highest = max(highest, resident()) {
			select {
			case peak <- highest:
				return
			case <-time.After(5 * time.Millisecond):
			}
		}
	}()
	defer func(began time.Time) { took, added = time.Since(began), <-peak-before }(time.Now())
	do()
	return took, added
}
