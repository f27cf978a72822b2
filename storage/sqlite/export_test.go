package sqlite

import (
	"testing"

	"modernc.org/sqlite"
)

// Prepared returns the numbers of prepared statements for writing and for reading.
func (f *File) Prepared(t *testing.T) (writer, reader int) {
	t.Helper()
	prepared := func(p *pool) int {
		if len(p.idle) != 1 {
			t.Fatalf("%d connections are open, want the one that is used again", len(p.idle))
		}
		c := <-p.idle
		defer p.release(c)
		return len(c.prepared)
	}
	return prepared(f.writer), prepared(f.reader[Own])
}

// PagesRead returns how often the queries have needed a page of the database since the last call. None may be running.
func (f *File) PagesRead(t *testing.T) (pages int) {
	t.Helper()
	for range len(f.reader[Own].idle) {
		c := <-f.reader[Own].idle
		for _, counter := range []sqlite.DBStatusOp{sqlite.DBStatusCacheHit, sqlite.DBStatusCacheMiss} {
			err := c.conn.Raw(func(conn any) error {
				n, _, err := conn.(sqlite.DBStatus).Status(counter, true)
				pages += n
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		f.reader[Own].release(c)
	}
	return pages
}
