package sqlite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// deferring is a database that runs its commits, with a table of texts, and the view of another process.
type deferring struct {
	*File
	t     *testing.T
	other *File
	stop  func() error
}

func withDeferring(t *testing.T, test func(*deferring)) {
	synctest.Test(t, func(t *testing.T) {
		d := &deferring{File: openNew(t), t: t}
		d.must(d.exec("CREATE TABLE texts (text TEXT NOT NULL)"))
		var err error
		d.other, err = OpenReadOnly(t.Context(), d.path)
		d.must(err)
		defer func() { d.must(d.other.Close()) }()
		ctx, cancel := context.WithCancel(t.Context())
		var ran error
		go func() { ran = d.RunCommits(ctx) }()
		d.stop = func() error {
			cancel()
			synctest.Wait()
			return ran
		}
		defer func() { _ = d.stop() }()
		synctest.Wait()
		test(d)
	})
}

func (d *deferring) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *deferring) exec(statement string) error {
	return d.Update(d.t.Context(), SyncNormal, func(tx Tx) error {
		_, err := tx.Exec(d.t.Context(), statement)
		return err
	})
}

// add adds a text, and then fails with failure unless that is nil.
func (d *deferring) add(text string, canWait bool, failure error) error {
	_, err := Defer(d.t.Context(), d.File, func(ctx context.Context, tx Tx) (int64, error) {
		n, err := tx.Exec(ctx, "INSERT INTO texts VALUES (?)", text)
		return n, errors.Join(err, failure)
	}, func(int64) bool { return canWait })
	return err
}

func (d *deferring) want(f *File, want string) {
	d.t.Helper()
	got, err := Collect(d.t.Context(), f, ScanText, "SELECT text FROM texts ORDER BY rowid")
	if err != nil || strings.Join(got, "") != want {
		d.t.Errorf("texts %q, %v; want %q", got, err, want)
	}
}

func TestLastPartOfATransactionRunsOnceAndSurvivesARollback(t *testing.T) {
	withDeferring(t, func(d *deferring) {
		_, err := Defer(d.t.Context(), d.File, func(ctx context.Context, tx Tx) (bool, error) {
			tx.BeforeCommit(func() error {
				_, err := tx.Exec(ctx, "INSERT INTO texts VALUES ('z')")
				return err
			})
			return true, nil
		}, func(bool) bool { return true })
		d.must(errors.Join(err, d.add("a", true, nil)))
		if d.add("x", true, errors.New("failed")) == nil {
			t.Error("the write has not failed")
		}
		d.want(d.File, "az")
		d.must(d.add("b", true, nil))
		d.want(d.File, "azb")
	})
}

func TestDeferredWritesAreCommittedInTime(t *testing.T) {
	for cause, commit := range map[string]func(*deferring){
		"a query":                  func(d *deferring) { d.want(d.File, "ab") },
		"an update":                func(d *deferring) { d.must(d.exec("DELETE FROM texts WHERE 0")) },
		"a write that cannot wait": func(d *deferring) { d.must(d.add("", false, nil)) },
		"a second":                 func(*deferring) { time.Sleep(time.Second) },
		"the end":                  func(d *deferring) { d.must(d.stop()) },
	} {
		t.Run(cause, func(t *testing.T) {
			withDeferring(t, func(d *deferring) {
				d.must(errors.Join(d.add("a", true, nil), d.add("b", true, nil)))
				synctest.Wait()
				d.want(d.other, "")
				commit(d)
				d.want(d.other, "ab")
			})
		})
	}
}

func TestFailedWriteLeavesTheDeferredOnesAlone(t *testing.T) {
	withDeferring(t, func(d *deferring) {
		failure := errors.New("failure")
		d.must(d.add("a", true, nil))
		if err := d.add("x", true, failure); !errors.Is(err, failure) {
			t.Errorf("got %v, want the failure", err)
		}
		d.want(d.File, "a")
		d.must(d.add("b", true, nil))
		_ = d.add("y", true, failure)
		d.must(d.add("c", true, nil))
		d.want(d.File, "abc")
	})
}

func TestFailedCommitLosesNoDeferredWrite(t *testing.T) {
	withDeferring(t, func(d *deferring) {
		// SQLite checks this reference only at the commit.
		d.must(d.exec("CREATE TABLE parents (id INTEGER PRIMARY KEY)"))
		d.must(d.exec("CREATE TABLE orphans (parent REFERENCES parents DEFERRABLE INITIALLY DEFERRED)"))
		broken := true
		d.must(d.add("a", true, nil))
		_, err := Defer(t.Context(), d.File, func(ctx context.Context, tx Tx) (int64, error) {
			return tx.Exec(ctx, fmt.Sprint("INSERT INTO orphans SELECT 1 WHERE ", broken))
		}, func(int64) bool { return true })
		d.must(err)
		if d.add("x", false, nil) == nil || d.add("y", true, nil) == nil || d.exec("DELETE FROM texts") == nil || d.Commit(t.Context()) == nil {
			t.Error("a write has succeeded before the earlier ones were committed")
		}
		d.want(d.File, "")
		broken = false
		d.must(d.add("b", true, nil))
		d.want(d.File, "ab")
	})
}

func TestQueriesDoNotWaitLongForACommitThatHangs(t *testing.T) {
	withDeferring(t, func(d *deferring) {
		d.must(d.add("a", true, nil))
		c, err := d.writer.acquire(t.Context())
		d.must(err)
		began := time.Now()
		for range 10 {
			d.want(d.File, "")
		}
		if took := time.Since(began); took > 1100*time.Millisecond {
			t.Errorf("ten queries have taken %s, want a second", took)
		}
		d.writer.release(c)
		synctest.Wait()
		d.want(d.File, "a")
	})
}
