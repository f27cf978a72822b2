package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

var (
	// ErrHasCluster is returned by Restore if the data directory has the state of a cluster already.
	ErrHasCluster = errors.New("the data directory has a cluster already: choose an empty one")
	// ErrNoBackup is returned by Restore if a directory has no backup that can be restored.
	ErrNoBackup = errors.New("no backup to restore")
)

// BackupDir is the usual directory for backups, in the data directory.
const BackupDir = "backups"

// RestoreConfig configures Restore.
type RestoreConfig struct {
	// Source is a backup, or a directory whose latest one is restored.
	Source string
	// DataDir is the data directory of the new cluster's first node, and Name the name of that node.
	DataDir, Name string
	// DryRun checks everything and changes nothing.
	DryRun bool
}

// Restoration describes a backup that was restored, or can be.
type Restoration struct {
	backup.Header
	File string
	// Damaged are the errors of later backups in the same directory, which cannot be restored.
	Damaged []string
	Account replicated.Account
	// Trading is the number of books that are on, and Positions that of open positions.
	Trading, Positions int
	// History describes the orders and fills beside the backup.
	History backup.History
}

// Restore creates a cluster in an empty data directory, with one node and the state of a backup. Other
// nodes can join it with empty data directories. It is halted, since the user may have stopped strategies after the backup.
//
// The cluster has a new id, so that nodes of the former cluster cannot join it. The ids of its orders begin as
// those of the former one, so that it adopts them, but have a later generation.
func Restore(ctx context.Context, c RestoreConfig) (r Restoration, err error) {
	if !nodeName.MatchString(c.Name) {
		return r, fmt.Errorf("%q is not a valid node name", c.Name)
	}
	database := filepath.Base(Config{}.databasePath())
	// SQLite would apply the write-ahead log of an earlier database to the restored one.
	for _, name := range append([]string{database + "-wal", database + "-shm"}, clusterFiles...) {
		path := filepath.Join(c.DataDir, name)
		if _, err := os.Lstat(path); err == nil {
			return r, fmt.Errorf("%w: %s exists", ErrHasCluster, path)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return r, fmt.Errorf("data directory: %w", err)
		}
	}
	parent := c.DataDir // so that the files can be moved without copying them
	if c.DryRun {
		parent = ""
	} else if err := os.MkdirAll(c.DataDir, 0o700); err != nil {
		return r, fmt.Errorf("data directory: %w", err)
	}
	dir, err := os.MkdirTemp(parent, "restore-")
	if err != nil {
		return r, fmt.Errorf("data directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	db, err := storage.Open(ctx, Config{DataDir: dir}.databasePath())
	if err != nil {
		return r, err
	}
	r, err = readBackup(ctx, c.Source, db)
	if err == nil {
		err = r.readHistory(ctx, db)
	}
	archives := db.ArchivesDir()
	if err == nil {
		err = db.Replicated.StartHalted(ctx, exchange.MicrosOf(time.Now()))
	}
	if err == nil && !c.DryRun {
		err = createCluster(ctx, dir, c.Name, r.Cluster, db)
	}
	if err := errors.Join(err, db.Close()); err != nil || c.DryRun {
		return r, err
	}
	if err := moveArchives(archives, filepath.Join(c.DataDir, filepath.Base(archives))); err != nil {
		return r, fmt.Errorf("data directory: %w", err)
	}
	for _, name := range clusterFiles {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(c.DataDir, name)); err != nil {
			return r, fmt.Errorf("data directory: %w", err)
		}
	}
	return r, nil
}

// clusterFiles are the files of a data directory that make its node the member of a cluster.
var clusterFiles = []string{"raft", "cluster-id", filepath.Base(Config{}.databasePath())}

// readBackup reads the latest backup of the source that is not damaged into an empty database.
func readBackup(ctx context.Context, source string, db *storage.DB) (r Restoration, err error) {
	info, err := os.Stat(source)
	if err != nil {
		return r, fmt.Errorf("%w: %w", ErrNoBackup, err)
	}
	files := []backup.File{{Path: source}}
	if info.IsDir() {
		if files, err = backup.List(source); err != nil {
			return r, err
		}
	}
	for _, f := range files {
		header, err := backup.Read(ctx, f.Path, db.Replicated)
		if errors.Is(err, backup.ErrDamaged) {
			r.Damaged = append(r.Damaged, err.Error())
			continue
		}
		if err != nil {
			return r, err
		}
		r.Header, r.File = header, f.Path
		return r, r.describe(ctx, db)
	}
	if len(r.Damaged) > 0 {
		return r, fmt.Errorf("%w: %s", ErrNoBackup, strings.Join(r.Damaged, "\n"))
	}
	folders := foldersWithBackups(source)
	if len(folders) > 0 { // they can be of different clusters, so the user must choose
		return r, fmt.Errorf("%w in %s itself: name one of its folders: %s", ErrNoBackup, source, strings.Join(folders, ", "))
	}
	return r, fmt.Errorf("%w in %s", ErrNoBackup, source)
}

// foldersWithBackups returns the paths of the readable folders in dir that have backups.
func foldersWithBackups(dir string) (folders []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		files, _ := backup.List(path)
		if len(files) > 0 {
			folders = append(folders, path)
		}
	}
	return folders
}

// describe reads what the backup has.
func (r *Restoration) describe(ctx context.Context, db *storage.DB) error {
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	r.Account = state.Account
	for _, s := range state.Settings {
		for _, b := range s.Books {
			if b.Status == strategy.On {
				r.Trading++
			}
		}
		open, err := db.Replicated.OpenPositions(ctx, s.Symbol)
		if err != nil {
			return err
		}
		r.Positions += len(open)
	}
	return nil
}

// createCluster makes the state in a database that of a new cluster, and creates the other files of its first
// node in the directory.
func createCluster(ctx context.Context, dir, name, former string, db *storage.DB) error {
	if err := db.Replicated.DeleteMembers(ctx); err != nil {
		return err
	}
	_, term, err := db.Replicated.Applied(ctx)
	if err != nil {
		return err
	}
	directory, _, err := member.DirectoryID(dir)
	if err != nil {
		return err
	}
	// The address is replaced when the node starts.
	self := consensus.Server{Name: name, Directory: directory, Address: "127.0.0.1:1", Voter: true}
	if err := consensus.Create(dir, recovered{member.StateMachine{DB: db.Replicated}}, term, self); err != nil {
		return err
	}
	if err := member.StoreDirectoryID(dir, directory); err != nil {
		return err
	}
	prefix := strings.TrimSuffix(trader.ClusterPrefix(former), "-")
	return member.StoreClusterID(dir, prefix+strings.ToLower(rand.Text()[:16-len(prefix)]))
}
