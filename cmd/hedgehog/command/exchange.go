package command

import "github.com/urfave/cli/v2"

// ExchangeURLFlags returns the flags for the addresses of the exchange's APIs. They have no default.
func ExchangeURLFlags() []cli.Flag {
	return []cli.Flag{
		RESTURLFlag(""),
		&cli.StringFlag{Name: "stream-url", Usage: "use the exchange's market streams at `URL`", EnvVars: []string{"HEDGEHOG_STREAM_URL"}},
		&cli.StringFlag{Name: "ws-api-url", Usage: "use the exchange's WebSocket API at `URL`", EnvVars: []string{"HEDGEHOG_WS_API_URL"}},
		&cli.BoolFlag{Name: "exchange-ipv4", Usage: "connect to the exchange only by IPv4, for an API key that lists no IPv6 address", DisableDefaultText: true, EnvVars: []string{"HEDGEHOG_EXCHANGE_IPV4"}},
	}
}

// AllowWithdrawalsFlag returns the flag that accepts an API key that may withdraw.
func AllowWithdrawalsFlag() cli.Flag {
	return &cli.BoolFlag{Name: "allow-withdrawals", Usage: "trade even if the API key may withdraw", DisableDefaultText: true, EnvVars: []string{"HEDGEHOG_ALLOW_WITHDRAWALS"}}
}

// RESTURLFlag returns the flag for the URL of the exchange's REST API, with its default.
func RESTURLFlag(value string) cli.Flag {
	return &cli.StringFlag{Name: "rest-url", Usage: "use the exchange's REST API at `URL`", Value: value, EnvVars: []string{"HEDGEHOG_REST_URL"}}
}
