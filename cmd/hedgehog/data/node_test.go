package data_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestRunningNodeDownloadsAndImports(t *testing.T) {
	dir := t.TempDir()
	node := programtest.Start(t, "node", "--data-dir", dir, "--http", "127.0.0.1:0", "--sim-symbols", "XRPUSDT", "--profile", "local")
	url := node.Await("node started")["http"].(string)
	programtest.MustRun(t, "status", "--wait", "1m", "--node", url)
	from := time.Now().UTC().AddDate(0, 0, -5)
	download := []string{"data", "download", "xrp/usdt", "--timeframe", "1h", "--from", from.Format(time.DateOnly), "--to", from.AddDate(0, 0, 2).Format(time.DateOnly)}
	firstDay := append(slices.Clone(download[:len(download)-1]), from.AddDate(0, 0, 1).Format(time.DateOnly), "--data-dir", dir)
	r := programtest.Run(t.Context(), firstDay...)
	if r.Stdout != "XRPUSDT: 24 new candles stored\n" || !strings.Contains(r.Stderr, "the node that runs on "+dir) {
		t.Errorf("download into the node's directory: %+v", r)
	}
	if got := programtest.MustRun(t, append(download, "--node", url)...); got != "XRPUSDT: 24 new candles stored\n" {
		t.Errorf("download printed %q", got)
	}

	// Results and errors are those of an import without a node.
	const hours = "time,open,high,low,close,volume\n2024-01-01 01:00,1,2,1,2,5\n2024-01-01 02:00,2,3,2,3,5\n"
	good, bad := commandtest.WriteFile(t, "ABCUSDT.csv", hours), commandtest.WriteFile(t, "DEFUSDT.csv", hours+"2024-01-01 03:00,2,3,2,x,5\n")
	locked := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, good)
	programtest.CheckFailureContains(t, locked, program.ExitFailure, "add its address, such as --node")
	direct := programtest.Run(t.Context(), "data", "import", "--data-dir", t.TempDir(), "--timezone", "+02:00", good, bad)
	sent := programtest.Run(t.Context(), "data", "import", "--node", url, "--timezone", "+02:00", good, bad)
	want := strings.ReplaceAll(direct.Stderr, bad, filepath.Base(bad))
	if sent.Code != program.ExitFailure || sent.Stdout != direct.Stdout || sent.Stderr != want {
		t.Errorf("through the node: %+v\nwithout: %+v", sent, direct)
	}
	list := programtest.MustRun(t, "data", "list", "--data-dir", dir)
	if strings.Count(list, "candles 60m") != 3 {
		t.Errorf("stored:\n%s", list)
	}
	if got := programtest.MustRun(t, "data", "list", "--node", url); got != list {
		t.Errorf("listed through the node:\n%swithout:\n%s", got, list)
	}
	var document struct {
		Ranges []any
		Stored []struct{ Count int }
	}
	text := programtest.MustRun(t, "data", "list", "XRPUSDT", "--node", url, "--json")
	if err := json.Unmarshal([]byte(text), &document); err != nil || document.Ranges == nil || len(document.Stored) != 1 || document.Stored[0].Count != 48 {
		t.Errorf("listed %s, %v", text, err)
	}

	// A download is the same file as an export from the directory.
	for _, name := range []string{"candles.csv", "candles.parquet"} {
		var files []string
		for flag, value := range map[string]string{"--data-dir": dir, "--node": url} {
			path := filepath.Join(t.TempDir(), name)
			r := programtest.Run(t.Context(), "data", "export", "candles", "XRPUSDT", flag, value, "--output", path)
			content, err := os.ReadFile(path)
			if files = append(files, string(content)); err != nil || !strings.HasPrefix(r.Stdout, "48 candles exported to "+path+" from node ") || !strings.HasSuffix(r.Stdout, value+"\n") {
				t.Errorf("export with %s: %+v, %v", flag, r, err)
			}
		}
		if files[0] != files[1] {
			t.Errorf("%s differs:\n%q\n%q", name, files[0], files[1])
		}
	}
}
