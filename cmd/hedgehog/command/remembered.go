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

// nodesDir returns the directory of the remembered nodes. It has a file for each address, with the id of a cluster.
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

// isRemembered reports whether the URL is the plain HTTP address of a remembered node.
func isRemembered(url string) bool {
	address, err := netip.ParseAddrPort(strings.TrimSuffix(strings.TrimPrefix(url, "http://"), "/"))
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
