// Package config has the configuration file and the command "hedgehog config", which writes, checks
// and shows it.
//
// A key of the file is the name of a flag of "hedgehog node", or of a secret, which no flag takes. It
// has the same meaning as the environment variable of that name: data-dir stands for
// HEDGEHOG_DATA_DIR. Environment variables replace the file's settings, and flags replace both. Load
// applies the file before a command runs.
//
// The settings, their descriptions and defaults come from the flags alone: a new flag of a node that
// has an environment variable is also a key of the file and a row in docs/reference/configuration.md.
package config
