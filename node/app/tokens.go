package app

import (
	"context"
	"fmt"
	"time"

	"hedgehog/node/access"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// Tokens returns the access tokens of the cluster, without their secrets.
func (app *App) Tokens(ctx context.Context) ([]api.Token, error) {
	state, err := app.db.Replicated.ClusterState(ctx)
	if err != nil {
		return nil, err
	}
	tokens := []api.Token{}
	for _, t := range state.Tokens {
		tokens = append(tokens, api.Token{Name: t.Name, Role: t.Role, CreatedUS: t.Created, ExpiresUS: t.Expires})
	}
	return tokens, nil
}

// CreateToken creates an access token. Only its answer has the secret.
func (app *App) CreateToken(ctx context.Context, request api.NewToken) (api.MadeToken, error) {
	now := app.micros()
	if request.ExpiresUS != 0 && request.ExpiresUS <= now {
		return api.MadeToken{}, invalid("expires_us %d: want a time in the future, or 0 for no end", request.ExpiresUS)
	}
	secret := access.NewToken()
	made := api.Token{Name: request.Name, Role: request.Role, CreatedUS: now, ExpiresUS: request.ExpiresUS}
	hash := access.HashOf(secret)
	err := app.changeToken(ctx, hash, true, replicated.TokenChange{
		Name: made.Name, Role: made.Role, Hash: hash, Created: now, Expires: made.ExpiresUS, By: app.callerName(ctx),
	})
	if err != nil {
		return api.MadeToken{}, err
	}
	return api.MadeToken{Token: made, Secret: secret.Text()}, nil
}

// RevokeToken revokes an access token.
func (app *App) RevokeToken(ctx context.Context, name string) error {
	state, err := app.db.Replicated.ClusterState(ctx)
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
	return app.changeToken(ctx, hash, false, replicated.TokenChange{Name: name, Revoke: true, By: app.callerName(ctx)})
}

// RevokeAllTokens revokes all access tokens, for operators who have lost the last one. An operator
// who can start a node has the cluster's secret, and so full access anyway.
func (app *App) RevokeAllTokens(ctx context.Context) error {
	result, err := app.member.Propose(ctx, replicated.Command{Token: &replicated.TokenChange{Revoke: true, By: "--revoke-tokens on " + app.config.Node}})
	switch {
	case err == nil:
		app.log.Warn("all tokens have been revoked, as --revoke-tokens asks: start the node without it next time", "revoked", result.Applied)
	case ctx.Err() == nil:
		app.log.Error("tokens not revoked", "error", err)
	}
	return err
}

// tokenTimeout is the maximum time to wait until this node has applied a change of tokens.
const tokenTimeout = 2 * time.Second

// changeToken commits a change and waits until this node has applied it, which means that the
// token with that hash is present or, if present is false, absent.
func (app *App) changeToken(ctx context.Context, hash string, present bool, change replicated.TokenChange) error {
	ctx, cancel := app.member.Detach(ctx)
	defer cancel()
	if _, err := app.member.Propose(ctx, replicated.Command{Token: &change}); err != nil {
		return err
	}
	// The change is committed, so a timeout is not an error.
	ctx, cancel = context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	app.access.WaitForToken(ctx, hash, present)
	return nil
}

// callerName returns a description of the request's caller for the logs of all nodes.
func (app *App) callerName(ctx context.Context) string {
	c := access.CallerFrom(ctx)
	if c.Kind == access.Local {
		return "a local user of " + app.config.Node
	}
	return "token " + c.Name
}
