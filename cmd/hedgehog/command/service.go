package command

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/urfave/cli/v2"
)

// The systemd service of the Debian package, its user and its data directory.
const (
	serviceUnit    = "/lib/systemd/system/hedgehog.service"
	serviceUser    = "hedgehog"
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

// CredentialFile returns the file from which systemd reads a secret of the service.
func CredentialFile(name string) string { return filepath.Join(credentialDir, "hedgehog."+name) }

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

// GiveToService gives a private file to the service's user, if root has created it in the service's configuration
// directory. For the data directory, see local.KeepOwner.
func GiveToService(path string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	dir, _ := os.Stat(filepath.Dir(path)) // nil is the same as no other file
	if config, _ := os.Stat(filepath.Dir(DefaultConfigFile)); !os.SameFile(dir, config) {
		return nil
	}
	service, err := user.Lookup(serviceUser)
	if err != nil {
		return nil // no service is installed
	}
	uid, err := strconv.Atoi(service.Uid)
	if err != nil {
		return err
	}
	return os.Lchown(path, uid, -1)
}

// StartCommand returns the command that starts a node with the data directory of --data-dir.
func StartCommand(c *cli.Context) string {
	dir := c.String("data-dir")
	switch {
	case Sudo() != "" && dir == serviceDataDir:
		return "sudo systemctl enable --now hedgehog"
	case isUsualDirectory(c) && InContainer():
		return ContainerStart
	case isUsualDirectory(c):
		return "hedgehog node"
	default:
		return "hedgehog node --data-dir " + dir
	}
}

// SetupCommand returns the command that sets up the node of --data-dir, or "" if setup would choose another directory.
func SetupCommand(c *cli.Context) string {
	switch {
	case Sudo() != "" && c.String("data-dir") == serviceDataDir:
		return "sudo hedgehog setup"
	case !isUsualDirectory(c) || LoadedConfigFile(c).Ignored != nil:
		return ""
	case InContainer():
		return "docker compose run --rm hedgehog setup"
	default:
		return "hedgehog setup"
	}
}

// isUsualDirectory reports whether commands find the directory of --data-dir without that flag.
func isUsualDirectory(c *cli.Context) bool {
	return !c.IsSet("data-dir") || Getenv(c, "HEDGEHOG_DATA_DIR") == c.String("data-dir")
}
