package imported

import "fmt"

// LeftOut counts the rows of a file that are not errors but cannot be used. The exchange's own files have
// the first four kinds.
type LeftOut struct {
	Invalid     int64 `json:"invalid,omitempty"`      // aggregate trades that the exchange has marked as invalid
	Repeated    int64 `json:"repeated,omitempty"`     // rows that the file has had already
	ReusedID    int64 `json:"reused_id,omitempty"`    // trades with the id of the previous, different one
	OffGrid     int64 `json:"off_grid,omitempty"`     // candles that do not begin or end where those of their length do
	NoPrices    int64 `json:"no_prices,omitempty"`    // candles with nothing but a time
	NotSelected int64 `json:"not_selected,omitempty"` // rows of other symbols or lengths than Options select
}

// Notes explains the counts that are not 0.
func (l LeftOut) Notes() (notes []string) {
	for _, c := range []struct {
		count int64
		rows  string
	}{
		{l.Invalid, "rows that the exchange has marked as invalid"},
		{l.Repeated, "repeated rows"},
		{l.ReusedID, "trades whose id the exchange has used twice"},
		{l.OffGrid, "candles that are not aligned to their interval"},
		{l.NoPrices, "candles without prices"},
		{l.NotSelected, "rows of other symbols or intervals"},
	} {
		if c.count > 0 {
			notes = append(notes, fmt.Sprintf("%s skipped: %d", c.rows, c.count))
		}
	}
	return notes
}
