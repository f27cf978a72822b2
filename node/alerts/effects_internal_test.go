package alerts

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"hedgehog/node/api"
	"hedgehog/strategy"
)

var grid = Strategy{Symbol: "XRPUSDT", Name: "grid"}

// haltedWorld returns a world in which grid runs, and trading is halted.
func haltedWorld(t *testing.T, forecast func(context.Context, any) (*api.Effects, error)) *world {
	w := newWorld(t)
	w.cluster.running, w.cluster.overview.Account.Halt.Level, w.cluster.forecast = []Strategy{grid}, strategy.HaltBuying, forecast
	return w
}

func TestQuestionsHaveTheEffectsOfTheirChange(t *testing.T) {
	sale := api.Effect{Concerns: []api.Concern{api.Sells}, Text: "XRPUSDT/grid: sells 40 XRP now"}
	many := &api.Effects{Books: slices.Repeat([]api.Effect{sale}, 7), Unknown: []string{"dip fails: send\n/halt_sell @all"}}
	long := &api.Effects{Unknown: slices.Repeat([]string{strings.Repeat("a", maxLine)}, 5)}
	for command, change := range map[string]any{"/stop grid": grid, "/resume": strategy.NotHalted, "/halt_sell": strategy.HaltSell} {
		for _, test := range []struct {
			effects *api.Effects
			err     error
			want    string
		}{
			{nil, nil, "."},
			{many, nil, "." + strings.Repeat("\nwarning: "+sale.Text, 5) + "\nwarning: and 2 more, 2 × sells\nnote: dip fails: send / halt_sell @ all"},
			{long, nil, "aaa…\n…"},
			{nil, errors.New("no quorum"), ".\nnote: the effects are unknown: no quorum"},
		} {
			synctest.Test(t, func(t *testing.T) {
				w := haltedWorld(t, func(_ context.Context, got any) (*api.Effects, error) {
					if got != change {
						t.Errorf("%s forecasts %v, want %v", command, got, change)
					}
					return test.effects, test.err
				})
				defer w.lead()()
				changed := func() bool { return w.cluster.level() != strategy.HaltBuying || len(w.cluster.stopped) > 0 }
				question := w.ask(command)
				if !strings.Contains(question, test.want+"\nTo confirm") || utf8.RuneCountInString(question) > maxText || changed() {
					t.Errorf("%s: changed %t, question\n%s\nwant it to end with\n%s", command, changed(), question, test.want)
				}
				if answer := w.ask(confirmationIn(question)); !changed() {
					t.Errorf("%s changes nothing after its confirmation: %s", command, answer)
				}
			})
		}
	}
}

func TestSlowForecastsDelayNoHaltAndPreventNoQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := haltedWorld(t, func(ctx context.Context, _ any) (*api.Effects, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		defer w.lead()()
		var questions []string
		for range 2 * maxCommands {
			questions = append(questions, w.ask("/stop grid"))
		}
		if answer := w.ask("/halt cancel"); w.cluster.level() != strategy.HaltCancel {
			t.Errorf("the halt waits: %q", answer)
		}
		time.Sleep(10 * time.Second)
		for _, question := range questions {
			if question == "" {
				question = w.received()
			}
			if !strings.Contains(question, "note: the effects are unknown: ") || confirmationIn(question) == "" {
				t.Errorf("question %q, want a note and a code", question)
			}
		}
	})
}
