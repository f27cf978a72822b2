package integration_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// expand returns the calls to send. Before a call whose caller begins with "+", there are invalid forms of
// it. Before n2 joins, each operation of the API gets calls without a role, with each but admin, and with a wrong
// method.
func expand(t *testing.T, calls []*call) []*call {
	t.Helper()
	var all []*call
	for _, c := range calls {
		caller, isVaried := strings.CutPrefix(c.caller, "+")
		if c.caller = caller; isVaried {
			forms := c.variants(t)
			forms[0].heading, c.heading = c.heading, ""
			all = append(all, forms...)
		}
		all = append(all, c)
	}
	heading := "# Without a role, and with each but admin\n"
	var roles, wrongMethods []*call
	operations := append(allOperations(t), apiOperation{method: "POST", path: "/api/v1/drill"})
	for _, o := range operations {
		pattern := regexp.MustCompile(`^` + regexp.MustCompile(`{\w+}`).ReplaceAllString(o.path, `[^/]+`) + `(\?|$)`)
		takesRealTime := o.path == "/debug/pprof/profile" || o.path == "/debug/pprof/trace"
		if !takesRealTime && !slices.ContainsFunc(calls, func(c *call) bool { return c.method == o.method && pattern.MatchString(c.path) }) {
			t.Errorf("no call of %s %s: add one to requests.txt", o.method, o.path)
		}
		path := regexp.MustCompile(`{\w+}`).ReplaceAllString(o.path, "none")
		method, body := o.method, "{}"
		if method == "GET" {
			method, body = "HEAD", ""
		}
		for _, caller := range []string{"none", "read", "trade"} {
			roles = append(roles, &call{heading: heading, caller: caller, method: method, path: path, body: body})
			heading = ""
		}
		if !slices.ContainsFunc(wrongMethods, func(c *call) bool { return c.path == path }) {
			wrongMethods = append(wrongMethods, &call{caller: "admin", method: "OPTIONS", path: path})
		}
	}
	wrongMethods[0].heading = "# With a method that an address does not have\n"
	n2 := slices.IndexFunc(all, func(c *call) bool { return c.caller == "n2" })
	return slices.Concat(all[:n2], roles, wrongMethods, all[n2:])
}

var amount = regexp.MustCompile(`"(-?\d+(\.\d+)?)"`)

// variants returns forms of a call with a JSON object as its body: without each field, with a wrong type of
// each, with an unknown one, and with what is no single JSON object of a permitted size. The last form is
// valid: it has amounts as numbers and another Content-Type.
func (c *call) variants(t *testing.T) (forms []*call) {
	t.Helper()
	var fields map[string]any
	if err := json.Unmarshal([]byte(c.body), &fields); err != nil {
		t.Fatalf("%s: %v", c, err)
	}
	add := func(body string, headers ...string) {
		forms = append(forms, &call{caller: c.caller, method: c.method, path: c.path, headers: headers, body: body})
	}
	with := func(name string, value any) {
		changed := maps.Clone(fields)
		if changed[name] = value; value == nil {
			delete(changed, name)
		}
		add(layOut(changed, ""))
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		with(name, nil)
		switch fields[name].(type) {
		case []any, map[string]any:
			with(name, "x")
		default:
			with(name, []any{1})
		}
	}
	with("unknown", 1)
	for _, body := range []string{"", "[]", "null", strings.TrimSuffix(c.body, "}"), c.body + c.body, `{"unknown":"<70000 x>"}`} {
		add(body)
	}
	add(amount.ReplaceAllString(c.body, "$1"), "Content-Type: text/plain")
	return forms
}
