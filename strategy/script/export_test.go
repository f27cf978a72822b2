package script

import "time"

// SetLimit sets the maximum time of a decision, before the first one.
func (h *Host) SetLimit(d time.Duration) { h.limit = d }

// Work counts what a child has got and done.
type Work struct{ Requests, Decisions, Numbers int }

// CountWork counts the work of the child, which must be running.
func (h *Host) CountWork() *Work {
	c := &counted{runner: h.child}
	h.child = c
	return &c.Work
}

type counted struct {
	runner
	Work
}

func (c *counted) call(r *request) (*response, error) {
	a, err := c.runner.call(r)
	if err == nil {
		c.Requests, c.Decisions, c.Numbers = c.Requests+1, c.Decisions+len(a.Answers), c.Numbers+len(r.Inputs)
	}
	return a, err
}
