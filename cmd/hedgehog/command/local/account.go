package local

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"hedgehog/exchange/registry"
	"hedgehog/node/member"
	"hedgehog/storage"
)

// HasAccount reports whether a data directory has or has joined an account at an exchange other than sim. A directory that
// cannot be read counts as having one.
func HasAccount(ctx context.Context, dir string) bool {
	saved, err := member.ReadSaved(dir)
	if err != nil {
		return true
	}
	joined := cmp.Or(saved.Settings["exchange"], registry.Sim)
	db, err := storage.OpenReadOnly(ctx, DatabasePath(dir))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist) || joined != registry.Sim
	}
	defer func() { _ = db.Close() }()
	state, err := db.Replicated.RiskState(ctx)
	return err != nil || cmp.Or(state.Account.Exchange, joined) != registry.Sim
}
