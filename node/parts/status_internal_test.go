package parts

import (
	"testing"

	"hedgehog/cluster"
	"hedgehog/node/process/metrics"
)

func TestTakeoverBy(t *testing.T) {
	before := map[string]cluster.Assignment{
		"FAILED": {Node: "n2", Epoch: 3}, "HANDED": {Node: "n2", Epoch: 3, Next: "n1"}, "AGAIN": {Node: "n1", Epoch: 3},
		"FREE": {Epoch: 3}, "OTHERS": {Node: "n2", Epoch: 3, Next: "n3"}, "SAME": {Node: "n1", Epoch: 4},
	}
	after := map[string]cluster.Assignment{
		"FAILED": {Node: "n1", Epoch: 4}, "HANDED": {Node: "n1", Epoch: 4}, "AGAIN": {Node: "n1", Epoch: 4},
		"FREE": {Node: "n1", Epoch: 4}, "OTHERS": {Node: "n3", Epoch: 4}, "SAME": {Node: "n1", Epoch: 4}, "NEW": {Node: "n1", Epoch: 1},
	}
	want := map[string]metrics.Takeover{"FAILED": metrics.FailedOver, "HANDED": metrics.HandedOver}
	for symbol := range after {
		got, ok := takeoverBy("n1", before[symbol], after[symbol])
		if how, should := want[symbol]; ok != should || got != how {
			t.Errorf("%s: %q, %t, want %q, %t", symbol, got, ok, how, should)
		}
	}
}
