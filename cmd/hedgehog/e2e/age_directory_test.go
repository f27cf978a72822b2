package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	nodemember "hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/storagetest"
)

// agedSymbols are traded in an aged directory.
var agedSymbols = []string{"BNBUSDT", "BTCUSDT", "ETHUSDT", "SOLUSDT", "XRPUSDT"}

const (
	agedBooks     = 20 // one of them has the orders by hand
	agedBacktests = 50 // as many as a node keeps
)

// makeNewDirectory makes the data directory of a node that has traded agedBooks for some seconds, with a backtest and a backup.
func makeNewDirectory(t testing.TB, dir string) {
	t.Helper()
	n, ctx := startAged(t, "n1", dir), t.Context()
	n.await("a ready node", func() bool {
		s, err := n.client.Status(ctx)
		cluster, _ := n.client.Cluster(ctx)
		return err == nil && s.Exchange.Ready && cluster.Leader != ""
	})
	for i := range agedBooks / len(agedSymbols) {
		symbols := agedSymbols
		if i == 0 {
			symbols = symbols[1:]
		}
		n.await("the start of the books", func() bool {
			started, err := n.client.Start(ctx, api.StartRequest{Symbols: symbols, Book: fmt.Sprint("naive", i), Trading: json.RawMessage(`{"strategy": "naive", "budget": "100"}`)})
			if len(started.Failed) > 0 {
				t.Fatalf("start: %v", started.Failed)
			}
			return err == nil
		})
	}
	n.trade()
	var b api.Backtest
	n.await("trades for a backtest", func() (ok bool) {
		var err error
		b, err = n.client.StartBacktest(ctx, api.BacktestRequest{Symbol: agedSymbols[0], Book: "naive1"})
		return err == nil
	})
	n.await("the backtest", func() bool {
		result, err := n.client.Backtest(ctx, b.ID)
		if result.State == api.BacktestFailed {
			t.Fatalf("backtest: %s", result.Error)
		}
		return err == nil && result.State == api.BacktestDone
	})
	n.awaitBackup()
	n.end(syscall.SIGTERM)
}

// ageDirectory gives a directory of makeNewDirectory the history of five years: see storagetest.Age, also for divisor. It adds as many
// backtests and backups as are kept, and replaces the Raft log by a snapshot.
func ageDirectory(t testing.TB, dir string, divisor int) {
	t.Helper()
	db, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
	check(t, err)
	defer func() { check(t, db.Close()) }()
	storagetest.Age(t, db, exchange.MicrosOf(time.Now().Add(-10*time.Minute)), divisor)
	_, term, err := db.Replicated.Applied(t.Context())
	check(t, err)
	check(t, os.RemoveAll(filepath.Join(dir, "raft")))
	self := consensus.Server{Name: "n1", Address: "127.0.0.1:1", Voter: true} // the node replaces the address when it starts
	check(t, consensus.Create(dir, nodemember.StateMachine{DB: db.Replicated}, term, self))
	copyBacktests(t, filepath.Join(dir, "backtests"))
	copyBackups(t, filepath.Join(dir, node.BackupDir))
}

// copyBacktests makes earlier copies of the only backtest in a directory.
func copyBacktests(t testing.TB, dir string) {
	files, err := os.ReadDir(dir)
	check(t, err)
	for _, f := range files {
		content, err := os.ReadFile(filepath.Join(dir, f.Name()))
		check(t, err)
		id, suffix, _ := strings.Cut(f.Name(), ".")
		created, err := strconv.ParseInt(id, 36, 64)
		check(t, err)
		for i := int64(1); i < agedBacktests; i++ {
			earlier := created - i*int64(exchange.Day)
			other, copied := strconv.FormatInt(earlier, 36), string(content)
			if suffix == "json" {
				copied = strings.NewReplacer(id, other, fmt.Sprint(created), fmt.Sprint(earlier)).Replace(copied)
			}
			check(t, os.WriteFile(filepath.Join(dir, other+"."+suffix), []byte(copied), 0o600))
		}
	}
}

// copyBackups replaces the backups in a directory by one for each minute, hour and day before. They have the content of the latest one.
func copyBackups(t testing.TB, dir string) {
	files, err := backup.List(dir)
	check(t, err)
	content, err := os.ReadFile(files[0].Path)
	check(t, err)
	for _, f := range files {
		check(t, os.Remove(f.Path))
	}
	for period, count := range map[time.Duration]int{time.Minute: 60, time.Hour: 24, 24 * time.Hour: 30} {
		for i := range count {
			at := files[0].Time.Add(-time.Duration(i+1) * period)
			check(t, os.WriteFile(filepath.Join(dir, "n1-"+at.Format("20060102T150405Z")+".backup.gz"), content, 0o600))
		}
	}
}

func copyDirectory(t testing.TB, from, to string) {
	t.Helper()
	check(t, os.CopyFS(to, os.DirFS(from)))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
