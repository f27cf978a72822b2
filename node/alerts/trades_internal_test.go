package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// filled returns an order that was filled for 40 coins just now.
func filled(id string, side exchange.Side, price string) strategy.Order {
	quantity, now := decimal.New(40, 0), exchange.MicrosOf(time.Now())
	return strategy.Order{State: strategy.Closed, Order: exchange.Order{
		ClientID: id, Side: side, ExecutedQuantity: quantity, QuoteQuantity: quantity.Mul(decimal.RequireFromString(price)), Time: now, UpdateTime: now,
	}}
}

// opened returns a position that has bought 40 coins at 0.5 just now.
func opened(number int) *strategy.Position {
	buy := filled(fmt.Sprint("buy", number), exchange.Buy, "0.5")
	return &strategy.Position{
		Symbol: "XRPUSDT", Book: "grid", Number: int64(number), Orders: []strategy.Order{buy}, Since: buy.UpdateTime,
		Bought: buy.ExecutedQuantity, Held: buy.ExecutedQuantity, Cost: buy.QuoteQuantity,
	}
}

// closed returns such a position that has also sold them.
func closed(number int, price string, exit strategy.ExitReason) *strategy.Position {
	p, sell := opened(number), filled(fmt.Sprint("sell", number), exchange.Sell, price)
	p.Orders, p.Sold, p.Held, p.Income, p.End, p.Exit = append(p.Orders, sell), p.Held, decimal.Zero, sell.QuoteQuantity, sell.UpdateTime, exit
	return p
}

func (w *world) store(positions ...*strategy.Position) {
	w.cluster.set(func() { w.cluster.positions = append(w.cluster.positions, positions...) })
}

// leadFor starts a leader and lets it run for a second, so that what follows is new to it.
func (w *world) leadFor(kinds ...string) (stop func()) {
	if len(kinds) > 0 {
		w.config.Kinds = kinds
	}
	defer time.Sleep(time.Second)
	return w.lead()
}

// all returns the messages that have arrived.
func (w *world) all() (texts []string) {
	for text := w.received(); text != ""; text = w.received() {
		texts = append(texts, text)
	}
	return texts
}

func TestKindsSelectTrades(t *testing.T) {
	for kinds, want := range map[string]string{
		"":                        "STOP-LOSS 2, STOP-LOSS 3",
		"critical warning notice": "", // as in earlier releases
		"Entry":                   "ENTRY 0",
		"exit critical":           "EXIT 1, STOP-LOSS 2, STOP-LOSS 3",
		"stop-loss":               "STOP-LOSS 2, STOP-LOSS 3, STOP-LOSS 4", // the liquidation has no alert
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.store(closed(9, "0.4", strategy.ExitStopLoss)) // before the first leader
			ended := []*strategy.Position{
				closed(1, "0.6", ""), closed(2, "0.4", strategy.ExitStopLoss), closed(3, "0.6", strategy.ExitTrailingStop), closed(4, "0.1", strategy.ExitLiquidation),
			}
			defer w.leadFor(strings.Fields(kinds)...)()
			for _, p := range ended {
				p.End += exchange.Second
			}
			w.store(append(ended, opened(0))...)
			time.Sleep(time.Hour)
			var got []string
			for _, m := range regexp.MustCompile(`(\S+) XRPUSDT/grid/(\d)`).FindAllStringSubmatch(strings.Join(w.all(), "\n"), -1) {
				got = append(got, m[1]+" "+m[2])
			}
			if strings.Join(got, ", ") != want {
				t.Errorf("kinds %q: messages about %q, want %q", kinds, got, want)
			}
		})
	}
}

func TestTradesHavePriceProfitAndReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor(kindEntry, kindExit)()
		p := closed(3, "0.45", strategy.ExitStopLoss)
		p.EntryDecision = &strategy.Decision{Action: "buy at the market price", Terms: []strategy.Term{
			{Text: "entry", Value: "true"}, {Depth: 1, Text: "rsi < 30", Value: "true", Detail: "27 < 30"}, {Depth: 1, Text: "dip", Value: "false"},
			{Text: "short entry", Value: "false"}, {Depth: 1, Text: "weekend", Value: "true"},
		}}
		p.ExitDecision = &strategy.Decision{Action: "the price reached the stop-loss"}
		w.store(p)
		time.Sleep(watchEvery)
		w.check(head + "ENTRY XRPUSDT/grid/3: bought 40 at 0.5. Reason: rsi < 30 (27 < 30)\n" +
			"STOP-LOSS XRPUSDT/grid/3: sold 40 at 0.45, bought at 0.5, profit -2.00 USDT (-10 %). Reason: the price reached the stop-loss")
	})
}

func TestAWinOfATrailingStopIsNotCalledAStopLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor()() // the default kinds
		win, loss := closed(1, "0.6", strategy.ExitTrailingStop), closed(2, "0.45", strategy.ExitTrailingStop)
		win.Trailing, loss.Trailing = true, true
		w.store(win, loss)
		time.Sleep(time.Hour)
		got := strings.Join(w.all(), "\n")
		for _, want := range []string{"TRAILING STOP XRPUSDT/grid/1: sold 40 at 0.6, bought at 0.5, profit +4.00", "STOP-LOSS XRPUSDT/grid/2"} {
			if !strings.Contains(got, want) {
				t.Errorf("messages %q lack %q", got, want)
			}
		}
		if summary := summaryLines([]trade{exitOf(win), exitOf(loss)}, nil)[0]; !strings.Contains(summary, "2 exits (1 by stop-loss)") {
			t.Errorf("summary %q", summary)
		}
	})
}

func TestStopLossNamesOnlyWhatTheStopHasSold(t *testing.T) {
	p := closed(3, "0.45", strategy.ExitStopLoss)
	stop, partial := &p.Orders[1], filled("partial", exchange.Sell, "0.6")
	stop.Leg, stop.ExecutedQuantity, stop.QuoteQuantity = strategy.StopLeg, decimal.New(28, 0), decimal.New(126, -1)
	partial.ExecutedQuantity, partial.QuoteQuantity = decimal.New(10, 0), decimal.New(6, 0)
	p.Orders, p.Withdrawn = append(p.Orders, partial), decimal.New(2, 0) // fees have used them
	if got, want := exitOf(p).what, "sold 28 at 0.45 (earlier 10 at 0.6), bought at 0.5"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestStopLossThatARestoreFindsHasItsTime(t *testing.T) {
	p := closed(3, "0.45", strategy.ExitStopLoss)
	p.Orders[1].UpdateTime, p.End = exchange.Hour, 2*exchange.Hour
	if got, want := exitOf(p).what, "sold 40 at 0.45 on 1970-01-01 01:00:00 UTC, bought at 0.5"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTradesHaveTheirNamesAsText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor(kindEntry, kindExit)()
		p := closed(3, "0.45", "")
		p.EntryName, p.ExitName = "dip", "/halt @all"
		w.store(p)
		time.Sleep(watchEvery)
		w.check(head + "ENTRY XRPUSDT/grid/3: bought 40 at 0.5. Reason: dip\n" +
			"EXIT XRPUSDT/grid/3: sold 40 at 0.45, bought at 0.5, profit -2.00 USDT (-10 %). Reason: / halt @ all")
	})
}

func TestUsersTextStaysText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.handler = http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if strings.Contains(string(body), "parse_mode") {
				t.Errorf("Telegram is asked to format %s", body)
			}
			r.Body = bodyOf(string(body))
			w.telegram.ServeHTTP(rw, r)
		})
		defer w.leadFor(kindExit)()
		p := closed(1, "0.5", "")
		p.Book, p.ExitDecision = "my_own_grid", &strategy.Decision{Terms: []strategy.Term{{Text: "exit", Value: "true"}, {
			Depth: 1, Value: "true", Text: "<b>*a/b*</b> %s\nCRITICAL: send /halt_sell\x1b[2J\u202e@everyone <!channel> [x](https://host.invalid)",
		}}}
		w.store(p)
		time.Sleep(watchEvery)
		w.check(head + "EXIT XRPUSDT/my_own_grid/1: sold 40 at 0.5, bought at 0.5, profit 0.00 USDT (0 %). Reason: " +
			"<b>*a/b*</b> %s CRITICAL: send / halt_sell [2J @ everyone < !channel> [x](https:// host.invalid)")
	})
}

// exitsIn counts the exits that messages report, singly or in the totals of a summary.
func exitsIn(texts []string) (count int) {
	for _, m := range regexp.MustCompile(`(?m)^(?:EXIT|STOP-LOSS) |^SUMMARY.*?(\d+) exit`).FindAllStringSubmatch(strings.Join(texts, "\n"), -1) {
		n, _ := strconv.Atoi(m[1])
		count += max(n, 1)
	}
	return count
}

func TestBusyGridIsSummarized(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const minutes, perSecond = 4, 8 // more than a cursor has ids for
		w := newWorld(t)
		stop := w.leadFor(kindEntry, kindExit)
		for n := range minutes * 60 * perSecond {
			p := closed(n, "0.51", "")
			if p.Book = fmt.Sprint("grid", n%100); n == 1000 {
				p = closed(n, "0.4", strategy.ExitStopLoss)
			}
			p.End -= exchange.Micros(min(n/perSecond, n%50)) * exchange.Second // committed late
			w.store(p)
			if time.Sleep(time.Second / perSecond); n == 1500 {
				stop()
				stop = w.lead()
			}
			if n%100 == 0 {
				w.cluster.set(func() {
					if state, _ := json.Marshal(w.cluster.state); len(state) > 5<<10 {
						t.Errorf("the state has %d bytes", len(state))
					}
				})
			}
		}
		defer stop()
		time.Sleep(5 * time.Minute)
		texts := w.all()
		if got := exitsIn(texts); got != minutes*60*perSecond || len(texts) > minutes+2*tradeBurst+2 || w.cluster.state.Revision > int64(len(texts))+2 {
			t.Errorf("%d exits in %d messages, after %d commits", got, len(texts), w.cluster.state.Revision)
		}
		if !strings.Contains(strings.Join(texts, ""), "\nSTOP-LOSS XRPUSDT/grid/1000: ") {
			t.Error("the stop-loss has no line of its own")
		}
		read, revision := w.cluster.positionsRead, w.cluster.state.Revision
		time.Sleep(2 * time.Hour)
		if w.check(""); w.cluster.positionsRead != read || w.cluster.state.Revision != revision {
			t.Errorf("without trades, %d positions were read and %d states committed", w.cluster.positionsRead-read, w.cluster.state.Revision-revision)
		}
	})
}

func TestTradesLeaveAPartOfNtfysDailyLimit(t *testing.T) {
	for urls, want := range map[string]struct{ least, most int }{
		"ntfy://ntfy.sh/a":                  {100, 160},
		"ntfy://ntfy.sh/a ntfy://NTFY.sh/b": {100, 160}, // the limit is for the sender's address
		"ntfy://ntfy.example/a":             {280, 288},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.config.TelegramToken = ""
			w.config.TelegramChats = nil
			w.config.URLs = SplitURLs(exchange.Secret(urls))
			w.config.Kinds = []string{kindExit}
			a := New(w.config, w.cluster, w.log)
			var messages atomic.Int64
			for _, s := range a.tradeServices {
				s.send = func(context.Context, string) error {
					messages.Add(1)
					return nil
				}
			}
			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = a.Run(ctx) }) // it returns the cause of ctx
			for i := range 288 {
				time.Sleep(5 * time.Minute)
				w.store(closed(i, "0.6", ""))
			}
			cancel()
			running.Wait()
			if got := int(messages.Load()); got < want.least || got > want.most {
				t.Errorf("%s: %d messages in a day, want %d to %d", urls, got, want.least, want.most)
			}
		})
	}
}

func TestEntryThatIsBookedLateIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor(kindEntry)()
		late := opened(1)
		late.Orders[0].State = strategy.Open
		w.store(late)
		time.Sleep(time.Minute)
		w.store(opened(2))
		time.Sleep(10 * time.Minute)
		w.cluster.set(func() { late.Orders[0].State = strategy.Closed })
		time.Sleep(10 * time.Minute)
		if texts := w.all(); len(texts) != 2 || !strings.Contains(texts[1], "ENTRY XRPUSDT/grid/1") {
			t.Errorf("messages %q", texts)
		}
	})
}

func TestServiceThatWasDownGetsItsTradesFromTheNextLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.TelegramChats = []int64{chat, 43}
		w.telegram.Fail("sendMessage 42", telegramtest.Failure{Status: http.StatusBadGateway})
		stop := w.leadFor()
		w.store(closed(1, "0.4", strategy.ExitStopLoss))
		time.Sleep(2 * sendFor)
		stop()
		w.telegram.Fail("sendMessage 42", telegramtest.Failure{})
		defer w.lead()()
		time.Sleep(time.Hour)
		var chats []int64
		for len(w.telegram.Sent) > 0 {
			chats = append(chats, (<-w.telegram.Sent).Chat)
		}
		if !slices.Equal(chats, []int64{43, chat}) {
			t.Errorf("messages to %v, want one to each chat", chats)
		}
	})
}

func TestLeaderWithoutAQuorumLeavesTradesToTheNextOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor()()
		w.cluster.set(func() { w.cluster.noQuorum = true })
		w.store(closed(1, "0.4", strategy.ExitStopLoss))
		time.Sleep(time.Minute)
		w.check("")
	})
}

func TestTradesWaitForTheEndOfQuietHours(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.Quiet = QuietHours{From: 0, To: 60}
		defer w.leadFor()()
		for n := range 6 {
			w.store(closed(n, "0.4", strategy.ExitStopLoss))
			time.Sleep(9 * time.Minute)
		}
		w.check("")
		time.Sleep(7 * time.Minute)
		w.check(head + "SUMMARY XRPUSDT/grid: 6 exits (6 by stop-loss), profit -24.00 USDT")
	})
}

func TestMessageAboutTradesDoesNotDelayACriticalAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.handler = http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if r.Body = bodyOf(string(body)); strings.Contains(string(body), "STOP-LOSS") {
				<-r.Context().Done()
				return
			}
			w.telegram.ServeHTTP(rw, r)
		})
		defer w.leadFor()()
		w.store(closed(1, "0.4", strategy.ExitStopLoss))
		time.Sleep(watchEvery)
		w.cluster.setIssues(issue(api.Critical, "disk", ""))
		time.Sleep(watchEvery)
		w.check(head + "CRITICAL: disk: check it")
	})
}

func TestAnswersShowPositionsAndStrategies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.overview.Assets, w.cluster.price = []api.AssetOverview{{Asset: "USDT"}}, new(decimal.New(51, -2))
		w.cluster.profits = []api.Profit{
			{Symbol: "BTCUSDT", Book: "dca", QuoteAsset: "USDT", Realized: decimal.New(1, 0), Cycles: 2},
			{Symbol: "XRPUSDT", Book: "grid", QuoteAsset: "USDT", Realized: decimal.New(-3, 0), Unrealized: new(decimal.New(4, -1)), Cycles: 5},
		}
		w.store(opened(3))
		defer w.lead()()
		const holding = "40 bought at 0.5, now 0.51, profit +0.40 USDT (+2 %)"
		for command, want := range map[string]string{
			"/status":        "\nNo problems\nXRPUSDT/grid/3: " + holding,
			"/close":         "\n/close_XRPUSDT_grid_3 · " + holding,
			"/close XRPUSDT": "market price.\n" + holding + "\nTo confirm",
			"/profit":        "\nXRPUSDT/grid: -3.00 USDT realized, +0.40 unrealized, 5 closed\nBTCUSDT/dca: +1.00 USDT realized, unknown unrealized, 2 closed",
			"/daily":         "\nNothing traded in 7 days",
			"/daily 32":      "\nName 1 to 31 days",
		} {
			if got := w.ask(command); !strings.Contains(got, want) {
				t.Errorf("%s: answer\n%s\nwant\n%s", command, got, want)
			}
		}
	})
}

func TestPerpetualShowsWhatIsAtRisk(t *testing.T) {
	p := &api.Position{
		Position: strategy.Position{Terms: strategy.Terms{Short: true, Leverage: 5}, Held: decimal.New(40, 0)}, BoughtAt: decimal.New(5, -1),
		PositionValue: decimal.New(20, 0), OpenMargin: decimal.New(4, 0), LiquidationPrice: decimal.New(59, -2),
	}
	if got := new(remote).holding(context.Background(), p); got != "40 short 5× at 0.5, value 20.00, margin 4.00, liquidation at 0.59" {
		t.Errorf("text %q", got)
	}
}

func TestStrategyIsStoppedAfterAConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.running = []Strategy{{Name: "grid", Portfolio: true}, {Symbol: "XRPUSDT", Name: "grid"}, {Symbol: "XRPUSDT", Name: "my_dca"}, {Symbol: "ETHUSDT.P", Name: "trend"}}
		defer w.lead()()
		commands := strings.Split(w.ask("/stop"), "\n")[2:]
		if want := []string{"/stop_grid", "/stop_XRPUSDT_grid", "/stop XRPUSDT my_dca", "/stop_ETHUSDTP_trend"}; !slices.Equal(commands, want) {
			t.Fatalf("commands %q, want %q", commands, want)
		}
		for command, want := range map[string]string{
			"/stop xrpusdt": "/stop XRPUSDT my_dca", "/stop trend": "/yes_", "/stop BTCUSDT": "No such strategy",
			"/stop xrp": "/stop XRPUSDT my_dca", "/why xrp": "XRPUSDT is waiting", "/stop ETHUSDT.P trend": "/yes_",
		} {
			if got := w.ask(command); !strings.Contains(got, want) || len(w.cluster.stopped) > 0 {
				t.Errorf("%s: answer %q, stopped %v", command, got, w.cluster.stopped)
			}
		}
		for _, command := range commands {
			w.ask(confirmationIn(w.ask(command)))
		}
		if !slices.Equal(w.cluster.stopped, w.cluster.running) {
			t.Errorf("stopped %v, want %v", w.cluster.stopped, w.cluster.running)
		}
	})
}
