package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/member"
)

// machine is a computer that runs a node. Its disk and its clock survive restarts of
// the node.
type machine struct {
	w    *world
	name string
	ip   net.IP

	// Guarded by the world's mu.
	clock        clock
	running      *incarnation  // nil if the node is not running
	pause        chan struct{} // closed when the process is resumed; nil if it is not paused
	incarnations int           // number of starts
	disk         string        // data directory of the present or next incarnation
	slow         time.Duration // maximum duration of a write; 0 if the disk is fast
	full         bool          // the disk is full
	logFails     bool          // committed commands cannot be stored
	stalled      atomic.Bool   // Raft reports that the disk is too slow
	restored     bool          // the disk has a new cluster, made from a backup

	stopping sync.WaitGroup // incarnations whose goroutines are still running
}

// incarnation is one run of a node, from its start to its end.
type incarnation struct {
	machine *machine
	name    string
	number  int
	dir     string
	ended   chan struct{} // closed when the process has ended or crashed
	stopped chan struct{} // closed when Run has returned
	stop    func()        // cancels Run
	failed  error         // the error of Run
	node    atomic.Pointer[node.Node]
	port    *port
	api     *listener
	signals *listener // nil without a port for signals

	// Guarded by the world's mu.
	calls       http.Handler // handles requests of other nodes, or nil
	callsCtx    context.Context
	streams     []*stream     // its ends of open connections
	connections []*connection // to the exchange's REST API, in the order of their last use
	connecting  sync.Map      // *connecting, by instant and request
}

func (inc *incarnation) hasEnded() bool {
	select {
	case <-inc.ended:
		return true
	default:
		return false
	}
}

func (m *machine) now() time.Time {
	m.w.mu.Lock()
	c := m.clock
	m.w.mu.Unlock()
	return c.at(m.w.began, m.w.now())
}

// start starts the node, which joins the others. It does nothing if the node is
// running.
func (m *machine) start() {
	w := m.w
	w.mu.Lock()
	if m.running != nil {
		w.mu.Unlock()
		return
	}
	m.incarnations++
	inc := &incarnation{machine: m, name: m.name, number: m.incarnations, dir: m.disk, ended: make(chan struct{}), stopped: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.Background())
	inc.stop = cancel
	inc.port = newPort(inc)
	m.running = inc
	var join []string
	for _, name := range w.names {
		if other := w.machines[name]; other != m && other.running != nil {
			join = append(join, gossipAddress(other))
		}
	}
	if len(join) == 0 && m.incarnations > 1 && !m.restored {
		for _, name := range w.names {
			if name != m.name {
				join = append(join, gossipAddress(w.machines[name]))
			}
		}
	}
	w.logfLocked("%s starts, incarnation %d", m.name, m.incarnations)
	w.mu.Unlock()

	config := node.DefaultConfig()
	config.Name, config.DataDir = m.name, inc.dir
	config.HTTP, config.Bind, config.Peer, config.Profile = "127.0.0.1:8080", gossipAddress(m), peerAddress(m), w.profile()
	config.Join = join
	config.Secret, config.LoopbackOnly = w.secret, false
	p := servedProtocol()
	config.Exchange, config.APIKey, config.APISecret, config.APIPassphrase = p.URL(venueName), p.APIKey, p.Secret, p.Passphrase
	if w.backups {
		config.BackupDir, config.BackupEvery = w.backupDir(), backupEvery
	}
	if onPaper() {
		w.paperTrade(&config)
	}
	if w.configure != nil {
		w.configure(&config)
	}
	n, err := node.New(inc.environment(), config, w.log)
	if err != nil {
		panic(err)
	}
	inc.node.Store(n)
	m.stopping.Go(func() {
		err := n.Run(ctx)
		cancel()
		inc.failed = err
		close(inc.stopped)
		m.ended(inc)
	})
	w.networkChanged()
}

func gossipAddress(m *machine) string { return m.ip.String() + ":7000" }
func peerAddress(m *machine) string   { return m.ip.String() + ":7001" }

// environment connects the node to the simulation instead of the operating system.
func (inc *incarnation) environment() node.Environment {
	w, m := inc.machine.w, inc.machine
	var watermarkAge time.Duration
	if w.seed%4 >= 2 { // as with busy symbols, so that faults often follow a report
		watermarkAge = time.Second
	}
	return node.Environment{
		WatermarkAge: watermarkAge,
		StaggerStep:  func(place int) { time.Sleep(time.Duration(place)) },
		AwaitTurn:    func(book string, call int) { w.turns.await(m.name+" "+book, call) },
		InspectBook:  w.checkNextAttempt,
		Environment: member.Environment{
			Now: m.now,
			OpenPort: func(context.Context, member.Config, time.Time, *slog.Logger) (member.Port, error) {
				return inc.port, nil
			},
			PeerName: peerName,
			OpenCalls: func(member.Port, func(string) (string, error)) member.Calls {
				return peerCalls{inc}
			},
			OpenGossip: func(c gossip.Config, _ *slog.Logger) (member.Gossip, error) { return w.gossip.open(inc, c), nil },
			OpenConsensus: func(c consensus.Config, s consensus.StateMachine, _ net.Listener, _ consensus.Dial, _ *slog.Logger) (member.Consensus, error) {
				return w.raft.open(inc, c, slowStateMachine{s, inc}), nil
			},
		},
		ListenAPI: func(_ context.Context, address string) (net.Listener, error) {
			if address == signalAddress {
				inc.signals = newListener(inc, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8443})
				return inc.signals, nil
			}
			inc.api = newListener(inc, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080})
			return inc.api, nil
		},
		Exchange: func(c *exchange.Config) {
			c.Now, c.Dial, c.Transport = m.now, inc.dialVenue, venueCalls{inc}
			if w.market == nil {
				c.ClockRefresh = clockRefresh
			}
		},
		Store: func(s collector.Store) collector.Store { return slowStore{s, inc} },
	}
}

// ended is called when Run has returned.
func (m *machine) ended(inc *incarnation) {
	w := m.w
	w.mu.Lock()
	if m.running == inc {
		m.running = nil
		close(inc.ended)
		w.logfLocked("%s stopped: %v", m.name, inc.failed)
	}
	w.mu.Unlock()
	inc.close(killed)
}

// close closes all connections and listeners of the incarnation.
func (inc *incarnation) close(how string) {
	inc.port.close()
	if inc.api != nil {
		_ = inc.api.Close()
	}
	if inc.signals != nil {
		_ = inc.signals.Close()
	}
	inc.closeConnections(how)
	inc.machine.w.networkChanged()
}

// These are the ways in which a node can crash.
const (
	killed   = "is killed"   // the process was killed: the kernel closes its connections
	powerCut = "loses power" // the machine lost power: its connections stay open at the other end
)

// crash ends the incarnation immediately. The disk keeps its present content for the
// next one. The goroutines of the old incarnation end later, but no longer affect the
// simulation.
func (m *machine) crash(how string) {
	w := m.w
	w.mu.Lock()
	inc := m.running
	if inc == nil {
		w.mu.Unlock()
		return
	}
	m.running = nil
	close(inc.ended)
	m.disk = filepath.Join(w.dir, fmt.Sprintf("%s.%d", m.name, m.incarnations+1))
	if m.pause != nil {
		close(m.pause)
		m.pause = nil
	}
	w.logfLocked("%s %s", m.name, how)
	w.mu.Unlock()
	w.copyDisk(inc.dir, m.disk, how)
	inc.stop()
	inc.close(how)
}

// shutdown stops the node gracefully and waits for it.
func (m *machine) shutdown() {
	m.w.mu.Lock()
	inc := m.running
	m.w.mu.Unlock()
	if inc == nil {
		return
	}
	m.w.logf("%s is asked to stop", m.name)
	inc.stop()
	<-inc.stopped
	<-inc.ended
}

// stopProcess pauses the process, like SIGSTOP.
func (m *machine) stopProcess() {
	m.w.mu.Lock()
	if m.running == nil || m.pause != nil {
		m.w.mu.Unlock()
		return
	}
	m.pause = make(chan struct{})
	m.w.logfLocked("%s is paused", m.name)
	m.w.mu.Unlock()
	m.w.networkChanged()
}

// resume continues a paused process, like SIGCONT.
func (m *machine) resume() {
	m.w.mu.Lock()
	if m.pause == nil {
		m.w.mu.Unlock()
		return
	}
	close(m.pause)
	m.pause = nil
	m.w.logfLocked("%s is resumed", m.name)
	m.w.mu.Unlock()
	m.w.networkChanged()
}

// clockRefresh is how often a node measures the exchange's clock. It is shorter than in
// production, so that a run tests outdated measurements.
const clockRefresh = 3 * time.Second

// copyDisk copies the node's files as a crash leaves them. After a power cut, the
// database contains only what was flushed to disk.
func (w *world) copyDisk(from, to, how string) {
	if err := os.MkdirAll(filepath.Join(to, "raft"), 0o700); err != nil {
		w.tb.Fatal(err)
	}
	copyDatabase := w.power.CopyWritten
	if how == powerCut {
		copyDatabase = w.power.CopyFlushed
	}
	copyDatabase(w.tb, filepath.Join(from, "hedgehog.db"), filepath.Join(to, "hedgehog.db"))
	for _, name := range []string{"cluster-id", "halt.json", "raft/directory-id"} {
		content, err := os.ReadFile(filepath.Join(from, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(to, name), content, 0o600)
		}
		if err != nil {
			w.tb.Fatal(err)
		}
	}
}
