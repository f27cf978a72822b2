package man

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// Command returns "hedgehog man".
func Command() *cli.Command {
	return &cli.Command{
		Name:      "man",
		Usage:     "print manual pages",
		ArgsUsage: "[COMMAND]",
		Description: "It prints the man page for a command, or for the program. With --dir it writes all pages to files.\n" +
			"Examples:\n\n" +
			"  hedgehog man trade | man -l -\n" +
			"  hedgehog man --dir ~/.local/share/man/man1",
		Flags: []cli.Flag{&cli.StringFlag{Name: "dir", Usage: "write all pages to `DIR`, which is created if needed"}},
		Action: func(c *cli.Context) error {
			pages := Pages(c.App)
			if c.IsSet("dir") {
				if err := command.NoArguments(c); err != nil {
					return err
				}
				return writePages(c, pages)
			}
			if c.NArg() > 1 {
				return command.UsageErrorf(c, "want one command, not %d", c.NArg())
			}
			name := c.App.Name
			if chosen := c.App.Command(c.Args().First()); chosen != nil {
				name += "-" + chosen.Name // the argument may be an alias
			} else if c.Args().Present() {
				name += "-" + c.Args().First()
			}
			for _, page := range pages {
				if page.Name == name {
					if _, err := io.WriteString(c.App.Writer, page.Text); err != nil {
						return fmt.Errorf("print: %w", err)
					}
					return nil
				}
			}
			return command.UnknownCommand(c, c.App.Commands)
		},
	}
}

func writePages(c *cli.Context, pages []Page) error {
	dir := c.String("dir")
	if dir == "" {
		return errors.New("--dir \"\": want a directory")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("manual pages: %w", err)
	}
	for _, page := range pages {
		if err := os.WriteFile(filepath.Join(dir, page.Name+".1"), []byte(page.Text), 0o644); err != nil {
			return fmt.Errorf("manual pages: %w", err)
		}
	}
	if _, err := fmt.Fprintf(c.App.Writer, "%d pages written to %s\n", len(pages), dir); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}
