package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net"
	"net/http"
	"strings"
)

// ChallengeHeader is the header with which a client asks a node to prove that it knows a token.
const ChallengeHeader = "Hedgehog-Challenge"

// NewChallenge returns a new value of ChallengeHeader, and the proof with which only a node that listens at the address
// and has the token's hash can answer it. Neither reveals the token or its hash.
func NewChallenge(token Secret, address net.Addr) (challenge, proof string) {
	hash := HashOf(token)
	challenge = HashOf(Secret(hash)) + "." + randomText()
	return challenge, proofOf(hash, address, challenge)
}

// Prove returns the proof for the challenge of a request, "" if there is none or its token is unknown. The proof includes
// the address at which the request has arrived, so it is of no use to a program that relays requests from another one.
func (a *Authenticator) Prove(r *http.Request) string {
	challenge := r.Header.Get(ChallengeHeader)
	id, _, found := strings.Cut(challenge, ".")
	address, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if !found || !ok {
		return ""
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for hash := range a.tokens {
		if HashOf(Secret(hash)) == id {
			return proofOf(hash, address, challenge)
		}
	}
	return ""
}

func proofOf(hash string, address net.Addr, challenge string) string {
	mac := hmac.New(sha256.New, []byte(hash))
	mac.Write([]byte(address.String() + " " + challenge))
	return hex.EncodeToString(mac.Sum(nil))
}
