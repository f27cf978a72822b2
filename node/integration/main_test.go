package integration_test

import (
	"os"
	"testing"

	"hedgehog/exchange/registry"
	"hedgehog/node/process/worker"
	"hedgehog/strategy/script"
)

func TestMain(m *testing.M) {
	script.Main()
	worker.Main(worker.Normal)
	registry.RefuseRealFutures = false
	os.Exit(m.Run())
}
