package main_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

// Linking the program takes seconds, so the tests of commands that need nothing of their package share this one.
func TestMain(m *testing.M) { programtest.Main(m) }
