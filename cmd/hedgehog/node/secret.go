package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/peer"
	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/storage/atomicfile"
)

// secretVariable is the environment variable with the cluster's secret;
// secretVariable_FILE is the one with the path of a file that contains it.
const secretVariable = "HEDGEHOG_SECRET"

// clusterSecret returns the cluster's secret from the flags or the environment, and whether
// there is one. Its errors do not contain the secret.
func clusterSecret(c *cli.Context) (secret peer.Secret, given bool, err error) {
	text, path := command.Getenv(c, secretVariable), c.String("secret-file")
	switch {
	case path != "" && text != "":
		return secret, false, fmt.Errorf("--secret-file (or %s_FILE) and %[1]s are both set: use one", secretVariable)
	case path != "":
		secret, err = readClusterSecret(path)
	case text != "":
		if secret, err = peer.ParseSecret(text); err != nil {
			err = fmt.Errorf("%s: %w", command.Origin(c, secretVariable), err)
		}
	default:
		return secret, false, nil
	}
	return secret, err == nil, err
}

// userSecretFile is the name of the file with the result of userSecret.
const userSecretFile = "cluster-secret"

// ReadUserSecret returns the secret of a node that is started without one. It creates nothing.
func ReadUserSecret(dataDir string) (peer.Secret, error) {
	if dir, err := command.UserDir(); err == nil {
		if secret, err := readClusterSecret(filepath.Join(dir, userSecretFile)); err == nil {
			return secret, nil
		}
	}
	return readClusterSecret(filepath.Join(dataDir, userSecretFile))
}

// userSecret returns the secret of nodes that are started without one. All nodes of a user
// on this machine share it. It is in a file that only the user can read, in the user's
// configuration directory, or in the data directory for services without a home directory.
// The first node creates the file.
func userSecret(dataDir string) (peer.Secret, error) {
	dir, err := command.UserDir()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		dir = dataDir
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return peer.Secret{}, fmt.Errorf("data directory: %w", err)
		}
	}
	path := filepath.Join(dir, userSecretFile)
	secret, err := readClusterSecret(path)
	if errors.Is(err, fs.ErrNotExist) {
		if err := createSecret(path); err != nil {
			return peer.Secret{}, fmt.Errorf("create a cluster secret for this user: %w", err)
		}
		secret, err = readClusterSecret(path)
	}
	if err != nil {
		return peer.Secret{}, fmt.Errorf("%w; remove the file to create a new secret, or use --secret-file", err)
	}
	return secret, nil
}

// createSecret creates the file with a new secret, atomically. It does nothing if the file
// exists, which another node may have created in the meantime.
func createSecret(path string) error {
	secret, err := peer.NewSecret()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(path, secret.Text()+"\n", false); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// readSecret returns the value of the environment variable name, or the content of the file in
// name_FILE, and "" if neither is set. Both can also be in the configuration file. Its errors do not
// contain the secret.
func readSecret(c *cli.Context, name string) (exchange.Secret, error) {
	value, path := command.Getenv(c, name), command.Getenv(c, name+"_FILE")
	switch {
	case path == "":
		return exchange.Secret(strings.TrimSpace(value)), nil
	case value != "":
		return "", fmt.Errorf("%s and %[1]s_FILE are both set: use one", name)
	}
	content, err := command.ReadText(path)
	if err != nil {
		return "", fmt.Errorf("%s: %w", command.Origin(c, name+"_FILE"), err)
	}
	return exchange.Secret(content), nil
}

// readClusterSecret reads a file with the secret of a cluster.
func readClusterSecret(path string) (peer.Secret, error) {
	return peer.ReadSecretFile(path, func(content []byte) ([]byte, error) {
		text, err := human.DecodeText(content)
		return text, cmp.Or(err, human.CheckText(string(text)))
	})
}
