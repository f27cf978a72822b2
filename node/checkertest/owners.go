package checkertest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
)

// ownership is the time during which one node owns a symbol. It ends when the next one
// begins.
type ownership struct {
	epoch uint64
	node  string // empty if nobody owns the symbol
	run   int64
	from  exchange.Micros
}

// RecordAssignment records a committed assignment: from the time at, the symbol is
// owned by the given run of node, or by nobody if node is empty. If the same assignment
// is recorded several times, the earliest time counts. In the microsecond of a change,
// orders of both owners are allowed.
func (c *Checker) RecordAssignment(at exchange.Micros, symbol, node string, run int64, epoch uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.symbols[symbol]
	if s == nil {
		return // the symbol is not traded
	}
	c.checks(Epochs)
	t := ownership{epoch: epoch, node: node, run: run, from: at}
	i, known := slices.BinarySearchFunc(s.ownerships, epoch, func(t ownership, epoch uint64) int { return cmp.Compare(t.epoch, epoch) })
	if !known {
		if c.cfg.ClockUncertainty == 0 && i < len(s.ownerships) {
			c.violateAt(at, Epochs, symbol, "epoch %d of %q came after epoch %d", epoch, node, s.ownerships[len(s.ownerships)-1].epoch)
		}
		s.ownerships = slices.Insert(s.ownerships, i, t)
		return
	}
	if before := &s.ownerships[i]; before.node != node || before.run != run {
		c.violateAt(at, Epochs, symbol, "epoch %d names run %d of %q and run %d of %q", epoch, before.run, before.node, run, node)
	} else {
		before.from = min(before.from, at)
	}
}

// mayOwn reports whether node may have owned the symbol at the time at, given the
// uncertainty of the clocks.
func (s *symbolState) mayOwn(node string, at, uncertainty exchange.Micros) bool {
	for i := len(s.ownerships) - 1; i >= 0; i-- {
		t := s.ownerships[i]
		ended := i+1 < len(s.ownerships) && at > s.ownerships[i+1].from+uncertainty
		if t.node == node && at >= t.from-uncertainty && !ended {
			return true
		}
	}
	return false
}

// owner returns the last owner of the symbol, or "" if nobody owns it.
func (s *symbolState) owner() string {
	if len(s.ownerships) == 0 {
		return ""
	}
	return s.ownerships[len(s.ownerships)-1].node
}

// describeOwners returns the latest owners for a message.
func (s *symbolState) describeOwners() string {
	const latest = 4
	var text []string
	for _, t := range s.ownerships[max(0, len(s.ownerships)-latest):] {
		text = append(text, fmt.Sprintf("%q from %s (epoch %d)", t.node, t.from.Time().Format("15:04:05.000000"), t.epoch))
	}
	if len(text) == 0 {
		return "nobody ever"
	}
	return strings.Join(text, ", ")
}
