package backup

import "time"

// retention says how many backups are kept: the latest one of each of the last minutes, hours and days
// that have any.
type retention struct{ minutes, hours, days int }

// usual is the retention of a Writer.
var usual = retention{minutes: 60, hours: 24, days: 30}

// expired returns the backups that can be deleted, of files with the latest first. If those that are kept
// have more than maxBytes together, it keeps fewer of them, but always the latest.
func (r retention) expired(files []File, maxBytes int64) []File {
	for {
		var size int64
		var old []File
		kept := r.kept(files)
		for i, f := range files {
			if kept[i] {
				size += f.Size
			} else {
				old = append(old, f)
			}
		}
		if size <= maxBytes || r == (retention{minutes: 1}) {
			return old
		}
		r = retention{max(r.minutes/2, 1), r.hours / 2, r.days / 2}
	}
}

// kept reports which files are kept.
func (r retention) kept(files []File) []bool {
	kept := make([]bool, len(files))
	for _, period := range []struct {
		length time.Duration
		count  int
	}{{time.Minute, r.minutes}, {time.Hour, r.hours}, {24 * time.Hour, r.days}} {
		var last time.Time
		for i, f := range files {
			begin := f.Time.Truncate(period.length)
			if period.count == 0 {
				break
			}
			if begin.Equal(last) {
				continue
			}
			kept[i], last = true, begin
			period.count--
		}
	}
	return kept
}
