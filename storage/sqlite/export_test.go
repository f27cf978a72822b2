package sqlite

import "testing"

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
	return prepared(f.writer), prepared(f.reader)
}
