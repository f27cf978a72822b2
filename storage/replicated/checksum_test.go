package replicated_test

import (
	"slices"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// moneyState has rows of most parts of a checksum, as one release may have encoded them.
const moneyState = `
INSERT INTO documents VALUES ('halt', '{"level":"halt","by":"admin","time":1}'),
	('limits', '{"revision":2,"assets":{"USDT":{"daily_loss":"100"}}}');
INSERT INTO streaming_settings VALUES ('A', 1);
INSERT INTO collecting_settings VALUES ('A', 0, 0, 0);
INSERT INTO aggregating_settings VALUES ('A', 0);
INSERT INTO books (symbol, book, settings) VALUES
	('A', 'grid', '{"symbol":"A","book":"grid","strategy":"grid","status":"on","budget":"50","params":{"levels":"5","step":"0.01"}}');
INSERT INTO positions (symbol, book, number, start_time, end_time, finished, settled, profit, position) VALUES
	('A', 'grid', 1, 1, 2, 1, 1, '1', '{"symbol":"A","book":"grid","number":1,"held":"0"}'),
	('A', 'grid', 2, 3, 0, 0, 0, '0', '{"symbol":"A","book":"grid","number":2,"held":"1.5"}');
INSERT INTO scripts VALUES ('keep', 1, '{"name":"keep","source":"stop = close * 0.97"}');
INSERT INTO tokens VALUES ('phone', 'read', hex(zeroblob(32)), 1, 0);
INSERT INTO asset_risks VALUES ('USDT', '{"midnight":"12"}');
INSERT INTO book_states (symbol, book, state) VALUES ('A', 'grid', '{"paused_until":5}');
INSERT INTO documents VALUES ('basket:b', '{"secret_hash":"abc","follow":{"open":[{"record":{"reason":"is late"}}]}}'),
	('signal:b:1', '{"reason":"is late"}');
`

func checksumAfter(t *testing.T, change string) replicated.Checksum {
	t.Helper()
	db := storagetest.New(t)
	err := db.File.Update(t.Context(), sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(t.Context(), moneyState+change)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return checksumOf(t, db.Replicated)
}

func checksumOf(t *testing.T, db *replicated.DB) replicated.Checksum {
	t.Helper()
	snapshot, err := db.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Release()
	sum, err := snapshot.Checksum(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

func TestChecksumDependsOnValuesAndNotOnTheirEncoding(t *testing.T) {
	before := checksumAfter(t, "")
	for change, want := range map[string][]string{
		`DELETE FROM documents WHERE name = 'halt'`:                                                                  {"halt"},
		`UPDATE documents SET document = replace(document, '"100"', '"101"')`:                                        {"limits"},
		`UPDATE books SET settings = replace(settings, '"on"', '"off"')`:                                             {"settings"},
		`UPDATE books SET settings = replace(settings, '0.01', '0.02')`:                                              {"settings"},
		`UPDATE streaming_settings SET enabled = 0`:                                                                  {"settings"},
		`UPDATE positions SET position = replace(position, '1.5', '1.4')`:                                            {"open positions"},
		`DELETE FROM positions WHERE number = 2`:                                                                     {"open positions"},
		`DELETE FROM positions WHERE number = 1`:                                                                     nil,
		`UPDATE documents SET document = replace(document, 'admin', 'user')`:                                         nil,
		`UPDATE documents SET document = replace(document, '"100"', '"100.00","drawdown":"0"')`:                      nil,
		`UPDATE books SET settings = replace(settings, '"levels":"5","step":"0.01"', '"step":"0.01", "levels":"5"')`: nil,
		`UPDATE positions SET position = replace(position, '"held"', '"orders":[],"held"')`:                          nil,

		`UPDATE scripts SET script = replace(script, '0.97', '0.17')`:      {"scripts"},
		`UPDATE scripts SET script = '{"source":1}'`:                       {"scripts"},
		`UPDATE tokens SET role = 'admin'`:                                 {"tokens"},
		`UPDATE asset_risks SET risk = '{"midnight":"13"}'`:                {"loss counters"},
		`UPDATE asset_risks SET risk = '{"midnight":"12.0","held":"0"}'`:   nil,
		`UPDATE book_states SET state = '{}'`:                              {"books"},
		`UPDATE positions SET settled = 0`:                                 {"open positions"},
		`UPDATE documents SET document = replace(document, 'abc', 'abd')`:  {"baskets"},
		`UPDATE documents SET document = replace(document, 'late', 'old')`: nil,
		`DELETE FROM documents WHERE name = 'signal:b:1'`:                  {"baskets"},
		`INSERT INTO documents VALUES ('account', '{"money":"real"}')`:     {"account"},
		`INSERT INTO documents VALUES ('of a new kind', '1')`:              {"records"},
		`UPDATE replicated SET generation = 2`:                             {"assignments"},
	} {
		if got := before.Differences(checksumAfter(t, change)); !slices.Equal(got, want) {
			t.Errorf("%s: %v differ, want %v", change, got, want)
		}
	}
}

func TestOnlyACheckpointIsRecognizedAsOne(t *testing.T) {
	checkpoint := storagetest.Entry(t, 1, replicated.Command{Checkpoint: new(replicated.Checkpoint)})
	other := storagetest.Entry(t, 2, replicated.Command{Replicas: new(replicated.Replicas)})
	if !replicated.IsCheckpoint(checkpoint.Data) || replicated.IsCheckpoint(other.Data) {
		t.Errorf("%s and %s are not told apart", checkpoint.Data, other.Data)
	}
}

// Nodes of the previous release ignore a checksum with a version that they do not know.
func TestChecksumHasTheVersionOfTheCluster(t *testing.T) {
	db := storagetest.New(t)
	for _, version := range []strategy.ClusterVersion{strategy.Oldest, replicated.CommandVersion} {
		storagetest.Apply(t, db, replicated.Command{Upgrade: &replicated.UpgradeChange{Version: version}})
		if got := checksumOf(t, db.Replicated).Version; got != version {
			t.Errorf("version %d, want %d", got, version)
		}
	}
}
