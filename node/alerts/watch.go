package alerts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// watchEvery is the time between two looks at the issues of the cluster.
const watchEvery = 5 * time.Second

// watcher reports the issues of the cluster and the daily summary.
type watcher struct {
	*Alerts
	state  *sharedState
	queues []chan message
	triage triage

	// reports and summary have been told, or are in the message on its way. They are committed when
	// a service has accepted it.
	reports Reports
	summary Summary
	loaded  bool
	// problems are committed as soon as they change, whether or not messages arrive.
	problems Problems
	// left is the number of issues above maxIssues that was last reported, and leftTold the time of that report.
	left     int
	leftTold time.Time

	// sent gets a value when a service has accepted the last message. It is nil when none is on its
	// way. After expires the message is given up.
	sent    chan struct{}
	expires time.Time
}

// run looks at the issues until ctx ends.
func (w *watcher) run(ctx context.Context) {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	failed := false
	for {
		err := w.check(ctx, time.Now())
		if err != nil && !failed && ctx.Err() == nil {
			w.log.Warn("issues not read, trying again", "error", err)
		}
		failed = err != nil
		select {
		case <-ticker.C:
		case <-w.sent:
			w.sent = nil
		case <-ctx.Done():
			return
		}
	}
}

// check compares the issues with what has been reported, and queues a message if there is news.
func (w *watcher) check(ctx context.Context, now time.Time) error {
	if w.sent != nil && now.After(w.expires) { // report again what nobody has received
		w.sent, w.loaded = nil, false
	}
	if !w.loaded {
		state, err := w.state.load(ctx)
		if err != nil {
			return err
		}
		w.reports, w.summary, w.loaded = state.Reports.clone(), state.Summary, true
		if w.problems == nil {
			w.problems = state.Problems
		}
		w.reports.awaitDetection(w.started)
		w.telegram.chats.restore(state.Chats)
	}
	o, err := w.overview(ctx)
	if err != nil {
		return err
	}
	w.watched.Store(&o)
	lasting := w.triage.filter(ctx, w.Alerts, now, o.Issues, w.reports.Issues)
	issues := slices.DeleteFunc(slices.Clone(lasting), func(i api.Issue) bool { return !w.config.selects(i) })
	left := w.reports.observe(now, issues)
	w.reports.awaitRecovery(now, w.triage.recovering)
	if w.sent == nil {
		w.problems = w.problems.after(w.summary.Time)
	}
	if w.config.Summary != nil {
		w.problems = w.problems.with(lasting, exchange.MicrosOf(now), w.summary.Time)
	}
	if w.sent != nil {
		_, err = w.state.change(ctx, func(s *State) { s.Problems = w.problems })
		return err
	}
	w.reports.confirmSales(ctx, w.cluster)
	_, err = w.state.change(ctx, func(s *State) {
		s.Reports, s.Summary, s.Problems, s.Chats = w.reports.clone(), w.summary, w.problems, w.telegram.chats.all()
	})
	lines := w.reports.take(now, w.config, w.triage.lines(issues, w.reports.Issues)) // also if the commit failed: the news may be why
	if left > 0 && (len(lines) > 0 || left > w.left && now.Sub(w.leftTold) >= w.config.Interval) {
		lines, w.left, w.leftTold = append(lines, fmt.Sprintf("%d more problems: see hedgehog status", left)), left, now
	}
	w.left = min(w.left, left)
	if len(lines) == 0 { // the summary needs a whole message
		lines = w.takeSummary(ctx, now, o)
	}
	if len(lines) > 0 {
		answers := err == nil && w.outages.of(commandsService).duration() == 0 // a command needs a commit too
		w.queue(message{text: w.header(o.Account.Money) + fit(lines), answers: answers}, now)
	}
	return err
}

// queue gives a message to all services. One whose queue is full does not get it.
func (w *watcher) queue(m message, now time.Time) {
	w.sent, w.expires = make(chan struct{}, len(w.queues)), now.Add(sendFor)
	m.sent = w.sent
	for i, queue := range w.queues {
		select {
		case queue <- m:
		default:
			w.log.Error("alert lost: too many wait for the service", "service", w.services[i].name)
		}
	}
}
