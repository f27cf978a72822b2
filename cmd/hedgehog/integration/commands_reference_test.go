package integration_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
)

// To regenerate the reference:
//
//	go test ./cmd/hedgehog/integration -run CommandReference -update
func TestCommandReferenceIsUpToDate(t *testing.T) {
	app := program.NewApp(io.Discard, io.Discard)
	var page strings.Builder
	page.WriteString("| command | purpose |\n|---|---|\n")
	for _, c := range app.VisibleCommands() {
		fmt.Fprintf(&page, "| [%s](#hedgehog-%[1]s) | %s |\n", c.Name, escapeMarkdown(c.Usage))
	}
	for _, c := range app.VisibleCommands() {
		describeCommand(&page, app.Name, c)
	}
	commandtest.CheckGenerated(t, "../../../docs/reference/commands.md", "commands", page.String())
}

var escapeMarkdown = strings.NewReplacer(`\`, `\\`, "|", `\|`, "*", `\*`, "<", `\<`, "$", `\$`, "~", `\~`).Replace

// describeCommand writes the help for a command and its subcommands as Markdown.
func describeCommand(page *strings.Builder, parent string, c *cli.Command) {
	name := parent + " " + c.Name
	fmt.Fprintf(page, "\n%s %s\n\n", strings.Repeat("#", len(strings.Fields(name))), name)
	fmt.Fprintf(page, "`%s`: %s.\n", strings.TrimSpace(name+" "+c.ArgsUsage), escapeMarkdown(c.Usage))
	if len(c.Aliases) > 0 {
		fmt.Fprintf(page, "Also called `%s`.\n", strings.Join(c.Aliases, "`, `"))
	}
	if c.Description != "" {
		fmt.Fprintf(page, "\n```text\n%s\n```\n", strings.Trim(c.Description, "\n"))
	}
	for i, flag := range c.VisibleFlags() {
		if i == 0 {
			page.WriteString("\n| flag | meaning |\n|---|---|\n")
		}
		names, usage, _ := strings.Cut(flag.String(), "\t")
		fmt.Fprintf(page, "| `%s` | %s |\n", strings.ReplaceAll(names, "|", `\|`), escapeMarkdown(usage))
	}
	for _, sub := range c.VisibleCommands() {
		describeCommand(page, name, sub)
	}
}
