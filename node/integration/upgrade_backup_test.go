package integration_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func (r *problemRun) databaseOf(name string) string {
	return filepath.Join(r.dirs[name], "hedgehog.db")
}

func versionStatement(v strategy.ClusterVersion) string {
	return fmt.Sprintf(`UPDATE documents SET document = '{"version":%d}' WHERE name = 'version'`, v)
}

// stopAtVersion stops all nodes, and leaves their data as a release with the version would.
func (r *problemRun) stopAtVersion(v strategy.ClusterVersion) {
	r.stopAll()
	clear(r.nodes)
	for name := range r.dirs {
		storagetest.Exec(r.t, r.databaseOf(name), versionStatement(v))
	}
}

func (r *problemRun) versionOf(name string) strategy.ClusterVersion {
	db, err := storage.OpenReadOnly(r.t.Context(), r.databaseOf(name))
	r.must(err)
	defer func() { r.must(db.Close()) }()
	version, err := db.Replicated.Version(r.t.Context())
	r.must(err)
	return version
}

func (r *problemRun) wantVersion(name string, want strategy.ClusterVersion) {
	r.t.Helper()
	if got := r.versionOf(name); got != want {
		r.t.Fatalf("%s has version %d, want %d", name, got, want)
	}
}

func (r *problemRun) upgradeBackups() []string {
	files, err := filepath.Glob(filepath.Join(r.backups, "*before-upgrade*.backup.gz"))
	r.must(err)
	return files
}

// wantUpgradeBackup checks that only one node has written a backup before the upgrade, with the former release's version.
func (r *problemRun) wantUpgradeBackup(writer string) {
	r.t.Helper()
	files := r.upgradeBackups()
	if len(files) != 1 {
		r.t.Fatalf("backups %q, want one", files)
	}
	r.wantBackup(files[0], writer, strategy.Oldest)
}

func (r *problemRun) wantBackup(file, writer string, want strategy.ClusterVersion) {
	r.t.Helper()
	db := storagetest.New(r.t)
	header, err := backup.Read(r.t.Context(), file, db.Replicated)
	r.must(err)
	version, err := db.Replicated.Version(r.t.Context())
	r.must(err)
	if header.Node != writer || version != want {
		r.t.Errorf("backup of %s with version %d, want %s and %d", header.Node, version, writer, want)
	}
}

// wantPurchaseAndStop buys more of the position of withTrailing, and has its stop sell everything.
func (r *problemRun) wantPurchaseAndStop() {
	r.t.Helper()
	before := r.coinsAtExchange()
	steps{userBuys}.run(r)
	held := r.coinsAtExchange()
	if bought := held.Sub(before); bought.LessThan(decimal.New(100, 0)) {
		r.t.Errorf("%s XRP are bought, want 100", bought)
	}
	steps{priceMoves("0.45")}.run(r)
	if sold := held.Sub(r.coinsAtExchange()); sold.LessThan(decimal.New(200, 0)) {
		r.t.Errorf("the stop has sold %s XRP, want 200", sold)
	}
}

// failedStart returns the error with which a node ends at its start.
func (r *problemRun) failedStart(name string) string {
	config := node.DefaultConfig()
	config.HTTP = "127.0.0.1:0"
	r.configOf(name)(&config)
	n, err := node.New(r.env, config, discardLog())
	r.must(err)
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	return fmt.Sprint(n.Run(ctx))
}

func TestDataFromBeforeThePreviousReleaseIsBackedUpBeforeItsVersionRises(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const old = strategy.Oldest - 1 // no node trades with it
		r := startProblemRun(t, problemCase{configure: withOutputs})
		withTrailing.run(r)
		r.stopAtVersion(old)
		r.must(os.RemoveAll(r.backups))
		writeFile(t, r.backups, "")
		wantTexts(t, r.failedStart("n1"), "its backup cannot be written to "+r.backups, "--backup-dir")
		r.wantVersion("n1", old)

		r.must(os.Remove(r.backups))
		r.start("n1")
		waitForStream(t, r.nodes["n1"])
		time.Sleep(10 * time.Second)
		r.wantVersion("n1", replicated.CommandVersion)
		files := r.upgradeBackups()
		if len(files) != 2 {
			t.Fatalf("backups %q, want one for each version", files)
		}
		r.wantBackup(files[0], "n1", old)
		r.wantBackup(files[1], "n1", strategy.Oldest)
		r.wantPurchaseAndStop()
	})
}

func TestVersionWaitsForItsBackupWhileTradingContinues(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{configure: withOutputs})
		withTrailing.run(r)
		r.wantVersion("n1", replicated.CommandVersion)
		if files := r.upgradeBackups(); len(files) > 0 {
			t.Errorf("a new cluster has written %q", files)
		}

		r.stopAtVersion(strategy.Oldest)
		r.must(os.RemoveAll(r.backups))
		writeFile(t, r.backups, "")
		r.start("n1")
		r.await("WARNING: backup n1", time.Now().Add(time.Minute))
		waitForStream(t, r.nodes["n1"])
		time.Sleep(2 * time.Second) // for a price
		wantTexts(t, r.nodes["n1"].problems(t, "backup"), "The upgrade waits")
		r.wantPurchaseAndStop()
		r.wantVersion("n1", strategy.Oldest)

		r.must(os.Remove(r.backups))
		time.Sleep(time.Minute)
		r.wantVersion("n1", replicated.CommandVersion)
		r.wantUpgradeBackup("n1")
		if problem := r.nodes["n1"].problems(t, "backup"); problem != "" {
			t.Errorf("after the upgrade: %s", problem)
		}
	})
}

func TestVersionRisesIfBackupsAreOff(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		for _, version := range []strategy.ClusterVersion{strategy.Oldest, strategy.Oldest - 1} {
			r.stopAtVersion(version)
			r.start("n1")
			time.Sleep(20 * time.Second)
			r.wantVersion("n1", replicated.CommandVersion)
		}
	})
}

func TestNextLeaderWritesItsOwnBackupBeforeTheUpgrade(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3, configure: withOutputs})
		leaderOf := func(name string) string {
			status, err := r.nodes[name].Cluster(t.Context())
			r.must(err)
			return status.Leader
		}
		r.stopAtVersion(strategy.Oldest)
		for _, name := range []string{"n1", "n2", "n3"} {
			r.faults[name].outputs.blocked.Store("backups")
			r.start(name)
		}
		r.waitForNodes(3)
		first, follower := leaderOf("n1"), ""
		for name, f := range r.faults {
			if name != first {
				follower = name
				f.outputs.blocked.Store("")
			}
		}
		time.Sleep(15 * time.Second)
		r.wantVersion(follower, strategy.Oldest)

		r.stop(first)
		time.Sleep(20 * time.Second)
		r.wantVersion(follower, replicated.CommandVersion)
		r.wantUpgradeBackup(leaderOf(follower))
	})
}

// The size of the data decides only how long a backup reads the database. Here a slow disk makes that a minute, however fast the
// machine is.
func TestBackupOfFiveYearsDelaysNoOrderAndNoStop(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{configure: withOutputs})
		withTrailing.run(r)
		r.stopAtVersion(strategy.Oldest)
		const deleteOrders = "DELETE FROM fills; DELETE FROM orders" // Age uses the exchange's ids, and backups have neither
		storagetest.Exec(t, r.databaseOf("n1"), deleteOrders)
		db, err := storage.Open(t.Context(), r.databaseOf("n1"))
		r.must(err)
		storagetest.Age(t, db, exchange.MicrosOf(time.Now().Add(-time.Hour)), 100)
		r.must(db.Close())
		storagetest.Exec(t, r.databaseOf("n1"), deleteOrders)

		outputHangs(slowUpgradeBackup)(r)
		r.start("n1")
		waitFor(t, "the backup to begin", func() (bool, bool) { return false, r.faults["n1"].outputs.hung.Load() })
		waitForStream(t, r.nodes["n1"])
		time.Sleep(2 * time.Second) // for a price
		r.wantPurchaseAndStop()

		time.Sleep(4 * slowWrite) // more than the buffers hold, so the backup was still reading
		r.wantVersion("n1", strategy.Oldest)
		for deadline := time.Now().Add(10 * time.Minute); len(r.upgradeBackups()) == 0; time.Sleep(time.Second) {
			if problem := r.nodes["n1"].problems(t, "backup"); problem != "" || time.Now().After(deadline) {
				t.Fatalf("the backup has not succeeded: %q", problem)
			}
		}
		time.Sleep(2 * time.Second)
		r.wantVersion("n1", replicated.CommandVersion)
		r.wantUpgradeBackup("n1")
	})
}

func TestNodeThatIsTooOldForItsDataNamesTheWayBack(t *testing.T) {
	for name, upgrade := range map[string]string{
		"cluster version": versionStatement(replicated.CommandVersion + 1),
		"schema":          "INSERT INTO goose_db_version (version_id, is_applied) VALUES (9999, 1)",
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{configure: withOutputs})
				r.stopAtVersion(strategy.Oldest) // leaves the backup of an earlier upgrade, which must not be named
				r.start("n1")
				time.Sleep(time.Minute)
				r.stop("n1")
				r.wantUpgradeBackup("n1")
				storagetest.Exec(t, r.databaseOf("n1"), upgrade)
				wantTexts(t, r.failedStart("n1"), "too old for "+r.dirs["n1"], "install the newer release", "has no backup from before the upgrade")
				r.await("CRITICAL: node down n1", time.Now().Add(time.Second))

				files, err := backup.List(r.backups)
				r.must(err)
				kept := strings.Replace(files[0].Path, "n1-", "n1+before-upgrade-", 1) // as the newer release writes it
				r.must(os.Link(files[0].Path, kept))
				wantTexts(t, r.failedStart("n1"), fmt.Sprintf("'hedgehog restore %s --data-dir %s --name n1 --yes'", kept, r.dirs["n1"]))
			})
		})
	}
}
