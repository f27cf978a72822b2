package sqlite

import (
	"strings"

	"hedgehog/exchange"
)

// Selection selects stored rows. Zero fields select all.
type Selection struct {
	Symbol string
	From   exchange.Micros // minimum time
	To     exchange.Micros // time is before this
}

// Where returns the WHERE clause and its arguments. column has the time of a row.
func (s Selection) Where(column string) (condition string, args []any) {
	conditions := []string{"true"}
	if s.Symbol != "" {
		conditions, args = append(conditions, "symbol = ?"), append(args, s.Symbol)
	}
	if s.From != 0 {
		conditions, args = append(conditions, column+" >= ?"), append(args, int64(s.From))
	}
	if s.To != 0 {
		conditions, args = append(conditions, column+" < ?"), append(args, int64(s.To))
	}
	return " WHERE " + strings.Join(conditions, " AND "), args
}
