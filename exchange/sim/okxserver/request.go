package okxserver

import (
	"cmp"
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// caller is what the headers of a request say.
type caller struct {
	account, agent string
	deadline       exchange.Micros // at which the timestamp expires
	expTime        exchange.Micros // 0: none
}

// request is a query, or one item of a body. Its methods read parameters, of which empty ones are missing. They
// keep the first error in err, which replaces the answer to a query. Other handlers check it before they change anything.
type request struct {
	caller
	params map[string]string
	err    error
}

func queryParams(query url.Values) map[string]string {
	params := make(map[string]string)
	for name := range query {
		params[name] = query.Get(name)
	}
	return params
}

// bodyParams parses an array of up to batch objects, or one object if batch is 0. Values other than strings remain JSON.
func bodyParams(body []byte, batch int) ([]map[string]string, error) {
	objects := make([]map[string]json.RawMessage, 1)
	var target any = &objects
	if batch == 0 {
		target = &objects[0]
	}
	if json.Unmarshal(body, target) != nil || len(objects) == 0 {
		return nil, syntaxError()
	}
	if len(objects) > max(batch, 1) {
		return nil, refusal(wire.CodeTooManyOrders, "Order count exceeds the limit.")
	}
	items := make([]map[string]string, len(objects))
	for i, object := range objects {
		items[i] = make(map[string]string)
		for name, value := range object {
			var text string
			if json.Unmarshal(value, &text) != nil {
				text = string(value)
			}
			items[i][name] = text
		}
	}
	return items, nil
}

func (r *request) fail(err error) { r.err = cmp.Or(r.err, err) }

// require checks that the request has each of the parameters.
func (r *request) require(names ...string) {
	for _, name := range names {
		if r.params[name] == "" {
			r.fail(&wire.Error{Status: http.StatusBadRequest, Code: wire.CodeMissingParameter, Message: "Parameter " + name + " can not be empty."})
		}
	}
}

// oneOf returns a parameter that is missing or has one of the values.
func (r *request) oneOf(name string, values ...string) string {
	value := r.params[name]
	if value != "" && !slices.Contains(values, value) {
		r.fail(invalid(name))
	}
	return value
}

// selects reports whether a parameter, a list with commas, is missing or has the value.
func (r *request) selects(name, value string) bool {
	return r.params[name] == "" || slices.Contains(strings.Split(r.params[name], ","), value)
}

// id returns a parameter that has up to length letters and digits.
func (r *request) id(name string, length int) string {
	if !wire.ValidID(r.params[name], length) {
		r.fail(invalid(name))
		return ""
	}
	return r.params[name]
}

// amount returns a parameter that is above 0, or 0 if it is missing.
func (r *request) amount(name string) decimal.Decimal {
	if r.params[name] == "" {
		return decimal.Zero
	}
	d, err := exchange.ParseAmount(r.params[name])
	if err != nil || d.Sign() <= 0 {
		r.fail(invalid(name))
	}
	return d
}

// number returns a parameter that is a whole number and not negative, or missing.
func (r *request) number(name string, missing int64) int64 {
	if r.params[name] == "" {
		return missing
	}
	n, err := strconv.ParseUint(r.params[name], 10, 63)
	if err != nil {
		r.fail(invalid(name))
		return missing
	}
	return int64(n)
}

// limit returns the number of rows of a page: 100 by default, and at most most.
func (r *request) limit(most int64) int {
	n := r.number("limit", 100)
	if n == 0 {
		r.fail(invalid("limit"))
	}
	return int(min(n, most))
}

// during reports whether t is between the parameters begin and end.
func (r *request) during(t exchange.Micros) bool {
	return t.Millis() >= r.number("begin", 0) && t.Millis() <= r.number("end", math.MaxInt64)
}

// paging says which rows a page has if more of them match. They always come newest first.
type paging int

const (
	newestRows paging = iota
	oldestRows
)

// pagingByID is the rule of OKX's lists: with before and without after, a page has the rows next to before.
func (r *request) pagingByID() paging {
	if r.params["before"] != "" && r.params["after"] == "" {
		return oldestRows
	}
	return newestRows
}

// pagingByTime is pagingByID for the lists in which begin without an upper bound has the same effect.
func (r *request) pagingByTime() paging {
	hasUpperBound := r.params["end"] != "" || r.params["after"] != ""
	if r.params["begin"] != "" && !hasUpperBound {
		return oldestRows
	}
	return r.pagingByID()
}

// page returns the rows of newestFirst that fit the limit.
func page[T any](r *request, p paging, rows []T, most int64, key func(T) int64) []T {
	rows = newestFirst(r, rows, key)
	count := min(len(rows), r.limit(most))
	if p == oldestRows {
		return rows[len(rows)-count:]
	}
	return rows[:count]
}

// newestFirst returns the rows whose keys are below the parameter after and above before, with the highest key first.
func newestFirst[T any](r *request, rows []T, key func(T) int64) []T {
	after, before := r.number("after", math.MaxInt64), r.number("before", -1)
	rows = slices.DeleteFunc(rows, func(row T) bool { return key(row) >= after || key(row) <= before })
	slices.SortStableFunc(rows, func(a, b T) int { return cmp.Compare(key(a), key(b)) }) // mostly they are in this order
	slices.Reverse(rows)
	return rows
}

// convert returns the result of f for each row.
func convert[T, U any](rows []T, f func(T) U) []U {
	converted := make([]U, len(rows))
	for i, row := range rows {
		converted[i] = f(row)
	}
	return converted
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }

func millis(t exchange.Micros) string { return itoa(t.Millis()) }
