package signals

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"

	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// MatchSecret reports whether a secret is a basket's current or former one. Its errors contain neither the name nor the secret.
func (sg *Signals) MatchSecret(ctx context.Context, name string, secret access.Secret) (current, former bool, err error) {
	if sg.member.State().Index == 0 { // senders do not repeat after a 401
		return false, false, &service.Error{Kind: member.ErrNotReady,
			Text: "the node does not know the cluster's state yet: send the same request again, to any node"}
	}
	b, _, err := sg.db.Basket(ctx, name)
	if err != nil {
		return false, false, &service.Error{Kind: member.ErrNotReady,
			Text: "the node cannot read its database: send the same request again, to any node"}
	}
	matches := func(hash string) bool {
		return subtle.ConstantTimeCompare([]byte(hash), []byte(access.HashOf(secret))) == 1
	}
	return matches(b.SecretHash), matches(b.FormerSecretHash), nil
}

// SendWithSecret is Send for a sender with the current secret. Nobody reads the answer of a webhook, so it also records a
// signal that is invalid.
func (sg *Signals) SendWithSecret(ctx context.Context, name string, s api.Signal) (api.SignalAnswer, error) {
	a, err := sg.signal(fromWebhook(ctx), name, secretSource, s)
	refused := errors.Is(err, service.ErrInvalid) || errors.Is(err, replicated.ErrConflict) || errors.Is(err, replicated.ErrInvalid)
	if a.Number == 0 && refused {
		sg.RecordUnread(ctx, name, err)
	}
	return a, err
}

// RecordUnread stores a request with a basket's secret as a refused signal, which raises an alert. It logs a failure to do so.
func (sg *Signals) RecordUnread(ctx context.Context, name string, reason error) {
	ctx, cancel := context.WithTimeout(fromWebhook(context.WithoutCancel(ctx)), sg.timeout)
	defer cancel()
	c := replicated.SignalChange{Basket: name, Received: sg.exchangeTime(), Refusal: strategy.ShortLine(reason.Error())}
	c.ID, c.Source = "unread-"+rand.Text(), secretSource
	if _, err := sg.member.Propose(ctx, replicated.Command{Signal: &c}); err != nil {
		sg.log.Error("invalid signal not recorded", "basket", name, "reason", reason, "error", err)
		return
	}
	sg.log.Warn("invalid signal refused", "basket", name, "reason", reason)
}

// secretSource is the source of signals that come with a basket's secret.
const secretSource = "secret"

func fromWebhook(ctx context.Context) context.Context {
	return auditlog.WithAuthor(ctx, auditlog.Author{Channel: auditlog.Webhook})
}

// NewSecret replaces the secret that can send signals to a basket.
func (sg *Signals) NewSecret(ctx context.Context, name string) (api.SignalSecret, error) {
	if _, err := sg.withSignals(ctx, name); err != nil {
		return api.SignalSecret{}, err
	}
	secret := access.NewToken()
	change := &replicated.SecretChange{Basket: name, Hash: access.HashOf(secret)}
	if _, err := sg.member.Change(ctx, replicated.Command{Secret: change}); err != nil {
		return api.SignalSecret{}, err
	}
	sg.log.Info("secret of a basket replaced", "basket", name, "by", access.CallerName(ctx, sg.member.Name()))
	return api.SignalSecret{Secret: secret.Text()}, nil
}
