package storage_test

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// crashDatabase is the environment variable with the path of the database that the child
// process writes to until it is killed.
const crashDatabase = "HEDGEHOG_TEST_CRASH_DATABASE"

func TestWritesSurviveAKilledProcess(t *testing.T) {
	if path := os.Getenv(crashDatabase); path != "" {
		writeUntilKilled(t, path)
		return
	}
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), crashDatabase+"="+path)
	output, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	var last int64
	lines := bufio.NewScanner(output)
	for last < 200 && lines.Scan() {
		if _, err := fmt.Sscanf(lines.Text(), "written %d", &last); err != nil {
			t.Fatalf("unexpected output of the child process: %q", lines.Text())
		}
	}
	_, err = storage.Open(t.Context(), path)
	if !errors.Is(err, sqlite.ErrLocked) || !strings.Contains(fmt.Sprint(err), fmt.Sprint("process ", child.Process.Pid)) {
		t.Errorf("open while the child writes: %v, want ErrLocked with its process id", err)
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	for lines.Scan() { // include what it wrote before it was killed
		fmt.Sscanf(lines.Text(), "written %d", &last)
	}
	if err := child.Wait(); err == nil {
		t.Fatal("the child ended by itself")
	}

	db := storagetest.Open(t, path)
	stats, err := db.Market.TradeStats(t.Context(), "A")
	if err != nil || stats.FirstID != 1 || stats.LastID < last || stats.Missing != 0 {
		t.Errorf("after writing 1 to %d: %+v, %v", last, stats, err)
	}
}

func writeUntilKilled(t *testing.T, path string) {
	db := storagetest.Open(t, path)
	for id := int64(1); ; id++ {
		storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(id)})
		fmt.Printf("written %d\n", id)
	}
}
