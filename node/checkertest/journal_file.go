package checkertest

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// ReadJournal reads the journal file of a simulated exchange, which may still be
// written to: it ignores an incomplete last line. An error names the line.
func ReadJournal(r io.Reader) ([]sim.JournalEntry, error) {
	var entries []sim.JournalEntry
	lines := bufio.NewReader(r)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return entries, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read journal: %w", err)
		}
		e, err := parseEntry(line)
		if err != nil {
			return nil, fmt.Errorf("read journal: line %d: %w", n, err)
		}
		entries = append(entries, e)
	}
}

func parseEntry(line []byte) (e sim.JournalEntry, err error) {
	if err := json.Unmarshal(line, &e); err != nil {
		return e, err
	}
	switch e.Event {
	case sim.JournalOrder, sim.JournalTrigger, sim.JournalFill, sim.JournalAmend, sim.JournalCancel, sim.JournalExpire:
		if _, err := exchange.ParseSide(string(e.Side)); err != nil {
			return e, err
		}
	case sim.JournalReject: // may have any side
	default:
		return e, fmt.Errorf("event %q: want order, trigger, fill, amend, cancel, expire or reject", e.Event)
	}
	if _, err := exchange.ParseStatus(string(e.Status)); err != nil {
		return e, err
	}
	for name, amount := range map[string]decimal.Decimal{"price": e.Price, "quantity": e.Quantity} {
		// Arithmetic with numbers such as 1e1000000000 would take forever.
		if amount.Exponent() < -18 || amount.Exponent() > 18 || amount.NumDigits() > 36 {
			return e, fmt.Errorf("%s with %d digits and exponent %d: want at most 36, and -18 to 18", name, amount.NumDigits(), amount.Exponent())
		}
	}
	return e, nil
}
