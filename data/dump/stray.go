package dump

import (
	"cmp"
	"errors"
	"fmt"

	"hedgehog/exchange/human"
)

// A stray byte is one that is not UTF-8, such as the no-break space of Windows-1252. It is harmless above the header, in a comment
// and in an unused column. Anywhere else, the error names it as the cause.

// withoutStrayBytes returns a copy of a row that is only good for finding its form.
func withoutStrayBytes(cells []string) []string {
	plain := make([]string, len(cells))
	for i, cell := range cells {
		plain[i] = human.WithoutStrayBytes(cell)
	}
	return plain
}

// blameStrayBytes returns the error of human.CheckText for the cells that have caused err, or else err.
func blameStrayBytes(err error, cells ...string) error {
	if err == nil {
		return nil
	}
	return cmp.Or(human.CheckText(cells...), err)
}

// mentionStrayBytes adds the error of human.CheckText to err, for cells that may have caused it.
func mentionStrayBytes(err error, cells ...string) error {
	if err == nil || errors.Is(err, human.ErrNotText) || errors.Is(err, human.ErrNotUTF8) {
		return err
	}
	if stray := human.CheckText(cells...); stray != nil {
		return fmt.Errorf("%w; but first, %w", err, stray)
	}
	return err
}

// usedCells returns the cells of a row whose columns have a role.
func (l *layout) usedCells(cells []string) (used []string) {
	for r := range roles {
		if l.has(r) {
			used = append(used, l.cell(cells, r))
		}
	}
	return used
}

// checkNames returns an error if a column has its role by a name with a stray byte. That may be a letter, as in "Ø Volume".
func (l *layout) checkNames(header []string) error {
	for _, name := range l.usedCells(header) {
		if err := human.CheckText(unitInName.ReplaceAllString(name, "")); err != nil {
			return fmt.Errorf("column %.40q: %w", name, err)
		}
	}
	return nil
}

// checkSample returns an error for the first stray byte in the values of the sample.
func (s *survey) checkSample() error {
	for _, cells := range s.sample {
		for _, cell := range s.usedCells(cells) {
			if err := human.CheckText(cell); err != nil {
				return fmt.Errorf("value %.40q: %w", cell, err)
			}
		}
	}
	return nil
}
