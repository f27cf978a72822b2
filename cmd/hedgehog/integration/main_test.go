package integration_test

import (
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/completion"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// Linking the program takes seconds, so the tests of commands that need nothing of their package share this one.
func TestMain(m *testing.M) {
	completion.Timeout = 20 * time.Second // also of the program that the shells run
	programtest.Main(m)
}
