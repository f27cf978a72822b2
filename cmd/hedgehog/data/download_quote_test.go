package data_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// month adds a dump of a month of 2025 with the candle of its first day.
func (s *shelves) month(t testing.TB, symbol string, month time.Month) {
	t.Helper()
	start := time.Date(2025, month, 1, 0, 0, 0, 0, time.UTC)
	name := symbol + "-1d-" + start.Format("2006-01")
	row := fmt.Appendf(nil, "%d,2,3,1,2,10,%d,20,5,5,10,0\n", start.UnixMicro(), start.AddDate(0, 0, 1).UnixMicro()-1)
	s.add(t, "/data/spot/monthly/klines/"+symbol+"/1d/", name, row)
}

// withListing returns the URL of the archive with a listing of the sorted names, as S3 has it, in pages of two.
func (s *shelves) withListing(t testing.TB, names ...string) string {
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if content, known := s.files[r.URL.Path]; known {
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
			return
		} else if r.FormValue("delimiter") != "/" {
			http.NotFound(w, r)
			return
		}
		prefix := r.FormValue("prefix")
		rest := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return prefix+name+"/" <= r.FormValue("marker") })
		fmt.Fprintf(w, `<?xml version="1.0" encoding="UTF-8"?><ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Prefix>%s</Prefix><IsTruncated>%t</IsTruncated>`, prefix, len(rest) > 2)
		for _, name := range rest[:min(2, len(rest))] {
			fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s%s/</Prefix></CommonPrefixes>", prefix, name)
		}
		fmt.Fprint(w, "</ListBucketResult>")
	}))
	t.Cleanup(web.Close)
	return web.URL
}

func TestDownloadOfAllSymbolsOfAQuoteAsset(t *testing.T) {
	x, s := newVenue(t, 1, 1, time.Minute), newShelves(t)
	for month := time.January; month <= time.March; month++ {
		s.month(t, "XRPUSDT", month)
		s.month(t, "ETHBTC", month)
	}
	s.month(t, "LUNAUSDT", time.January)
	download := func(dir, archive string, more ...string) programtest.Result {
		return programtest.Run(t.Context(), append([]string{"data", "download", "--data-dir", dir, "--base-url", archive, "--rest-url", x.url,
			"--quote", "usdt", "--kind", "klines", "--minutes", "1440", "--from", "2025-02-10", "--to", "2025-03-05"}, more...)...)
	}
	dir, listed := t.TempDir(), s.withListing(t, "../USDT", "ETHBTC", "LUNAUSDT", "OLDUSDT", "XRPUSDT")
	if r := download(dir, listed); r.Code != program.ExitOK || !strings.HasPrefix(r.Stdout, "2 symbols in USDT: 4 dumps") || strings.Contains(r.Stdout, "Delisted") {
		t.Errorf("%+v", r)
	}
	db := commandtest.MustOpenDatabase(t, dir)
	if symbols, err := db.Market.HistorySymbols(t.Context()); err != nil || !slices.Equal(symbols, []string{"LUNAUSDT", "XRPUSDT"}) {
		t.Errorf("stored symbols %v, %v", symbols, err)
	}
	commandtest.MustClose(t, db)
	if r := download(dir, listed); !strings.HasPrefix(r.Stdout, "2 symbols in USDT: 0 dumps") {
		t.Errorf("again: %+v", r)
	}
	r := download(t.TempDir(), s.url)
	if r.Code != program.ExitOK || !strings.HasPrefix(r.Stdout, "1 symbol in USDT: 3 dumps") || !strings.Contains(r.Stdout, "Delisted symbols are missing") {
		t.Errorf("without a listing: %+v", r)
	}
	programtest.CheckFailureContains(t, download(dir, listed, "--quote", "EUR"), program.ExitFailure, "no symbol has this quote asset")
	programtest.CheckFailureContains(t, download(dir, listed, "--kind", "trades"), program.ExitUsage, "use --timeframe 1d")
	programtest.CheckFailureContains(t, download(dir, listed, "XRPUSDT"), program.ExitUsage, "not both")
}

func TestDownloadTakesTheCandlesFromWhichATimeframeIsBuilt(t *testing.T) {
	x, s := newVenue(t, 1, 1, time.Minute), newShelves(t)
	start := time.Date(2025, time.February, 1, 0, 0, 0, 0, time.UTC)
	var rows []byte
	for at := start; at.Month() == start.Month(); at = at.Add(15 * time.Minute) {
		rows = fmt.Appendf(rows, "%d,2,3,1,2,10,%d,20,5,5,10,0\n", at.UnixMicro(), at.Add(15*time.Minute).UnixMicro()-1)
	}
	s.add(t, "/data/spot/monthly/klines/XRPUSDT/15m/", "XRPUSDT-15m-2025-02", rows)
	r := programtest.Run(t.Context(), "data", "download", "XRPUSDT", "--timeframe", "30m", "--from", "2025-02-01", "--to", "2025-03-01",
		"--data-dir", t.TempDir(), "--base-url", s.url, "--rest-url", x.url)
	if r.Code != program.ExitOK || !strings.Contains(r.Stdout, "1 dump of candles") || !strings.Contains(r.Stderr, "downloading 15m candles") {
		t.Errorf("%+v", r)
	}
}
