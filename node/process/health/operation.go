package health

import "time"

// faultAfter is how long an operation must fail until that is a fault.
const faultAfter = 5 * time.Second

// operation is the state of one operation. The zero value is one that works.
type operation struct {
	failures int       // in a row
	since    time.Time // when the first of them began
	text     string    // describes the latest
	faulty   bool
}

// failed returns the state after an attempt that began at one time and had failed by another. A single failure is never a
// fault, however long it took: the process may have been paused.
func (o operation) failed(text string, began, now time.Time) operation {
	if o.failures == 0 {
		o.since = began
	}
	o.failures++
	o.text, o.faulty = text, o.faulty || o.failures > 1 && now.Sub(o.since) >= faultAfter
	return o
}

// known returns the state of an operation that is known to fail, or to work if text is empty.
func (o operation) known(text string, now time.Time) operation {
	if text == "" {
		return operation{}
	}
	if !o.faulty {
		o.since = now
	}
	o.text, o.faulty = text, true
	return o
}
