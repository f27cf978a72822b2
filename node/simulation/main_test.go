package simulation_test

import (
	"os"
	"testing"

	"hedgehog/strategy/script"
)

func TestMain(m *testing.M) {
	script.InProcess = true
	os.Exit(m.Run())
}
