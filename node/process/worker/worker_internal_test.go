package worker

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"hedgehog/storage"
)

// priority is that of the tests' workers: lower than that of the tests, but not so low that they starve.
const priority = 1

// briefTime is the processor time of the job brief.
const briefTime = 400 * time.Millisecond

func TestMain(m *testing.M) {
	Main(priority)
	os.Exit(m.Run())
}

var (
	generous = Limits{Parallel: 1, Memory: 256 << 20, Time: time.Hour}
	kept     [][]byte

	testJob = Define("test", generous, runTest)
	other   = Define("other test", generous, runTest)
	hasty   = Define("hasty test", Limits{Parallel: 1, Memory: 256 << 20, Time: time.Millisecond}, runTest)
	brief   = Define("brief test", Limits{Parallel: 1, Cores: 1, Memory: 256 << 20, Time: briefTime}, runTest)
)

// runTest reports the id of its process, and does what it is asked to.
func runTest(_ context.Context, env Env[int], what string) (values []int, err error) {
	env.Report(os.Getpid())
	switch what {
	case "wait":
		time.Sleep(time.Hour)
	case "starve": // as if other processes had the processor
		time.Sleep(briefTime * 3 / 2)
	case "compute":
		for {
			runtime.Gosched()
		}
	case "allocate":
		for {
			kept = append(kept, make([]byte, 64<<20))
		}
	case "flood":
		values = slices.Repeat([]int{1 << 30}, 2<<20) // few long numbers, since the race detector multiplies the memory
	case "ask":
		err = env.Ask(7, &values)
	case "fail":
		err = errors.New("as asked")
	case "panic":
		panic("as asked")
	case "memory":
		values = []int{int(env.Memory >> 20)}
	case "priorities":
		threads, _ := os.ReadDir("/proc/self/task")
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			n, _ := syscall.Getpriority(syscall.PRIO_PROCESS, id)
			values = append(values, 20-n)
		}
	}
	return values, err
}

func newPool(t *testing.T) *Pool {
	t.Helper()
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	p := NewPool(path)
	p.available = func() uint64 { return 1 << 40 }
	return p
}

// checkGone checks that a process does not exist, not even as a zombie.
func checkGone(t *testing.T, pid int) {
	t.Helper()
	if err := syscall.Kill(pid, 0); pid == 0 || !errors.Is(err, syscall.ESRCH) {
		t.Errorf("process %d: %v, want it gone", pid, err)
	}
}

func TestFailuresSayWhyAndLeaveNoProcess(t *testing.T) {
	pool := newPool(t)
	for _, tt := range []struct {
		what, want string
		failure    bool
	}{
		{"fail", "as asked", true},
		{"allocate", "the test was stopped: it used more than 256 MB of memory", true},
		{"flood", "the test was stopped: its result has more than 16 MB", true},
		{"panic", "has ended without a result (exit status 2) panic: as asked", false},
	} {
		pid := 0
		_, err := testJob.Run(t.Context(), pool, "", tt.what, func(p int) { pid = p })
		if _, failure := errors.AsType[*Failure](err); err == nil || !strings.Contains(err.Error(), tt.want) || failure != tt.failure {
			t.Errorf("%s: %#v, want %q", tt.what, err, tt.want)
		}
		checkGone(t, pid)
	}
	if _, err := hasty.Run(t.Context(), pool, "", "wait", nil); err == nil || !strings.Contains(err.Error(), "the hasty test took longer than") {
		t.Errorf("after the time: %v", err)
	}
	if free := pool.Free(); free["test"] != 1 || free["hasty test"] != 1 {
		t.Errorf("free %v, want all", free)
	}
}

func TestTimeOfOtherProcessesCountedAgainstTheLimit(t *testing.T) {
	pool := newPool(t)
	if _, err := brief.Run(t.Context(), pool, "", "starve", nil); err != nil {
		t.Errorf("without the processor: %v", err)
	}
	pid := 0
	_, err := brief.Run(t.Context(), pool, "", "compute", func(p int) { pid = p })
	if _, failure := errors.AsType[*Failure](err); !failure || !strings.Contains(err.Error(), "of processor time: look for a slow loop") {
		t.Errorf("in a loop: %v", err)
	}
	checkGone(t, pid)
}

func TestAllThreadsHaveTheLowPriority(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has priorities of threads")
	}
	own, _ := syscall.Getpriority(syscall.PRIO_PROCESS, 0)
	got, err := testJob.Run(t.Context(), newPool(t), "", "priorities", nil)
	if err != nil || len(got) < 2 || slices.Min(got) < priority || slices.Max(got) > max(priority, 20-own) {
		t.Errorf("nice values %v, %v; want %d", got, err, priority)
	}
}

func TestAJobIsRefusedWhileOthersOfItsKindRunUntilOneIsCanceled(t *testing.T) {
	pool := newPool(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	pid, stopped := 0, errors.New("stopped")
	_, err := testJob.Run(ctx, pool, "", "wait", func(p int) {
		defer cancel(stopped)
		pid = p
		_, err := testJob.Run(ctx, pool, "", "", nil)
		if _, busy := errors.AsType[*BusyError](err); !busy || pool.Free()["test"] != 0 {
			t.Errorf("a second worker: %v, free %v", err, pool.Free())
		}
		if _, err := other.Run(ctx, pool, "", "", nil); err != nil {
			t.Errorf("a worker of another job: %v", err)
		}
	})
	if !errors.Is(err, stopped) || pool.Free()["test"] != 1 {
		t.Errorf("after the cancellation: %v, free %v", err, pool.Free())
	}
	checkGone(t, pid)
}

func TestTheNodeAnswersAWorker(t *testing.T) {
	w, err := testJob.Start(t.Context(), newPool(t), "", "ask")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Serve(w, func(n int) []int { return []int{n, 2 * n} }); err != nil || !slices.Equal(got, []int{7, 14}) {
		t.Errorf("result %v, %v; want the answer", got, err)
	}
}

func TestScriptsWaitForOneOfThreePlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := NewPool("")
		var release func()
		var err error
		for range maxScripts {
			if release, err = pool.ReserveScript(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		time.AfterFunc(scriptTime/2, release)
		if _, err := pool.ReserveScript(t.Context()); err != nil {
			t.Errorf("a place that becomes free: %v", err)
		}
		_, err = pool.ReserveScript(t.Context())
		if _, busy := errors.AsType[*BusyError](err); !busy {
			t.Errorf("without a free place: %v", err)
		}
	})
}

func TestAWorkerEndsWhenTheNodeDies(t *testing.T) {
	w, err := testJob.Start(t.Context(), newPool(t), "", "wait")
	if err != nil {
		t.Fatal(err)
	}
	p := w.process
	defer p.release()
	if err := errors.Join(p.child.Send(p.request), p.child.Receive(new(message))); err != nil {
		t.Fatal(err)
	}
	p.child.CloseInput()
	if state := p.child.Wait().State; state.ExitCode() != 1 {
		t.Errorf("the worker has ended with %s", state)
	}
}

func TestWorkersLeaveMemoryToTheNode(t *testing.T) {
	pool := newPool(t)
	pool.available = func() uint64 { return reserve + minMemory }
	if got, err := testJob.Run(t.Context(), pool, "", "memory", nil); err != nil || got[0] != minMemory>>20 {
		t.Errorf("%v MB, %v; want what the machine can spare", got, err)
	}
	pool.available = func() uint64 { return 100 << 20 }
	const want = "this node has no capacity for a test: it has 36 MB of memory to spare, and needs 192 MB"
	if _, err := testJob.Run(t.Context(), pool, "", "", nil); err == nil || err.Error() != want || pool.Free()["test"] != 0 {
		t.Errorf("error %v, free %v; want %q", err, pool.Free(), want)
	}
}

func TestAvailableMemory(t *testing.T) {
	root := fstest.MapFS{}
	for _, tt := range []struct {
		file, text string
		want       uint64
	}{
		{"proc/self/cgroup", "0::/system.slice/hedgehog.service\n", math.MaxUint64},
		{"proc/meminfo", "MemTotal:  8000 kB\nMemAvailable:    2000 kB\n", 2000 << 10},
		{"sys/fs/cgroup/system.slice/hedgehog.service/memory.max", "max\n", 2000 << 10},
		{"sys/fs/cgroup/system.slice/hedgehog.service/memory.max", "5000\n", 5000},
		{"sys/fs/cgroup/system.slice/hedgehog.service/memory.stat", "anon_thp 7\nanon 1000\nfile 3000\n", 4000},
	} {
		root[tt.file] = &fstest.MapFile{Data: []byte(tt.text)}
		if got := availableIn(root); got != tt.want {
			t.Errorf("with %s %q: %d bytes, want %d", tt.file, tt.text, got, tt.want)
		}
	}
}
