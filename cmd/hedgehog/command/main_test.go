package command_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
