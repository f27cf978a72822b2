package e2e_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/registry"
)

func TestMain(m *testing.M) {
	registry.RefuseRealFutures = false
	programtest.Main(m)
}
