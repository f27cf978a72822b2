package backup

import (
	"slices"
	"testing"
	"time"
)

// minutely returns a backup of 1 MB for each minute of the days, the latest first.
func minutely(days int) []File {
	end := time.Date(2026, 3, 1, 12, 30, 0, 0, time.UTC)
	files := make([]File, days*24*60)
	for i := range files {
		files[i] = File{Time: end.Add(-time.Duration(i) * time.Minute), Size: 1 << 20}
	}
	return files
}

// left returns the files that a retention keeps if it is applied after every backup.
func left(r retention, files []File, maxBytes int64) []File {
	var kept []File
	for _, f := range slices.Backward(files) {
		kept = slices.Insert(kept, 0, f)
		old := r.expired(kept, maxBytes)
		kept = slices.DeleteFunc(kept, func(f File) bool { return slices.Contains(old, f) })
	}
	return kept
}

func TestMinutesHoursAndDaysAreKept(t *testing.T) {
	files := minutely(40)
	kept := left(usual, files, 1<<40)
	if n := len(kept); n != 60+22+28 { // the latest of two hours and of two days are among the others
		t.Errorf("%d backups are left, want 110", n)
	}
	for i := range 60 {
		if kept[i] != files[i] {
			t.Fatalf("backup %d is of %s, want each of the last 60 minutes", i, kept[i].Time)
		}
	}
	if oldest := files[0].Time.Sub(kept[len(kept)-1].Time); oldest < 28*24*time.Hour || oldest > 30*24*time.Hour {
		t.Errorf("the oldest backup is %s old, want about 29 days", oldest)
	}
}

func TestBackupsAreBoundedInSize(t *testing.T) {
	files := minutely(3)
	kept := left(usual, files, 20<<20)
	if len(kept) < 10 || len(kept) > 20 || kept[0] != files[0] {
		t.Errorf("%d backups of 1 MB are left with a limit of 20 MB", len(kept))
	}
	if kept := left(usual, files, 1); len(kept) != 1 || kept[0] != files[0] {
		t.Errorf("%d backups are left with a limit that is too small, want the latest", len(kept))
	}
}
