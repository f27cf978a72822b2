package history

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// ChecksumError is returned when a file was downloaded twice and both times had a wrong
// checksum.
type ChecksumError struct{ Name string }

// Error names the file.
func (e *ChecksumError) Error() string {
	return e.Name + ": wrong checksum after two downloads"
}

// IncompleteError is returned when some data is missing and everything else was imported.
type IncompleteError struct {
	Absent      []string          // names of dumps that the archive does not have
	Damaged     []string          // names of dumps whose checksums are wrong
	Rejected    []error           // errors of dumps that could not be imported completely
	Unavailable *UnavailableError // trades that the exchange does not have; nil: none
}

func (e *IncompleteError) empty() bool {
	return len(e.Absent) == 0 && len(e.Damaged) == 0 && len(e.Rejected) == 0 && e.Unavailable == nil
}

// Error describes all missing data, with a line for each kind.
func (e *IncompleteError) Error() string {
	var lines []string
	if len(e.Absent) > 0 {
		lines = append(lines, fmt.Sprintf("not in the archive (%d): %s", len(e.Absent), strings.Join(e.Absent, ", ")))
	}
	if len(e.Damaged) > 0 {
		lines = append(lines, fmt.Sprintf("wrong checksum after two downloads (%d): %s", len(e.Damaged), strings.Join(e.Damaged, ", ")))
	}
	for _, err := range e.Rejected {
		lines = append(lines, err.Error())
	}
	if e.Unavailable != nil {
		lines = append(lines, e.Unavailable.Error())
	}
	return strings.Join(lines, "\n")
}

// DownloadProgress is the progress of a Downloader.
type DownloadProgress struct {
	Files   int     // number of dumps in the period
	Done    int     // dumps that are imported or do not exist
	Fetched int     // dumps that were downloaded
	Bytes   int64   // downloaded bytes
	Share   float64 // completed part of the period, 0 to 1
	// Importing is the name of the dump that is being imported; empty: none.
	Importing string
	// Waiting is the reason why no requests are sent at the moment; empty: they are.
	Waiting string
	// Recent is the progress of requesting trades from the exchange itself.
	Recent FillProgress
}

// downloadState collects the progress and the result of a download.
type downloadState struct {
	mu         sync.Mutex
	progress   DownloadProgress
	days       float64 // of the period
	daysDone   float64
	inProgress map[string]fileProgress // by name of the dump
	months     []archiveFile           // imported monthly dumps of trades or candles
	absent     []archiveFile
	damaged    []string
	rejected   []error
}

// fileProgress is the downloaded part of a dump.
type fileProgress struct {
	days        float64
	have, total int64 // bytes
}

// Progress returns the current progress. It is safe to call while Run is running.
func (d *Downloader) Progress() DownloadProgress {
	p := d.state.snapshot()
	if d.recent != nil {
		p.Recent = d.recent.Progress()
	}
	return p
}

func (s *downloadState) snapshot() DownloadProgress {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, days := s.progress, s.daysDone
	for _, part := range s.inProgress {
		days += part.days * float64(part.have) / float64(part.total)
	}
	if s.days > 0 {
		p.Share = min(1, days/s.days)
	}
	return p
}

func (s *downloadState) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress = DownloadProgress{}
	s.days, s.daysDone, s.inProgress = 0, 0, make(map[string]fileProgress)
	s.months, s.absent, s.damaged, s.rejected = nil, nil, nil, nil
}

// addFiles records that dumps will be downloaded.
func (s *downloadState) addFiles(plan []archiveFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Files += len(plan)
	for _, f := range plan {
		s.days += f.dayCount()
	}
}

// splitMonth records that a month's dump is replaced by those of its days.
func (s *downloadState) splitMonth(f archiveFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Files += len(f.days) - 1
}

// started records that a dump of the size total is being downloaded and that at bytes
// of it exist already.
func (s *downloadState) started(f archiveFile, at, total int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inProgress[f.name] = fileProgress{days: f.dayCount(), have: at, total: max(total, 1)}
}

func (s *downloadState) received(f archiveFile, n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Bytes += n
	if part, known := s.inProgress[f.name]; known {
		part.have += n
		s.inProgress[f.name] = part
	}
}

func (s *downloadState) addFetched() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Fetched++
}

func (s *downloadState) setWaiting(why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Waiting = why
}

func (s *downloadState) setImporting(f archiveFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Importing = f.name
}

func (s *downloadState) addDone(f archiveFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.dayCount() > 1 {
		s.months = append(s.months, f)
	}
	s.finish(f)
}

func (s *downloadState) importedMonths() []archiveFile {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.months
}

func (s *downloadState) addAbsent(f archiveFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.absent = append(s.absent, f)
	s.finish(f)
}

func (s *downloadState) addDamaged(f archiveFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.damaged = append(s.damaged, f.name)
	s.finish(f)
}

func (s *downloadState) addRejected(f archiveFile, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rejected = append(s.rejected, err)
	s.finish(f)
}

// finish records that a dump needs no more work. s.mu must be held.
func (s *downloadState) finish(f archiveFile) {
	delete(s.inProgress, f.name)
	s.progress.Done++
	s.daysDone += f.dayCount()
	if s.progress.Importing == f.name {
		s.progress.Importing = ""
	}
}

// result returns the absent dumps, oldest first, and an error with the other problems.
func (s *downloadState) result() ([]archiveFile, *IncompleteError) {
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.SortFunc(s.absent, func(a, b archiveFile) int { return a.from.Compare(b.from) })
	slices.Sort(s.damaged)
	return s.absent, &IncompleteError{Damaged: s.damaged, Rejected: s.rejected}
}
