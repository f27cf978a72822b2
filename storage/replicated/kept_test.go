package replicated_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func TestKeptSinceIsTheStartOfTheLatest9000Positions(t *testing.T) {
	const count = 9005
	db, ctx := storagetest.New(t), t.Context()
	start := func(i int64) exchange.Micros { return exchange.Micros(i + 1) }
	err := db.File.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		err := replicated.PutBookState(ctx, tx, strategy.BookState{Symbol: "A", Book: "grid", NextNumber: 2 * count})
		for i := int64(0); i < count && err == nil; i++ { // the numbers have gaps, and every second position is open
			p := &strategy.Position{Symbol: "A", Book: "grid", Number: 2 * i, Start: start(i), End: exchange.Day}
			if i%2 == 0 {
				p.End = 0
			}
			err = replicated.PutPosition(ctx, tx, p, true)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := db.Replicated.KeptSince(ctx, "A", "grid"); err != nil || got != start(count-9000) {
		t.Errorf("kept since %d, %v; want %d", got, err, start(count-9000))
	}
}
