package app

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/node/member"
)

// briefSilence is how long a living node can fail to answer before that is worth an alert. A node that stops or starts does so
// until gossip has spread the news.
const briefSilence = 4 * time.Second

// silence knows since when living nodes have not answered. Its zero value is empty.
type silence struct {
	mu    sync.Mutex
	since map[run]time.Time // guarded by mu
}

// run identifies one start of a node.
type run struct {
	node    string
	started int64
}

// withoutBrief takes the current issues, and returns them without those of nodes that have only just failed to answer.
func (s *silence) withoutBrief(issues []api.Issue, members []member.Node, now time.Time) []api.Issue {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := make(map[run]time.Time)
	issues = slices.DeleteFunc(issues, func(i api.Issue) bool {
		at := slices.IndexFunc(members, func(n member.Node) bool { return n.Name == i.Node && n.State == gossip.Alive })
		if !problems.IsNodeDown(i) || at < 0 {
			return false
		}
		id := run{i.Node, members[at].Meta.Started}
		since[id] = cmp.Or(s.since[id], now)
		return now.Sub(since[id]) < briefSilence
	})
	s.since = since
	return issues
}
