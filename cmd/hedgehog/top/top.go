package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"

	"hedgehog/node/api"
)

// Config is the configuration of Run.
type Config struct {
	// Client is the client of the first node. If it stops answering, Run uses other nodes
	// with the same token.
	Client *api.Client
	// Zone is the time zone of the output.
	Zone *time.Location
	// Output is the terminal. Keys are read from standard input, or from the terminal if
	// standard input is not one.
	Output io.Writer
}

// Run shows the cluster until the user quits or ctx is canceled, neither of which is an error.
// It fails if the node denies access, or if there is no terminal.
func Run(ctx context.Context, c Config) error {
	ctx, stop := context.WithCancel(ctx)
	var screen *tea.Program
	f := newFollower(c.Client, defaultTiming(), func(what any) { screen.Send(what) })
	m := &model{state: newState(c.Client.Address(), c.Zone), watch: f.watch, now: time.Now()}
	m.call = func(what request) tea.Cmd {
		node := m.client
		return func() tea.Msg { return what(ctx, node) }
	}
	options := []tea.ProgramOption{tea.WithContext(ctx), tea.WithOutput(c.Output), tea.WithoutSignalHandler()}
	if os.Getenv("NO_COLOR") != "" { // any value counts; bubbletea accepts only true
		options = append(options, tea.WithColorProfile(colorprofile.Ascii))
	}
	screen = tea.NewProgram(m, options...)
	var following sync.WaitGroup
	defer following.Wait()
	defer stop()
	following.Go(func() { f.run(ctx) })
	_, err := screen.Run()
	switch {
	case m.accessError != nil:
		return m.accessError
	case err != nil && ctx.Err() != nil && errors.Is(err, tea.ErrProgramKilled):
		return nil
	case err != nil:
		return fmt.Errorf("terminal: %w", err)
	}
	return nil
}
