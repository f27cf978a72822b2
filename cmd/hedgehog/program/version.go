package program

import (
	"fmt"
	"io"
	"runtime/debug"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	releases "hedgehog/node/process/release"
)

func versionCommand() *cli.Command {
	return &cli.Command{
		Name:  "version",
		Usage: "print the version",
		Description: "The commit follows the number. A build between releases has the next number and -dev. Example:\n\n" +
			"  hedgehog version --json",
		Flags: []cli.Flag{command.JSONFlag()},
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			build := struct {
				Version string `json:"version"`
				Commit  string `json:"commit,omitempty"`
			}{c.App.Version, commit()}
			return command.Print(c, build, func(w io.Writer) {
				if build.Commit == "" {
					fmt.Fprintln(w, "hedgehog", build.Version)
					return
				}
				fmt.Fprintf(w, "hedgehog %s (commit %.7s)\n", build.Version, build.Commit)
			})
		},
	}
}

// release replaces the version of the build. Builds without the repository's history can set it:
//
//	go build -ldflags "-X hedgehog/cmd/hedgehog/program.release=1.2.3" ./cmd/hedgehog
var release string

// version returns the version of the build.
func version() string {
	if release != "" {
		return release
	}
	return releases.Version(buildInfo().Main.Version)
}

// commit returns the id of the commit that was built, or "" if the build does not know it.
func commit() string {
	for _, s := range buildInfo().Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	return ""
}

// buildInfo returns what Go has recorded about the build, which may be nothing.
func buildInfo() *debug.BuildInfo {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info
	}
	return &debug.BuildInfo{}
}
