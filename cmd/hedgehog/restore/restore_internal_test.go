package restore

import (
	"flag"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestOnlyARestoreWithAnExchangeAnnouncesAWait(t *testing.T) {
	c := cli.NewContext(&cli.App{}, flag.NewFlagSet("restore", flag.ContinueOnError), nil)
	for _, paper := range []bool{false, true} {
		var said strings.Builder
		restoration{Restored: true, DataDir: t.TempDir(), paper: paper}.write(&said, c)
		if strings.Contains(said.String(), "a minute") == paper {
			t.Errorf("with play money: %t; it says %s", paper, &said)
		}
	}
}
