// Package node has the command "hedgehog node", which runs a node. It turns flags and the
// environment into a configuration, and chooses the data directory and the ports that these leave open, so
// that several nodes can run on one machine. hedgehog/node does the rest.
package node
