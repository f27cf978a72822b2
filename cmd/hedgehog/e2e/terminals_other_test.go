//go:build !linux

package e2e_test

import "testing"

// isolate reports that the test has no network of its own.
func isolate(*testing.T) bool { return false }
