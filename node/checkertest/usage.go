package checkertest

import "maps"

// RuleUsage says how often a rule was checked, and how often a case was exempt from it.
type RuleUsage struct{ Checked, Exempt int }

// Usage returns the usage of the rules so far. A rule that was never checked has proved nothing.
func (c *Checker) Usage() map[Rule]RuleUsage {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.usage)
}

// Applies counts a case of a rule that the caller checks, and returns !exempt.
func (c *Checker) Applies(rule Rule, exempt bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.applies(rule, exempt)
}

func (c *Checker) applies(rule Rule, exempt bool) bool {
	u := c.usage[rule]
	if exempt {
		u.Exempt++
	} else {
		u.Checked++
	}
	c.usage[rule] = u
	return !exempt
}

// checks counts a case of rules that have no exemption.
func (c *Checker) checks(rules ...Rule) {
	for _, rule := range rules {
		c.applies(rule, false)
	}
}
