package member

import (
	"context"
	"errors"
)

// NoteFailure takes the result of a part of the node. If that is the first failure, Run tells it to the other nodes when it ends.
func (m *Member) NoteFailure(err error) {
	if err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, ErrRebuild) {
		m.failure.CompareAndSwap(nil, &err)
	}
}

// announceFailure keeps the other nodes from taking a failure for a planned stop. followMembers must have ended.
func (m *Member) announceFailure() {
	if failure := m.failure.Load(); failure != nil {
		m.meta.Failure = (*failure).Error()
		_ = m.gossip.SetMeta(m.meta) // the other fields have been valid before
	}
}
