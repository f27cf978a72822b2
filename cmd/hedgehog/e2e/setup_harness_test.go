package e2e_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/creack/pty"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/alerts/telegramtest"
)

// The secrets that a user gives to setup. The API secret and the passphrase begin with the key.
const (
	setupKey       = "hedgehog-sim"
	setupBotToken  = "123456:token-of-the-bot"
	setupHeartbeat = "/ping-of-the-user"
)

const userChat, strangerChat = 42, 666

// services are the simulated exchange, Telegram and the receiver of heartbeats.
type services struct {
	t                  *testing.T
	env                []string
	journal, heartbeat string
	telegram           *telegramtest.Server
}

// newServices starts the services. apiPath is the path of the exchange's WebSocket API.
func newServices(t *testing.T, apiPath string, exchangeFlags ...string) *services {
	s := &services{t: t, journal: filepath.Join(t.TempDir(), "journal"), telegram: telegramtest.New(setupBotToken)}
	mux := http.NewServeMux()
	mux.Handle("/", s.telegram)
	mux.HandleFunc(setupHeartbeat, func(http.ResponseWriter, *http.Request) {})
	web := httptest.NewServer(mux)
	t.Cleanup(web.Close)
	x := launchExchange(t, append(exchangeFlags, "--listen", "127.0.0.1:0", "--prices", "realistic", "--journal", s.journal)...)
	stream := strings.Replace(x.url, "http", "ws", 1)
	s.heartbeat = web.URL + setupHeartbeat
	s.env = []string{
		"HEDGEHOG_REST_URL=" + x.url, "HEDGEHOG_STREAM_URL=" + stream, "HEDGEHOG_WS_API_URL=" + stream + apiPath,
		"HEDGEHOG_TELEGRAM_URL=" + web.URL,
	}
	return s
}

// server returns a user's terminals on a fresh server, and the address for other nodes.
func (s *services) server(name string) (ts *terminals, address string) {
	ts, address = newTerminals(s.t), commandtest.NodeAddress(s.t)
	listen := commandtest.NodeAddress(s.t)
	ts.node = "http://" + listen
	ts.env = append([]string{"HEDGEHOG_NAME=" + name, "HEDGEHOG_HTTP=" + listen, "HEDGEHOG_BIND=" + address}, s.env...)
	if _, err := os.Stat("/etc/hedgehog/hedgehog.yaml"); !os.IsNotExist(err) { // leave an installed node alone
		ts.env = append(ts.env, "HEDGEHOG_CONFIG="+filepath.Join(ts.home, "hedgehog.yaml"))
	}
	return ts, address
}

// awaitMessage waits for a message to the user's chat, and returns the part that matches the pattern.
func (s *services) awaitMessage(pattern string) (match string) {
	s.t.Helper()
	eventually(s.t, "the message "+pattern, func() bool {
		select {
		case m := <-s.telegram.Sent:
			if m.Chat != userChat {
				s.t.Errorf("chat %d got %q", m.Chat, m.Text)
			}
			match = regexp.MustCompile(pattern).FindString(m.Text)
		default:
		}
		return match != ""
	})
	return match
}

func (s *services) awaitFill(side string) {
	s.t.Helper()
	eventually(s.t, "a fill in the journal", func() bool {
		journal, _ := os.ReadFile(s.journal)
		return regexp.MustCompile(`"event":"fill".*"side":"` + side).Match(journal)
	})
}

// dialogue is hedgehog setup in a pseudo-terminal.
type dialogue struct {
	*services
	process  *exec.Cmd
	terminal *os.File
	seen     int // bytes of the screen that await has passed

	mu     sync.Mutex
	screen []byte
	ended  bool
}

// turn is the pattern of a question, and the answer.
type turn struct{ question, answer string }

// sendCode is answered in Telegram.
var sendCode = turn{question: `start=\d{8}`}

func (s *services) setup(ts *terminals, turns ...turn) *dialogue {
	s.t.Helper()
	d := &dialogue{services: s, process: ts.command(s.t.Context(), "hedgehog setup")}
	var err error
	d.terminal, err = pty.Start(d.process)
	if err != nil {
		s.t.Fatal(err)
	}
	go func() {
		_, _ = io.Copy(d, d.terminal) // Linux returns an error at the end
		_ = d.process.Wait()
		d.mu.Lock()
		defer d.mu.Unlock()
		d.ended = true
	}()
	s.t.Cleanup(func() {
		_ = d.terminal.Close()
		if screen, ended := d.read(); !ended {
			s.t.Log(screen)
		}
	})
	d.answer(turns...)
	return d
}

func (d *dialogue) Write(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.screen = append(d.screen, p...)
	return len(p), nil
}

func (d *dialogue) read() (screen string, ended bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return string(d.screen), d.ended
}

// await returns the next output that matches the pattern.
func (d *dialogue) await(pattern string) (match string) {
	d.t.Helper()
	wanted := regexp.MustCompile("(?s)" + pattern)
	eventually(d.t, pattern, func() bool {
		screen, ended := d.read()
		if at := wanted.FindStringIndex(screen[d.seen:]); at != nil {
			match = screen[d.seen:][at[0]:at[1]]
			d.seen += at[1]
		} else if ended {
			d.t.Fatalf("setup has ended without %q:\n%s", pattern, screen)
		}
		return match != ""
	})
	return match
}

func (d *dialogue) answer(turns ...turn) {
	d.t.Helper()
	for _, next := range turns {
		question := d.await(next.question)
		if next == sendCode {
			d.telegram.Write(strangerChat, "/start")
			d.telegram.Write(userChat, strings.TrimPrefix(question, "start="))
		} else {
			d.press(next.answer + "\n")
		}
	}
}

func (d *dialogue) press(keys string) {
	d.t.Helper()
	if _, err := d.terminal.WriteString(keys); err != nil {
		d.t.Fatal(err)
	}
}

// finish returns the next output that matches the pattern, and checks how the command ends.
func (d *dialogue) finish(code int, pattern string) string {
	d.t.Helper()
	match := d.await(pattern)
	eventually(d.t, "the end of setup", func() bool { _, ended := d.read(); return ended })
	screen, _ := d.read()
	if got := d.process.ProcessState.ExitCode(); got != code {
		d.t.Fatalf("exit code %d, want %d:\n%s", got, code, screen)
	}
	checkNoSetupSecret(d.t, "the terminal", screen)
	return match
}

func checkNoSetupSecret(t *testing.T, where, text string) {
	t.Helper()
	for _, secret := range []string{setupKey, setupBotToken, setupHeartbeat, "PRIVATE KEY"} {
		if strings.Contains(text, secret) {
			t.Errorf("%s has the secret %s", where, secret)
		}
	}
}

// filesBelow returns the files whose paths match the pattern, with their uncompressed content.
func filesBelow(t *testing.T, dir, pattern string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, _ error) error { // a running node may remove directories
		if entry.IsDir() || !regexp.MustCompile(pattern).MatchString(path) {
			return nil
		}
		content, err := os.ReadFile(path)
		if packed, plain := gzip.NewReader(bytes.NewReader(content)); plain == nil {
			content, _ = io.ReadAll(packed) // a kill can cut a file off
		}
		files[path] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
