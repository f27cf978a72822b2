package app

import (
	"context"
	"crypto/subtle"

	"hedgehog/node/access"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/auditlog"
)

// HasSecret reports whether a secret is that of a basket. Its errors contain neither the name nor the secret.
func (bs *Baskets) HasSecret(ctx context.Context, name string, secret access.Secret) (bool, error) {
	if bs.member.State().Index == 0 { // senders do not repeat after a 401
		return false, &requestError{member.ErrNotReady, "the node does not know the cluster's state yet: send the same request again, to any node"}
	}
	b, _, err := bs.db.Basket(ctx, name)
	if err != nil {
		return false, &requestError{member.ErrNotReady, "the node cannot read its database: send the same request again, to any node"}
	}
	return subtle.ConstantTimeCompare([]byte(b.SecretHash), []byte(access.HashOf(secret))) == 1, nil
}

// SignalWithSecret is Signal for a sender for whom HasSecret is true.
func (bs *Baskets) SignalWithSecret(ctx context.Context, name string, s api.Signal) (api.SignalAnswer, error) {
	return bs.signal(auditlog.WithAuthor(ctx, auditlog.Author{Channel: auditlog.Webhook}), name, "secret", s)
}
