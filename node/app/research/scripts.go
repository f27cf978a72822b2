package research

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/backtests"
	"hedgehog/node/process/worker"
	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/examples"
)

// draftName is the name of a script that is not stored, unless the request gives another.
const draftName = "draft"

// CheckScript returns the findings and the parameters of a script.
func (rs *Research) CheckScript(ctx context.Context, draft api.Draft) (api.ScriptCheck, error) {
	s := strategy.Script{Name: draftName, Source: draft.Source}
	if err := s.Validate(); err != nil {
		if freqtrade.Recognize([]byte(s.Source)) {
			err = fmt.Errorf("%w; convert a larger freqtrade strategy with hedgehog strategy convert FILE", err)
		}
		return api.ScriptCheck{}, service.Invalid("%v", err)
	}
	found, err := backtests.Check(ctx, rs.workers, s, draft.Params)
	return found, rs.withOtherNode(ctx, err)
}

// ScriptExamples returns the examples of scripts.
func ScriptExamples(context.Context) ([]api.Example, error) {
	var all []api.Example
	for _, s := range examples.All() {
		all = append(all, api.Example{Name: s.Name, Summary: s.Summary, Source: s.Source})
	}
	return all, nil
}

// ScriptReference returns the help for the names that scripts can use.
func ScriptReference(context.Context) ([]script.Help, error) {
	return script.Reference(), nil
}

// Capacity returns how much more each node can compute, this node first.
func (rs *Research) Capacity(ctx context.Context) ([]api.Capacity, []string, error) {
	all, missing, err := service.QueryNodes(ctx, rs.member, rs.log, service.QueryTimeout, "/api/v1/capacity", struct{}{}, rs.LocalCapacity)
	if err == nil {
		slices.SortFunc(all[1:], func(a, b api.Capacity) int { return strings.Compare(a.Node, b.Node) })
	}
	return all, missing, err
}

// LocalCapacity returns how much more this node can compute.
func (rs *Research) LocalCapacity(context.Context, struct{}) (api.Capacity, error) {
	return api.Capacity{Node: rs.member.Name(), Free: rs.workers.Free()}, nil
}

// withOtherNode adds the name of a node with capacity to an out-of-capacity error. It returns other errors unchanged.
func (rs *Research) withOtherNode(ctx context.Context, err error) error {
	busy, ok := errors.AsType[*worker.BusyError](err)
	if !ok {
		return err
	}
	all, _, _ := rs.Capacity(ctx) // the local answer cannot fail
	for _, other := range all[1:] {
		if other.Free[busy.Job] > 0 {
			return fmt.Errorf("%w; try again later, or use node %s, which has capacity", err, other.Node)
		}
	}
	return fmt.Errorf("%w; try again later", err)
}
