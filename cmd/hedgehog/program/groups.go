package program

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// appHelp begins with the description. Unlike the library's template, it keeps the groups in order instead of sorting them by name.
const appHelp = `{{.Name}} {{.Version}} - {{.Usage}}

{{.Description}}

COMMANDS:{{$group := ""}}{{range .VisibleCommands}}{{if ne .Category $group}}{{$group = .Category}}

   {{$group}}:{{end}}
     {{printf "%-18s" (join .Names ", ")}} {{.Usage}}{{end}}

GLOBAL OPTIONS:{{template "visibleFlagTemplate" .}}
`

// group puts commands under a heading in the help.
func group(heading string, commands ...*cli.Command) []*cli.Command {
	for _, c := range commands {
		c.Category = heading
	}
	return commands
}

// renamed adapts the name and examples of c, the command "hedgehog FROM", for use as "hedgehog TO".
func renamed(c *cli.Command, from, to string) *cli.Command {
	c.Name = to[strings.LastIndex(to, " ")+1:]
	c.Description = "Same as hedgehog " + from + ".\n\n" + strings.ReplaceAll(c.Description, "hedgehog "+from, "hedgehog "+to)
	return c
}

// withList adds list, the command "hedgehog FROM", to parent as its subcommand "list".
func withList(parent, list *cli.Command, from string) *cli.Command {
	parent.Subcommands = slices.Insert(parent.Subcommands, 0, renamed(list, from, parent.Name+" list"))
	return parent
}
