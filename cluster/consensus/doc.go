// Package consensus replicates commands to all nodes of the cluster with Raft.
//
// A Consensus runs one member of the Raft group (hashicorp/raft). The log and the votes
// are stored in Dir/raft. Committed commands are applied in batches to the node's
// StateMachine, which stores the replicated state in the node's database.
//
// Package node creates a Consensus and runs it. The controller on the leader proposes
// commands and keeps the members of the group as ChooseServers suggests.
//
// Guarantees:
//
//   - If Propose returns no error, a quorum has stored the command, this node has
//     applied it, and it survives the loss of any minority of the voters. After
//     ErrNotLeader the command will never be applied. After ErrUnknownOutcome it may or
//     may not be applied, now or later.
//   - Every state machine gets the same commands in the same order, each exactly once. If
//     a batch cannot be stored, no later command is applied and Run returns ErrApply.
//     After a restart, the node continues from its log.
//   - VerifyLeader returns nil only if a quorum of the voters has responded, in one term,
//     to messages that were sent after the call began. The leases depend on this. The
//     library's own check is weaker: it also counts responses of non-voters, and responses
//     to earlier messages, which may still be in the socket buffers of a paused node.
//   - An entry or a snapshot that does not match its checksum is neither sent nor applied.
//     A snapshot of the state machine replaces it. If that lacks it, Run returns ErrCorrupt.
//   - Resign ends a leadership even while the disk hangs. Stalled tells when it does.
//   - A node that has lost its Raft directory must start with another Start.Directory. It
//     then counts toward no election or commit until SetServers has made it a voter again.
//   - When Run returns, all connections and files are closed and all goroutines have ended.
//     A leader transfers its leadership first.
package consensus
