package admin

import (
	"context"
	"errors"
	"fmt"
	"os"

	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

const drillPath = "/api/v1/drill"

// Drill has a node killed, as a test of the failover. If kill is set, that is this node: the caller must send the
// answer and then kill the process.
func (c *Cluster) Drill(ctx context.Context, request api.DrillRequest) (plan api.Plan, kill bool, err error) {
	// The entry comes first, since the drill may kill this node or the leader.
	entry := auditlog.Entry{Kind: auditlog.Cluster, Action: "drill", Changes: []auditlog.Change{{Name: request.Node}}}
	if request.Node != c.member.Name() {
		if _, ok := c.member.State().Members[request.Node]; !ok {
			return plan, false, c.unknownNode(request.Node)
		}
		c.member.Record(ctx, c.member.Entry(ctx, "", entry))
		err = c.member.Post(ctx, request.Node, drillPath, request, &plan)
		if _, refused := errors.AsType[*member.CallError](err); refused {
			entry.Outcome = auditlog.Refused
			c.member.Record(ctx, c.member.Entry(ctx, "", entry))
		}
		return plan, false, err
	}
	safety, err := c.db.RiskState(ctx)
	if err != nil {
		return plan, false, err
	}
	switch {
	case safety.Account.Money == strategy.RealMoney && !request.RealMoney:
		return plan, false, fmt.Errorf("%w: the cluster trades with real money: use --real-money if you want the drill anyway", replicated.ErrConflict)
	case os.Getenv("NOTIFY_SOCKET") == "" && !request.RestartByHand:
		return plan, false, fmt.Errorf("%w: %s is not a systemd service, so it would not restart: "+
			phrase.RestartByHand+" if you or another program will restart it", replicated.ErrConflict, request.Node)
	}
	c.member.Record(ctx, c.member.Entry(ctx, "", entry))
	c.log.Warn("killed by a drill")
	return api.Plan{Symbols: c.member.Owned(), Moves: []api.Move{}}, true, nil
}
