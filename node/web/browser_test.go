package web_test

import (
	"bufio"
	"bytes"
	"context"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"hedgehog/node/web"
	"hedgehog/node/web/browsertest"
)

// This test shows the page states that are rare on a real node, such as a lost connection, a lost quorum or a
// read-only role. The script fakes the API. The files come from Handler, so that the browser also applies
// their headers.
func TestThePageShowsRareStatesInABrowser(t *testing.T) {
	browsertest.Script(t.Context(), t, ".", "") // skips the test if the page cannot be tested
	// In one browser, the steps would outlast all other tests.
	for _, half := range []string{"0", "1"} {
		t.Run(half, func(t *testing.T) {
			t.Parallel()
			showRareStates(t, half)
		})
	}
}

func showRareStates(t *testing.T, half string) {
	server := httptest.NewServer(web.Handler(web.Built()))
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 18*time.Minute)
	defer cancel()
	command := browsertest.Script(ctx, t, ".", "states.mjs", server.URL+"/", half)
	if views := os.Getenv("STATE_VIEWS"); views != "" { // make verify names those that a change concerns
		command.Env = append(command.Env, "VIEWS="+views)
	}
	output, err := command.CombinedOutput()
	for lines := bufio.NewScanner(bytes.NewReader(output)); lines.Scan(); {
		t.Log(lines.Text())
	}
	if err != nil {
		t.Error(err)
	}
}
