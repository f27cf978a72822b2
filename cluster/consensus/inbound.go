package consensus

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// validateRPC rejects damaged entries, and requests that would make the library panic. The library
// trusts the entries and configurations that it receives from peers.
func validateRPC(command any) error {
	switch req := command.(type) {
	case *raft.AppendEntriesRequest:
		for i, entry := range req.Entries {
			if err := validateEntry(entry, req.PrevLogEntry+1+uint64(i)); err != nil {
				return err
			}
		}
		return verifyEntries(req.Entries...)
	case *raft.InstallSnapshotRequest:
		if req.SnapshotVersion != 1 {
			return fmt.Errorf("snapshot has version %d, this node knows 1", req.SnapshotVersion)
		}
		if req.Size < 0 {
			return fmt.Errorf("snapshot has size %d", req.Size)
		}
		return validateConfiguration(req.Configuration)
	}
	return nil
}

func validateEntry(entry *raft.Log, want uint64) error {
	if entry == nil {
		return fmt.Errorf("entry is missing")
	}
	if entry.Index == 0 || entry.Index != want {
		return fmt.Errorf("entry has index %d where %d belongs", entry.Index, want)
	}
	switch entry.Type {
	case raft.LogCommand, raft.LogNoop, raft.LogBarrier:
		return nil
	case raft.LogConfiguration:
		return validateConfiguration(entry.Data)
	}
	return fmt.Errorf("entry %d has the unknown type %d", entry.Index, entry.Type)
}

// validateConfiguration decodes data as the library does. The library panics if it
// cannot decode a configuration.
func validateConfiguration(data []byte) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("configuration can't be decoded: %v", p)
		}
	}()
	return validateServers(servers(raft.DecodeConfiguration(data)))
}
