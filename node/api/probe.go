package api

import (
	"bufio"
	"context"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"hedgehog/node/api/access"
)

// ErrUnproven is returned by the function of SetTokenDial when a node may have the request, but not the token.
var ErrUnproven = errors.New("the node does not prove that it knows the token")

// SetTokenDial sets the function that opens connections for requests with the token. If it returns ErrUnproven, the
// request is sent without the token, on a connection of SetDial. It must be called before the first request.
func (c *Client) SetTokenDial(dial Dial) { c.withToken = newConnector(dial) }

// connector returns the source of the client's connections.
func (c *Client) connector() *connector {
	if c.pinned != nil {
		return c.pinned
	}
	if c.token != "" && c.withToken != nil {
		return c.withToken
	}
	return c.plain
}

func (c *Client) withoutToken() *Client {
	other := *c
	other.token = ""
	return &other
}

// Probe asks the program at the other end of a new connection for its Session, without sending the token. It reports
// whether that is a node which knows the token and listens at the connection's address. Only then can conn be used further.
func (c *Client) Probe(ctx context.Context, conn net.Conn) (s Session, proven bool, err error) {
	request, err := http.NewRequest(http.MethodGet, "http://"+c.base.Host+"/api/v1/session", nil)
	if err != nil {
		return s, false, err
	}
	challenge, proof := access.NewChallenge(c.token, conn.RemoteAddr())
	if c.token != "" {
		request.Header.Set(access.ChallengeHeader, challenge)
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := request.Write(conn); err != nil {
		return s, false, err
	}
	response, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxLine)), request)
	if err != nil {
		return s, false, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return s, false, err
	}
	if response.StatusCode != http.StatusOK || json.Unmarshal(body, &s) != nil || s.Node == "" {
		return Session{}, false, fmt.Errorf("the answer, with status %d, is not that of a node", response.StatusCode)
	}
	return s, hmac.Equal([]byte(s.Proof), []byte(proof)), nil
}
