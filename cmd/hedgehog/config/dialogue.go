package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/charmbracelet/x/term"
	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/registry"
)

// Dialogue asks questions on the terminal. After an error, it prints and asks nothing more.
type Dialogue struct {
	// Err is why the dialogue has ended early, such as Ctrl-C or the end of the input.
	Err error

	ctx context.Context
	out io.Writer
}

// NewDialogue returns a dialogue on the command's standard input and standard error.
func NewDialogue(c *cli.Context) *Dialogue { return &Dialogue{ctx: c.Context, out: c.App.ErrWriter} }

// Fail ends the dialogue, unless err is nil.
func (d *Dialogue) Fail(err error) { d.Err = cmp.Or(d.Err, err) }

// Sayf prints a line.
func (d *Dialogue) Sayf(format string, args ...any) {
	if d.Err == nil {
		_, _ = fmt.Fprintf(d.out, format+"\n", args...)
	}
}

// Repeat calls ask until it succeeds or the dialogue ends, and prints its errors.
func (d *Dialogue) Repeat(ask func() error) {
	for d.Err == nil {
		err := ask()
		d.Fail(d.ctx.Err())
		if err == nil {
			return
		}
		d.Sayf("  %s", strings.ReplaceAll(err.Error(), "\n", "\n  "))
	}
}

// Text asks a question. An empty answer means initial.
func (d *Dialogue) Text(question, initial string) string {
	if d.Err != nil {
		return ""
	}
	if initial != "" {
		question += " [" + initial + "]"
	}
	_, _ = fmt.Fprint(d.out, question+": ")
	answer := d.line()
	// The lines of a pasted private key must not answer the next questions.
	for d.Err == nil && strings.HasPrefix(answer, "-----BEGIN") && !strings.Contains(answer, "-----END") {
		answer += "\n" + d.line()
	}
	if d.Err != nil {
		_, _ = fmt.Fprintln(d.out)
		return ""
	}
	return cmp.Or(answer, initial)
}

func (d *Dialogue) line() string {
	line, err := command.ReadWholeLine(d.ctx, os.Stdin)
	if errors.Is(err, io.EOF) {
		err = errors.New("the input has ended")
	}
	d.Fail(err)
	return line
}

// Secret asks a question, and hides the answer.
func (d *Dialogue) Secret(question string) exchange.Secret {
	terminal := os.Stdin.Fd()
	visible, err := term.GetState(terminal)
	if err != nil {
		d.Fail(err)
		return ""
	}
	hidden := *visible
	hidden.Lflag &^= unix.ECHO
	d.Fail(term.SetState(terminal, &hidden))
	answer := d.Text(question+" (hidden)", "")
	d.Fail(term.SetState(terminal, visible))
	d.Sayf("")
	return exchange.Secret(answer)
}

// Yes asks a question whose default answer is no.
func (d *Dialogue) Yes(question string) bool {
	return strings.HasPrefix(strings.ToLower(d.Text(question, "no")), "y")
}

// Confirm asks until the user types the words, or ends the dialogue with "no". A typing error must not cost the earlier answers.
func (d *Dialogue) Confirm(words string) {
	d.Repeat(func() error {
		answer := d.Text("Type "+words+" to confirm", "")
		switch strings.ToLower(answer) {
		case strings.ToLower(words):
		case "no", "n":
			d.Fail(errors.New("not confirmed"))
		default:
			return fmt.Errorf("want %s, or no to quit without a change", words)
		}
		return nil
	})
}

// Choose returns the index of the chosen option. initial is the index of the default.
func (d *Dialogue) Choose(question string, initial int, options ...string) int {
	chosen := initial
	d.Repeat(func() error {
		i := optionIndex(options, d.Text(menu(question, options), strconv.Itoa(initial+1)))
		if i < 0 {
			return fmt.Errorf("want a number from 1 to %d", len(options))
		}
		chosen = i
		return nil
	})
	return chosen
}

func menu(question string, options []string) string {
	numbered := make([]string, len(options))
	for i, option := range options {
		numbered[i] = fmt.Sprint(i+1, " ", option)
	}
	return question + ": " + strings.Join(numbered, ", ")
}

// optionIndex returns the index of the option whose number or name is the answer, or -1. "y" and "n" stand for yes and no.
func optionIndex(options []string, answer string) int {
	if n, err := strconv.Atoi(answer); err == nil && n >= 1 && n <= len(options) {
		return n - 1
	}
	name := cmp.Or(map[string]string{"y": "yes", "n": "no"}[strings.ToLower(answer)], answer)
	return slices.IndexFunc(options, func(option string) bool { return strings.EqualFold(option, name) })
}

// market is an exchange as users know it, with the values of the setting "exchange" that belong to it.
type market struct {
	title, paper string
	// accounts has the name for real money in each of the regions. Demo accounts add "-demo".
	accounts, regions []string
}

var markets = []market{
	{"Binance", "paper", []string{"binance"}, nil},
	{"OKX", "paper-okx", []string{"okx", "okx-eea", "okx-us", "okx-au", "okx-tr"}, []string{"global", "EU and EEA", "USA", "Australia", "Turkey"}},
	{"Binance's futures", "paper-binance-futures", []string{"binance-futures"}, nil},
	{"OKX's futures", "paper-okx", []string{"okx-futures", "okx-eea-futures"}, []string{"global", "EU and EEA"}},
}

// has reports whether a value of the setting "exchange" belongs to the market.
func (m market) has(name string) bool {
	return m.paper == name || slices.Contains(m.accounts, strings.TrimSuffix(name, "-demo"))
}

// Exchange asks for the exchange and the kind of money, and returns a value for the setting "exchange". The defaults lead to the
// present value.
func (d *Dialogue) Exchange(present string) string { return d.exchange(present, nil) }

// exchange is Exchange after a list of names with their kinds of money. Such a name answers both questions.
func (d *Dialogue) exchange(present string, listed []string) (name string) {
	var titles []string
	initial := present
	for _, m := range markets {
		titles = append(titles, m.title)
	}
	if i := slices.IndexFunc(markets, func(m market) bool { return m.has(present) }); i >= 0 {
		initial = strconv.Itoa(i + 1)
	}
	d.Repeat(func() error {
		name = d.Text(menu("Exchange", titles), initial)
		named := slices.IndexFunc(markets, func(m market) bool { return strings.EqualFold(name, m.title) || m.has(strings.ToLower(name)) })
		if i := max(named, optionIndex(titles, name)); i >= 0 && !slices.Contains(listed, name) {
			name = d.money(markets[i], present)
		}
		_, err := registry.Find(name)
		return err
	})
	return name
}

func (d *Dialogue) money(m market, present string) string {
	const paper, demo, live = 0, 1, 2
	account, isDemo := strings.CutSuffix(present, "-demo")
	region, money := slices.Index(m.accounts, account), live
	if region < 0 {
		region, money = 0, paper
	} else if isDemo {
		money = demo
	}
	money = d.Choose("Money", money, "play money", "demo account", "real money")
	if money == paper {
		return m.paper
	}
	if len(m.regions) > 0 {
		region = d.Choose("Region of your account", region, m.regions...)
	}
	if money == demo {
		return m.accounts[region] + "-demo"
	}
	return m.accounts[region]
}
