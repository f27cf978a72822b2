package node_test

import (
	"os"
	"testing"

	"hedgehog/node/worker"
	"hedgehog/strategy/script"
)

func TestMain(m *testing.M) {
	script.Main()
	worker.Main(worker.Normal)
	os.Exit(m.Run())
}
