package service

import (
	"context"
	"log/slog"
	"net/url"
	"slices"
	"time"

	"hedgehog/cluster"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// QueryTimeout is how long other nodes have to answer a query.
const QueryTimeout = 2 * time.Second

// QueryNodes sends a query to all living nodes in parallel. It returns their answers, this node's
// first, and the sorted names of those that have not answered in time.
func QueryNodes[Q, T any](
	ctx context.Context, m *member.Member, log *slog.Logger, timeout time.Duration, path string, query Q,
	local func(context.Context, Q) (T, error),
) (answers []T, missing []string, err error) {
	mine, err := local(ctx, query)
	if err != nil {
		return nil, nil, err
	}
	answers, missing = QueryPeers[T](ctx, m, log, timeout, path, query)
	return append([]T{mine}, answers...), missing, nil
}

// QueryPeers is QueryNodes without this node.
func QueryPeers[T any](
	ctx context.Context, m *member.Member, log *slog.Logger, timeout time.Duration, path string, query any,
) (answers []T, missing []string) {
	address := url.URL{Path: path, RawQuery: api.EncodeQuery(query)}
	return AskPeers(ctx, m, log, timeout, path, func(ctx context.Context, node string) (theirs T, err error) {
		err = m.Get(ctx, node, address.String(), &theirs)
		return theirs, err
	})
}

// AskPeers calls ask for all other living nodes in parallel. It returns the answers, and the sorted names of the nodes for
// which ask has failed.
func AskPeers[T any](
	ctx context.Context, m *member.Member, log *slog.Logger, timeout time.Duration, path string,
	ask func(ctx context.Context, node string) (T, error),
) (answers []T, missing []string) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	others := slices.DeleteFunc(m.Peers(), func(p cluster.Peer) bool { return p.Name == m.Name() })
	theirs, errs := member.AskAll(others, func(p cluster.Peer) (T, error) { return ask(ctx, p.Name) })
	for i, p := range others {
		if errs[i] != nil {
			log.Debug("node did not answer a query", "peer", p.Name, "path", path, "error", errs[i])
			missing = append(missing, p.Name)
			continue
		}
		answers = append(answers, theirs[i])
	}
	return answers, missing
}
