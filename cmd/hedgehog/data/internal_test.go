package data

// Identifiers for tests outside the package.
type ExportOrder = exportRequest

var (
	ImportLine        = importLine
	ReplayInterrupted = replayInterrupted
)
