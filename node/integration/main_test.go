package integration_test

import (
	"os"
	"testing"

	"hedgehog/node/process/worker"
	"hedgehog/strategy/script"
)

func TestMain(m *testing.M) {
	script.Main()
	worker.Main(worker.Normal)
	os.Exit(m.Run())
}
