package node_test

import (
	"os"
	"testing"

	"hedgehog/node/worker"
)

func TestMain(m *testing.M) {
	worker.Main(worker.Normal)
	os.Exit(m.Run())
}
