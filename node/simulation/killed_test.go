package simulation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// The matrix ends soon after a kill. Some false alarms take longer: a position is reported after a minute without protection.
func TestKilledNodeRaisesNoCriticalAlert(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates several minutes of a cluster")
	}
	rows := slices.DeleteFunc(slices.Clone(protections), func(p protection) bool { return p.name != "stop-loss" && p.name != "trailing stop" })
	for _, tt := range []struct{ owner, how string }{{"n2", killed}, {"n1", powerCut}} { // n1 leads
		fault := matrixFault{name: tt.owner + " " + tt.how, begin: func(r *matrixRun) {
			r.owner = tt.owner
			r.pin()
			time.Sleep(5 * time.Second)
			r.machines[r.owner].crash(tt.how)
			time.Sleep(100 * time.Second)
			r.mu.Lock()
			alerts := fmt.Sprint(r.alerts)
			r.mu.Unlock()
			if strings.Contains(alerts, "CRITICAL") || !strings.Contains(alerts, "WARNING: node down "+tt.owner) {
				r.recorder.addViolation("no-false-alarm", "alerts %s, want a warning about the node and nothing critical", alerts)
			}
		}}
		r := runWorld(t, 2, nil, matrixPlan{rows: rows, columns: []matrixFault{fault}}.run)
		if failed := r.failure(); failed != "" {
			t.Errorf("%s: %s", fault.name, failed)
		}
	}
}
