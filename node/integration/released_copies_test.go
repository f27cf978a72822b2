package integration_test

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/node"
	"hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
)

// withoutCopies are the releases that were recorded without a backup and a snapshot of their last state.
var withoutCopies = []string{"b596399", "8bdc121", "95bd857"}

// storedDeal matches the field deal of a position in JSON.
var storedDeal = regexp.MustCompile(`,"deal":\{[^\]]*\]\}`)

// TestReleasedCopiesGoOn starts a node without its database, from the backup and from the Raft snapshot of each
// release. It must have the replicated state that the database had, and trade on with it.
func TestReleasedCopiesGoOn(t *testing.T) {
	if testing.Short() {
		t.Skip("trades on with the copies of each release")
	}
	for _, name := range chosenReleases(t, withoutCopies...) {
		for source, loseDatabase := range map[string]func(*testing.T, string){"backup": restoreBackup, "snapshot": leaveSnapshot} {
			t.Run(name+"/"+source, func(t *testing.T) {
				dir := releasedtest.Unpack(t, name)
				_, last := readStored(t, dir)
				want := describeReplicated(t, dir)
				if source == "backup" { // a restore ends the signals that wait
					want = strings.ReplaceAll(want, ", accepted, ", ", expired, ")
				}
				synctest.Test(t, func(t *testing.T) {
					time.Sleep(time.Until(last.Time().Add(time.Hour)))
					loseDatabase(t, dir)
					if source == "backup" && isAfter015(t, name) {
						checkRestoredHistory(t, dir)
					}
					got := describeReplicated(t, dir)
					if !storedDeal.MatchString(want) { // a node that has run has given open positions of dca their deals
						got = storedDeal.ReplaceAllString(got, "")
					}
					if got != want {
						t.Fatalf("the state is\n%s\nwant\n%s", got, want)
					}
					goOn(t, dir, source == "backup")
				})
			})
		}
	}
}

// restoreBackup is restoreData for a node with saved backtests, which a backup lacks.
func restoreBackup(t *testing.T, dir string) {
	if err := os.Remove(filepath.Join(dir, answersFile)); err != nil {
		t.Fatal(err)
	}
	restoreData(t, dir)
}

// restoreData replaces the data directory below dir by one that is restored from its backup.
func restoreData(t *testing.T, dir string) {
	data, lost := filepath.Join(dir, "data"), filepath.Join(dir, "lost")
	if err := os.Rename(data, lost); err != nil {
		t.Fatal(err)
	}
	if _, err := node.Restore(t.Context(), node.RestoreConfig{Source: filepath.Join(lost, node.BackupDir), DataDir: data, Name: "n1"}); err != nil {
		t.Fatal(err)
	}
}

// orderDigests matches the lines of describeStored about orders and fills.
var orderDigests = regexp.MustCompile(`(?m)^(orders|fills): [1-9].*$`)

// checkRestoredHistory checks that a restore has brought back the orders and fills of the account and of the former ones. No node
// may have run since, because it would fetch them from the exchange.
func checkRestoredHistory(t *testing.T, dir string) {
	t.Helper()
	archives := orFail(filepath.Glob(filepath.Join(dir, "data", "former-accounts", "*Z")))(t)
	accounts := orFail(filepath.Glob(filepath.Join(dir, formerDir, "*")))(t)
	if len(archives) != len(accounts) {
		t.Fatalf("restored archives %v, want one for each of %v", archives, accounts)
	}
	accounts = append(accounts, dir)
	for i, restored := range append(archives, filepath.Join(dir, "data")) {
		stored, _ := readDataDir(t, restored)
		got := orderDigests.FindAllString(stored, -1)
		want := orderDigests.FindAllString(readText(t, filepath.Join(accounts[i], "stored.txt")), -1)
		if len(want) != 2 || !slices.Equal(got, want) {
			t.Errorf("%s has %q after the restore, want %q", filepath.Base(restored), got, want)
		}
	}
}

// leaveSnapshot deletes the database below dir, and has a node build it again. The log alone is not enough for that.
func leaveSnapshot(t *testing.T, dir string) {
	removeDatabase(t, dir)
	_, stop := startSolitaryNode(t, dir, releasedSymbols...)
	stop()
}

// removeDatabase deletes the database of the node in dir, which must have a snapshot.
func removeDatabase(t *testing.T, dir string) {
	if found, err := filepath.Glob(filepath.Join(dir, "data", "raft", "snapshots", "*", "state.bin")); len(found) == 0 {
		t.Fatalf("no snapshot: %v", err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "data", "hedgehog.db*")) // the pattern is valid
	for _, path := range files {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

// describeReplicated describes the replicated state of the node in dir, with all fields of its positions.
func describeReplicated(t *testing.T, dir string) string {
	t.Helper()
	db, err := storage.OpenReadOnly(t.Context(), filepath.Join(dir, "data", "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	replicated, _, _ := strings.Cut(describeStored(t, db), "\norders: ")
	return replicated + "\n" + readPositions(t, dir)
}

// copyOften makes a node write a backup and a snapshot within two minutes of each change, and drop the log before it.
func copyOften(c *node.Config, env *node.Environment) {
	c.BackupDir, c.BackupEvery = filepath.Join(c.DataDir, node.BackupDir), time.Minute
	open := env.OpenConsensus
	env.OpenConsensus = func(c consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
		c.SnapshotThreshold, c.TrailingLogs = 1, 1
		return open(c, m, l, d, log)
	}
}

// keepLatestBackup deletes the other backups of the node in dir.
func keepLatestBackup(t *testing.T, dir string) {
	t.Helper()
	files, err := backup.List(filepath.Join(dir, "data", node.BackupDir))
	if err != nil || len(files) == 0 {
		t.Fatalf("backups %v, %v", files, err)
	}
	for _, f := range files[1:] {
		if err := os.Remove(f.Path); err != nil {
			t.Fatal(err)
		}
	}
}
