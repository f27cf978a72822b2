package portfolio_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/portfolio/portfoliotest"
)

var bothMarkets = []string{"AUSDT", "AUSDT.P"}

// chart is a portfolio of one symbol that gets alerts whose times have whole seconds. They arrive from the 30th second on.
type chart struct {
	*single
	began exchange.Micros
}

func startChart(t *testing.T, symbol string) *chart {
	c := &chart{single: startSingle(t, symbol)}
	c.began = c.now
	c.wait(30 * exchange.Second)
	return c
}

// send sends fields with the time of a second, and gives the portfolio what the replicated log does.
func (c *chart) send(second int, fields string) {
	c.t.Helper()
	sent := c.began + exchange.Micros(second)*exchange.Second
	c.wait(max(sent-c.now, 0) + exchange.Second/100)
	isLink := strings.Contains(fields, "prev_market_position")
	c.Overtakers = slices.DeleteFunc(slices.Clone(c.records), func(r portfolio.Record) bool {
		return r.Fate == portfolio.Refused || !isLink && (r.Symbol != "" || r.Time < sent)
	})
	if c.books[c.symbol].Totals.Positions > 0 {
		c.HeldStop = c.position.Stop
	}
	if err := c.post(fmt.Sprintf(`"symbol":"A","time":%d,%s`, int64(sent), fields)); err != nil {
		c.t.Fatal(err)
	}
}

// stopOut has a stop close the position.
func (c *chart) stopOut() {
	c.wait(exchange.Second / 10)
	state, p := c.done(c.symbol, strategy.Task{Side: exchange.Sell}), c.position
	state.Progress = c.books[c.symbol].Progress
	p.Exit = strategy.ExitStopLoss
	p.Symbol = c.symbol
	c.step(c.symbol, state, &p)
}

// play carries out words. "flat-long@3,own_stop:9" is a link that was sent in second 3, and "long@3" a signal that is none. The book
// catches up after each, unless it ends with "!". "stop" is the position's stop, and "user:9" sets that.
// "off" and "on" stop and start the portfolio, and "sell" sells everything.
func (c *chart) play(story string) {
	c.t.Helper()
	for word := range strings.FieldsSeq(story) {
		word, lags := strings.CutSuffix(word, "!")
		parts := strings.Split(word, ",")
		directions, at, isSignal := strings.Cut(parts[0], "@")
		if price, ok := strings.CutPrefix(word, "user:"); ok {
			c.position.Stop = d(price)
		} else if word == "off" || word == "on" {
			c.Stopped = word == "off"
		} else if word == "sell" {
			c.SellAll(strategy.ExitManual, c.now, c.books)
		} else if !isSignal {
			c.stopOut()
		} else {
			c.send(int(d(at).IntPart()), fieldsOf(directions, parts[1:]))
		}
		if !lags {
			c.settle()
		}
	}
}

func fieldsOf(directions string, others []string) string {
	from, to, isLink := strings.Cut(directions, "-")
	if !isLink {
		to = from
	} else {
		others = append(others, "prev_market_position:"+from)
	}
	if to != "" {
		others = append(others, "position:"+to)
	}
	return `"` + strings.NewReplacer(":", `":"`, ",", `","`).Replace(strings.Join(others, ",")) + `"`
}

// reasons returns the number of signals whose reason has a text.
func (c *chart) reasons(text string) (n int) {
	for _, r := range c.records {
		n += strings.Count(r.Reason, text)
	}
	return n
}

func TestLinksOfOneSecondEndInTheSendersDirection(t *testing.T) {
	for orders, cases := range map[int]int{1: 26, 2: 140, 3: 1044} {
		runs := portfoliotest.Runs(orders)
		if len(runs) != cases {
			t.Errorf("%d runs of %d orders, want %d", len(runs), orders, cases)
		}
		for i, run := range runs {
			for j, symbol := range bothMarkets {
				c, lags := startChart(t, symbol), (i+j)%2 == 0
				if run.Before != 0 {
					c.send(30, portfoliotest.Order{To: run.Before}.Fields())
				} else {
					c.play("long-flat@30")
				}
				if !c.settle().IsZero() && run.Stopped {
					c.stopOut()
				}
				for _, o := range run.Arrivals {
					c.send(60, o.Fields())
					if !lags {
						c.settle()
					}
				}
				want := run.Want
				if symbol == "AUSDT" {
					want = max(want, 0)
				}
				if got := c.settle(); !got.Equal(decimal.NewFromInt(int64(want))) || slices.ContainsFunc(c.records, isAlarming) {
					t.Fatalf("%s after %+v: it holds %s: %+v", symbol, run, got, c.records)
				}
			}
		}
	}
}

func isAlarming(r portfolio.Record) bool { return r.Missed() || r.Fate == portfolio.Refused }

// A result has the share, the stop, and the number of positions that were opened. Stories with a short position are for perpetuals.
func TestStoriesOfCharts(t *testing.T) {
	const long = "flat-long@30,own_stop:8 "
	for name, test := range map[string]struct{ story, want string }{
		"a partial exit after the stop":           {long + "stop long-long@60", "flat, 1"},
		"a partial exit with a stop":              {long + "long-long@60,own_stop:9", "1 at 9, 1"},
		"a partial exit with a part":              {long + "long-long@60,close_part:0.5", "0.5 at 8, 1"},
		"a part beside the last exit":             {long + "long-flat@60,close_part:0.5", "0.5 at 8, 1"},
		"a partial exit overtakes the entry":      {"long-long@31,own_stop:9 " + long, "1 at 9, 1"},
		"an addition in the second of the entry":  {"long-long@30,own_stop:7,own_target:12 " + long, "1 at 8, 1"},
		"a stop for the former direction":         {long + "long-long@60,own_stop:9 long-short@60", "-1 at 0, 2"},
		"a stop overtakes its reversal":           {long + "short-short@61,own_stop:11 long-short@60", "-1 at 11, 2"},
		"an addition reveals a lost reversal":     {long + "short-short@32", "flat, 1"},
		"an entry arrives after that addition":    {long + "short-short@60 flat-long@50", "flat, 1"},
		"flat and flat reveals a lost exit":       {long + "flat-flat@31", "flat, 1"},
		"a lost exit":                             {long + "flat-long@60", "1 at 0, 2"},
		"a lost exit after a part":                {long + "@40,close_part:0.5 flat-long@60,own_stop:8", "1 at 8, 2"},
		"a late exit":                             {long + "flat-long@61,own_stop:7 long-flat@60", "1 at 7, 2"},
		"the book lags behind a new trade":        {long + "long-flat@60! flat-long@60!", "1 at 0, 2"},
		"copies in later seconds":                 {long + "flat-long@31,own_stop:8 flat-long@35,own_stop:8", "1 at 8, 1"},
		"the same entry after six seconds":        {long + "flat-long@36", "1 at 0, 2"},
		"a copy after the stop":                   {long + "stop flat-long@32,own_stop:8", "flat, 1"},
		"copies of a reversal in two orders":      {long + "long-flat@60 flat-short@60 long-flat@61 flat-short@61", "-1 at 0, 2"},
		"a copy overtakes the second order":       {long + "long-flat@60 long-flat@61 flat-short@60 flat-short@61", "-1 at 0, 2"},
		"a copy overtakes both orders":            {long + "long-flat@61 long-flat@60 flat-short@60 flat-short@61", "-1 at 0, 2"},
		"copies of a partial exit and a reversal": {long + "long-long@60 long-short@60 long-long@61 long-short@61", "-1 at 0, 2"},
		"an exit is lost between two reversals":   {"flat-short@30 short-long@31 flat-short@32", "-1 at 0, 3"},
		"an exit is lost after three orders":      {"flat-long@30 long-flat@30 flat-short@30 flat-long@31", "1 at 0, 3"},
		"three orders in four seconds":            {long + "long-flat@60 flat-long@62 long-flat@64", "flat, 2"},
		"three orders with their own ids":         {long + "long-flat@60 flat-long@60 long-flat@60", "flat, 2"},
		"a round trip from another direction":     {long + "flat-short@60 short-flat@60", "flat, 2"},
		"a gap in a second":                       {long + "long-flat@60 long-short@60", "flat, 1"},
		"the stop comes before the reversal":      {long + "stop long-short@30,own_stop:11", "-1 at 11, 2"},
		"the stop comes before two orders":        {"flat-long@10 stop flat-short@29 long-flat@29", "-1 at 0, 2"},
		"the stop comes after the reversal":       {long + "long-short@60,own_stop:11! stop", "-1 at 11, 2"},
		"the stop outdates its own direction":     {"flat-long@10 stop long-flat@29 flat-long@29", "flat, 1"},
		"a reversal returns to the stop's":        {"flat-long@10 stop long-short@29 short-long@29", "flat, 2"},
		"a link before the entry and its stop":    {"flat-long@20 stop flat-short@19", "flat, 1"},
		"a later signal outdates a reversal":      {"flat-long@10 stop flat@40 long-short@29", "flat, 1"},
		"the stop ends a trade of that second":    {long + "long-flat@60 flat-long@60,own_stop:7 stop", "flat, 2"},
		"a weight that opens":                     {"flat-@30,weight:0.5", "0.5 at 0, 1"},
		"a weight for a partial exit, when flat":  {"flat-@30,weight:0.5 stop long-@60,weight:0.25", "flat, 1"},
		"the action of a reversal after the stop": {long + "stop long-short@60,action:sell", "-1 at 0, 2"},
		"the action of a swapped exit":            {long + "flat-short@60,action:sell long-flat@60,action:exit_long", "-1 at 0, 2"},
		"a placeholder that was not filled in":    {long + "stop {{prev}}-long@60", "1 at 0, 2"},

		"a repeated stop":                    {"long@30,own_stop:8 user:9.5 long@60,own_stop:8", "1 at 9.5, 1"},
		"a repeated stop of a short":         {"short@30,own_stop:12 user:10.5 @60,own_stop:12", "-1 at 10.5, 1"},
		"a repeated stop after it is gone":   {"long@30,own_stop:8 user:0 long@60,own_stop:8", "1 at 8, 1"},
		"the same stop for the next trade":   {long + "flat-long@60! @61,own_stop:8", "1 at 8, 2"},
		"a separate stop for a reversal":     {"long@30,own_stop:8 short@60! @61,own_stop:11", "-1 at 11, 2"},
		"a separate stop for the next trade": {long + "flat-long@60! @61,own_stop:7", "1 at 7, 2"},
		"a stop overtakes the next trade":    {long + "@60,own_stop:9 long-flat@60 flat-long@60", "1 at 9, 2"},
		"a lower stop in the entry's second": {long + "flat-long@60,own_target:12 @60,own_stop:7", "1 at 7, 2"},
		"the next trade repeats an old stop": {long + "flat-long@60 user:7 @61,own_stop:8", "1 at 8, 2"},
		"two stops in one second":            {long + "@60,own_stop:9.5 @60,own_stop:9", "1 at 9.5, 1"},
		"two stops of a short in a second":   {"short@30 @60,own_stop:11 @60,own_stop:12 @60,own_stop:10.5", "-1 at 10.5, 1"},
	} {
		for _, symbol := range bothMarkets {
			if symbol == "AUSDT" && strings.Contains(test.story, "short") {
				continue
			}
			c := startChart(t, symbol)
			c.play(test.story)
			got := fmt.Sprint(c.result(), ", ", c.books[symbol].NextNumber)
			if got != test.want || slices.ContainsFunc(c.records, isAlarming) || c.reasons(portfolio.Loosened) > 0 {
				t.Errorf("%s in %s: %s, want %s and no alert: %+v", name, symbol, got, test.want, c.records)
			}
		}
	}
}

func TestLinkWithItsOwnWeightResizesAnOpenPosition(t *testing.T) {
	for _, symbol := range bothMarkets {
		c := startChart(t, symbol)
		c.play("flat-@30,weight:0.5,own_stop:8 long-@60,weight:0.25")
		if got := c.result(); got != "0.25 at 8" {
			t.Errorf("%s: %s, want a quarter with the same stop", symbol, got)
		}
	}
}

func TestStopOfAPositionThatIsNewerThanTheBackupEndsTheWeight(t *testing.T) {
	c := startChart(t, "AUSDT.P")
	c.play("flat-long@30")
	c.Recover(c.books)
	c.position.Number, c.position.Short = 1, true
	c.stopOut()
	if weight := c.Members[c.symbol].Weight; !weight.IsZero() {
		t.Errorf("the weight is %s after the stop, want 0", weight)
	}
}

func TestRefusedEntryLeavesTheExitOfItsSecond(t *testing.T) {
	c := startChart(t, "AUSDT.P")
	c.play("flat-long@30")
	c.Stop()
	c.play("flat-long@60 long-flat@60")
	c.wantShare("0")
	c.wantFates("done refused done")
}

func TestLinksAreRefusedLikeOtherSignals(t *testing.T) {
	c := startChart(t, "AUSDT.P")
	for fields, want := range map[string]string{
		`"symbol":"B"`:                      "not among the basket's symbols",
		`"symbol":"A","time":"2100-01-01"`:  "more than a minute ahead",
		`"symbol":"A","action":"stop_loss"`: "cannot lead from flat to long",
	} {
		err := c.post(fields + "," + portfoliotest.Order{To: 1}.Fields())
		c.wantShare("0")
		if !strings.Contains(fmt.Sprint(err), want) && c.reasons(want) != 1 {
			t.Errorf("%s: %v and %+v, want %q", fields, err, c.records, want)
		}
	}
}

func TestUnfollowedOrdersAreNamedOnceADay(t *testing.T) {
	c := startChart(t, "AUSDT")
	c.play("short-short@10 flat-long@30 long-long@40,own_stop:8 long-long@50,close_part:0.5")
	for i, story := range []string{"", "long-long@60 long-long@80000", "stop long-long@86500,own_stop:8"} {
		c.play(story)
		if c.reasons(portfolio.NotFollowed) != i {
			t.Errorf("%d notes after %q, want %d", c.reasons(portfolio.NotFollowed), story, i)
		}
	}
}

func TestLooserStopAppliesAndIsNamed(t *testing.T) {
	for story, want := range map[string]string{
		"long@30,own_stop:8 user:9.5 @60,own_stop:9":      "from 9.5 to 9",
		"short@30,own_stop:11! @60,own_stop:12":           "from 11 to 12",
		"flat-long@30,own_stop:9 long-long@60,own_stop:8": "from 9 to 8",
	} {
		c := startChart(t, "AUSDT.P")
		c.play(story)
		if c.reasons(portfolio.Loosened+" "+want) != 1 || !strings.HasSuffix(want, " "+c.position.Stop.String()) {
			t.Errorf("%s: stop %s and %+v, want %s", story, c.position.Stop, c.records, want)
		}
	}
}

func TestSignalsWithoutLinksKeepTheirOrdersAndNameTheDoubt(t *testing.T) {
	for story, want := range map[string]string{"flat@60 long@60": "1", "long@60,own_stop:8 flat@60": "0"} {
		for _, symbol := range bothMarkets {
			for version, notes := range map[strategy.ClusterVersion]int{strategy.V12: 0, strategy.V13: 1} {
				c := startChart(t, symbol)
				c.version = version
				c.play("long@30 " + story)
				c.wantShare(want)
				if c.reasons(portfolio.UnknownOrder) != notes {
					t.Errorf("%s in %s, version %d: %+v, want %d notes", story, symbol, version, c.records, notes)
				}
			}
		}
	}
}

func TestRepeatedStopAppliesBeforeV13(t *testing.T) {
	c := startChart(t, "AUSDT.P")
	c.version = strategy.V12
	c.play("long@30,own_stop:8 user:9.5 long@60,own_stop:8")
	if got := c.result(); got != "1 at 8" || c.records[1].Reason != "" || !c.Members[c.symbol].LastStop.IsZero() {
		t.Errorf("%s after %+v, want the result of release 0.12", got, c.records)
	}
}

// Logs of release 0.13 must keep their results.
func TestExitsAndUnknownSendersInBothVersions(t *testing.T) {
	const (
		stopped  = "long@10,own_stop:8 stop "
		reversed = stopped + "short@28 "
		again    = "long-flat@60 flat-long@60 "
		swapped  = "flat-long@70 long-flat@70 "
	)
	for name, test := range map[string]struct{ story, v13, v14 string }{
		"an indicator reverses at the stop":  {stopped + "@30,action:enter_short,own_stop:11", "flat", "-1 at 11"},
		"the stop is booked after it":        {"long@10 short@30,own_stop:11! stop", "flat", "-1 at 11"},
		"all three have the same second":     {"long@30 stop short@30", "flat", "-1 at 0"},
		"a weight reverses at the stop":      {"short@10 stop @30,weight:0.5", "flat", "0.5 at 0"},
		"an entry in the closed direction":   {stopped + "long@30", "flat", "flat"},
		"a reversal from before the entry":   {stopped + "short@9", "flat", "flat"},
		"an exit overtakes the reversal":     {stopped + "flat@29 short@28", "flat", "flat"},
		"the old exit follows the reversal":  {reversed + "@28,action:exit_long", "flat", "-1 at 0"},
		"its own exit follows the reversal":  {reversed + "@29,action:exit_short", "flat", "flat"},
		"an earlier exit follows it":         {reversed + "flat@27", "flat", "-1 at 0"},
		"a return to the closed direction":   {reversed + "long@29,own_stop:8", "flat", "flat"},
		"a part overtakes a lower weight":    {reversed + "@40,close_part:0.5 @29,weight:-0.25", "flat", "-0.5 at 0"},
		"a first link reverses at the stop":  {stopped + "long-short@30", "flat", "-1 at 0"},
		"a first link from before the entry": {stopped + "flat-short@9", "flat", "flat"},
		"a reversal before all is sold":      {"long@10 sell! stop short@29", "flat", "flat"},

		"a chart begins long":                {again, "flat", "1 at 0"},
		"it enters once more":                {again + "long-flat@70 flat-long@70", "flat", "1 at 0"},
		"a chart begins flat":                {swapped, "flat", "flat"},
		"a wrong assumption does not last":   {again + swapped, "flat", "flat"},
		"a first exit shows the direction":   {"long-flat@30 " + again, "flat", "flat"},
		"a weight shows the direction":       {"long@30 " + swapped, "1 at 0", "1 at 0"},
		"a refused entry shows it":           {"long-flat@20 off flat-long@30 on " + swapped, "flat", "1 at 0"},
		"a refused entry is sent again":      {"off flat-long@30 on flat-long@30", "1 at 0", "1 at 0"},
		"an entry is repeated in its second": {"flat-long@30 user:9 flat-long@30", "1 at 9", "1 at 9"},
		"a round trip after a refused short": {"flat-long@20 off long-short@30 on short-flat@60 flat-short@60", "flat", "-1 at 0"},
	} {
		for version, want := range map[strategy.ClusterVersion]string{strategy.V13: test.v13, strategy.V14: test.v14} {
			c := startChart(t, "AUSDT.P")
			c.version = version
			c.play(test.story)
			if got := c.result(); got != want {
				t.Errorf("%s, version %d: %s, want %s: %+v", name, version, got, want, c.records)
			}
		}
	}
}

func TestPositionsThatTheOrderOfArrivalHasDecided(t *testing.T) {
	const swapped = "long-flat@60 flat-long@60 "
	for name, test := range map[string]struct {
		story string
		want  int
	}{
		"a swapped round trip":           {swapped, 1},
		"after a round trip in order":    {"flat-long@40 long-flat@40 " + swapped, 1},
		"two swapped round trips":        {"long-flat@40 flat-long@40 " + swapped, 1},
		"two reversals":                  {"long-short@60 short-long@60", 1},
		"a new stop follows":             {swapped + "@70,own_stop:8", 1},
		"a round trip in order":          {"flat-long@60 long-flat@60", 0},
		"an entry":                       {"flat-long@60", 0},
		"an entry and its copy":          {"flat-long@60 flat-long@60,own_stop:8", 0},
		"a reversal in two orders":       {"short-flat@60 flat-long@60", 0},
		"a swapped reversal":             {"flat-long@60 short-flat@60", 0},
		"three orders with one result":   {swapped + "flat-long@60,own_stop:8", 0},
		"the sender is known to be long": {"flat-long@30 " + swapped, 0},
		"the sender is known to be flat": {"long-flat@30 " + swapped, 0},
		"the stop has closed it":         {swapped + "stop", 0},
		"an exit follows":                {swapped + "long-flat@70", 0},
		"an entry follows":               {swapped + "flat-long@70", 0},
		"an addition confirms it":        {swapped + "long-long@70", 0},
		"a weight follows":               {swapped + "@70,weight:0.5", 0},
	} {
		for _, symbol := range bothMarkets {
			c := startChart(t, symbol)
			c.play(test.story)
			got := 0
			for i := range c.records {
				if c.DecidedByArrival(&c.records[i], c.records) {
					got++
				}
			}
			if c.DecidedByArrival(&portfolio.Record{}, c.records) {
				t.Errorf("%s in %s: a signal without symbols counts", name, symbol)
			}
			if got != test.want {
				t.Errorf("%s in %s: %d signals, want %d: %+v", name, symbol, got, test.want, c.records)
			}
		}
	}
}

func TestV13StoresNothingNewAboutExitsAndSenders(t *testing.T) {
	c := startChart(t, "AUSDT.P")
	c.version = strategy.V13
	c.play("long@10 stop off flat-long@40")
	if m := c.Members[c.symbol]; m.Closed != "" || m.Sender != (portfolio.Sender{}) {
		t.Errorf("closed %q and sender %+v, want neither", m.Closed, m.Sender)
	}
}

func TestSignalBeforeAnExitNeedsOvertakers(t *testing.T) {
	c := startChart(t, "AUSDT.P")
	c.play("long@10 stop")
	for _, s := range []portfolio.Signal{{Whole: true}, {Weights: map[string]decimal.Decimal{c.symbol: {}}}} {
		if !c.NeedsOvertakers(&s, c.began, strategy.V14) {
			t.Errorf("%+v needs none before the exit", s)
		}
		if c.NeedsOvertakers(&s, c.began, strategy.V13) || c.NeedsOvertakers(&s, c.now+exchange.Second, strategy.V14) {
			t.Errorf("%+v needs them in version 13, or after the exit", s)
		}
	}
}

// Closing a position that has not filled yet trades nothing, like an entry that is too small.
func TestOverruledEntryIsNoShortfall(t *testing.T) {
	for story, want := range map[string]int{
		"flat-long@60": 1,
		"long-flat@30 long-flat@60 flat-short@60 short-long@60": 0,
		"long@10 stop short@28 long@29":                         0,
	} {
		c := startChart(t, "AUSDT.P")
		c.play(story)
		last := c.records[len(c.records)-1]
		last.Reason += "; AUSDT.P: " + string(portfolio.BelowMinimum)
		if got := c.Shortfalls([]*portfolio.Record{&last}, nil); len(got) != want {
			t.Errorf("%s: %+v, want %d", story, got, want)
		}
	}
}
