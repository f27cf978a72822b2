package man

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"
)

// Page is a manual page of section 1.
type Page struct {
	Name string // hedgehog-trade
	Text string
}

// Pages returns all pages, beginning with that of the program. They have no date, so that a
// version always generates the same pages.
func Pages(app *cli.App) []Page {
	commands := visible(app.Commands)
	var main writer
	main.title(app.Name, app.Usage, app)
	main.section("SYNOPSIS")
	main.linef(`.B %s`, escape(app.Name))
	main.linef(`.I command`)
	main.linef(`.RI [ option ...]`)
	main.linef(`.RI [ argument ...]`)
	main.section("DESCRIPTION")
	main.description(app.Description)
	main.section("COMMANDS")
	for _, c := range commands {
		main.linef(".TP\n.BR %s (1)\n%s", escape(pageOf(app, c)), escape(c.Usage))
	}
	main.options("OPTIONS", append(app.VisibleFlags(), cli.HelpFlag, cli.VersionFlag))
	pages := []Page{{app.Name, main.String()}}
	for _, c := range commands {
		pages = append(pages, Page{pageOf(app, c), page(app, c)})
	}
	return pages
}

func pageOf(app *cli.App, c *cli.Command) string { return app.Name + "-" + c.Name }

// page returns the page of a command.
func page(app *cli.App, c *cli.Command) string {
	var w writer
	w.title(pageOf(app, c), c.Usage, app)
	w.section("SYNOPSIS")
	full := app.Name + " " + c.Name
	subs := visible(c.Subcommands)
	itself := len(subs) == 0 || c.ArgsUsage != "" // it can be run without a subcommand
	if itself {
		w.synopsis(full, c)
	}
	for i, sub := range subs {
		if i > 0 || itself {
			w.linef(".br")
		}
		w.synopsis(full+" "+sub.Name, sub)
	}
	w.section("DESCRIPTION")
	w.aliases(c)
	w.description(c.Description)
	if itself {
		w.options("OPTIONS", c.VisibleFlags())
	}
	for _, sub := range subs {
		w.section(strings.ToUpper(full + " " + sub.Name))
		w.linef("%s.", escape(strings.ToUpper(sub.Usage[:1])+sub.Usage[1:]))
		w.linef(".PP")
		w.aliases(sub)
		w.description(sub.Description)
		w.options("", sub.VisibleFlags())
	}
	w.section("SEE ALSO")
	w.linef(`.BR %s (1)`, escape(app.Name))
	return w.String()
}

func visible(commands []*cli.Command) []*cli.Command {
	var left []*cli.Command
	for _, c := range commands {
		if !c.Hidden {
			left = append(left, c)
		}
	}
	return left
}

// writer writes a page in man(7) macros.
type writer struct{ strings.Builder }

func (w *writer) linef(format string, args ...any) { fmt.Fprintf(w, format+"\n", args...) }

func (w *writer) title(name, usage string, app *cli.App) {
	w.linef(`.\" made by %s man`, escape(app.Name))
	w.linef(`.TH %s 1 "" "%s %s" "User Commands"`, escape(strings.ToUpper(name)), escape(app.Name), escape(app.Version))
	w.section("NAME")
	w.linef(`%s \- %s`, escape(name), escape(usage))
}

func (w *writer) section(name string) { w.linef(".SH %s", quote(name)) }

func (w *writer) synopsis(full string, c *cli.Command) {
	w.linef(".B %s", escape(full))
	if len(c.VisibleFlags()) > 0 {
		w.linef(".RI [ option ...]")
	}
	if c.ArgsUsage != "" {
		w.linef(".I %s", escape(c.ArgsUsage))
	}
}

func (w *writer) aliases(c *cli.Command) {
	if len(c.Aliases) > 0 {
		w.linef("Alias: %s.\n.PP", escape(strings.Join(c.Aliases, ", ")))
	}
}

// description writes paragraphs. It keeps the line breaks of indented lines.
func (w *writer) description(text string) {
	verbatim := false
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\n")
		indented := strings.HasPrefix(line, "  ")
		switch {
		case line == "" && !verbatim:
			w.linef(".PP")
			continue
		case line == "":
			w.linef("")
			continue
		case indented && !verbatim:
			w.linef(".RS 4\n.nf")
		case !indented && verbatim:
			w.linef(".fi\n.RE\n.PP")
		}
		verbatim = indented
		w.linef("%s", escape(strings.TrimPrefix(line, "  ")))
	}
	if verbatim {
		w.linef(".fi\n.RE")
	}
}

// options writes the flags as in the help, in a section of its own if there is a name.
func (w *writer) options(name string, flags []cli.Flag) {
	if name != "" {
		w.section(name)
	}
	for _, f := range flags {
		// String returns the names, a tab and the usage.
		names, usage, _ := strings.Cut(f.String(), "\t")
		w.linef(".TP\n.B %s\n%s", escape(strings.TrimSpace(names)), escape(strings.TrimSpace(usage)))
	}
}

// quote returns the text as a single argument of a macro.
func quote(text string) string { return `"` + escape(text) + `"` }

// escape escapes the characters that have a meaning in roff.
func escape(text string) string {
	text = strings.NewReplacer(`\`, `\e`, `-`, `\-`, `"`, `\(dq`, `'`, `\(aq`, "…", "...").Replace(text)
	if strings.HasPrefix(text, ".") {
		text = `\&` + text
	}
	return text
}
