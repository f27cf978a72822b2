package exchange_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestMain(m *testing.M) { programtest.Main(m) }
