package integration_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/alerts/telegramtest"
)

const token = "123456:planted-token"

func startTelegram(t *testing.T) *telegramtest.Server {
	telegram := telegramtest.New(token)
	server := httptest.NewServer(telegram)
	t.Cleanup(server.Close)
	t.Setenv("HEDGEHOG_TELEGRAM_URL", server.URL+"/")
	t.Setenv("HEDGEHOG_TELEGRAM_TOKEN", token)
	return telegram
}

func TestEveryServiceGetsATestMessage(t *testing.T) {
	telegram := startTelegram(t)
	requests := make(chan string, 10)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- r.URL.Path + " " + string(body)
		if r.URL.Path == "/planted-wrong" {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer other.Close()
	hook := "generic+" + other.URL
	t.Setenv("HEDGEHOG_ALERT_URLS", hook+"/hook\n"+hook+"/planted-wrong")
	t.Setenv("HEDGEHOG_HEARTBEAT_URL", other.URL+"/heartbeat")
	r := programtest.Run(t.Context(), "alerts", "test", "--telegram-chat", "-100123")
	want := `Telegram chat -100123  ok
alert URL 1 (generic)  ok
alert URL 2 (generic)  failed: the service answered with status 403: check the URL's token and parameters
heartbeat              ok
`
	if r.Stdout != want || r.Code != program.ExitFailure || r.Stderr != "hedgehog: not every service has accepted the test message\n" {
		t.Errorf("exit code %d, errors %q, output\n%s", r.Code, r.Stderr, r.Stdout)
	}
	const text = "NO ACCOUNT\nThis is a test message"
	if m := <-telegram.Sent; m.Chat != -100123 || !strings.HasPrefix(m.Text, text) {
		t.Errorf("Telegram got %+v", m)
	}
	got := <-requests + <-requests + <-requests
	if strings.Count(got, text) != 2 || !strings.Contains(got, "/heartbeat ") {
		t.Errorf("the other services got %q", got)
	}
}

func TestCommasSeparateURLsButNotTheirParts(t *testing.T) {
	paths := make(chan string, 10)
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { paths <- r.URL.Path }))
	defer service.Close()
	list := strings.ReplaceAll("\ufeff URL/a,URL/b, URL/c,d;URL/e,https://f\r\n", "URL", "generic+"+service.URL)
	t.Setenv("HEDGEHOG_ALERT_URLS_FILE", commandtest.WriteFile(t, "urls.txt", list))
	programtest.MustRun(t, "alerts", "test")
	close(paths)
	var got []string
	for path := range paths {
		got = append(got, path)
	}
	if slices.Sort(got); !slices.Equal(got, []string{"/a", "/b", "/c,d", "/e,https://f"}) {
		t.Errorf("messages to %q", got)
	}
}

func TestChatsThatHaveWrittenToTheBotAreShown(t *testing.T) {
	telegram := startTelegram(t)
	r := programtest.Run(t.Context(), "alerts", "test")
	if !strings.Contains(r.Stdout, "send your bot a message in Telegram and run this command again") {
		t.Errorf("output %q", r.Stdout)
	}
	telegram.Write(42, "/start")
	telegram.Write(42, "hello")
	r = programtest.Run(t.Context(), "alerts", "test")
	if !strings.HasSuffix(r.Stdout, "have sent the bot a message: --telegram-chat 42\n") {
		t.Errorf("output %q", r.Stdout)
	}
	t.Setenv("HEDGEHOG_TELEGRAM_TOKEN", "1:planted-wrong")
	r = programtest.Run(t.Context(), "alerts", "test", "--telegram-chat", "42")
	if want := "Telegram chat 42  failed: telegram sendMessage: Unauthorized: check the token that you gave to 'hedgehog setup', or in HEDGEHOG_TELEGRAM_TOKEN\n"; r.Stdout != want {
		t.Errorf("output %q, want %q", r.Stdout, want)
	}
}

func TestAlertsWrongFlags(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"", "nothing to test: run 'hedgehog setup', and choose alerts; without setup, set HEDGEHOG_TELEGRAM_TOKEN, HEDGEHOG_ALERT_URLS or HEDGEHOG_HEARTBEAT_URL"},
		{"--telegram-chat anna", `--telegram-chat "anna": want the id of a chat, such as 123456789; send the bot a message to learn it`},
		{"--telegram-chat 42", "the Telegram chats are set without a bot token: run 'hedgehog setup' and choose alerts, or without setup, set HEDGEHOG_TELEGRAM_TOKEN to the token of your bot"},
		{"--alert-quiet 22", `--alert-quiet: quiet hours "22": want two times like 22:00-07:00`},
		{"--alert-summary noon", `--alert-summary: time "noon": want one like 22:00`},
		{"--alert-timezone Mars", `--alert-timezone "Mars": want a time zone such as Europe/Berlin`},
		{"x", `unexpected argument "x"`},
	} {
		r := programtest.Run(t.Context(), append([]string{"alerts", "test"}, strings.Fields(test.args)...)...)
		programtest.CheckFailure(t, r, program.ExitUsage, test.want+"; see hedgehog alerts test --help")
	}
}
