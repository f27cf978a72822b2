package access_test

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"

	"hedgehog/node/api/access"
)

func port(n int) net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: n} }

// prove returns the proof for a challenge that has arrived at the address.
func (h *harness) prove(challenge string, address net.Addr) string {
	r := request("")
	r.Header.Set(access.ChallengeHeader, challenge)
	return h.Prove(r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, address)))
}

func TestProofIsOfOneTokenChallengeAndAddress(t *testing.T) {
	h, token := newHarness(), secretOf(access.Admin)
	challenge, want := access.NewChallenge(token, port(8080))
	if strings.Contains(challenge, token.Text()) || strings.Contains(challenge, access.HashOf(token)) {
		t.Errorf("the challenge %q reveals the token or its hash", challenge)
	}
	if got := h.prove(challenge, port(8080)); got != want {
		t.Errorf("proof %q, want %q", got, want)
	}
	if h.prove(challenge, port(8081)) == want {
		t.Error("the proof is the same at another address")
	}
	if _, next := access.NewChallenge(token, port(8080)); next == want {
		t.Error("the proof is the same for the next challenge")
	}
	h.SetTokens(tokensOf(access.Read), true)
	if got := h.prove(challenge, port(8080)); got != "" {
		t.Errorf("proof %q of a revoked token", got)
	}
}

func FuzzChallengeWithoutATokenGetsNoProof(f *testing.F) {
	for _, challenge := range []string{"", ".", "a.b", access.HashOf(secretOf(access.Admin)) + ".b"} {
		f.Add(challenge)
	}
	h := newHarness()
	f.Fuzz(func(t *testing.T, challenge string) {
		if got := h.prove(challenge, port(8080)); got != "" {
			t.Errorf("proof %q", got)
		}
	})
}
