// Package peer provides authenticated, encrypted connections between the nodes of a
// cluster.
//
// All nodes share one Secret. From it, each node derives the gossip key, a public
// cluster id, and the key of a certificate authority. At every start a node issues
// itself a new certificate with its name (Identity); the private key never leaves
// the process. Both sides of a connection must present such a certificate, so
// nobody without the secret can connect, accept connections or read the traffic.
// Any node that has the secret is trusted, including the name that it claims. A member's
// certificate also has its Claims, by which the other end can refuse a node with the wrong data.
//
// A Port is a node's TLS port. Raft, calls between nodes and event forwarding share
// it: each is a protocol with its own Listener and Dial. The node package creates
// the Port and runs it. A Port accepts connections of members only, and clients that
// are silent, slow or send garbage do not delay others. PeerName returns the name of
// the node at the other end. Raft and calls send repeated messages as short references, if both
// nodes support that.
//
// A Port can have several identities, each for another secret: while the cluster's secret is
// replaced, and for guests, who have a join token and can only use the protocol Join. A client
// names its secret by its public id, and the port presents the identity for it.
package peer
