// Package systemd reports the state of a node to systemd, which starts nodes as services of
// Type=notify with a watchdog.
package systemd

import (
	"context"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// Run reports that the service is ready, and when ctx ends, that it is stopping, unless restarts reports that the
// process continues. In between, it calls check four times in each interval of the watchdog, and resets the watchdog
// when check returns nil. If systemd has not started the process, Run only waits for ctx.
func Run(ctx context.Context, check func(context.Context) error, restarts func() bool, log *slog.Logger) {
	notify := func(state string) {
		if err := send(state); err != nil {
			log.Warn("systemd not notified", "state", state, "error", err)
		}
	}
	notify(daemon.SdNotifyReady)
	defer func() {
		if !restarts() {
			notify(daemon.SdNotifyStopping)
		}
	}()

	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("no watchdog", "error", err)
	}
	if interval == 0 {
		<-ctx.Done()
		return
	}
	ticker := time.NewTicker(interval / 4)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		limited, cancel := context.WithTimeout(ctx, interval/4)
		err := check(limited)
		cancel()
		switch {
		case err == nil:
			notify(daemon.SdNotifyWatchdog)
		case ctx.Err() == nil:
			log.Warn("check failed: systemd restarts the node if this continues", "watchdog", interval, "error", err)
		}
	}
}

// sendTimeout is how long a notification waits for room in systemd's socket.
const sendTimeout = time.Second

// send is daemon.SdNotify with a timeout.
func send(state string) error {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return nil
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if err := conn.SetWriteDeadline(time.Now().Add(sendTimeout)); err != nil {
		return err
	}
	_, err = conn.Write([]byte(state))
	return err
}
