package dump_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"hedgehog/data/dump"
)

// withBadLine returns the path of a file of two trades with an invalid line between them.
func withBadLine(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ABCETH-trades-2019-10-11.csv")
	text := "1,0.00141000,23.00,0.03,1570752011620,True,True\nnonsense\n2,0.0014250,23.10,0.03,1570752011620,True,True\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFirstTradesSkipInvalidLines(t *testing.T) {
	path := withBadLine(t)
	symbol, first, err := dump.FirstTrades(t.Context(), path, dump.Options{})
	if err != nil || symbol != "ABCETH" || len(first) != 2 || first[1].Price != 142_500 {
		t.Errorf("%s %+v, %v", symbol, first, err)
	}
	if symbol, _, err := dump.FirstTrades(t.Context(), path, dump.Options{Symbol: "XRPUSDT"}); err != nil || symbol != "XRPUSDT" {
		t.Errorf("%s, %v; want the symbol of the options", symbol, err)
	}
	if _, _, err := dump.FirstTrades(t.Context(), path+".none", dump.Options{}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("error %v, want one that the file does not exist", err)
	}
}

func TestInvalidLineEndsEventsUnlessSkipped(t *testing.T) {
	for skip, want := range map[bool]string{false: "[trade 1 line 2]", true: "[trade 1 trade 2]"} {
		r, err := dump.Open(t.Context(), withBadLine(t), dump.Options{SkipBad: skip})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for trade, err := range r.Events() {
			if bad, ok := errors.AsType[*dump.LineError](err); ok {
				got = append(got, fmt.Sprint("line ", bad.Line))
			} else {
				got = append(got, fmt.Sprint("trade ", trade.ID))
			}
		}
		if err := r.Close(); err != nil || fmt.Sprint(got) != want {
			t.Errorf("skip %t: %v, %v; want %s", skip, got, err, want)
		}
	}
}
