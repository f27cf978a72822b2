package main

import (
	"testing"

	"golang.org/x/tools/go/analysis/analysistest"
)

func TestIfCall(t *testing.T) {
	analysistest.Run(t, analysistest.TestData(), ifCall, "ifcall")
}

func TestOneFact(t *testing.T) {
	analysistest.Run(t, analysistest.TestData(), oneFact, "onefact")
}

func TestLineWidth(t *testing.T) {
	analysistest.Run(t, analysistest.TestData(), lineWidth, "linewidth")
}
