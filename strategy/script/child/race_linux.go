//go:build race

package child

// memoryFactor is for the memory of the race detector.
const memoryFactor = 4
