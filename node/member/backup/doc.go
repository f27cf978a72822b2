// Package backup writes the replicated state of the cluster to files, and reads them again.
//
// Every node runs a Writer, which writes its own copy of the state to a directory of its machine. So
// any machine that survives has the latest backups, and a backup needs neither a leader nor a majority.
//
// A backup is a gzip file. Its first line is a Header in JSON, and after it comes a snapshot of
// package storage, which has a checksum. Backups are complete or absent: a file gets its name after it
// was flushed to the disk.
package backup
