// Package backup writes the replicated state of the cluster to files, and reads them again.
//
// Every node runs a Writer, which writes its own copy of the state to a directory of its machine. So
// any machine that survives has the latest backups, and a backup needs neither a leader nor a majority.
//
// The leader also writes one before it raises the cluster's version, since the former release refuses later ones. For state
// from before the previous release, each node does that at its start. The rotation keeps the latest such backup of each version.
//
// A backup is a gzip file. Its first line is a Header in JSON, and after it comes a snapshot of
// package storage, which has a checksum. Backups are complete or absent: a file gets its name after it
// was flushed to the disk.
package backup
