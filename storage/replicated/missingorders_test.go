package replicated_test

import (
	"reflect"
	"testing"

	"hedgehog/storage/replicated"
)

func TestARestoreStoresOnlyValidMissingOrders(t *testing.T) {
	db := owned(t).Replicated
	want := replicated.MissingOrders{Restored: 9, Backup: 5, Generation: 1, Gaps: []replicated.OrderGap{{From: 5, To: 9}}}
	if err := db.StartWithMissingOrders(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	backwards := want
	backwards.Gaps = []replicated.OrderGap{{From: 9, To: 5}}
	if err := db.StartWithMissingOrders(t.Context(), backwards); err == nil {
		t.Error("a gap that ends before its start is accepted")
	}
	if got, err := db.MissingOrders(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("stored %+v, %v, want %+v", got, err, want)
	}
}
