package local

import (
	"flag"
	"io/fs"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/storage/sqlite"
)

func TestDirectoryOfTheServiceNeedsSudo(t *testing.T) {
	for dir, want := range map[string]bool{"/var/lib/hedgehog": true, "data": false} {
		flags := flag.NewFlagSet("backtest", flag.ContinueOnError)
		flags.String("data-dir", dir, "")
		err := withDataDir(cli.NewContext(nil, flags, nil), sqlite.Classify(fs.ErrPermission))
		if strings.Contains(err.Error(), "sudo") != want {
			t.Errorf("%s: %v", dir, err)
		}
	}
}
