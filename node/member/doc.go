// Package member makes a node a member of its cluster.
//
// A Member finds the other nodes by gossip, takes part in the replicated log (Raft),
// keeps the replicated state, and holds the leases under which its node may act. On the
// leader it also runs the controller, which assigns the symbols. The package cluster has
// the rules; this one connects them to the network and the database.
//
// A node's identity is its cluster, the generation of its state, and its data directory. bootstrap.go
// settles it for a new node, admission.go checks that of the others, and view.go derives the list of
// members and voters.
//
// Four subjects have types of their own. Contacts knows which nodes can work together, Replicas compares the nodes' states,
// Halts keeps a halt from being lost, and Secrets admits machines and replaces the cluster's secret.
//
// The node makes a Member with New, connects it to its other parts with Open and runs it
// with Run. Every change of the replicated state goes through Propose, on any node.
package member
