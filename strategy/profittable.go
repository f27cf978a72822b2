package strategy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// ProfitTable is a take-profit that changes with a position's age, such as 0s=0.07,1h30m=0.02. Each profit applies from its
// age until the next one.
//
// The steps are sorted by age, and are never modified.
type ProfitTable []ProfitStep

// ProfitStep is a row of a ProfitTable.
type ProfitStep struct {
	Age    Duration        // since the first fill
	Profit decimal.Decimal // a fraction of the average price; 0 sells at that price
}

// maxProfitSteps is the maximum length of a ProfitTable. Each step replaces an order at the exchange.
const maxProfitSteps = 32

// NewProfitTable sorts and validates steps.
func NewProfitTable(steps []ProfitStep) (ProfitTable, error) {
	if len(steps) > maxProfitSteps {
		return nil, fmt.Errorf("%d rows: want at most %d", len(steps), maxProfitSteps)
	}
	slices.SortFunc(steps, func(a, b ProfitStep) int { return cmp.Compare(a.Age, b.Age) })
	for i, s := range steps {
		switch err := exchange.CheckAmount("profit", s.Profit); {
		case err != nil:
			return nil, err
		case s.Age < 0 || s.Age > maxDuration:
			return nil, fmt.Errorf("age %s: want 0 to %s", s.Age, maxDuration)
		case i > 0 && s.Age == steps[i-1].Age:
			return nil, fmt.Errorf("age %s is given twice", s.Age)
		case s.Profit.IsNegative():
			return nil, fmt.Errorf("profit %s: want 0 or more; to sell at any price after %s, use max_age", s.Profit, s.Age)
		}
	}
	return steps, nil
}

// ParseProfitTable parses a table as people type it, such as "0m=7%, 90m=2%". An empty text is no table.
func ParseProfitTable(text string) (ProfitTable, error) {
	return parseProfitTable(text, func(age, profit string) (ProfitStep, bool) {
		d, ageErr := human.ParseDuration(strings.TrimSpace(age))
		n, profitErr := human.ParseFraction(strings.TrimSpace(profit))
		return ProfitStep{Duration(d), n}, ageErr == nil && profitErr == nil && (strings.Contains(profit, "%") || n.LessThan(whole))
	})
}

func parseProfitTable(text string, parseRow func(age, profit string) (ProfitStep, bool)) (ProfitTable, error) {
	if text == "" {
		return nil, nil
	}
	var steps []ProfitStep
	for row := range strings.SplitSeq(text, ",") {
		age, profit, _ := strings.Cut(row, "=")
		step, ok := parseRow(age, profit)
		if !ok {
			return nil, fmt.Errorf("row %.50q: want an age with a unit and a percentage, as in 0m=7%%,90m=2%%", row)
		}
		steps = append(steps, step)
	}
	return NewProfitTable(steps)
}

// UnmarshalText implements encoding.TextUnmarshaler for the result of String. Nodes of all releases must read the
// replicated log alike, so it does not accept the other forms of ParseProfitTable.
func (t *ProfitTable) UnmarshalText(text []byte) (err error) {
	*t, err = parseProfitTable(string(text), func(age, profit string) (s ProfitStep, ok bool) {
		ok = s.Age.UnmarshalText([]byte(age)) == nil && s.Profit.UnmarshalText([]byte(profit)) == nil
		return s, ok
	})
	if err != nil {
		_, reason := ParseProfitTable(string(text)) // it does not blame a row for its percent sign
		return fmt.Errorf("take_profit_table %.50q: %w", text, cmp.Or(reason, err))
	}
	return nil
}

// MarshalText implements encoding.TextMarshaler with the result of String.
func (t ProfitTable) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// String returns the table with fractions: "0s=0.07,1h30m=0.02".
func (t ProfitTable) String() string { return t.format(0, "") }

// Percent returns the table with percentages: "0s=7%,1h30m=2%".
func (t ProfitTable) Percent() string { return t.format(2, "%") }

func (t ProfitTable) format(shift int32, unit string) string {
	rows := make([]string, len(t))
	for i, s := range t {
		rows[i] = s.Age.String() + "=" + s.Profit.Shift(shift).String() + unit
	}
	return strings.Join(rows, ",")
}

// Equal reports whether two tables have the same steps.
func (t ProfitTable) Equal(other ProfitTable) bool {
	return slices.EqualFunc(t, other, func(a, b ProfitStep) bool { return a.Age == b.Age && a.Profit.Equal(b.Profit) })
}

// Step returns the step that applies at an age, or nil before the first one.
func (t ProfitTable) Step(age exchange.Micros) *ProfitStep {
	if n := t.reached(age); n > 0 {
		return &t[n-1]
	}
	return nil
}

// NextStep returns the first step after an age, or nil.
func (t ProfitTable) NextStep(age exchange.Micros) *ProfitStep {
	if n := t.reached(age); n < len(t) {
		return &t[n]
	}
	return nil
}

// reached returns the number of steps up to an age. The age is negative if a fill is ahead of the node's clock.
func (t ProfitTable) reached(age exchange.Micros) (n int) {
	for n < len(t) && t[n].Age.Micros() <= max(age, 0) {
		n++
	}
	return n
}
