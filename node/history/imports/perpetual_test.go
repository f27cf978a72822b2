package imports_test

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/imports"
)

// serveFuturesArchive returns the URL of an archive with these texts, by path.
func serveFuturesArchive(t *testing.T, files map[string]string) string {
	for name, text := range files {
		var packed strings.Builder
		archive := zip.NewWriter(&packed)
		file, _ := archive.Create(strings.TrimSuffix(path.Base(name), "zip") + "csv")
		_, _ = fmt.Fprint(file, text)
		_ = archive.Close()
		files[name] = packed.String()
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, sum := strings.CutSuffix(strings.TrimPrefix(r.URL.Path, "/data/futures/um/"), ".CHECKSUM")
		switch text := files[name]; {
		case text == "":
			http.NotFound(w, r)
		case sum:
			_, _ = fmt.Fprintf(w, "%x  %s\n", sha256.Sum256([]byte(text)), path.Base(name))
		default:
			_, _ = fmt.Fprint(w, text)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestNodeAtFuturesStoresNoSingleTrades(t *testing.T) {
	t.Parallel()
	archive := serveFuturesArchive(t, map[string]string{
		"daily/aggTrades/SOLUSDT/SOLUSDT-aggTrades-2026-03-01.zip": "70,2,3,900,905,1772323200000,true\n71,2,3,906,906,1772409599000,true\n",
	})
	f := start(t, archive, func(c *imports.Config) { c.Traits.TradeIDs = exchange.AggregateTrades })
	from := exchange.MicrosOfMillis(1772323200000)
	f.mustStart(t, api.DownloadRequest{Symbol: "SOLUSDT.P", FromUS: from, ToUS: from + exchange.Day})
	if d := f.ended("SOLUSDT.P"); d.State != api.DownloadDone || d.Written != 2 {
		t.Errorf("download %+v", d)
	}
	r, err := f.Import(t.Context(), api.FileQuery{Name: "SOLUSDT.P-trades.csv"}, strings.NewReader("900,2,3,6,1772323200000,true\n"), -1)
	if !strings.Contains(fmt.Sprint(r.Error, err), "use aggTrades files") {
		t.Errorf("import of single trades: %+v, %v", r, err)
	}
	if _, has, err := f.db.Market.LastTradeID(t.Context(), "SOLUSDT.P"); has || err != nil {
		t.Errorf("single trades are stored (%v)", err)
	}
}

func TestUnlistedPerpetualComesFromTheFuturesArchive(t *testing.T) {
	t.Parallel()
	var february string
	for day := range int64(28) {
		start := 1769904000000 + day*86400000
		february += fmt.Sprintf("%d,2,3,1,2,5,%d,10,4,1,2,0\n", start, start+86399999)
	}
	first, rest, _ := strings.Cut(february, "\n") // only a daily dump has the first day
	files := map[string]string{
		"daily/klines/SOLUSDT/1d/SOLUSDT-1d-2026-02-01.zip":           first,
		"daily/klines/SOLUSDT/1d/SOLUSDT-1d-2026-01-31.zip":           "1769817600000,2,3,1,2,5,1769903999999,10,4,1,2,0\n",
		"monthly/klines/SOLUSDT/1d/SOLUSDT-1d-2026-02.zip":            rest,
		"daily/klines/SOLUSDT/1d/SOLUSDT-1d-2026-03-01.zip":           "1772323200000,2,3,1,2,5,1772409599999,10,4,1,2,0\n",
		"monthly/fundingRate/SOLUSDT/SOLUSDT-fundingRate-2026-02.zip": "1769904000002,8,-0.0003\n",
	}
	f, from := start(t, serveFuturesArchive(t, files)), exchange.MicrosOfMillis(1769817600000)
	f.mustStart(t, api.DownloadRequest{Symbol: "SOLUSDT.P", Minutes: 1440, FromUS: from, ToUS: from + 30*exchange.Day})
	d := f.ended("SOLUSDT.P")
	if d.State != api.DownloadDone || d.Written != 31 || len(d.Notes) != 2 || !strings.Contains(d.Notes[0], "no funding rates for March 2026 yet") ||
		d.Notes[1] != "not in the archive (1): SOLUSDT.P-fundingRate-2026-01.zip" {
		t.Errorf("download %+v", d)
	}
	rates, err := f.db.Market.FundingRates(t.Context(), "SOLUSDT.P", 0, 0)
	if err != nil || len(rates) != 1 || rates[0].Time != from+exchange.Day || rates[0].Rate.String() != "-0.0003" {
		t.Errorf("rates %v, %v", rates, err)
	}
}

func TestDownloadFromTheExchangeIncludesFundingRates(t *testing.T) {
	t.Parallel()
	f, from := start(t, ""), ago(72*time.Hour)
	f.mustStart(t, api.DownloadRequest{Symbol: "LTCUSDT.P", Minutes: 240, FromUS: from, ToUS: ago(24 * time.Hour)})
	d := f.ended("LTCUSDT.P")
	rates, err := f.db.Market.FundingRates(t.Context(), "LTCUSDT.P", from, 0)
	if d.State != api.DownloadDone || d.Notes != nil || err != nil || len(rates) != 6 {
		t.Errorf("download %+v with the rates %v, %v; want three a day", d, rates, err)
	}
}
