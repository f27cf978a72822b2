package admin

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
)

// Tokens lists, creates and revokes the access tokens of the cluster.
type Tokens struct {
	now    func() time.Time
	db     *replicated.DB
	member *member.Member
	access *access.Authenticator
	log    *slog.Logger
}

// List returns the access tokens of the cluster, without their secrets.
func (ts *Tokens) List(ctx context.Context) ([]api.Token, error) {
	state, err := ts.db.ClusterState(ctx)
	if err != nil {
		return nil, err
	}
	tokens := []api.Token{}
	for _, t := range state.Tokens {
		tokens = append(tokens, api.Token{Name: t.Name, Role: t.Role, CreatedUS: t.Created, ExpiresUS: t.Expires})
	}
	return tokens, nil
}

// Create creates an access token. Only its answer has the secret.
func (ts *Tokens) Create(ctx context.Context, request api.NewToken) (api.MadeToken, error) {
	now := exchange.MicrosOf(ts.now())
	if request.ExpiresUS != 0 && request.ExpiresUS <= now {
		return api.MadeToken{}, service.Invalid("expires_us %d: want a time in the future, or 0 for no end", request.ExpiresUS)
	}
	secret := access.NewToken()
	made := api.Token{Name: request.Name, Role: request.Role, CreatedUS: now, ExpiresUS: request.ExpiresUS}
	hash := access.HashOf(secret)
	err := ts.changeToken(ctx, hash, true, replicated.TokenChange{
		Name: made.Name, Role: made.Role, Hash: hash, Created: now, Expires: made.ExpiresUS, By: access.CallerName(ctx, ts.member.Name()),
	})
	if err != nil {
		return api.MadeToken{}, err
	}
	return api.MadeToken{Token: made, Secret: secret.Text()}, nil
}

// Revoke revokes an access token.
func (ts *Tokens) Revoke(ctx context.Context, name string) error {
	state, err := ts.db.ClusterState(ctx)
	if err != nil {
		return err
	}
	hash := ""
	for _, t := range state.Tokens {
		if t.Name == name {
			hash = t.Hash
		}
	}
	if hash == "" { // an empty name would be all of them
		return fmt.Errorf("%w: %q: check the spelling", replicated.ErrUnknownToken, name)
	}
	return ts.changeToken(ctx, hash, false, replicated.TokenChange{Name: name, Revoke: true, By: access.CallerName(ctx, ts.member.Name())})
}

// RevokeAll revokes all access tokens, for operators who have lost the last one. An operator
// who can start a node has the cluster's secret, and so full access anyway.
func (ts *Tokens) RevokeAll(ctx context.Context) error {
	ctx = auditlog.WithAuthor(ctx, auditlog.Author{Channel: auditlog.CLI})
	result, err := ts.member.Propose(ctx, replicated.Command{Token: &replicated.TokenChange{Revoke: true, By: "--revoke-tokens on " + ts.member.Name()}})
	switch {
	case err == nil:
		ts.log.Warn("all tokens have been revoked, as --revoke-tokens asks: start the node without it next time", "revoked", result.Applied)
	case ctx.Err() == nil:
		ts.log.Error("tokens not revoked", "error", err)
	}
	return err
}

// tokenTimeout is the maximum time to wait until this node has applied a change of tokens.
const tokenTimeout = 2 * time.Second

// changeToken commits a change and waits until this node has applied it, which means that the
// token with that hash is present or, if present is false, absent.
func (ts *Tokens) changeToken(ctx context.Context, hash string, present bool, change replicated.TokenChange) error {
	ctx, cancel := ts.member.Detach(ctx)
	defer cancel()
	if _, err := ts.member.Propose(ctx, replicated.Command{Token: &change}); err != nil {
		return err
	}
	// The change is committed, so a timeout is not an error.
	ctx, cancel = context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	ts.access.WaitForToken(ctx, hash, present)
	return nil
}
