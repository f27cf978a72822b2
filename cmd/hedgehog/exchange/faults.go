package exchange

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/line"
	"hedgehog/exchange/sim/protocol"
)

// fault is a fault of --fault.
type fault struct {
	name  string
	value string // default duration
	usage string
	// run causes the fault until ctx ends.
	run func(ctx context.Context, v venue, value time.Duration) error
}

// venue is a running simulated exchange.
type venue struct {
	engine *sim.Engine
	server *protocol.Server
	line   *line.Line
}

// faults lists the faults. Those that come and go begin after their duration.
var faults = []fault{
	{"late-orders", "5s", "answer new orders with code -1007, and accept them this much later", func(ctx context.Context, v venue, late time.Duration) error {
		v.server.ChangeFaults(func(f *binanceserver.Faults) { f.AcceptLate = func(string) time.Duration { return late } })
		return nil
	}},
	{"hidden-orders", "15s", "answer queries for an order as if it did not exist, for this long after it is accepted", func(ctx context.Context, v venue, hidden time.Duration) error {
		v.server.ChangeFaults(func(f *binanceserver.Faults) { f.Hide = func(string) time.Duration { return hidden } })
		return nil
	}},
	{"lagging-queries", "5s", "answer queries of all orders and of fills as they were this long ago", func(ctx context.Context, v venue, lag time.Duration) error {
		v.server.ChangeFaults(func(f *binanceserver.Faults) { f.QueryLag = lag })
		return nil
	}},
	{"firewall", "30s", "block all requests with status 403, on and off", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			v.server.ChangeFaults(func(f *binanceserver.Faults) { f.BlockedUntil = endOf(v, on, period) })
			return nil
		})
	}},
	{"rejected-keys", "30s", "reject all API keys with code -2015, on and off", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			v.server.ChangeFaults(func(f *binanceserver.Faults) { f.KeysRejected = on })
			return nil
		})
	}},
	{"order-limit", "30s", "refuse new orders with code -1015, on and off", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			v.server.ChangeFaults(func(f *binanceserver.Faults) { f.OrdersRefusedUntil = endOf(v, on, period) })
			return nil
		})
	}},
	{"price-range", "30s", "expire new orders at once as outside of the price range, on and off", expire(exchange.Expired)},
	{"self-trade", "30s", "expire new orders at once by self-trade prevention, on and off", expire(exchange.ExpiredInMatch)},
	{"bnb-fees", "30s", "charge fees in BNB if the account has it (--balance BNB=10), on and off", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			v.engine.PayCommissionsInBNB(on)
			return nil
		})
	}},
	{"halt", "30s", "set the status of all symbols to HALT, on and off", changeStatus("HALT")},
	{"break", "30s", "set the status of all symbols to BREAK, on and off", changeStatus("BREAK")},
	{"cancel-only", "30s", "set the status of all symbols to CANCEL_ONLY, on and off", changeStatus("CANCEL_ONLY")},
	{"coarse-filters", "30s", "make ticks and steps ten times larger, on and off", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			places := map[bool]int32{true: 1, false: -1}[on]
			return changeSymbols(v.engine, func(s *exchange.Symbol) {
				f := &s.Filters
				f.TickSize, f.MinPrice = f.TickSize.Shift(places), f.MinPrice.Shift(places)
				f.StepSize, f.MinQuantity = f.StepSize.Shift(places), f.MinQuantity.Shift(places)
			})
		})
	}},
	{"reset", "10m", "delete all accounts, orders and trades and restart their ids, each time after this long", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(bool) error {
			defer v.server.OKX.Disconnect()
			return v.server.Binance.Reset()
		})
	}},
	{"stalls", "3s", "hold back all bytes for this long, each time after ten times as long", stalls},
	{"slow-line", "30s", "delay all bytes by another second in each direction, on and off", slowLine},
	{"late-cancels", "2s", "OKX: answer cancellations as received, and execute them this much later", func(ctx context.Context, v venue, late time.Duration) error {
		v.server.ChangeFaults(func(f *binanceserver.Faults) { f.CancelLate = func(string) time.Duration { return late } })
		return nil
	}},
	{"vanishing-orders", "10s", "OKX: forget cancelled orders without fills after this long instead of two hours", func(ctx context.Context, v venue, age time.Duration) error {
		v.server.ChangeFaults(func(f *binanceserver.Faults) { f.ForgetCanceled = age })
		return nil
	}},
	{"repeated-frames", "30s", "OKX: send updates of orders twice, on and off", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			v.server.ChangeFaults(func(f *binanceserver.Faults) { f.RepeatFrames = on })
			return nil
		})
	}},
	{"upgrades", "2m", "OKX: announce the end of all websockets and close them a minute later, each time after this long", func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(bool) error {
			v.server.OKX.Upgrade()
			return nil
		})
	}},
}

// onAndOff calls change with true after period, with false after another one, and so on.
func onAndOff(ctx context.Context, period time.Duration, change func(on bool) error) error {
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for on := true; ; on = !on {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if err := change(on); err != nil {
			return err
		}
	}
}

// endOf returns the end of a fault that begins now, if it is on.
func endOf(v venue, on bool, period time.Duration) time.Time {
	if !on {
		return time.Time{}
	}
	return v.engine.Now().Add(period)
}

func expire(status exchange.Status) func(context.Context, venue, time.Duration) error {
	return func(ctx context.Context, v venue, period time.Duration) error {
		return onAndOff(ctx, period, func(on bool) error {
			v.server.ChangeFaults(func(f *binanceserver.Faults) {
				if f.Expire = nil; on {
					f.Expire = func(string) exchange.Status { return status }
				}
			})
			return nil
		})
	}
}

func changeStatus(status string) func(context.Context, venue, time.Duration) error {
	return func(ctx context.Context, v venue, period time.Duration) error {
		before := make(map[string]string)
		for _, symbol := range v.engine.Info().Symbols {
			before[symbol.Name] = symbol.Status
		}
		return onAndOff(ctx, period, func(on bool) error {
			return changeSymbols(v.engine, func(s *exchange.Symbol) {
				if s.Status = before[s.Name]; on {
					s.Status = status
				}
			})
		})
	}
}

func stalls(ctx context.Context, v venue, length time.Duration) error {
	return onAndOff(ctx, 10*min(length, 24*time.Hour), func(bool) error { // the limit prevents an overflow
		v.line.Stall(length, line.Up, line.Down)
		return nil
	})
}

func slowLine(ctx context.Context, v venue, period time.Duration) error {
	return onAndOff(ctx, period, func(on bool) error {
		v.line.Slow(map[bool]time.Duration{true: time.Second}[on], line.Up, line.Down)
		return nil
	})
}

func changeSymbols(engine *sim.Engine, change func(*exchange.Symbol)) error {
	for _, symbol := range engine.Info().Symbols {
		change(&symbol)
		if err := engine.SetSymbol(symbol); err != nil {
			return err
		}
	}
	return nil
}

// faultHelp describes the faults in the help of the command.
func faultHelp() string {
	var help strings.Builder
	for _, f := range faults {
		fmt.Fprintf(&help, "  %-21s %s\n", f.name+"="+f.value, f.usage)
	}
	return help.String()
}

// faultsOf returns the functions that cause the faults of --fault.
func faultsOf(c *cli.Context) ([]func(context.Context, venue) error, error) {
	var chosen []func(context.Context, venue) error
	for _, text := range c.StringSlice("fault") {
		name, value, hasValue := strings.Cut(text, "=")
		at := slices.IndexFunc(faults, func(f fault) bool { return f.name == name })
		if at < 0 {
			return nil, command.UsageErrorf(c, "--fault %q: no such fault", text)
		}
		f := faults[at]
		if !hasValue {
			value = f.value
		}
		d, err := human.ParseDuration(value)
		if err != nil || d <= 0 {
			return nil, command.UsageErrorf(c, "--fault %q: want a duration above 0, such as %s=%s", text, name, f.value)
		}
		chosen = append(chosen, func(ctx context.Context, v venue) error { return f.run(ctx, v, d) })
	}
	return chosen, nil
}
