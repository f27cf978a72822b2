package command

import (
	"io"
	"log/slog"
	"os"

	"github.com/charmbracelet/x/term"
	"github.com/urfave/cli/v2"
)

// LogFlags returns the flags that Logger reads.
func LogFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "log-level", Usage: "log messages of `LEVEL` and above: debug, info, warn or error", Value: "info", EnvVars: []string{"HEDGEHOG_LOG_LEVEL"}},
		&cli.StringFlag{Name: "log-format", Usage: "log as `FORMAT`: text, json, or auto (text on a terminal, otherwise JSON)", Value: "auto", EnvVars: []string{"HEDGEHOG_LOG_FORMAT"}},
	}
}

// Logger returns a logger that writes to standard error as the flags say.
func Logger(c *cli.Context) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.String("log-level"))); err != nil {
		return nil, UsageErrorf(c, "--log-level %q: want debug, info, warn or error", c.String("log-level"))
	}
	options := &slog.HandlerOptions{Level: level}
	format := c.String("log-format")
	if format == "auto" {
		format = "json"
		if IsTerminal(c.App.ErrWriter) {
			format = "text"
		}
	}
	out := withFolding(c.App.ErrWriter, false)
	switch format {
	case "text":
		return slog.New(slog.NewTextHandler(out, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(out, options)), nil
	default:
		return nil, UsageErrorf(c, "--log-format %q: want auto, text or json", format)
	}
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	file, ok := Raw(w).(*os.File)
	return ok && term.IsTerminal(file.Fd())
}
