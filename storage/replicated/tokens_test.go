package replicated_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

func hashOf(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }

// token returns a command that creates a token. The token's hash is that of its name.
func token(name, role string, expires exchange.Micros) replicated.Command {
	return replicated.Command{Token: &replicated.TokenChange{Name: name, Role: role, Hash: hashOf(name), Created: 7, Expires: expires}}
}

func revoke(name string) replicated.Command {
	return replicated.Command{Token: &replicated.TokenChange{Name: name, Revoke: true}}
}

func spoiledToken(spoil func(*replicated.TokenChange)) replicated.Command {
	c := token("a", "admin", 0)
	spoil(c.Token)
	return c
}

func TestTokensAreCreatedAndRevoked(t *testing.T) {
	db := storagetest.New(t)
	for _, c := range []replicated.Command{token("root", "admin", 0), token("bot", "trade", 9), token("eye", "read", 0), revoke("bot")} {
		if r := storagetest.Apply(t, db, c); r.Err != nil || r.Applied != 1 {
			t.Fatalf("%+v: %+v, want 1 applied", *c.Token, r)
		}
	}
	tokens := storagetest.State(t, db).Tokens
	want := []replicated.Token{{Name: "eye", Role: "read", Hash: hashOf("eye"), Created: 7}, {Name: "root", Role: "admin", Hash: hashOf("root"), Created: 7}}
	if len(tokens) != 2 || tokens[0] != want[0] || tokens[1] != want[1] {
		t.Errorf("tokens %+v, want %+v", tokens, want)
	}
	if r := storagetest.Apply(t, db, revoke("")); r.Err != nil || r.Applied != 2 || !slices.Equal(r.Tokens, want) || len(storagetest.State(t, db).Tokens) != 0 {
		t.Errorf("all revoked: %+v, left %+v", r, storagetest.State(t, db).Tokens)
	}
}

func TestAPermanentAdminTokenAlwaysExists(t *testing.T) {
	tests := map[string]struct {
		before []replicated.Command
		change replicated.Command
		want   error
	}{
		"the first is not an admin token":                {nil, token("bot", "trade", 0), replicated.ErrConflict},
		"the first expires":                              {nil, token("root", "admin", 9), replicated.ErrConflict},
		"duplicate name":                                 {[]replicated.Command{token("root", "admin", 0)}, token("root", "admin", 0), replicated.ErrConflict},
		"duplicate hash":                                 {[]replicated.Command{token("root", "admin", 0)}, spoiledToken(func(c *replicated.TokenChange) { c.Hash = hashOf("root") }), replicated.ErrInvalid},
		"revoke an unknown token":                        {[]replicated.Command{token("root", "admin", 0)}, revoke("bot"), replicated.ErrUnknownToken},
		"revoke the last admin token while others exist": {[]replicated.Command{token("root", "admin", 0), token("bot", "trade", 0)}, revoke("root"), replicated.ErrConflict},
		"the other admin token expires":                  {[]replicated.Command{token("root", "admin", 0), token("guest", "admin", 9)}, revoke("root"), replicated.ErrConflict},
		"another admin token remains":                    {[]replicated.Command{token("root", "admin", 0), token("heir", "admin", 0)}, revoke("root"), nil},
		"revoke the last token":                          {[]replicated.Command{token("root", "admin", 0)}, revoke("root"), nil},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t)
			for _, c := range tt.before {
				if r := storagetest.Apply(t, db, c); r.Err != nil {
					t.Fatal(r.Err)
				}
			}
			before := len(storagetest.State(t, db).Tokens)
			r := storagetest.Apply(t, db, tt.change)
			if !errors.Is(r.Err, tt.want) {
				t.Errorf("got %v, want %v", r.Err, tt.want)
			}
			if after := len(storagetest.State(t, db).Tokens); tt.want != nil && after != before {
				t.Errorf("%d tokens after a change that was refused, before %d", after, before)
			}
		})
	}
}
