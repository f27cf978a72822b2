package e2e_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// This file reads the events and the logs of the nodes.

var eventEpoch = regexp.MustCompile(`\(epoch (\d+)\)$`)

// collectOwnership passes the changes of owners, from the events of all running nodes, to the checker.
func (c *cluster) collectOwnership() {
	c.t.Helper()
	for _, m := range c.running() {
		events, err := m.client.ClusterEvents(c.t.Context(), 1000, api.Page{})
		if err != nil && m.failing {
			continue
		}
		if err != nil {
			c.t.Fatal(err)
		}
		for _, e := range events {
			match := eventEpoch.FindStringSubmatch(e.Text)
			if match == nil {
				continue
			}
			epoch, err := strconv.ParseUint(match[1], 10, 64)
			if err != nil {
				c.t.Fatal(err)
			}
			c.verifier.RecordAssignment(e.TimeUS-exchange.Micros(m.ahead.Microseconds()), e.Symbol, e.Node, 0, epoch)
		}
	}
}

// awaitTraders waits until running nodes have started all traders of the symbols since the given time. It
// returns how long that took.
func (c *cluster) awaitTraders(symbols []string, after time.Time) time.Duration {
	c.t.Helper()
	var last time.Time
	eventually(c.t, fmt.Sprintf("traders of %v", symbols), func() bool {
		last = after
		done := make(map[string]bool)
		for _, m := range c.running() {
			for _, line := range m.logged("trader started", after) {
				book := line.Symbol + " " + line.Book
				if !slices.Contains(symbols, line.Symbol) || done[book] {
					continue
				}
				done[book] = true
				if line.Time.After(last) {
					last = line.Time
				}
			}
		}
		return len(done) == len(symbols)*(1+len(c.more))
	})
	return last.Sub(after)
}

// logLine is a line of a process's log.
type logLine struct {
	Time   time.Time
	Msg    string
	Symbol string
	Book   string
	Part   string
}

// logged returns the lines with the message that were logged after the time.
func (d *daemon) logged(message string, after time.Time) []logLine {
	d.mu.Lock()
	defer d.mu.Unlock()
	var lines []logLine
	for _, text := range slices.Backward(d.log) {
		var line logLine
		if json.Unmarshal([]byte(text), &line) != nil {
			continue
		}
		if line.Time.Before(after) {
			break
		}
		if line.Msg == message {
			lines = append(lines, line)
		}
	}
	slices.Reverse(lines)
	return lines
}
