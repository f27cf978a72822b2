package replicated

import (
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
)

// stepGroup is the steps of several books, which share a log entry because that is much cheaper than one each. They are applied
// in order, and Result.Steps has their results. If one of them fails, none takes effect.
type stepGroup []*StepChange

func (g stepGroup) validate() error {
	for i, s := range g {
		if s == nil {
			return invalid("steps", "null", "steps of books")
		}
		if err := s.validate(); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}

func (g stepGroup) scope() Scope { return Scope{} }

func (g stepGroup) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	all := Result{Applied: len(g)}
	for _, s := range g {
		r, err := s.apply(ctx, tx)
		if err != nil {
			return Result{}, err
		}
		all.Steps, all.Scope.Symbols = append(all.Steps, r), append(all.Scope.Symbols, r.Scope.Symbols...)
	}
	return all, nil
}

// completeResult adds the results of the steps.
func (g stepGroup) completeResult(ctx context.Context, tx sqlite.Tx, all Result) (Result, error) {
	for _, s := range g {
		r, err := s.completeResult(ctx, tx, Result{Applied: 1, Revision: s.Revision})
		if err != nil {
			return Result{}, err
		}
		all.Steps = append(all.Steps, r)
	}
	return all, nil
}

// AllSteps returns the command's Step or its Steps.
func (c Command) AllSteps() []*StepChange {
	if c.Step != nil {
		return []*StepChange{c.Step}
	}
	return c.Steps
}

// stored returns a copy of the step in the form that the log has.
func (c StepChange) stored() *StepChange {
	c.Positions = storedForms(c.Positions)
	return &c
}
