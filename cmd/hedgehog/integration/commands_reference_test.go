package integration_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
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
	common := commonFlags(app)
	page.WriteString("\n## Common flags\n\n| flag | meaning |\n|---|---|\n")
	for _, flag := range common {
		describeFlag(&page, flag)
	}
	for _, c := range app.VisibleCommands() {
		describeCommand(&page, app.Name, c, common)
	}
	commandtest.CheckGenerated(t, "../../../docs/reference/commands.md", "commands", page.String())
}

var escapeMarkdown = strings.NewReplacer(`\`, `\\`, "|", `\|`, "*", `\*`, "<", `\<`, "$", `\$`, "~", `\~`).Replace

// describeCommand writes the help for a command and its subcommands as Markdown.
func describeCommand(page *strings.Builder, parent string, c *cli.Command, common []string) {
	name := parent + " " + c.Name
	fmt.Fprintf(page, "\n%s %s\n\n", strings.Repeat("#", len(strings.Fields(name))), name)
	fmt.Fprintf(page, "`%s`: %s.\n", strings.TrimSpace(name+" "+c.ArgsUsage), escapeMarkdown(c.Usage))
	if len(c.Aliases) > 0 {
		fmt.Fprintf(page, "Also called `%s`.\n", strings.Join(c.Aliases, "`, `"))
	}
	if c.Description != "" {
		fmt.Fprintf(page, "\n```text\n%s\n```\n", strings.Trim(c.Description, "\n"))
	}
	var own strings.Builder
	var shared []string
	for _, flag := range c.VisibleFlags() {
		if slices.Contains(common, flag.String()) {
			shared = append(shared, "`--"+flag.Names()[0]+"`")
		} else {
			describeFlag(&own, flag.String())
		}
	}
	if own.Len() > 0 {
		page.WriteString("\n| flag | meaning |\n|---|---|\n" + own.String())
	}
	if len(shared) > 0 {
		fmt.Fprintf(page, "\n[Common flags](#common-flags): %s\n", strings.Join(shared, ", "))
	}
	for _, sub := range c.VisibleCommands() {
		describeCommand(page, name, sub, common)
	}
}

func describeFlag(page *strings.Builder, help string) {
	names, usage, _ := strings.Cut(help, "\t")
	fmt.Fprintf(page, "| `%s` | %s |\n", strings.ReplaceAll(names, "|", `\|`), escapeMarkdown(usage))
}

// commonFlags returns the help of the flags that at least ten commands have with the same text.
func commonFlags(app *cli.App) (common []string) {
	counts := make(map[string]int)
	programtest.EachCommand(app.Commands, app.Name, func(_ string, c *cli.Command) {
		for _, flag := range c.VisibleFlags() {
			counts[flag.String()]++
			if counts[flag.String()] == 10 {
				common = append(common, flag.String())
			}
		}
	})
	slices.Sort(common)
	return common
}
