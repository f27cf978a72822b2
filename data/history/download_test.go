package history_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/exchange"
)

// incomplete checks that err is an *IncompleteError with the dumps of these dates.
func incomplete(t testing.TB, err error, absent ...string) {
	t.Helper()
	var missing *history.IncompleteError
	if !errors.As(err, &missing) {
		t.Fatalf("error %v, want a *IncompleteError", err)
	}
	for i := range absent {
		absent[i] = name(absent[i])
	}
	if !slices.Equal(missing.Absent, absent) {
		t.Errorf("absent are %v, want %v", missing.Absent, absent)
	}
	for _, f := range absent {
		if !strings.Contains(err.Error(), f) {
			t.Errorf("%q does not name %s", err, f)
		}
	}
}

func TestCompleteMonthsUseMonthlyDumps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2025-10-31", "2025-11", "2025-12", "2026-01-01", "2026-01-02"), newSink()
		cfg := a.download(t, "2025-10-31", "2026-01-02T08:30:00Z")
		d := mustDownloader(t, cfg, into)
		if err := d.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		into.checkImported(t, "2025-10-31", "2025-11", "2025-12", "2026-01-01", "2026-01-02")
		for _, date := range []string{"2025-11", "2026-01-02"} {
			if string(into.dumps[name(date)]) != string(a.files[path(date)]) {
				t.Errorf("the dump of %s is not the archive's", date)
			}
		}
		if p := d.Progress(); p.Files != 5 || p.Done != 5 || p.Fetched != 5 || p.Share != 1 || p.Bytes == 0 || p.Importing != "" {
			t.Errorf("progress %+v", p)
		}
		checkEmpty(t, cfg.Dir)
		if n := a.maxConcurrent(); n > 2 {
			t.Errorf("%d requests at once, want at most 2", n)
		}
		for _, r := range a.allRequests() {
			if r.agent != "hedgehog" {
				t.Errorf("User-Agent %q", r.agent)
			}
		}
	})
}

func TestUnpublishedMonthUsesDailyDumps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t), newSink()
		var days []string
		for at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC); at.Month() == 1; at = at.AddDate(0, 0, 1) {
			days = append(days, at.Format(time.DateOnly))
			a.put(t, days[len(days)-1], 2)
		}
		cfg := a.download(t, "2026-01-01", "2026-02-01")
		cfg.Now = func() time.Time { return time.Date(2026, 2, 1, 12, 0, 0, 0, time.UTC) }
		d := mustDownloader(t, cfg, into)
		if err := d.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		into.checkImported(t, days...)
		if p := d.Progress(); p.Files != 31 || p.Done != 31 || p.Share != 1 {
			t.Errorf("progress %+v, want 31 files done", p)
		}
	})
}

func TestMissingDumpsAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2025-09", "2025-11", "2025-12-01", "2025-12-03"), newSink()
		err := mustDownloader(t, a.download(t, "2025-08-31", "2025-12-05"), into).Run(t.Context())
		incomplete(t, err, "2025-08-31", "2025-10", "2025-12-02", "2025-12-04")
		into.checkImported(t, "2025-09", "2025-11", "2025-12-01", "2025-12-03")
	})
}

func TestCanceledDownloadIsResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2026-01-05", "2026-01-06"), newSink()
		cfg := a.download(t, "2026-01-05", "2026-01-07")
		cfg.Connections = 1
		ctx, cancel := context.WithCancelCause(t.Context())
		enough := errors.New("enough")
		a.handleFirst(a.serveFile, func(w http.ResponseWriter, r *http.Request) {
			content := a.files[r.URL.Path]
			w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sha256.Sum256(content)))
			w.Header().Set("Content-Length", fmt.Sprint(len(content)))
			_, _ = w.Write(content[:100])
			_ = http.NewResponseController(w).Flush()
			synctest.Wait() // until the received data is written
			cancel(enough)
			<-r.Context().Done()
		})
		if err := mustDownloader(t, cfg, into).Run(ctx); !errors.Is(err, enough) {
			t.Fatalf("error %v, want %v", err, enough)
		}
		into.checkImported(t, "2026-01-05")
		a.clearRequests()
		a.answer = nil
		if err := mustDownloader(t, cfg, into).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		into.checkImported(t, "2026-01-05", "2026-01-06")
		if requests := a.requestsFor("2026-01-05"); len(requests) != 0 {
			t.Errorf("the first dump was requested again: %+v", requests)
		}
		if requests := a.requestsFor("2026-01-06"); len(requests) != 1 || requests[0].span != "bytes=100-" || requests[0].status != http.StatusPartialContent {
			t.Errorf("requested %+v, want the part from byte 100 on", requests)
		}
		checkEmpty(t, cfg.Dir)
	})
}

// cancelingSink cancels the download once it has imported a dump.
type cancelingSink struct {
	*sink
	cancel func()
}

func (s cancelingSink) Import(ctx context.Context, path string) error {
	defer s.cancel()
	return s.sink.Import(ctx, path)
}

func TestDumpImportedDuringACancellationIsDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2026-01-05", "2026-01-06"), newSink()
		cfg := a.download(t, "2026-01-05", "2026-01-07")
		cfg.Connections = 1
		ctx, cancel := context.WithCancelCause(t.Context())
		enough := errors.New("enough")
		d := mustDownloader(t, cfg, cancelingSink{into, func() { cancel(enough) }})
		if err := d.Run(ctx); !errors.Is(err, enough) {
			t.Errorf("error %v, want %v", err, enough)
		}
		into.checkImported(t, "2026-01-05")
		if _, err := os.Stat(filepath.Join(cfg.Dir, name("2026-01-05"))); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the imported dump was kept: %v", err)
		}
	})
}

// lateSink fails after it has stored a dump, as when the download is interrupted just then.
type lateSink struct{ *sink }

func (s lateSink) Import(ctx context.Context, path string) error {
	return errors.Join(s.sink.Import(ctx, path), history.ErrContradiction)
}

func TestDumpThatAnEarlierRunHasImportedIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2026-01-05"), newSink()
		cfg := a.download(t, "2026-01-05", "2026-01-06")
		if err := mustDownloader(t, cfg, lateSink{into}).Run(t.Context()); err == nil {
			t.Fatal("the first run has not failed")
		}
		if err := mustDownloader(t, cfg, into).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		into.checkImported(t, "2026-01-05")
		checkEmpty(t, cfg.Dir)
	})
}

func TestKeptFilesAreNotDownloadedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2026-01-05", "2026-01-06"), newSink()
		cfg := a.download(t, "2026-01-05", "2026-01-07")
		cfg.Keep = true
		if err := mustDownloader(t, cfg, into).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, date := range []string{"2026-01-05", "2026-01-06"} {
			for _, suffix := range []string{"", ".CHECKSUM"} {
				kept, err := os.ReadFile(filepath.Join(cfg.Dir, name(date)+suffix))
				if err != nil || string(kept) != string(a.files[path(date)+suffix]) {
					t.Errorf("%s%s is not kept as it was: %v", date, suffix, err)
				}
			}
		}
		// Damage one of the files.
		if err := os.WriteFile(filepath.Join(cfg.Dir, name("2026-01-06")), []byte("spoilt"), 0o600); err != nil {
			t.Fatal(err)
		}
		a.clearRequests()
		again := newSink()
		if err := mustDownloader(t, cfg, again).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		again.checkImported(t, "2026-01-05", "2026-01-06")
		if len(a.requestsFor("2026-01-05")) != 0 || len(a.requestsFor("2026-01-06")) != 1 {
			t.Errorf("requested %+v, want only the damaged one", a.allRequests())
		}
	})
}

func TestFailedStoreEndsTheDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2026-01-05"), newSink()
		into.failed = history.ErrContradiction
		cfg := a.download(t, "2026-01-05", "2026-01-06")
		if err := mustDownloader(t, cfg, into).Run(t.Context()); !errors.Is(err, into.failed) {
			t.Fatalf("error %v, want %v", err, into.failed)
		}
		into.failed = nil
		a.clearRequests()
		if err := mustDownloader(t, cfg, into).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		into.checkImported(t, "2026-01-05")
		if requests := a.requestsFor("2026-01-05"); len(requests) != 0 {
			t.Errorf("requested %+v, want nothing", requests)
		}
	})
}

func TestInvalidDumpDoesNotStopTheDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t, "2026-01-05", "2026-01-06"), newSink()
		into.bad = name("2026-01-05")
		err := mustDownloader(t, a.download(t, "2026-01-05", "2026-01-07"), into).Run(t.Context())
		incomplete(t, err)
		if !strings.Contains(err.Error(), into.bad+" is no dump") {
			t.Errorf("error %v, want one about the first dump", err)
		}
		into.checkImported(t, "2026-01-06")
	})
}

func TestLatestTradesComeFromTheExchange(t *testing.T) {
	for _, test := range []struct {
		name    string
		there   []string // in the archive
		absent  []string // reported as missing
		firstID int64    // first trade that comes from the exchange; there is one per second from the 16th on
	}{
		{"today", []string{"2026-02-15", "2026-02-16", "2026-02-17"}, nil, 2 * 86400},
		{"yesterday and today", []string{"2026-02-15", "2026-02-16"}, nil, 86400},
		{"the last days, but no gap", []string{"2026-02-16"}, []string{"2026-02-15"}, 86400},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, into := newArchive(t, test.there...), newSink()
				m, s := &market{start: day, first: 1, last: 2*86400 + 43_000}, newMemoryStore()
				cfg := a.download(t, "2026-02-15", "2026-03-01")
				d, err := history.NewDownloader(cfg, into, m, s)
				if err != nil {
					t.Fatal(err)
				}
				err = d.Run(t.Context())
				if len(test.absent) > 0 {
					incomplete(t, err, test.absent...)
				} else if err != nil {
					t.Fatal(err)
				}
				into.checkImported(t, test.there...)
				s.checkComplete(t, m, test.firstID, m.last)
				if n := int64(len(s.trades)); n != m.last-test.firstID+1 {
					t.Errorf("%d trades stored, want those from id %d on", n, test.firstID)
				}
				if p := d.Progress(); p.Recent.Stored != int64(len(s.trades)) {
					t.Errorf("progress %+v", p)
				}
			})
		})
	}
}

func TestOnlyTradesComeFromTheExchange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, into := newArchive(t), newSink()
		cfg := a.download(t, "2026-02-16", "2026-02-19")
		cfg.Kind, cfg.Minutes = dump.Klines, 240
		d, err := history.NewDownloader(cfg, into, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		var missing *history.IncompleteError
		if err := d.Run(t.Context()); !errors.As(err, &missing) || !slices.Equal(missing.Absent, []string{"XRPETH-4h-2026-02-16.zip", "XRPETH-4h-2026-02-17.zip"}) {
			t.Errorf("error %v, want one about two days", err)
		}
		if want := "/data/spot/daily/klines/XRPETH/4h/XRPETH-4h-2026-02-16.zip.CHECKSUM"; !slices.ContainsFunc(a.allRequests(), func(r request) bool { return r.path == want }) {
			t.Errorf("requested %+v, want %s", a.allRequests(), want)
		}
	})
}

func TestInvalidDownloadConfig(t *testing.T) {
	for _, test := range []struct {
		field  string
		change func(*history.DownloadConfig)
	}{
		{"Symbol", func(c *history.DownloadConfig) { c.Symbol = "../XRP" }},
		{"Kind", func(c *history.DownloadConfig) { c.Kind = dump.Klines + 1 }},
		{"Minutes", func(c *history.DownloadConfig) { c.Kind, c.Minutes = dump.Klines, 3 }},
		{"BaseURL", func(c *history.DownloadConfig) { c.BaseURL = "ftp://archive.test" }},
		{"From", func(c *history.DownloadConfig) { c.From = 0 }},
		{"To", func(c *history.DownloadConfig) { c.To = c.From }},
		{"To", func(c *history.DownloadConfig) { c.From = exchange.MicrosOf(noon.Add(time.Hour)); c.To = c.From + 1 }},
		{"Dir", func(c *history.DownloadConfig) { c.Dir = "" }},
	} {
		t.Run(test.field, func(t *testing.T) {
			cfg := history.DefaultDownload()
			cfg.Symbol, cfg.From, cfg.To, cfg.Dir = "XRPETH", micros(t, "2026-01-01"), micros(t, "2026-01-02"), t.TempDir()
			cfg.Now = func() time.Time { return noon }
			if _, err := history.NewDownloader(cfg, newSink(), &market{}, newMemoryStore()); err != nil {
				t.Fatal(err)
			}
			test.change(&cfg)
			_, err := history.NewDownloader(cfg, newSink(), &market{}, newMemoryStore())
			if err == nil || !strings.Contains(err.Error(), "config field "+test.field+" ") && !strings.Contains(err.Error(), "config field "+test.field+":") {
				t.Errorf("error %v, want one about %s", err, test.field)
			}
		})
	}
}
