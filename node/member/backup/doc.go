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
//
// The account's orders and fills are not replicated, and grow without a bound. So a HistoryWriter writes them apart, with its own pause:
//
//	history/CLUSTER-NODE/since-TIME/   the current account, to which the cluster switched at that time
//	history/CLUSTER-NODE/until-TIME/   an archived account, with its positions in state.gz
//
// Each folder has a file for each day on which orders were accepted, which is replaced when one of them changes, and an index. Nothing
// there is deleted, and earlier releases ignore it. ReadHistory reads what it can, and reports the rest.
package backup
