package config

import (
	"os"
	"slices"

	"hedgehog/cmd/hedgehog/command"
)

// UseImageDefault sets HEDGEHOG_EXCHANGE to paper in the container image, until "hedgehog setup" has chosen an exchange. args is the
// command line without the program's name.
//
// Images up to release 0.12 set that variable themselves. It overrides mounted configuration files, and volumes rely on that.
func UseImageDefault(args []string) {
	exchange := setting{name: "exchange"}
	_, given := os.LookupEnv(exchange.variable())
	if !command.InContainer() || given || len(args) > 0 && args[0] == "setup" {
		return
	}
	entries, _, _ := read(OwnFile()) // load reports mistakes
	if !slices.ContainsFunc(entries, func(e entry) bool { return e.name == exchange.name }) {
		_ = os.Setenv(exchange.variable(), "paper") // fails only for an invalid name
	}
}
