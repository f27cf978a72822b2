package table

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// maxSorted is the approximate size in bytes of the rows that Sort can hold: more than ten million trades.
const maxSorted = 1 << 30

// Sort returns the rows by ascending key, and those with the same key in their order. It holds all in memory. Reading fails
// when ctx ends.
func Sort(ctx context.Context, rows Rows, key func(cells []string) int64) Rows {
	const separator = "\x00" // a cell that contains it is invalid anyway
	type packed struct {
		key   int64
		line  int
		cells string // needs half of the memory of a slice
	}
	return rowsOf(func(yield func(Row) bool) error {
		var all []packed
		size := 0
		for row, err := range rows {
			if err != nil {
				return err
			}
			p := packed{line: row.Line, cells: strings.Join(row.Cells, separator)}
			p.key = key(row.Cells)
			if size += 40 + len(p.cells); size > maxSorted {
				return fmt.Errorf("it has too many rows to sort them in %d MB: split it", maxSorted>>20)
			}
			all = append(all, p)
		}
		slices.SortFunc(all, func(a, b packed) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.line, b.line)) })
		for i, p := range all {
			if ctx.Err() != nil || !yield(Row{Line: p.line, Cells: strings.Split(p.cells, separator), Share: float64(i+1) / float64(len(all))}) {
				break
			}
		}
		return context.Cause(ctx)
	})
}
