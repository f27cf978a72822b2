package api

import (
	"context"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/node/api/access"
)

// Session is the access of the caller: GET /session, and the response to a Login.
type Session struct {
	// How the caller is authenticated.
	Access access.Kind `json:"access"`
	Role   string      `json:"role" enum:"none,read,trade,admin"`
	Name   string      `json:"name"` // name of the token
	// When the access expires, 0 if never.
	ExpiresUS exchange.Micros `json:"expires_us,omitempty"`
	Tokens    bool            `json:"tokens"` // whether tokens exist, so that callers need one
	Node      string          `json:"node"`
	Version   string          `json:"version"`
	// The id of the node's cluster, empty until it has one. It is public, so it does not prove that the answer is from a node.
	ClusterID string `json:"cluster_id,omitempty"`
	// The answer to the header Hedgehog-Challenge, with which commands check that the node knows their token before they send it.
	Proof string `json:"proof,omitempty"`
}

// Login starts a session: POST /session. The response sets the session cookie. DELETE /session ends the session.
type Login struct {
	Token access.Secret `json:"token"`
}

// Token is a token without its secret: GET /tokens.
type Token struct {
	Name      string          `json:"name"`
	Role      string          `json:"role" enum:"read,trade,admin"`
	CreatedUS exchange.Micros `json:"created_us"`
	ExpiresUS exchange.Micros `json:"expires_us,omitempty"` // 0 means never
}

// NewToken requests a new token: POST /tokens.
type NewToken struct {
	Name string `json:"name"` // 1 to 63 letters, digits, '.', '_' or '-'
	Role string `json:"role" enum:"read,trade,admin"`
	// When the token expires, 0 if never.
	ExpiresUS exchange.Micros `json:"expires_us,omitempty"`
}

// MadeToken is a new token with its secret, which no later response contains.
type MadeToken struct {
	Token
	Secret string `json:"token"`
}

// SetToken sets the token that the client sends with every request. It must be called
// before the first request.
func (c *Client) SetToken(token access.Secret) { c.token = token }

// HasToken reports whether the client has a token.
func (c *Client) HasToken() bool { return c.token != "" }

// credentials returns the headers that identify the client.
func (c *Client) credentials() http.Header {
	h := make(http.Header)
	if c.token != "" {
		h.Set("Authorization", "Bearer "+c.token.Text())
	}
	if c.agent != "" {
		h.Set("User-Agent", c.agent)
	}
	return h
}

// IsPlaintext reports whether the client sends its requests, and so its token,
// unencrypted over the network.
func (c *Client) IsPlaintext() bool {
	return c.base.Scheme != "https" && !access.IsLoopbackHost(c.base.Host)
}

// Session returns the caller's access to the node.
func (c *Client) Session(ctx context.Context) (Session, error) {
	return get[Session](ctx, c, "/session", nil)
}

// Tokens returns the cluster's tokens, without their secrets.
func (c *Client) Tokens(ctx context.Context) ([]Token, error) {
	return get[[]Token](ctx, c, "/tokens", nil)
}

// CreateToken creates a token.
func (c *Client) CreateToken(ctx context.Context, r NewToken) (MadeToken, error) {
	return post[MadeToken](ctx, c, "/tokens", r)
}

// RevokeToken revokes a token on every node.
func (c *Client) RevokeToken(ctx context.Context, name string) error {
	return c.call(ctx, http.MethodDelete, "/tokens/"+url.PathEscape(name), nil, nil, nil)
}
