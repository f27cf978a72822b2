package setup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
)

// state is what a data directory has.
type state struct {
	replicated.RiskState
	// exchange is the name of the cluster's exchange. It is empty until a node has run or "hedgehog join" has succeeded.
	exchange string
	cluster  bool // there are other nodes
}

// readState reads a data directory, which need not exist. A node may run on it.
func readState(ctx context.Context, dir string) (state, error) {
	saved, err := member.ReadSaved(dir)
	if err != nil {
		return state{}, err
	}
	s := state{exchange: saved.Settings["exchange"], cluster: len(saved.Members) > 0}
	db, err := storage.OpenReadOnly(ctx, local.DatabasePath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return s, err
	}
	defer func() { _ = db.Close() }()
	members, err := db.Replicated.MemberNames(ctx)
	if err != nil {
		return s, err
	}
	if len(members) > 0 {
		s.cluster = len(members) > 1
	}
	s.RiskState, err = db.Replicated.RiskState(ctx)
	s.exchange = cmp.Or(s.Account.Exchange, s.exchange)
	return s, err
}

// isNew reports whether no node has had an account in the directory yet.
func (s state) isNew() bool { return s.Account.Exchange == "" }

// positions returns the number of open positions.
func (s state) positions() (n int) {
	for _, a := range s.Assets {
		n += a.Positions
	}
	return n
}
