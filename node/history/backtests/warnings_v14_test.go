package backtests_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"hedgehog/data/backtest"
)

func TestSavedBacktestKeepsItsJoinedWarnings(t *testing.T) {
	for name, test := range map[string]struct {
		fields string
		want   []backtest.Warning
	}{
		"release 0.14": {`,"warning":"it started late; 2 of 3 symbols could not always buy; in BTCUSDT, it had no money"`, []backtest.Warning{
			{Kind: backtest.WarnUnknown, Message: "it started late"},
			{Kind: backtest.WarnUnknown, Message: "2 of 3 symbols could not always buy; in BTCUSDT, it had no money"},
		}},
		"release 0.15": {`,"warnings":[{"kind":"cut","message":"a; b"}],"warning":"a; b"`, []backtest.Warning{
			{Kind: backtest.WarnCut, Message: "a; b"},
		}},
		"no warning":                {``, nil},
		"a parameter with its name": {`,"settings":{"params":{"warning":"1"}}`, nil},
	} {
		t.Run(name, func(t *testing.T) {
			dir, result := t.TempDir(), `"result":{"profit":"1.5"`+test.fields+`}`
			var chart bytes.Buffer
			w := gzip.NewWriter(&chart)
			_, err := w.Write([]byte(`{` + result + `,"notes":["kept"]}`))
			if err := errors.Join(err, w.Close(),
				os.WriteFile(filepath.Join(dir, "a.json"), []byte(`{"id":"a","ended_us":1,"state":"done",`+result+`}`), 0o600),
				os.WriteFile(filepath.Join(dir, "a.chart.gz"), chart.Bytes(), 0o600)); err != nil {
				t.Fatal(err)
			}
			r := newRunner(newStore(t, 1), dir)
			saved, err := r.Get("a")
			if err != nil {
				t.Fatal(err)
			}
			drawn := mustUnpack(t)(r.Chart("a"))
			for _, got := range []*backtest.Result{saved.Result, &drawn.Result} {
				if !slices.Equal(got.Warnings, test.want) || got.Profit.String() != "1.5" {
					t.Errorf("profit %s with the warnings %+v, want 1.5 with %+v", got.Profit, got.Warnings, test.want)
				}
			}
			if !slices.Equal(drawn.Notes, []string{"kept"}) {
				t.Errorf("the chart has the notes %q", drawn.Notes)
			}
		})
	}
}
