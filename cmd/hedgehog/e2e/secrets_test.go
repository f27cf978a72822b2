package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	secret "hedgehog/cluster/peer"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	stored "hedgehog/node/member"
)

// planted contains secrets by name. None of them may appear in any output.
type planted map[string]string

// check fails the test if the text contains a secret.
func (p planted) check(t *testing.T, where string, text []byte) {
	t.Helper()
	for name, value := range p {
		if bytes.Contains(text, []byte(value)) {
			t.Errorf("the %s is in %s", name, where)
		}
	}
}

// TestSecretsDoNotAppearInAnyOutput starts a node with all kinds of secrets and sends it requests with valid
// and invalid ones. No secret may appear in answers, in the output of commands, in the log or in files.
func TestSecretsDoNotAppearInAnyOutput(t *testing.T) {
	shared, err := secret.NewSecret()
	if err != nil {
		t.Fatal(err)
	}
	secrets := planted{
		"API key": "planted-api-key-d41d8cd98f00", "API secret": "planted-api-secret-b204e9800998",
		"cluster's secret": shared.Text(), "wrong token": access.NewToken().Text(),
	}
	dir, data := t.TempDir(), t.TempDir()
	file := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	market := launchExchange(t, "--listen", "127.0.0.1:0", "--symbols", symbol)
	defer market.kill()
	// The exchange does not know the API key, so signed requests fail and cause error messages.
	node := launchAt(t, environment{env: []string{
		"HEDGEHOG_API_KEY_FILE=" + file("key", secrets["API key"]), "HEDGEHOG_API_SECRET=" + secrets["API secret"],
	}}, "node", "--name", "e2e", "--data-dir", data, "--exchange", market.url, "--http", "127.0.0.1:0",
		"--secret-file", file("secret", shared.Text()+"\n"), "--log-level", "debug")
	url := node.await("node started")["http"].(string)
	out := []byte(must(t, "status", "--wait", "30s", "--node", url))

	tokenFile := filepath.Join(dir, "root.token")
	out = append(out, must(t, "token", "create", "root", "--role", "admin", "--out", tokenFile, "--node", url)...)
	token, err := access.ReadFile(tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	secrets["token"] = token.Text()
	wrongFile := file("wrong.token", secrets["wrong token"])
	refused := run(t, "status", "--node", url, "--token-file", wrongFile)
	if refused.code == 0 {
		t.Error("a wrong token is let in")
	}
	out = append(out, refused.stdout+refused.stderr...)
	started := run(t, "trade", "start", symbol, "--node", url, "--token-file", tokenFile)
	if started.code != 0 || !strings.Contains(started.stderr, "Not checked") {
		t.Errorf("trade start: exit code %d, errors %q; want a warning about the refused key", started.code, started.stderr)
	}
	out = append(out, started.stdout+started.stderr...)
	for _, command := range []string{"stream start " + symbol, "status", "status --json", "token list", "trade settings " + symbol, "cluster status", "cluster events"} {
		out = append(out, must(t, append(strings.Fields(command), "--node", url, "--token-file", tokenFile)...)...)
	}
	node.await("part started")
	var made api.Invitation
	if err := json.Unmarshal([]byte(must(t, "cluster", "invite", "--json", "--node", url, "--token-file", tokenFile)), &made); err != nil {
		t.Fatal(err)
	}
	secrets["join token"], _, _ = strings.Cut(made.Token, "@")
	out = append(out, must(t, "cluster", "rotate-secret", "--yes", "--node", url, "--token-file", tokenFile)...)
	saved, err := stored.ReadSaved(data)
	if err != nil || len(saved.Secrets) != 1 {
		t.Fatalf("%d secrets in the data directory, %v", len(saved.Secrets), err)
	}
	secrets["cluster's new secret"] = saved.Secrets[0].Text()

	site := site{t: t, url: url, secrets: secrets}
	secrets["session"] = site.login(token)
	site.send("POST", "/api/v1/session", fmt.Sprintf(`{"token":%q}`, secrets["wrong token"]))
	site.send("POST", "/api/v1/session", fmt.Sprintf(`{"%s":1}`, "x"))
	site.getAll()
	secrets.check(t, "what commands print", out)
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", node.command.Process.Pid)) // ps shows it to every user
	if err != nil || !bytes.Contains(line, []byte(data)) {
		t.Errorf("command line %q, %v", line, err)
	}
	secrets.check(t, "the node's command line", line)
	node.end(os.Interrupt)
	log := strings.Join(node.lines(), "\n")
	if !strings.Contains(log, "login refused") || !strings.Contains(log, "access token created") {
		t.Error("the log says nothing of tokens: was it the right one?")
	}
	secrets.check(t, "the log", []byte(log))
	checkFiles(t, data, secrets)
}

// checkFiles checks that no file in the data directory contains a secret. The file that saves the cluster's
// secret is exempt, but only its owner may have access.
func checkFiles(t *testing.T, dir string, secrets planted) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if path == stored.SavedPath(dir) { // it has to contain the cluster's secret
			info, err := d.Info()
			if err == nil && info.Mode().Perm() != 0o600 {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
			return err
		}
		content, err := os.ReadFile(path)
		secrets.check(t, path, content)
		files++
		return err
	})
	if err != nil || files == 0 {
		t.Errorf("%d files of the data directory looked at: %v", files, err)
	}
}

// site is a client that uses the node as a browser does, with a session cookie.
type site struct {
	t       *testing.T
	url     string
	secrets planted
	cookie  *http.Cookie
}

// login logs in with the token and returns the secret of the session.
func (s *site) login(token access.Secret) string {
	s.t.Helper()
	answer, err := http.Post(s.url+"/api/v1/session", "application/json", strings.NewReader(fmt.Sprintf(`{"token":%q}`, token.Text())))
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK || len(answer.Cookies()) != 1 {
		s.t.Fatalf("login: %d %s, %v", answer.StatusCode, body, err)
	}
	s.cookie = answer.Cookies()[0]
	if s.secrets.check(s.t, "the answer to the login", body); bytes.Contains(body, []byte(s.cookie.Value)) {
		s.t.Error("the session is in the answer's body, where scripts can read it")
	}
	return s.cookie.Value
}

// send sends a request with the session cookie and checks that the answer contains no secret. It returns the
// status code and the body.
func (s *site) send(method, path, body string) (int, []byte) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	request.AddCookie(s.cookie)
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	content, err := io.ReadAll(answer.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	s.secrets.check(s.t, method+" "+path, content)
	return answer.StatusCode, content
}

// getAll sends a GET request to every path of the API, except for streams and long profiles. It also gets the
// page and its assets.
func (s *site) getAll() {
	s.t.Helper()
	document, err := openapi3.NewLoader().LoadFromData(api.OpenAPI)
	if err != nil {
		s.t.Fatal(err)
	}
	answered := 0
	for path, item := range document.Paths.Map() {
		switch path {
		case "/api/v1/watch", "/api/v1/live", "/debug/pprof/profile", "/debug/pprof/trace":
			continue
		}
		if item.Get == nil {
			continue
		}
		path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, symbol)
		status, _ := s.send("GET", path+"?symbol="+symbol+"&limit=1000&all=true", "")
		if status == http.StatusOK {
			answered++
		}
	}
	if answered < 15 {
		s.t.Errorf("%d addresses have answered, want most", answered)
	}
	for _, profile := range []string{"goroutine?debug=2", "heap?debug=1", "allocs?debug=1"} {
		if status, _ := s.send("GET", "/debug/pprof/"+profile, ""); status != http.StatusOK {
			s.t.Errorf("profile %s: %d", profile, status)
		}
	}
	_, page := s.send("GET", "/", "")
	for _, asset := range regexp.MustCompile(`(?:src|href)="(/[^"]+)"`).FindAllSubmatch(page, -1) {
		s.send("GET", string(asset[1]), "")
	}
}
