package integration_test

import (
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/strategy"
)

// change returns the change and the error for a command line with the flags.
func change(t *testing.T, flags string) (string, error) {
	t.Helper()
	var got string
	app := &cli.App{
		Name: "trade", HelpName: "trade", Flags: settings.Flags(), Writer: io.Discard, ErrWriter: io.Discard,
		Action: func(c *cli.Context) error {
			change, err := settings.Change(c)
			got = string(change)
			return err
		},
	}
	err := app.Run(append([]string{"trade"}, strings.Fields(flags)...))
	return got, err
}

func TestChangeHasOnlyGivenSettings(t *testing.T) {
	for _, tt := range []struct{ flags, want string }{
		{"", ""},
		{"--budget 10", `{"budget":"10"}`},
		{"--strategy mine --set average=ema --set width=true", `{"params":{"average":"ema","width":"true"},"strategy":"mine"}`},
		{"--strategy grid --set levels=20 --set width=5% --set lower=default", `{"params":{"levels":"20","lower":null,"width":"0.05"},"strategy":"grid"}`},
		{"--stop-loss 5% --trailing-stop 0.02 --take-profit 300%", `{"stop_loss":"0.05","take_profit":"3","trailing_stop":"0.02"}`},
		{"--take-profit 90m=2%,0m=7% --trailing-from 6%", `{"take_profit_table":"0s=0.07,1h30m=0.02","trailing_from":"0.06"}`},
		{"--budget 1_000 --stop-loss .5% --max-age 2w --pause 15min", `{"budget":"1000","max_age":"14d","pause":"15m","stop_loss":"0.005"}`},
		{"--max-age 3d --pause 1h30m --buy-timeout 0", `{"buy_timeout":"0s","max_age":"3d","pause":"1h30m"}`},
	} {
		t.Run(tt.flags, func(t *testing.T) {
			got, err := change(t, tt.flags)
			if err != nil || got != tt.want {
				t.Fatalf("change %s, %v; want %s", got, err, tt.want)
			}
			if got == "" {
				return
			}
			numbers, _ := strategy.CutChosen([]byte(got)) // a node replaces the names of choices first
			if _, err := strategy.DefaultSettings("naive").Merge(numbers); err != nil {
				t.Errorf("merge: %v", err)
			}
		})
	}
}

func TestBudgetInPercentIsRefused(t *testing.T) {
	if _, err := change(t, "--budget 50%"); err == nil || !strings.Contains(err.Error(), `--budget "50%": want`) {
		t.Errorf("error %v, want one that names the flag and its value", err)
	}
}

func TestScriptsSwitchCanHaveTheNameOfALaterParameter(t *testing.T) {
	if _, err := change(t, "--set trail=false"); err != nil {
		t.Errorf("without a strategy: %v", err)
	}
	if _, err := change(t, "--strategy dca --set trail=false"); err == nil {
		t.Error("dca's trail takes false")
	}
}

func TestInvalidFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--budget ten":              `--budget "ten": want a decimal number such as 0.001; see`,
		"--stop-loss 5":             `--stop-loss "5": want a percentage such as 5%; see`,
		"--take-profit x%":          `--take-profit "x%": want a percentage`,
		"--max-age 3":               `--max-age "3": want a number with a unit, such as 90s, 12h or 3d; see`,
		"--set levels":              `--set "levels": want NAME=VALUE, such as profit_target=0.001; see`,
		"--set levels=many":         `--set levels="many": want a decimal number`,
		"--set levels=1e9999999999": `--set levels="1e9999999999": want a decimal number`,
	} {
		if _, err := change(t, flags); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", flags, err, want)
		}
	}
}
