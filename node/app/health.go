package app

import (
	"context"
	"fmt"
	"sync"
	"time"

	"hedgehog/exchange/keycheck"
	"hedgehog/node/member"
)

// Unready returns the reasons why the node cannot do its work.
func (st *Status) Unready(ctx context.Context) []string {
	reasons := []string{}
	if s := st.exchangeStatus(); !s.Ready {
		reason := "the exchange's symbols are not known yet"
		if s.Error != "" {
			reason += ": " + s.Error
		}
		reasons = append(reasons, reason)
	}
	if st.account != nil {
		for _, f := range st.account.Findings() {
			if f.Severity == keycheck.Error {
				reasons = append(reasons, f.Text)
			}
		}
	}
	if _, member := st.member.State().Members[st.member.Name()]; !member {
		reasons = append(reasons, "the node is not a member of a cluster yet")
	}
	if !st.member.Raft().Quorum {
		reasons = append(reasons, member.ErrNoLeader.Error())
	}
	if err := st.probe.database(ctx, st.now(), st.db.File.CheckWritable); err != nil {
		reasons = append(reasons, fmt.Sprintf("the database is not writable: %s", err))
	}
	return reasons
}

// probeEvery is the shortest time between two test writes to the database.
const probeEvery = time.Second

// probe is the latest test write to the database.
type probe struct {
	mu  sync.Mutex
	at  time.Time
	err error
}

// database returns the error of a test write that is not older than probeEvery.
func (p *probe) database(ctx context.Context, now time.Time, write func(context.Context) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at.IsZero() || now.Sub(p.at) >= probeEvery {
		// A caller that disconnects must not make the shared result an error.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeEvery)
		defer cancel()
		p.at, p.err = now, write(ctx)
	}
	return p.err
}
