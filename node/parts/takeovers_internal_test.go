package parts

import (
	"testing"
	"time"

	"hedgehog/cluster"
	"hedgehog/node/api"
	"hedgehog/node/process/metrics"
)

func TestPauseLastsUntilTheLeaseAndTheStreamAreThere(t *testing.T) {
	failed := time.Unix(1000, 0)
	before, after := cluster.Assignment{Symbol: "C", Node: "n2", Epoch: 1}, cluster.Assignment{Symbol: "C", Node: "n1", Epoch: 2}
	role := cluster.Role{Epoch: 2, Owner: true, HasLease: true}
	var ts takeovers
	measure := func(ready bool, at time.Duration) *api.Takeover {
		ts.measure(map[string]cluster.Role{"C": role}, func(string) bool { return ready }, failed.Add(at))
		return ts.of(after)
	}
	ts.begin(before, after, metrics.FailedOver)
	ts.resumed("C", failed.Add(time.Second))
	if got := measure(true, time.Second); got.From != "n2" || got.Reason != "" || got.PauseMS != nil {
		t.Errorf("with a leader that measures nothing: %+v, want only the previous owner", got)
	}
	role.Gap = cluster.Gap{Since: failed, Expired: true}
	if got := measure(false, time.Second); got.Reason != api.TakeoverFailure || got.PauseMS != nil {
		t.Errorf("without a stream: %+v, want a failure without a pause", got)
	}
	ts.resumed("C", failed.Add(1200*time.Millisecond))
	ts.resumed("C", failed.Add(time.Minute))
	if got := measure(true, time.Hour); got.PauseMS == nil || *got.PauseMS != 1200 {
		t.Errorf("later: %+v, want a pause of 1200 ms", got)
	}
	if got := ts.of(cluster.Assignment{Symbol: "C", Node: "n3", Epoch: 3}); got != nil {
		t.Errorf("after the symbol has moved on: %+v", got)
	}
}
