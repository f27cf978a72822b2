package simulation_test

import (
	"path/filepath"
	"time"

	"hedgehog/storage/storagetest"
)

// singleFaults has the columns for one node. No other node takes over, so a protection acts, or its stop order stays and the user hears.
var singleFaults = []matrixFault{
	{name: "no fault", quiet: true},
	{name: "disk full", begin: (*matrixRun).fillDisk, excused: diskIsFull},
	{name: "disk full at the trigger", trigger: (*matrixRun).fillDisk, excused: diskIsFull},
	{name: "disk slow", begin: (*matrixRun).slowDisk, excused: diskIsSlow},
	{name: "disk slow at the trigger", trigger: (*matrixRun).slowDisk, excused: diskIsSlow},
	{name: "database locked briefly", trigger: func(r *matrixRun) { r.after(12*time.Second, r.lockDatabase()) }},
	{name: "database locked", trigger: func(r *matrixRun) { r.lockDatabase(); r.supervise() }, excused: &excuse{
		noOrders: true, told: "a critical alert about the lock", alert: "^critical.*another program has locked", solved: "database",
	}},
	{name: "repeated restarts", begin: func(r *matrixRun) { r.killAfter(20 * time.Second) }},
	{name: "restart loop", begin: func(r *matrixRun) { r.killAfter(2 * time.Second) }, excused: &excuse{
		noOrders: true, losesStop: true, told: "the end of the heartbeats", alert: "^" + noHeartbeat, solved: noHeartbeat,
	}},
}

var (
	diskIsFull = &excuse{noOrders: true, told: "a critical alert with the error", alert: "^critical.*ended with an error.*no space left"}
	diskIsSlow = &excuse{noOrders: true, told: "a critical alert about the disk", alert: "^critical.*too slow", solved: "database"}
)

const (
	heartbeatPath = "/heartbeat"
	noHeartbeat   = "no heartbeat"
	// restartPause is systemd's.
	restartPause = 3*time.Second + 17*time.Microsecond
)

// receiveHeartbeat is a monitoring service, which raises an alert while a heartbeat is overdue.
func (r *matrixRun) receiveHeartbeat() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logfLocked("heartbeat")
	r.heartbeats++
	count := r.heartbeats
	r.alerts = append(r.alerts, line{r.now(), "Solved: " + noHeartbeat})
	r.after(time.Minute+5*time.Second, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.heartbeats == count {
			r.alerts = append(r.alerts, line{r.now(), noHeartbeat})
		}
	})
}

// supervise starts the node again whenever it has ended.
func (r *matrixRun) supervise() {
	r.machines[r.owner].start()
	r.after(restartPause, r.supervise)
}

// killAfter kills the node now, and whenever it has run for a time.
func (r *matrixRun) killAfter(uptime time.Duration) {
	r.kill(r.owner)
	r.after(restartPause, func() {
		r.machines[r.owner].start()
		r.after(uptime, func() { r.killAfter(uptime) })
	})
}

func (r *matrixRun) fillDisk() {
	m := r.machines[r.owner]
	r.mu.Lock()
	m.full, m.logFails = true, true
	r.mu.Unlock()
	r.supervise()
}

// slowDisk makes each commit slower than an order's deadline. Raft needs a few writes to notice.
func (r *matrixRun) slowDisk() {
	m := r.machines[r.owner]
	r.mu.Lock()
	m.slow = 2200 * time.Millisecond
	r.mu.Unlock()
	r.after(5*time.Second, func() { m.stalled.Store(true) })
}

func (r *matrixRun) lockDatabase() (unlock func()) {
	unlock = storagetest.Lock(r.tb, filepath.Join(r.incarnationOf(r.owner).dir, "hedgehog.db"))
	r.undo = unlock
	return unlock
}
