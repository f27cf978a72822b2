package web_test

import (
	"bufio"
	"bytes"
	"context"
	"net/http/httptest"
	"testing"
	"time"

	"hedgehog/node/web"
	"hedgehog/node/web/browsertest"
)

// This test shows the page states that are rare on a real node, such as a lost connection, a lost quorum or a
// read-only role. The script fakes the API. The files come from Handler, so that the browser also applies
// their headers.
func TestThePageShowsRareStatesInABrowser(t *testing.T) {
	server := httptest.NewServer(web.Handler(web.Built()))
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 18*time.Minute)
	defer cancel()
	command := browsertest.Script(ctx, t, ".", "states.mjs", server.URL+"/")
	output, err := command.CombinedOutput()
	for lines := bufio.NewScanner(bytes.NewReader(output)); lines.Scan(); {
		t.Log(lines.Text())
	}
	if err != nil {
		t.Error(err)
	}
}
