package local

import (
	"encoding/json"
	"io"
	"net"
	"path/filepath"
	"strconv"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/storage/atomicfile"
)

// portsFile has a node's Ports, in its data directory.
const portsFile = "ports.json"

// Ports are the loopback ports that a node has chosen because no setting named any; 0 for none. They are not
// among the settings of member.Saved, which a node never replaces: it chooses again if one of these is in use.
type Ports struct {
	Node   string `json:"node"`
	HTTP   uint16 `json:"http,omitempty"`
	Gossip uint16 `json:"gossip,omitempty"`
}

// LoopbackHost is the host of Ports.
const LoopbackHost = "127.0.0.1"

// Loopback returns the address of one of the Ports, "" for 0.
func Loopback(port uint16) string {
	if port == 0 {
		return ""
	}
	return net.JoinHostPort(LoopbackHost, strconv.Itoa(int(port)))
}

// ReadPorts returns the ports in a data directory. There are none if the file is missing or damaged.
func ReadPorts(dataDir string) (p Ports) {
	text, err := command.ReadText(filepath.Join(dataDir, portsFile))
	if err != nil || json.Unmarshal(text, &p) != nil {
		return Ports{}
	}
	return p
}

// PortsOf is ReadPorts, but returns none that a node with another name has chosen.
func PortsOf(dataDir, node string) Ports {
	if p := ReadPorts(dataDir); p.Node == node {
		return p
	}
	return Ports{Node: node}
}

// Write stores the ports in a data directory, unless it has them already.
func (p Ports) Write(dataDir string) error {
	if p == ReadPorts(dataDir) {
		return nil
	}
	return atomicfile.WriteDurably(filepath.Join(dataDir, portsFile), func(w io.Writer) error { return json.NewEncoder(w).Encode(p) })
}
