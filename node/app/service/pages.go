package service

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// OldestFirst is NewestFirst for the opposite order.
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
