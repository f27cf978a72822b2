package optimize

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// Store stores the trials of a study. Its methods are never called concurrently.
type Store interface {
	// Trials returns all stored trials.
	Trials(ctx context.Context) ([]Trial, error)
	// Keep stores a trial that is not stored yet.
	Keep(ctx context.Context, t Trial) error
}

// Study searches for the best settings.
type Study struct {
	config   Config
	markets  []Market
	windows  []Window
	in, out  []*part // by window
	store    Store
	searches []search        // by window
	observed [][]observation // by window
	leftOut  leftOut

	mu       sync.Mutex    // guards the fields below and calls of store.Keep
	known    map[key]Trial // stored trials, including those of earlier runs
	progress Progress
}

// Progress is the progress of a Study.
type Progress struct {
	Trials int // total number of trials
	Done   int // finished trials, including Kept
	Kept   int // trials that were in the store from an earlier run
	// Best is the trial with the highest in-sample score so far, in any window; nil: none is finished.
	Best *Trial
}

// key identifies a trial of the study.
type key struct {
	window   int
	settings string
}

func keyOf(window int, s strategy.Settings) key {
	var settings strings.Builder
	for _, name := range namesWith(&s, s.Params) {
		settings.WriteString(name)
		settings.WriteByte('=')
		settings.WriteString(value(&s, name).String())
		settings.WriteByte(' ')
	}
	settings.WriteString(exitsKey(&s))
	return key{window, settings.String()}
}

// New returns a study of the markets, or an error if config is invalid for one of them. windows must be the result of
// Windows for the same markets and config.
func New(config Config, markets []Market, windows []Window, store Store) (*Study, error) {
	s := &Study{
		config: config, markets: markets, windows: windows, store: store,
		observed: make([][]observation, len(windows)), known: make(map[key]Trial),
	}
	if err := cmp.Or(config.Validate(), s.validate(config.Backtest.Settings)); err != nil {
		return nil, fmt.Errorf("optimize: %w", err)
	}
	s.config.Backtest.Settings = complete(config.Backtest.Definition, config.Backtest.Settings)
	memory := config.Memory / int64(2*len(windows))
	for _, w := range windows {
		s.in, s.out = append(s.in, newPart(markets, w.From, w.Split, memory)), append(s.out, newPart(markets, w.Split, w.To, memory))
		s.searches = append(s.searches, config.search())
	}
	if err := s.checkStarts(s.config.Backtest.Settings); err != nil {
		return nil, fmt.Errorf("optimize: %w", err)
	}
	perWindow, _ := config.trialsPerWindow()
	s.progress.Trials = perWindow * len(windows)
	return s, nil
}

// validate returns an error if the strategy does not allow the settings in one of the markets.
func (s *Study) validate(settings strategy.Settings) error {
	if s.config.Hold > 0 {
		settings.Budget = (&risk.Basket{Hold: s.config.Hold, Budget: settings.Budget}).Share()
	}
	for _, m := range s.markets {
		c := m.backtest(s.config.Backtest)
		c.Settings = settings
		if err := c.Validate(); err != nil {
			return fmt.Errorf("%s: %w", m.Symbol.Name, err)
		}
	}
	return nil
}

// checkStarts returns an error if the strategy cannot begin one of the parts: with its own coins, or as a grid on a perpetual.
func (s *Study) checkStarts(settings strategy.Settings) (err error) {
	base := &s.config.Backtest
	if base.Own == nil && !base.Definition.Scales() {
		return nil
	}
	for _, p := range slices.Concat(s.in, s.out) {
		for i, period := range p.periods {
			c := s.markets[i].backtest(*base)
			c.Settings = settings
			if price := period.FirstPrice().Decimal(); c.Own != nil {
				_, err = c.Adoption(price)
			} else {
				_, err = c.SettingsAt(price)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Run runs all trials that are not in the store and returns a report. It must be called only once. If ctx is
// canceled, Run returns the cause; the finished trials are in the store.
func (s *Study) Run(ctx context.Context) (Report, error) {
	kept, err := s.store.Trials(ctx)
	if err != nil {
		return Report{}, fmt.Errorf("optimize: %w", err)
	}
	for _, t := range kept {
		s.known[keyOf(t.Window, t.Settings)] = t
	}
	base := s.config.Backtest.Settings
	var trials []Trial
	for window := range s.windows {
		trials = append(trials, Trial{Window: window, Settings: base})
	}
	s.addExpected(len(trials))
	for {
		proposals := s.propose(&trials)
		if len(proposals) == 0 {
			break
		}
		if err := s.runTrials(ctx, trials); err != nil {
			return Report{}, fmt.Errorf("optimize: %w", err)
		}
		s.observe(proposals)
	}
	report := NewReport(s.config.Objective, base, s.windows, trials, slices.Collect(maps.Values(s.known)))
	s.review(&report)
	report.LeftOut = s.leftOut.warnings()
	report.Warnings = append(report.Warnings, report.LeftOut...)
	return report, nil
}

// propose returns the next proposals of all searches. It appends their trials to trials, except for invalid
// proposals and trials that are there already.
func (s *Study) propose(trials *[]Trial) []proposal {
	planned := make(map[key]bool)
	for _, t := range *trials {
		planned[keyOf(t.Window, t.Settings)] = true
	}
	var proposals []proposal
	for window, search := range s.searches {
		for _, n := range search.next(s.observed[window]) {
			p := proposal{window: window, combination: n, settings: space(s.config.Parameters).settings(s.config.Backtest.Settings, n)}
			p.settings.Params = s.config.Backtest.Definition.WithoutUnused(p.settings.Params)
			var err error
			p.settings, err = s.config.Backtest.Definition.WithExits(p.settings)
			if err == nil {
				err = cmp.Or(s.validate(p.settings), s.checkStarts(p.settings))
			}
			if err != nil {
				p.invalid = true
				s.leftOut.add(&s.config, n, err)
			}
			proposals = append(proposals, p)
			if k := keyOf(window, p.settings); !planned[k] && !p.invalid {
				planned[k] = true
				*trials = append(*trials, Trial{Window: window, Settings: p.settings})
			} else {
				s.addExpected(-1)
			}
		}
	}
	return proposals
}

// proposal is a combination of settings that a search proposes for its window.
type proposal struct {
	window, combination int
	settings            strategy.Settings
	invalid             bool // the strategy does not allow this combination, so it has no trial
}

// observe records the in-sample scores of the proposals for the searches.
func (s *Study) observe(proposals []proposal) {
	for _, p := range proposals {
		score := worst
		if !p.invalid {
			t := s.known[keyOf(p.window, p.settings)]
			score = s.config.Objective.order(&t.In)
		}
		s.observed[p.window] = append(s.observed[p.window], observation{p.combination, score})
	}
}

// runTrials fills in the results of the trials that have none. It runs only trials that are not in the store.
func (s *Study) runTrials(ctx context.Context, trials []Trial) error {
	queue := make(chan *Trial, len(trials))
	for i := range trials {
		if t := &trials[i]; t.In.Trades == 0 && !s.restore(t) { // otherwise it has finished in an earlier round or run
			queue <- t
		}
	}
	close(queue)
	workers, working := errgroup.WithContext(ctx)
	for range min(s.config.Jobs, len(queue)) {
		workers.Go(func() error {
			for t := range queue {
				if err := s.runTrial(working, t); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := workers.Wait(); err != nil {
		return err
	}
	return context.Cause(ctx) // canceled while no trial was running
}

// restore fills in the results of a trial from the store. It returns false if the trial is not stored.
func (s *Study) restore(t *Trial) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	known, ok := s.known[keyOf(t.Window, t.Settings)]
	if ok {
		*t = known
		s.progress.Kept++
		s.addDone(t)
	}
	return ok
}

// runTrial runs both backtests of a trial and stores it.
func (s *Study) runTrial(ctx context.Context, t *Trial) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	config := s.config.Backtest
	config.Settings = t.Settings
	var err error
	t.In, err = s.in[t.Window].run(ctx, config, &s.config)
	if err != nil {
		return fmt.Errorf("in sample: %w", err)
	}
	t.Out, err = s.out[t.Window].run(ctx, config, &s.config)
	if err != nil {
		return fmt.Errorf("out of sample: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.store.Keep(context.WithoutCancel(ctx), *t); err != nil {
		return err
	}
	s.known[keyOf(t.Window, t.Settings)] = *t
	s.addDone(t)
	return nil
}

// addExpected adds n, which may be negative, to the total number of trials.
func (s *Study) addExpected(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Trials += n
}

// addDone adds a finished trial to the progress. s.mu must be held.
func (s *Study) addDone(t *Trial) {
	s.progress.Done++
	objective := s.config.Objective
	if best := s.progress.Best; best == nil || objective.standing(&t.In).GreaterThan(objective.standing(&best.In)) {
		done := *t
		s.progress.Best = &done
	}
}

// Progress returns the current progress. It is safe to call while Run is running.
func (s *Study) Progress() Progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress
}
