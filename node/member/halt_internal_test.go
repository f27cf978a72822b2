package member

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestLostHalt(t *testing.T) {
	var (
		resumed = replicated.Halt{Time: 1}
		halted  = replicated.Halt{Level: strategy.HaltBuying, Time: 2}
		selling = replicated.Halt{Level: strategy.HaltSell, Time: 2}
		later   = replicated.Halt{Time: 3}
	)
	for name, tt := range map[string]struct {
		a, b HaltReport
		want strategy.HaltLevel
	}{
		"all have it":             {HaltReport{Replica: halted}, HaltReport{Replica: halted}, strategy.NotHalted},
		"one lacks it":            {HaltReport{Replica: resumed}, HaltReport{Replica: halted}, strategy.HaltBuying},
		"only remembered":         {HaltReport{Replica: resumed}, HaltReport{Latest: halted, Replica: resumed}, strategy.HaltBuying},
		"resumed since":           {HaltReport{Replica: later}, HaltReport{Latest: halted, Replica: halted}, strategy.NotHalted},
		"resumed at the time":     {HaltReport{Replica: replicated.Halt{Time: 2}}, HaltReport{Replica: halted}, strategy.HaltBuying},
		"a replica sells":         {HaltReport{Replica: resumed}, HaltReport{Replica: selling}, strategy.HaltSell},
		"only remembered to sell": {HaltReport{Replica: resumed}, HaltReport{Latest: selling, Replica: resumed}, strategy.HaltBuying},
	} {
		got, lost := lostHalt(map[string]HaltReport{"a": tt.a, "b": tt.b})
		if got.Level != tt.want || lost != (tt.want != strategy.NotHalted) || lost && got.Time != 2 {
			t.Errorf("%s: %+v, %v; want the level %q with its time", name, got, lost, tt.want)
		}
	}
}

func FuzzHaltFileIsRefusedOrCanBeCommitted(f *testing.F) {
	f.Add(`{"cluster":"abcde-","halt":{"level":"sell","reason":"` + strings.Repeat("€", 85) + `","time":1}}`)
	f.Add(`{"halt":{"level":"pause","time":1}}`)
	f.Fuzz(func(t *testing.T, content string) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, haltFile), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		known, _ := readKnownHalt(dir)
		if halt, lost := lostHalt(map[string]HaltReport{"a": {Latest: known.Halt}}); lost && validHalt(halt) != nil {
			t.Errorf("%+v: %v", halt, validHalt(halt))
		}
	})
}

func TestHaltOutlastsARestartAndAnOlderReplica(t *testing.T) {
	dir, halt := t.TempDir(), replicated.Halt{Level: strategy.HaltBuying, Time: 2}
	start := func(cluster string) *Halts {
		hs := &Halts{dataDir: dir, cluster: func() string { return cluster }}
		if err := hs.open(); err != nil {
			t.Fatal(err)
		}
		return hs
	}
	start("ours").remember(halt)
	start("ours").remember(replicated.Halt{Time: 1})
	if ours, other := start("ours").Latest(), start("other").Latest(); ours != halt || other != (replicated.Halt{}) {
		t.Errorf("the cluster has %+v and another one %+v, want %+v and none", ours, other, halt)
	}
}
