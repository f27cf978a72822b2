package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

const (
	segmentBytes  = 8 << 20 // size of a log file, which is preallocated
	snapshotsKept = 2
	cachedEntries = 16 // an idle leader reads its last entry in every Timing.Commit
)

// stores holds the files of a node's Raft directory.
type stores struct {
	dir       string
	log       *entryLog
	snapshots snapshotStore
	logger    hclog.Logger
}

// openStores opens Dir/raft. It creates the directory if necessary.
func openStores(dir string, logger hclog.Logger) (_ *stores, err error) {
	dir = filepath.Join(dir, "raft")
	defer func() { err = wrapCorrupt(dir, err) }()
	defer recoverPanic(&err)()
	logDir := filepath.Join(dir, "log")
	if err := os.MkdirAll(logDir, 0o700); err != nil {
		return nil, err
	}
	if err := checkIndexFile(filepath.Join(logDir, metadb.FileName)); err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsKept, logger)
	if err != nil {
		return nil, err
	}
	log, err := openEntryLog(logDir, segmentBytes, new(metadb.BoltMetaDB), newSegmentFiler(logDir), logger)
	if err != nil {
		return nil, err
	}
	removeUnfinished(filepath.Join(dir, "snapshots")) // only now, since the open log locks out other processes
	return &stores{dir: dir, log: log, snapshots: snapshotStore{snapshots, filepath.Join(dir, "snapshots")}, logger: logger}, nil
}

// removeUnfinished removes the snapshots that a crash has interrupted. They only take space, so it ignores errors.
func removeUnfinished(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".tmp" {
			_ = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
}

func (s *stores) close() error { return s.log.Close() }

// checkIndexFile returns an error if the log's metadata file is locked by another
// process or damaged. The library would wait for the lock forever.
func checkIndexFile(path string) error {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: 100 * time.Millisecond})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return ErrInUse
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	return db.Close()
}

// lastIndexes returns the index of the last entry in the log or the latest snapshot,
// and the index of the latest snapshot.
func (s *stores) lastIndexes() (last, snapshot uint64, err error) {
	last, err = s.log.LastIndex()
	if err != nil {
		return 0, 0, err
	}
	list, err := s.snapshots.List()
	if err != nil {
		return 0, 0, err
	}
	if len(list) > 0 {
		snapshot = list[0].Index
	}
	return max(last, snapshot), snapshot, nil
}

// needsRestore reports whether the state machine, which has applied the entries up to
// the index applied, must be restored from the latest snapshot. It returns an error if
// the directory does not belong to the state machine.
func (s *stores) needsRestore(applied uint64) (restore bool, err error) {
	last, snapshot, err := s.lastIndexes()
	if err != nil {
		return false, wrapCorrupt(s.dir, err)
	}
	if applied > last {
		return false, fmt.Errorf("%w: %s ends at entry %d, but the database has entry %d: they do not belong together; %s",
			ErrCorrupt, s.dir, last, applied, damageAdvice)
	}
	return applied < snapshot, nil
}

// bootstrap makes self the only voter of a new group, unless there is Raft state
// already.
func (s *stores) bootstrap(conf *raft.Config, self Server, trans raft.Transport) error {
	err := raft.BootstrapCluster(conf, s.log, s.log, s.snapshots, trans, configuration([]Server{self}))
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return fmt.Errorf("bootstrap: %w", err)
	}
	return nil
}

// start starts the library.
func (s *stores) start(conf *raft.Config, fsm *applier, trans raft.Transport, writes *writeTimer, g *guard) (_ *raft.Raft, err error) {
	defer func() { err = wrapCorrupt(s.dir, fsm.withStateMachineErrors(err)) }()
	defer recoverPanic(&err)()
	log := timedLog{s.log, writes}
	cached, err := raft.NewLogCache(cachedEntries, guardedLog{log, g})
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(conf, fsm, cached, log, guardedSnapshots{s.snapshots, g}, trans)
}

// recoverPanic returns a function to be deferred, which converts a panic to an error.
// The libraries panic on files that they cannot read, and when a memory-mapped file is
// shorter than its header says.
func recoverPanic(err *error) func() {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		if p := recover(); p != nil {
			*err = fmt.Errorf("read: %v", p)
		}
	}
}

const damageAdvice = "move the whole data directory away and join the cluster again; if no other node has the state, " +
	"rebuild the log with 'hedgehog cluster recover', or else restore a backup with 'hedgehog restore'"

// wrapCorrupt converts an error of reading dir to an ErrCorrupt that says what to do.
// Errors with another cause, such as a full disk, keep their meaning.
func wrapCorrupt(dir string, err error) error {
	if err == nil {
		return nil
	}
	if hasOtherCause(err) {
		return fmt.Errorf("open %s: %w", dir, err)
	}
	return fmt.Errorf("%w: %s: %w; %s", ErrCorrupt, dir, err, damageAdvice)
}

// hasOtherCause reports whether an error has been explained already, or is no sign of damage.
func hasOtherCause(err error) bool {
	causes := []error{ErrInUse, ErrCorrupt, ErrApply, os.ErrPermission, syscall.ENOSPC, syscall.EROFS, syscall.EMFILE}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// Recover rebuilds a group that has lost its quorum permanently. The new group consists
// of servers. Recover treats every entry in this node's log as committed, applies it to
// fsm, and replaces the log with a snapshot.
//
// The node must not be running. Call Recover on a single node, the most up-to-date one.
// The other nodes must join again with empty data directories.
func Recover(dir string, fsm StateMachine, servers []Server) error {
	if err := validateServers(servers); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	applier, err := newApplier(fsm)
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "raft", "log", metadb.FileName)); err != nil {
		return fmt.Errorf("recover: no raft state in %s: %w", dir, err)
	}
	logger := hclog.NewNullLogger()
	stores, err := openStores(dir, logger)
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	err = stores.recover(DefaultConfig(servers[0].Name, dir).raftConfig(Start{Directory: servers[0].Directory}, logger), applier, servers)
	if err := errors.Join(err, stores.close()); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}

func (s *stores) recover(conf *raft.Config, fsm *applier, servers []Server) (err error) {
	if err := s.repair(fsm, servers); err != nil { // the library would find the damage only after it has replaced the state
		return err
	}
	if _, err := s.needsRestore(fsm.applied); err != nil {
		return err
	}
	defer func() { err = wrapCorrupt(s.dir, fsm.withStateMachineErrors(err)) }()
	defer recoverPanic(&err)()
	_, trans := raft.NewInmemTransport("") // only used to encode addresses
	return raft.RecoverCluster(conf, fsm, s.log, s.log, s.snapshots, trans, configuration(servers))
}
