package simulation_test

import (
	"os"
	"testing"

	"hedgehog/strategy/script"
)

func TestMain(m *testing.M) {
	script.Main()
	os.Exit(m.Run())
}
