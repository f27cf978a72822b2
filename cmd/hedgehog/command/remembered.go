package command

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"hedgehog/storage/atomicfile"
)

// UserDir returns the directory with the files that the user's nodes and commands share. It may not exist.
func UserDir() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "hedgehog"), err
}

// nodesDir returns the directory of the remembered nodes. It has a file for each address, with the id of a cluster,
// and the files of proofFile.
func nodesDir() (string, error) {
	dir, err := UserDir()
	return filepath.Join(dir, "nodes"), err
}

// RememberNode stores that the API at an address belongs to the cluster with the id, or to no known one if that is empty.
// It ignores addresses of other machines, to which a command would have to send its token unencrypted.
func RememberNode(address netip.AddrPort, cluster string) error {
	address = netip.AddrPortFrom(address.Addr().Unmap(), address.Port())
	if !address.Addr().IsLoopback() || RememberedCluster(address.String()) == cluster {
		return nil
	}
	dir, err := nodesDir()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, address.String()), cluster+"\n", true)
}

// RememberedCluster returns the id of the cluster that was last seen at an address, "" if there is none.
func RememberedCluster(address string) string {
	dir, err := nodesDir()
	if err != nil {
		return ""
	}
	id, _ := ReadText(filepath.Join(dir, address))
	return string(id)
}

// proofFile returns the path of the file that exists if the node at the address is known to give proofs, "" if the user
// has no directory for it.
func proofFile(address string) string {
	dir, err := nodesDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, address+".proof")
}

// requireProof stores that the node at an address gives proofs. A command works without this, so errors are ignored.
func requireProof(address string) {
	if path := proofFile(address); path != "" && !proofRequired(address) && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = os.WriteFile(path, nil, 0o600)
	}
}

func proofRequired(address string) bool {
	_, err := os.Stat(proofFile(address))
	return err == nil
}

// hostOf returns the host and port of a plain HTTP URL without a path or user, "" for other URLs.
func hostOf(url string) string {
	host := strings.TrimSuffix(strings.TrimPrefix(url, "http://"), "/")
	if strings.ContainsAny(host, "/@") {
		return ""
	}
	return host
}

// isRemembered reports whether the URL is the plain HTTP address of a remembered node.
func isRemembered(url string) bool {
	address, err := netip.ParseAddrPort(hostOf(url))
	return err == nil && RememberedCluster(address.String()) != ""
}

// rememberedNodes returns the addresses at which a cluster was last seen, sorted.
func rememberedNodes(cluster string) (addresses []string) {
	dir, err := nodesDir()
	if err != nil || cluster == "" {
		return nil
	}
	files, _ := os.ReadDir(dir) // there may be none
	for _, f := range files {
		if address, err := netip.ParseAddrPort(f.Name()); err == nil && address.Addr().IsLoopback() && RememberedCluster(f.Name()) == cluster {
			addresses = append(addresses, f.Name())
		}
	}
	return addresses
}
