// Package copies makes the history that any node has collected available on every node.
//
// A reader calls Copier.Fetch and then reads the local database. Fetch asks the other nodes what they hold, copies what
// this node lacks, asks the exchange for the rest, and returns what is still missing. Copier.Run does the same in the
// background, so that the history survives the loss of a disk.
//
// Nodes only pull. Storing a row twice has no effect, so fetches need no locks, and can be interrupted at any point.
// Each kind of history implements the interface in kind.go.
package copies
