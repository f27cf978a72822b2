package command

import (
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"
)

// The systemd service of the Debian package, and its data directory.
const (
	serviceUnit    = "/lib/systemd/system/hedgehog.service"
	serviceDataDir = "/var/lib/hedgehog"
	// credentialDir is where systemd reads the secrets of the service.
	credentialDir = "/etc/credstore"
)

// Credentials returns the names of the service's secrets by the environment variables that can have them.
func Credentials() map[string]string {
	return map[string]string{
		"HEDGEHOG_API_KEY": "api-key", "HEDGEHOG_API_SECRET": "api-secret", "HEDGEHOG_API_PASSPHRASE": "api-passphrase", "HEDGEHOG_SECRET": "cluster-secret",
		"HEDGEHOG_TELEGRAM_TOKEN": "telegram-token", "HEDGEHOG_ALERT_URLS": "alert-urls", "HEDGEHOG_HEARTBEAT_URL": "heartbeat-url",
	}
}

// UseCredentials adds the secrets that systemd gives to the service, if the configuration file is that of the
// service. Those of the environment and the configuration file replace them.
func UseCredentials(c *cli.Context) { useCredentials(c, credentialDir) }

func useCredentials(c *cli.Context, dir string) {
	file := LoadedConfigFile(c)
	if file.Path != DefaultConfigFile {
		return
	}
	for variable, name := range Credentials() {
		path := filepath.Join(dir, "hedgehog."+name)
		if _, err := os.Stat(path); err != nil || Getenv(c, variable) != "" || Getenv(c, variable+"_FILE") != "" {
			continue
		}
		file.Settings[variable+"_FILE"] = FileSetting{Key: path, Value: path}
	}
}

// Sudo returns "sudo " if the systemd service is installed, since its files belong to another user.
func Sudo() string {
	if _, err := os.Stat(serviceUnit); err != nil {
		return ""
	}
	return "sudo "
}

// StartCommand returns the command that starts a node with the data directory of --data-dir.
func StartCommand(c *cli.Context) string {
	dir := c.String("data-dir")
	switch {
	case Sudo() != "" && dir == serviceDataDir:
		return "sudo systemctl enable --now hedgehog"
	case os.Getenv("HEDGEHOG_DATA_DIR") == dir || !c.IsSet("data-dir"):
		return "hedgehog node"
	default:
		return "hedgehog node --data-dir " + dir
	}
}
