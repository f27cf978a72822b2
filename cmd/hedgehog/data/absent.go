package data

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/data/history"
	"hedgehog/node/api"
	"hedgehog/storage/atomicfile"
)

// absenceLasts is how long backtests do not ask again for candles that the archive has lacked, such as those before a listing.
const absenceLasts = 24 * time.Hour

// absence is a period for which an archive has had no candles.
type absence struct {
	api.DownloadRequest
	Source string    `json:"source"`
	Seen   time.Time `json:"seen"`
}

func (f *Fetcher) absentFile() string { return filepath.Join(downloadDir(f.c), "absent.json") }

// absences returns the recently recorded absences. The file is a cache: without it, the archive is asked again.
func (f *Fetcher) absences() (all []absence) {
	text, _ := os.ReadFile(f.absentFile())
	_ = json.Unmarshal(text, &all)
	return slices.DeleteFunc(all, func(a absence) bool { return a.Source != f.Source() || time.Since(a.Seen).Abs() > absenceLasts })
}

// Absent returns the downloads that have recently found no candles.
func (f *Fetcher) Absent() (requests []api.DownloadRequest) {
	for _, a := range f.absences() {
		requests = append(requests, a.DownloadRequest)
	}
	return requests
}

// AddAbsent records downloads that have found no candles, unless these may still be published. The directory of a running node is
// left alone.
func (f *Fetcher) AddAbsent(requests []api.DownloadRequest) {
	all := f.absences()
	known := len(all)
	for _, r := range requests {
		if time.Since(r.FromUS.Time()) > history.DefaultDownload().ArchiveDelay {
			all = append(all, absence{r, f.Source(), time.Now()})
		}
	}
	if f.node == nil && len(all) > known {
		text, _ := json.Marshal(all) // cannot fail for these types
		_ = atomicfile.Write(f.absentFile(), string(text)+"\n", true)
	}
}
