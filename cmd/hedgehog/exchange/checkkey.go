package exchange

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/keycheck"
	"hedgehog/node"
	"hedgehog/node/api"
)

// checkKeyCommand returns "hedgehog exchange check-key".
func checkKeyCommand() *cli.Command {
	return &cli.Command{
		Name:  "check-key",
		Usage: "check whether an API key is safe and can trade",
		Description: "It checks what the API key may do, whether it is restricted to IP addresses, the account, and\n" +
			"this machine's clock. It places no orders. Set the API key as for a node: HEDGEHOG_API_KEY and\n" +
			"HEDGEHOG_API_SECRET, at OKX also HEDGEHOG_API_PASSPHRASE. A node makes the same check when it\n" +
			"starts, and every hour. The command also shows the account's fees and the round-trip time. It\n" +
			"warns if that is too long for the default profile, and about coins in Binance Earn. For futures,\n" +
			"it also checks the account's position and margin modes. While you paper trade, it checks the key at\n" +
			"the exchange whose prices you use.\n\n" +
			"The exit code is 1 if the key must not or cannot trade. Binance's demo accounts and testnet do not\n" +
			"report what a key may do. Examples:\n\n" +
			"  hedgehog exchange check-key\n" +
			"  sudo hedgehog exchange check-key    # with the API key of the Debian package's service\n" +
			"  hedgehog exchange check-key --exchange binance-demo --json",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "exchange", Usage: "the key's `EXCHANGE`: binance, binance-demo, binance-futures-demo, okx, okx-demo, another one of 'hedgehog node', or the URL of a simulated exchange", Value: "binance", EnvVars: []string{"HEDGEHOG_EXCHANGE"}},
			command.AllowWithdrawalsFlag(),
			&cli.BoolFlag{Name: "json", Usage: "print the result as JSON", DisableDefaultText: true},
		}, command.ExchangeURLFlags()),
		Action: runCheckKey,
	}
}

// keyReport is the output of --json.
type keyReport struct {
	Exchange string `json:"exchange"`
	MayTrade bool   `json:"may_trade"`
	// AccountID is empty if the exchange rejects the key.
	AccountID string              `json:"account_id,omitempty"`
	Rights    *exchange.KeyRights `json:"rights,omitempty"` // nil: unknown
	Fees      *api.Fees           `json:"fees,omitempty"`   // nil: the exchange rejects the key
	Findings  []keycheck.Finding  `json:"findings"`
	// RoundTrip is that of the fastest of three requests; 0: not measured.
	RoundTrip exchange.Micros `json:"round_trip_us,omitempty"`
}

func runCheckKey(c *cli.Context) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	command.UseCredentials(c)
	if name, isPaper := strings.CutPrefix(c.String("exchange")+"-", "paper-"); isPaper { // the key is for the source of the prices
		if err := c.Set("exchange", cmp.Or(strings.TrimSuffix(name, "-"), "binance")); err != nil {
			return err
		}
	}
	x, err := chosenExchange(c, true)
	if err != nil {
		return err
	}
	client, err := x.NewClient(x.Config, warnings(c))
	if err != nil {
		return err
	}
	defer client.Close()
	options := keycheck.Options{AllowWithdrawals: c.Bool("allow-withdrawals"), WarnOfEarn: true, WarnOfNoOffer: true}
	checked, err := keycheck.Check(c.Context, client, options)
	if err != nil {
		return err
	}
	report := keyReport{
		Exchange: c.String("exchange"), MayTrade: checked.MayTrade(), Rights: checked.Rights,
		Findings: append([]keycheck.Finding{}, checked.Findings...), RoundTrip: exchange.Micros(client.Clock().RoundTrip().Microseconds()),
	}
	if err := node.DefaultConfig().CheckRoundTrip(client.Clock().RoundTrip()); err != nil {
		text := fmt.Sprintf("With the default profile, %v.", err)
		report.Findings = append(report.Findings, keycheck.Finding{Code: keycheck.SlowExchange, Severity: keycheck.Warning, Text: text})
	}
	if checked.Account != nil {
		report.AccountID = checked.Account.ID
		report.Fees = &api.Fees{Maker: checked.Account.MakerCommission, Taker: checked.Account.TakerCommission}
	}
	if err := command.Print(c, report, report.print); err != nil {
		return err
	}
	if !report.MayTrade {
		return errors.New("this API key cannot be used for trading")
	}
	return nil
}

func (r keyReport) print(w io.Writer) {
	command.Row(w, "exchange", r.Exchange)
	if r.AccountID != "" {
		command.Row(w, "account", r.AccountID)
	}
	if r.Rights != nil {
		command.Row(w, "the key may", rightsText(*r.Rights))
	}
	if r.Fees != nil {
		command.Row(w, "fees", r.Fees.String())
	}
	if r.RoundTrip > 0 {
		command.Row(w, "round trip", fmt.Sprintf("%d ms", max(1, r.RoundTrip.Millis())))
	}
	for _, f := range r.Findings {
		command.Row(w, f.Severity, f.Text)
	}
	if len(r.Findings) == 0 {
		command.Row(w, "result", "no problems found")
	}
}

// rightsText returns a text such as "read, trade (from any IP address)".
func rightsText(k exchange.KeyRights) string {
	var may []string
	for _, right := range []struct {
		name string
		has  bool
	}{{"read", k.Read}, {"trade", k.Trade}, {"withdraw", k.Withdraw}} {
		if right.has {
			may = append(may, right.name)
		}
	}
	addresses := "any IP address"
	if k.IPRestricted {
		addresses = "some IP addresses only"
	}
	return fmt.Sprintf("%s (from %s)", strings.Join(may, ", "), addresses)
}
