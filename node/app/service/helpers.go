package service

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/process/worker"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// Distinct returns the names in their order, each once, so that repetitions in a request cause no work.
func Distinct(names []string) (once []string) {
	seen := make(map[string]bool)
	for _, name := range names {
		if !seen[name] {
			seen[name] = true
			once = append(once, name)
		}
	}
	return once
}

// OldestFirst is newestFirst for the opposite order.
func OldestFirst[T any](rows []T, page api.Page, limit int, timeOf func(T) exchange.Micros) []T {
	slices.Reverse(rows)
	rows = NewestFirst(rows, page, limit, timeOf)
	slices.Reverse(rows)
	return rows
}

// NewestFirst returns a page of rows that are sorted with the newest first.
func NewestFirst[T any](rows []T, page api.Page, limit int, timeOf func(T) exchange.Micros) []T {
	rows = slices.DeleteFunc(rows, func(row T) bool { return !page.Has(timeOf(row)) })
	return rows[min(page.Skip, len(rows)):min(page.Skip+limit, len(rows))]
}

// NotChecked returns the warning that an error has prevented a check, or none if err is nil.
func NotChecked(what string, err error) []string {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, exchange.ErrRateLimited):
		return []string{fmt.Sprintf("Not checked: %s. The exchange has not answered in time, or its rate limit is used up.", what)}
	default:
		return []string{fmt.Sprintf("Not checked: %s (%v).", what, err)}
	}
}

// CallerName returns a description of the request's caller for the logs of all nodes.
func CallerName(ctx context.Context, node string) string {
	c := access.CallerFrom(ctx)
	if c.Kind == access.Local {
		return "a local user of " + node
	}
	return "token " + c.Name
}

// FindStrategy is script.Find for a request: the process of a script has a place in the pool.
func FindStrategy(ctx context.Context, pool *worker.Pool, db *replicated.DB, id string) (d *strategy.Definition, close func(), err error) {
	d, end, err := script.Find(ctx, db, id, nil)
	if err != nil || d.Digest == "" { // only scripts have one
		return d, end, err
	}
	release, err := pool.ReserveScript(ctx)
	if err != nil {
		end()
		return nil, nil, err
	}
	return d, func() { end(); release() }, nil
}
