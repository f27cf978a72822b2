package member

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"hedgehog/cluster/invite"
	"hedgehog/cluster/peer"
	"hedgehog/storage/atomicfile"
)

const (
	// savedFile has a Saved, in the data directory.
	savedFile = "cluster.json"
	// nameFile has the name under which the node is a member of its cluster, in the data directory.
	nameFile = "node-name"
)

// SaveName stores the name under which the node with the data directory is a member of its cluster.
func SaveName(dataDir, name string) error {
	if err := writeLine(filepath.Join(dataDir, nameFile), name+" "+machineID()); err != nil {
		return fmt.Errorf("node name: %w", err)
	}
	return nil
}

// SavedName returns the name that SaveName has stored, "" if there is none or the data directory belongs
// to no cluster any more. here reports whether that was on this machine: otherwise it may be a copy.
func SavedName(dataDir string) (name string, here bool, err error) {
	if id, err := ClusterOf(dataDir); id == "" {
		return "", false, err
	}
	content, err := os.ReadFile(filepath.Join(dataDir, nameFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", false, fmt.Errorf("node name: %w", err)
	}
	name, machine, _ := strings.Cut(strings.TrimSpace(string(content)), " ")
	return name, machine == machineID(), nil
}

// machineID returns the id of this installation of the system, "" if it has none, as in most containers.
func machineID() string {
	id, _ := os.ReadFile("/etc/machine-id")
	return strings.TrimSpace(string(id))
}

// Saved is what a node has stored about its cluster. "hedgehog cluster init" and "hedgehog join"
// create it, and a node that has met others or whose cluster replaces its secret.
type Saved struct {
	// Settings are values of flags that are not given to "hedgehog node", by their names.
	Settings map[string]string
	// FixedAddress is set if the user has chosen the address in Settings. Otherwise it was detected, and the node uses
	// another while the machine does not have it. Releases up to 0.9 never set it.
	FixedAddress bool
	// Secrets replace the configured secret if there are any. The node uses the first; it accepts
	// the others while the secret is being replaced.
	Secrets []peer.Secret
	// Members are the gossip addresses of the other nodes, by name.
	Members map[string]string
	// Invitations are those of this node that are still open.
	Invitations []invite.Invitation

	successor *successor // nil unless the node has met one
}

// savedDocument is the content of the file.
type savedDocument struct {
	Settings     map[string]string   `json:"settings,omitempty"`
	FixedAddress bool                `json:"fixed_address,omitempty"`
	Secrets      []string            `json:"secrets,omitempty"`
	Members      map[string]string   `json:"members,omitempty"`
	Invitations  []invite.Invitation `json:"invitations,omitempty"`
	Successor    *successor          `json:"successor,omitempty"`
}

// ReadSaved reads what the node with the data directory has stored. Errors contain no secret.
func ReadSaved(dataDir string) (s Saved, err error) {
	path := SavedPath(dataDir)
	content, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return Saved{}, nil
	}
	if err != nil {
		return Saved{}, fmt.Errorf("data directory: %w: choose another with --data-dir, or run the command as its owner", err)
	}
	var d savedDocument
	if json.Unmarshal(content, &d) != nil { // its error could contain a secret
		return Saved{}, fmt.Errorf("%s is damaged: remove it, and join the cluster again with 'hedgehog join'", path)
	}
	s = Saved{Settings: d.Settings, FixedAddress: d.FixedAddress, Members: d.Members, Invitations: d.Invitations, successor: d.Successor}
	for _, text := range d.Secrets {
		secret, err := peer.ParseSecret(text)
		if err != nil {
			return Saved{}, fmt.Errorf("%s: %w", path, err)
		}
		s.Secrets = append(s.Secrets, secret)
	}
	return s, nil
}

// SavedPath returns the path of the file with a node's Saved.
func SavedPath(dataDir string) string { return filepath.Join(dataDir, savedFile) }

// Write stores s durably in the data directory, in a file that only its owner can read.
func (s Saved) Write(dataDir string) error {
	d := savedDocument{Settings: s.Settings, FixedAddress: s.FixedAddress, Members: s.Members, Invitations: s.Invitations, Successor: s.successor}
	for _, secret := range s.Secrets {
		d.Secrets = append(d.Secrets, secret.Text())
	}
	err := atomicfile.WriteDurably(SavedPath(dataDir), func(w io.Writer) error {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(d)
	})
	if err != nil {
		return fmt.Errorf("settings of the cluster not stored: %w", err)
	}
	return nil
}
