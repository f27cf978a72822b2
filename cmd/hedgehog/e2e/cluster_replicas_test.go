package e2e_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/checkertest"
)

// watchReplicas asks each node for its issues every second until stop is called, and fails the test if one reports a
// difference between replicas. Nodes may be down meanwhile, but must keep the addresses of their APIs. All must answer
// when stop is called.
func (c *cluster) watchReplicas() (stop func()) {
	var reported sync.Map
	check := func(ctx context.Context, name string, client *api.Client) error {
		overview, err := client.Overview(ctx)
		for _, issue := range overview.Issues {
			if issue.Kind != "replica" {
				continue
			}
			if _, known := reported.LoadOrStore(name+" "+issue.Node, true); !known {
				c.t.Errorf("at %s, %s reports: %s", time.Now().Format(time.TimeOnly), name, issue.Text)
			}
		}
		return err
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	var watching sync.WaitGroup
	c.t.Cleanup(watching.Wait)
	for name, m := range c.members {
		client := m.client
		watching.Go(func() {
			for ticks := time.Tick(time.Second); ; {
				select {
				case <-ticks:
					_ = check(ctx, name, client) // the node may be down
				case <-ctx.Done():
					return
				}
			}
		})
	}
	return func() {
		c.t.Helper()
		cancel()
		watching.Wait()
		for name, m := range c.members {
			if err := check(c.t.Context(), name, m.client); err != nil {
				c.t.Errorf("issues of %s: %v", name, err)
			}
		}
	}
}

// compareReplicas reads the database files of all nodes at the same applied index, and compares all rows of the
// replicated tables. All nodes must run, so that none stays behind.
func (c *cluster) compareReplicas() (index uint64, rows int) {
	c.t.Helper()
	names := slices.Sorted(maps.Keys(c.members))
	replicas, errs := make([]checkertest.Database, len(names)), make([]error, len(names))
	eventuallyWithin(c.t, 4*timeout, 50*time.Millisecond, "all replicas to be at the same index", func() bool {
		var reading sync.WaitGroup
		for i, name := range names {
			reading.Go(func() {
				replicas[i], errs[i] = checkertest.ReadDatabase(c.t.Context(), name, c.members[name].database())
			})
		}
		reading.Wait()
		if err := errors.Join(errs...); err != nil {
			c.t.Fatal(err)
		}
		return !slices.ContainsFunc(replicas, func(r checkertest.Database) bool { return r.Index != replicas[0].Index })
	})
	c.checkJournal()
	c.verifier.CheckDatabases(checkertest.FinalState{Databases: replicas})
	c.reportViolations()
	return replicas[0].Index, len(replicas[0].State)
}
