// Package access authenticates the callers of a node's HTTP API and defines their roles.
//
// A caller sends a token in the Authorization header, or logs in with the token and sends
// the session's cookie. The tokens are part of the cluster's replicated state, which has
// only their hashes. Each node has an Authenticator, and passes it the tokens with SetTokens
// when they change. Sessions exist on one node only. They end when the node stops, when
// their token is revoked or expires, and after SessionLife.
//
// While the cluster has no tokens, programs on the node's machine have full access without
// one, and all other callers have none.
//
// If the credentials of a request end while it is handled, its context is cancelled with
// ErrEnded as the cause.
package access
