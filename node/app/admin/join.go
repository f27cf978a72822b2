package admin

import (
	"context"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/app/service"
)

// Invite creates a token with which other machines can join the cluster.
func (c *Cluster) Invite(ctx context.Context, request api.InviteRequest) (api.Invitation, error) {
	expires := request.ExpiresUS.Time()
	if valid := expires.Sub(c.now()); valid <= 0 || valid > maxInviteTime {
		return api.Invitation{}, service.Invalid("a join token that expires at %s: want a time within the next 24 hours", expires.UTC().Format(time.RFC3339))
	}
	if request.Uses < 1 || request.Uses > api.MaxInviteUses {
		return api.Invitation{}, service.Invalid("a join token for %d machines: want 1 to %d", request.Uses, api.MaxInviteUses)
	}
	token, err := c.member.Secrets().Invite(request.Uses, expires)
	if err != nil {
		return api.Invitation{}, err
	}
	return api.Invitation{Token: token.Text(), Uses: request.Uses, ExpiresUS: request.ExpiresUS}, nil
}

// maxInviteTime is how long a join token can be valid.
const maxInviteTime = 24 * time.Hour

// RotateSecret replaces the cluster's secret on all nodes.
func (c *Cluster) RotateSecret(ctx context.Context) (api.Rotation, error) {
	return c.member.Secrets().Rotate(ctx)
}
