package okx

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// keyAdvice is what to do about a key that the exchange rejects.
const keyAdvice = "OKX rejects the API key: check that it still exists and may be used from this machine's public IP address, and " +
	"that --exchange has the region and the mode of its account (okx, okx-eea, okx-us, okx-au or okx-tr, each also with -demo)."

// addressAdvice is keyAdvice for a request from another address than the key's.
const addressAdvice = "OKX does not accept the API key from this machine's address: add the address to the key at OKX. " +
	"If OKX sees an IPv6 address and the key lists the IPv4 one, use --exchange-ipv4."

// kycAdvice is what to do about a KYC level that is too low.
const kycAdvice = "orders need KYC level 2, so complete the identity verification at OKX"

// adviceFor says what to do about an obstacle. explainSetting has the modes, whose advice holds only for futures.
var adviceFor = map[wire.Obstacle]string{
	wire.OtherCoins: "the API key is limited to other coins, so allow this symbol's for it at OKX",
	wire.OtherMarkets: "the API key may not trade this market, so create a new key that may; " +
		"in the EEA, do that after OKX's appropriateness test, and choose an X-Perp such as BTC-USDC.P instead of a swap",
	wire.KeyRights:      "the API key may not make this request, so give it the permission Trade at OKX, and bind it to your IP addresses",
	wire.BlockedSymbol:  "the account's settings forbid this symbol, so allow it at OKX, or choose another one",
	wire.Country:        "OKX does not offer this symbol in the account's country, so choose another one",
	wire.Verification:   kycAdvice,
	wire.BlockedAccount: "OKX has restricted the account, so log in there to see why, or ask its support",
	wire.QuoteAsset:     "the account may not pay in this symbol's quote asset, so choose a symbol with another one",
	wire.NotActivated:   "the account has not activated USDC pairs, so open this pair at OKX and choose Trade once",
	wire.Disclaimer:     "the account has not accepted OKX's disclaimer for this perpetual, so begin an order for it at OKX once",
	wire.CoolOff:        "the account's cool-off period allows only orders that reduce a position, so wait until it ends",
	wire.LockedLeverage: "open orders or bots prevent a change of the leverage, so end those of this symbol at OKX",
}

// apiKeyFormat matches OKX's API keys, which some of its messages quote.
var apiKeyFormat = regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)

// openEnvelope returns the data of a response, or the exchange's error. The result of an order counts before the code of the
// envelope.
func openEnvelope(e endpoint, resp link.Response) (json.RawMessage, error) {
	var body wire.Envelope
	if err := json.Unmarshal(resp.Body, &body); err != nil || body.Code == "" {
		return nil, statusError(e, resp.Status)
	}
	rejected := &wire.Error{Status: resp.Status, Code: body.Code, Message: body.Message}
	rejected.OfOrder = slices.Contains([]endpoint{postOrder, postAlgo, postLeverage}, e)
	var results []wire.Result
	if e.method == http.MethodPost && json.Unmarshal(body.Data, &results) == nil && len(results) > 0 &&
		results[0].Code != "" && results[0].Code != wire.CodeOK {
		rejected.Code, rejected.Message = results[0].Code, results[0].Message
	}
	switch {
	case rejected.Code == wire.CodeOK && resp.Status == http.StatusOK:
		return body.Data, nil
	case rejected.Code == wire.CodeOK, rejected.Code == wire.CodeAllFailed, rejected.Code == wire.CodePartialResult:
		return nil, e.badResponse(fmt.Errorf("status %d and code %s without a reason", resp.Status, rejected.Code))
	default:
		return nil, explain(rejected)
	}
}

// statusError returns the error for a response that is not from the exchange's API, but from a firewall or a proxy. Only
// those that block a request say that it was not executed.
func statusError(e endpoint, status int) error {
	rejected := &wire.Error{Status: status, Code: strconv.Itoa(status), Message: "no error details: " + http.StatusText(status)}
	switch status {
	case http.StatusTooManyRequests:
		return rejected
	case http.StatusForbidden:
		return fmt.Errorf("%w: blocked by a firewall: %w", exchange.ErrUnavailable, rejected)
	case http.StatusUnavailableForLegalReasons:
		return fmt.Errorf("%w: %w", exchange.ErrRestrictedLocation, rejected)
	default:
		return e.badResponse(fmt.Errorf("status %d without a code of the exchange", status))
	}
}

// explain adds to an error of the exchange what its code says about the API key or the account.
func explain(e *wire.Error) error {
	e.Message = apiKeyFormat.ReplaceAllString(e.Message, "***")
	switch advice := adviceFor[e.Obstacle()]; {
	case e.Code == wire.CodeBlockedAddress:
		return fmt.Errorf("%w: %w", exchange.ErrRestrictedLocation, e)
	case advice != "":
		return &exchange.ObstacleError{Err: e, Advice: advice}
	case !e.Is(exchange.ErrUnauthorized):
		return e
	}
	key := &exchange.KeyError{Field: e.KeyField(), Err: e}
	switch {
	case e.Code == wire.CodeWrongAddress:
		key.Advice = addressAdvice
	case key.Field == exchange.KeyRejected:
		key.Advice = keyAdvice
	}
	return key
}

// mayHaveExecuted reports whether the exchange may have executed a request that failed with err, or may still execute it.
func mayHaveExecuted(err error) bool { return link.MayHaveExecuted(err, leavesOutcomeOpen) }

// leavesOutcomeOpen is mayHaveExecuted for the exchange's error responses.
func leavesOutcomeOpen(err error) bool {
	rejected, ok := errors.AsType[*wire.Error](err)
	return ok && rejected.MayHaveExecuted()
}
