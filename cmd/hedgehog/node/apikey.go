package node

import (
	"github.com/urfave/cli/v2"

	"hedgehog/node"
)

// ReadAPIKey sets the API key of the exchange account, its secret and its passphrase from the environment or
// the configuration file. Those that are not set are empty.
func ReadAPIKey(c *cli.Context, config *node.Config) (err error) {
	if config.APIKey, err = readSecret(c, "HEDGEHOG_API_KEY"); err != nil {
		return err
	}
	if config.APISecret, err = readSecret(c, "HEDGEHOG_API_SECRET"); err != nil {
		return err
	}
	config.APIPassphrase, err = readSecret(c, "HEDGEHOG_API_PASSPHRASE")
	return err
}
