package replicated

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// Token describes an access token of the API. It has only the token's hash.
type Token struct {
	Name    string
	Role    string // read, trade or admin
	Hash    string // SHA-256 of the token in hexadecimal
	Created exchange.Micros
	Expires exchange.Micros // 0: never
}

// roleAdmin is the role that may create tokens.
const roleAdmin = "admin"

// permanentAdmin reports whether the token can always be used to create others.
func (t Token) permanentAdmin() bool { return t.Role == roleAdmin && t.Expires == 0 }

// TokenChange creates a token or revokes tokens. While any tokens exist, one of them must
// be an admin token that does not expire, because nobody could create another one
// otherwise. A change that violates this rule, or creates a token whose name exists, fails
// with ErrConflict; revoking an unknown token fails with ErrUnknownToken. Result.Tokens are
// the created or revoked tokens.
type TokenChange struct {
	Name    string          `json:"name,omitempty"`
	Role    string          `json:"role,omitempty"` // this and the following fields: see Token
	Hash    string          `json:"hash,omitempty"`
	Created exchange.Micros `json:"created,omitempty"`
	Expires exchange.Micros `json:"expires,omitempty"`
	Revoke  bool            `json:"revoke,omitempty"` // revoke the token with this name, or all tokens if Name is empty
	By      string          `json:"by,omitempty"`     // who requested the change, for the nodes' logs
}

func (c *TokenChange) validate() error {
	if err := validText("by", c.By); err != nil {
		return err
	}
	if c.Revoke {
		if *c != (TokenChange{Name: c.Name, Revoke: true, By: c.By}) {
			return invalid("revoke", c.Revoke, "no other field than the token's name")
		}
		return validNode("token name", c.Name, true)
	}
	if !slices.Contains([]string{"read", "trade", roleAdmin}, c.Role) {
		return invalid("role", fmt.Sprintf("%.40q", c.Role), "read, trade or admin")
	}
	if sum, err := hex.DecodeString(c.Hash); err != nil || len(sum) != 32 || hex.EncodeToString(sum) != c.Hash {
		return invalid("hash", "of the token", "64 hexadecimal digits") // do not reveal it
	}
	return cmp.Or(validNode("token name", c.Name, false), validNumber("created", int64(c.Created), 0), validNumber("expires", int64(c.Expires), 0))
}

func (c *TokenChange) scope() Scope { return Scope{All: true} }

func (c *TokenChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	permanent, others, err := countTokens(ctx, tx, c.Name)
	if err != nil {
		return Result{}, err
	}
	var changed []Token
	if c.Revoke {
		changed, err = revokeTokens(ctx, tx, c.Name, permanent, others)
	} else {
		changed, err = c.create(ctx, tx, permanent)
	}
	return Result{Applied: len(changed), Tokens: changed}, err
}

// create creates a token. permanent is the number of others that are permanent admin tokens.
func (c *TokenChange) create(ctx context.Context, tx sqlite.Tx, permanent int) ([]Token, error) {
	t := Token{Name: c.Name, Role: c.Role, Hash: c.Hash, Created: c.Created, Expires: c.Expires}
	_, err := scanToken(tx.Row(ctx, selectTokens+" WHERE name = ?", c.Name))
	switch {
	case err == nil:
		return nil, fmt.Errorf("%w: token %s exists already: choose another name, or revoke it first", ErrConflict, c.Name)
	case !sqlite.IsNoRows(err):
		return nil, err
	case permanent == 0 && !t.permanentAdmin():
		return nil, fmt.Errorf("%w: the first token must have the role admin and must not expire, because nobody could create another one otherwise", ErrConflict)
	}
	_, err = tx.Exec(ctx, "INSERT INTO tokens (name, role, hash, created_time, expires_time) VALUES (?, ?, ?, ?, ?)",
		t.Name, t.Role, t.Hash, int64(t.Created), int64(t.Expires))
	return []Token{t}, err
}

// countTokens returns the number of tokens other than the named one, and how many of them
// are permanent admin tokens.
func countTokens(ctx context.Context, tx sqlite.Tx, name string) (permanent, others int, err error) {
	err = tx.Row(ctx, "SELECT coalesce(sum(role = 'admin' AND expires_time = 0), 0), count(*) FROM tokens WHERE name <> ?", name).Scan(&permanent, &others)
	return permanent, others, err
}

// revokeTokens revokes the named token, or all tokens if name is empty.
func revokeTokens(ctx context.Context, tx sqlite.Tx, name string, permanent, others int) ([]Token, error) {
	revoked, err := sqlite.Collect(ctx, tx, scanToken, selectTokens+" WHERE ?1 IN ('', name) ORDER BY name", name)
	switch {
	case err != nil:
		return nil, err
	case name != "" && len(revoked) == 0:
		return nil, fmt.Errorf("%w: %q: check the spelling", ErrUnknownToken, name)
	case name != "" && permanent == 0 && others > 0:
		return nil, fmt.Errorf("%w: %s is the last permanent admin token: create another one first, or revoke the other tokens", ErrConflict, name)
	}
	_, err = tx.Exec(ctx, "DELETE FROM tokens WHERE ?1 IN ('', name)", name)
	return revoked, err
}

const selectTokens = "SELECT name, role, hash, created_time, expires_time FROM tokens"

func scanToken(row sqlite.Scanner) (t Token, err error) {
	err = row.Scan(&t.Name, &t.Role, &t.Hash, &t.Created, &t.Expires)
	return t, err
}
