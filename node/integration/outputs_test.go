package integration_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/process/logqueue"
	"hedgehog/storage/atomicfile"
)

// outputFaults lets one of a node's optional outputs hang.
type outputFaults struct {
	blocked atomic.Value // its name
	hung    atomic.Bool  // a call has waited for it
}

// With the fault slowUpgradeBackup, each write to the backup from before an upgrade takes slowWrite. Two of them are not yet a stall.
const (
	slowUpgradeBackup = "backup before the upgrade"
	slowWrite         = 9 * time.Second
)

func outputHangs(name string) step {
	return func(r *problemRun) { r.faults["n1"].outputs.blocked.Store(name) }
}

// pass blocks while the output hangs, or until ctx ends.
func (f *outputFaults) pass(ctx context.Context, name string) error {
	for f.blocked.Load() == name {
		f.hung.Store(true)
		if err := exchange.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

type writeFunc func([]byte) (int, error)

func (f writeFunc) Write(p []byte) (int, error) { return f(p) }

// install makes the outputs of an environment subject to the faults. Only the end of the test interrupts a write to a file.
func (f *outputFaults) install(t *testing.T, env *node.Environment) {
	env.WriteBackup = func(path string, write func(io.Writer) error) error {
		if err := f.pass(t.Context(), "backups"); err != nil {
			return err
		}
		if f.blocked.Load() != slowUpgradeBackup || !strings.Contains(path, "before-upgrade") {
			return atomicfile.WriteDurably(path, write)
		}
		f.hung.Store(true)
		return atomicfile.WriteDurably(path, func(file io.Writer) error {
			return write(writeFunc(func(p []byte) (int, error) {
				if err := exchange.Sleep(t.Context(), slowWrite); err != nil {
					return 0, err
				}
				return file.Write(p)
			}))
		})
	}
	env.Log = logqueue.New(writeFunc(func(p []byte) (int, error) { return len(p), f.pass(t.Context(), "log") }))
	listen := env.ListenAPI
	env.ListenAPI = func(ctx context.Context, address string) (net.Listener, error) {
		l, err := listen(ctx, address)
		return stallingListener{l, f}, err
	}
}

// stallingTransport passes requests on unless their host hangs.
type stallingTransport struct {
	http.RoundTripper
	faults *outputFaults
}

func (s stallingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := s.faults.pass(r.Context(), r.URL.Host); err != nil {
		return nil, err
	}
	return s.RoundTripper.RoundTrip(r)
}

func withOutputs(r *problemRun, c *node.Config) {
	c.BackupDir, c.BackupEvery = r.backups, 10*time.Second
	c.Alerts.HeartbeatURL = "https://heartbeat.invalid/"
	c.Alerts.Transport = stallingTransport{handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Host != "heartbeat.invalid" {
			r.telegram.ServeHTTP(w, request)
		}
	})}, &r.faults[c.Name].outputs}
}

// stallingListener gives the clients that connect while "clients" hangs a full socket buffer, which the virtual network lacks.
type stallingListener struct {
	net.Listener
	faults *outputFaults
}

func (l stallingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil || l.faults.blocked.Load() != "clients" {
		return conn, err
	}
	unread, _ := net.Pipe()
	return unreadConn{conn, unread, l.faults}, nil
}

// unreadConn writes nothing but a websocket's handshake.
type unreadConn struct {
	net.Conn
	unread net.Conn
	faults *outputFaults
}

func (c unreadConn) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), "HTTP/1.1 101") {
		return c.Conn.Write(p)
	}
	if !strings.HasPrefix(string(p), "HTTP/1.1 4") { // the request is valid
		c.faults.hung.Store(true)
	}
	return c.unread.Write(p)
}

func (c unreadConn) SetWriteDeadline(t time.Time) error { return c.unread.SetWriteDeadline(t) }
func (c unreadConn) Close() error                       { return errors.Join(c.unread.Close(), c.Conn.Close()) }

// clientsHang connects more clients than any lane has connections, which never read their responses.
func clientsHang(path string, headers ...string) step {
	return func(r *problemRun) {
		outputHangs("clients")(r)
		for range 12 {
			conn, err := networkOf(r.t).Dial(r.t.Context(), "tcp", r.nodes["n1"].node.Address().String())
			r.must(err)
			r.t.Cleanup(func() { _ = conn.Close() })
			_, err = fmt.Fprintf(conn, "GET %s HTTP/1.1\r\n%s\r\n\r\n", path, strings.Join(append(headers, "Host: 127.0.0.1"), "\r\n"))
			r.must(err)
		}
		time.Sleep(time.Second)
		outputHangs("")(r)
	}
}

// The tests of cmd/hedgehog/e2e block the outputs that belong to the process.
func TestBlockedOutputDelaysNoStopHaltOrShutdown(t *testing.T) {
	for name, output := range map[string]struct {
		block   step
		problem string
	}{
		"log":       {outputHangs("log"), "log"},
		"backups":   {outputHangs("backups"), "backup"},
		"Telegram":  {outputHangs("telegram.invalid"), "alerts"},
		"heartbeat": {outputHangs("heartbeat.invalid"), "alerts"},
		"metrics":   {block: clientsHang("/metrics")},
		"positions": {block: clientsHang("/api/v1/positions")},
		"export":    {block: clientsHang("/api/v1/export?kind=orders&symbol=XRPUSDT")},
		"watch":     {block: clientsHang("/api/v1/watch?topic=TRADE_EVENTS:XRPUSDT")},
		"web UI": {block: clientsHang("/api/v1/live", "Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
			"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==")},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{configure: withOutputs})
				output.block(r)
				withTrailing.run(r)
				if output.problem != "" {
					time.Sleep(4 * time.Minute) // for two polls of Telegram to time out
					wantTexts(t, r.nodes["n1"].problems(t, output.problem), ".")
				}
				waitFor(t, "a call that hangs", func() (bool, bool) { return false, r.faults["n1"].outputs.hung.Load() })

				before := r.coinsAtExchange()
				steps{priceMoves("0.45")}.run(r)
				if sold := before.Sub(r.coinsAtExchange()); sold.LessThan(decimal.New(100, 0)) {
					t.Errorf("the stop has sold %s XRP, want 100", sold)
				}
				within := func(limit time.Duration, what string, do step) {
					began := time.Now()
					do(r)
					if took := time.Since(began); took > limit {
						t.Errorf("%s took %s", what, took)
					}
				}
				within(100*time.Millisecond, "the halt", userHalts)
				within(5*time.Second, "the shutdown", nodeStops("n1"))
			})
		})
	}
}

func (r *problemRun) coinsAtExchange() decimal.Decimal {
	for _, b := range r.exchange.engine.Account("hedgehog").Balances {
		if b.Asset == "XRP" {
			return b.Free.Add(b.Locked)
		}
	}
	return decimal.Zero
}
