// Package keycheck finds out whether an API key can be used for trading, and whether it is safe.
//
// Check asks the exchange for the account and the rights of the key. Each problem is a Finding with a
// sentence for the user, which says how to solve it.
package keycheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/human"
)

// Severity says what a Finding means for trading.
type Severity string

// The severities of findings.
const (
	Error   Severity = "error" // the key must not or cannot trade
	Warning Severity = "warning"
	Notice  Severity = "notice"
)

// The codes of findings.
const (
	KeyMissing     = "key-missing"
	KeyInvalid     = "key-invalid"
	KeyRejected    = "key-rejected"
	SecretInvalid  = "secret-invalid"
	RightsUnknown  = "rights-unknown"
	Withdrawals    = "withdrawals"
	NoTrading      = "no-trading"
	TradingExpires = "trading-expires"
	AnyAddress     = "any-address"
	AccountBlocked = "account-blocked"
	AccountEmpty   = "account-empty"
	WrongClock     = "wrong-clock"

	RestrictedLocation = "restricted-location"
	PassphraseInvalid  = "passphrase-invalid"
	KeyExpires         = "key-expires"
	CoinsInEarn        = "coins-in-earn"
	AccountLimited     = "account-limited"
	SlowExchange       = "slow-exchange" // Check does not report it, because it depends on a node's profile
)

const (
	// maxClockOffset is the largest difference between the clocks without a finding. Requests use the
	// exchange's clock, so a difference only makes logs and stored times wrong.
	maxClockOffset = time.Second
	// expiryNotice is how long before the right to trade ends there is a finding.
	expiryNotice = 14 * 24 * time.Hour
)

// Finding is a problem with a key or its account.
type Finding struct {
	Code     string   `json:"code"`
	Severity Severity `json:"severity"`
	Text     string   `json:"text"` // a sentence with the solution
}

// Report is the result of Check.
type Report struct {
	// Account is nil if the exchange rejects the key.
	Account *exchange.Account
	// Rights are nil if they are unknown.
	Rights   *exchange.KeyRights
	Findings []Finding

	onlyPerpetuals bool // the trait
}

// MayTrade reports whether no finding is an Error.
func (r Report) MayTrade() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity == Error })
}

// Has reports whether there is a finding with the code.
func (r Report) Has(code string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Code == code })
}

func (r *Report) add(severity Severity, code, format string, args ...any) {
	r.Findings = append(r.Findings, Finding{code, severity, fmt.Sprintf(format, args...)})
}

// Client is the part of exchange.Client that Check needs.
type Client interface {
	Account(ctx context.Context) (exchange.Account, error)
	KeyRights(ctx context.Context) (exchange.KeyRights, error)
	Clock() exchange.ClockEstimate
	Traits() exchange.Traits
}

// offerer is a Client whose exchange decides which symbols an account gets.
type offerer interface {
	// OfferObstacle returns a sentence like Account.Obstacle if the account gets none, or else "".
	OfferObstacle(ctx context.Context) (string, error)
}

// Options are the options of Check. The zero value is ready for use.
type Options struct {
	// AllowWithdrawals accepts a key that may withdraw, with a warning.
	AllowWithdrawals bool
	// WarnOfEarn adds a warning if the account has coins in Binance Earn. Nodes report only those that a position lacks.
	WarnOfEarn bool
	// WarnOfNoOffer adds a warning if the account is offered no symbol. Nodes report that when an entry is refused.
	WarnOfNoOffer bool
	// Rights are those of an earlier check. They are used if the exchange does not return the rights.
	Rights *exchange.KeyRights
	// Now returns the local time; nil: time.Now.
	Now func() time.Time
}

// Check checks the API key of client. It returns an error if the exchange did not say whether it
// accepts the key.
func Check(ctx context.Context, client Client, o Options) (Report, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	account, err := client.Account(ctx)
	if errors.Is(err, exchange.ErrUnauthorized) {
		return Report{Findings: []Finding{rejection(err, client.Traits().OnlyPerpetuals)}}, nil
	}
	if errors.Is(err, exchange.ErrRestrictedLocation) {
		return Report{Findings: []Finding{{RestrictedLocation, Error, LocationText(err)}}}, nil
	}
	if err != nil {
		return Report{}, fmt.Errorf("check the API key: %w", err)
	}
	r := Report{Account: &account, onlyPerpetuals: client.Traits().OnlyPerpetuals}
	rights, err := client.KeyRights(ctx)
	switch {
	case err == nil:
		r.Rights = &rights
	case ctx.Err() != nil:
		return Report{}, fmt.Errorf("check the API key: %w", context.Cause(ctx))
	case errors.Is(err, exchange.ErrNotSupported):
	case o.Rights != nil:
		r.Rights = o.Rights
	default:
		r.add(Warning, RightsUnknown, "The API key's permissions are unknown, so make sure at the exchange that it may not withdraw: %v.", err)
	}
	now := o.Now()
	if r.Rights != nil {
		r.checkRights(*r.Rights, o.AllowWithdrawals, now)
	}
	r.checkAccount()
	if o.WarnOfEarn {
		r.checkEarn()
	}
	if source, ok := client.(offerer); ok && o.WarnOfNoOffer {
		r.checkOffer(ctx, source)
	}
	r.checkClock(client.Clock(), now)
	return r, nil
}

// rejection returns the finding for a key that the exchange rejects with err.
func rejection(err error, futures bool) Finding {
	key, ok := errors.AsType[*exchange.KeyError](err)
	if !ok || key.Field == exchange.KeyMissing {
		return Finding{KeyMissing, Error, "There is no API key: add it with 'hedgehog setup', or without setup, set HEDGEHOG_API_KEY and HEDGEHOG_API_SECRET."}
	}
	f := advise(key)
	if futures && f.Code == KeyRejected && key.Advice == "" { // OKX's client has its own advice
		f.Text += " For futures, the key needs Enable Futures, and the account must not use Portfolio Margin."
	}
	f.Text += " The exchange says: " + human.Printable(key.Error())
	return f
}

// RejectionText returns what to tell a user after an exchange.ErrUnauthorized, with the exchange's own words.
func RejectionText(err error, futures bool) string { return rejection(err, futures).Text }

// advise returns what to do about a rejected key.
func advise(key *exchange.KeyError) Finding {
	switch key.Field {
	case exchange.KeyPassphrase:
		return Finding{PassphraseInvalid, Error, "HEDGEHOG_API_PASSPHRASE does not belong to the API key: set it to the passphrase that you chose for the key, or create a new key if you have lost it." + SetupAdvice}
	case exchange.KeyMalformed:
		return Finding{KeyInvalid, Error, "HEDGEHOG_API_KEY is not an API key of this exchange: copy the whole key again." + SetupAdvice}
	case exchange.KeySecret:
		return Finding{SecretInvalid, Error, "HEDGEHOG_API_SECRET does not belong to the API key: copy the secret again, or create a new key if the exchange no longer shows it." + SetupAdvice}
	default:
		return Finding{KeyRejected, Error, cmp.Or(key.Advice, "The exchange rejects the API key: check that the key still exists, belongs to this exchange "+
			"(demo mode and testnet have keys of their own), may read, and may be used from this machine's public IP address.")}
	}
}

// SetupAdvice ends the findings that name an environment variable with a part of the key.
const SetupAdvice = " If you use 'hedgehog setup', enter the key there instead."

// LocationText returns what to tell a user after an exchange.ErrRestrictedLocation, with the exchange's
// own words.
func LocationText(err error) string {
	text := "The exchange does not serve this machine's location: run the node in a country that it serves, or trade with play money (--exchange paper or sim)."
	if answer, ok := errors.AsType[*wire.Error](err); ok {
		text += " It says: " + answer.Message
	}
	return text
}

func (r *Report) checkRights(rights exchange.KeyRights, allowWithdrawals bool, now time.Time) {
	switch {
	case rights.Withdraw && allowWithdrawals:
		r.add(Warning, Withdrawals, "The API key may withdraw, so anyone who steals it can empty the account: turn off withdrawals for it at the exchange.")
	case rights.Withdraw:
		r.add(Error, Withdrawals, "The API key may withdraw, so anyone who steals it can empty the account: turn off withdrawals for it at the exchange, or accept the risk with --allow-withdrawals.")
	}
	if !rights.Trade && r.onlyPerpetuals {
		r.add(Error, NoTrading, "The API key may not trade futures: turn on Enable Futures for it at Binance, or Trade at OKX.")
	} else if !rights.Trade {
		r.add(Error, NoTrading, "The API key may not trade: turn on spot trading for it at the exchange.")
	} else if until := rights.TradeUntil; until != 0 && until.Time().Before(now.Add(expiryNotice)) {
		r.add(Warning, TradingExpires, "The API key may trade only until %s: restrict it to IP addresses at the exchange, then it does not expire.", until.Time().Format("2006-01-02 15:04 MST"))
	}
	if rights.ExpiresUnused > 0 {
		r.add(Notice, KeyExpires, "The exchange deletes the API key when it has not been used for %d days: restrict it to IP addresses, then it does not expire.", rights.ExpiresUnused/(24*time.Hour))
	}
	if !rights.IPRestricted {
		r.add(Warning, AnyAddress, "The API key can be used from any IP address: restrict it to your nodes' addresses at the exchange.")
	}
}

func (r *Report) checkAccount() {
	if !r.Account.CanTrade {
		r.add(Error, AccountBlocked, "%s", cmp.Or(r.Account.Obstacle, "The account may not trade: log in at the exchange to see why."))
	} else if r.Account.Obstacle != "" {
		r.add(Warning, AccountLimited, "%s", r.Account.Obstacle)
	}
	if !slices.ContainsFunc(r.Account.Balances, func(b exchange.Balance) bool { return b.Free.Add(b.Locked).IsPositive() }) {
		text := "The account is empty: deposit money before you start trading."
		if r.onlyPerpetuals {
			text = "The futures wallet is empty: transfer money to it before you start trading."
		}
		r.add(Notice, AccountEmpty, "%s", text)
	}
}

func (r *Report) checkOffer(ctx context.Context, source offerer) {
	switch obstacle, err := source.OfferObstacle(ctx); {
	case err != nil:
		r.add(Notice, AccountLimited, "It is unknown which symbols the account may trade: %v.", err)
	case obstacle != "":
		r.add(Warning, AccountLimited, "%s", obstacle)
	}
}

func (r *Report) checkEarn() {
	var assets []string
	for _, b := range r.Account.Balances {
		if asset, ok := b.EarnAsset(); ok && b.Free.Add(b.Locked).IsPositive() {
			assets = append(assets, asset)
		}
	}
	if len(assets) > 0 {
		r.add(Warning, CoinsInEarn, "The account has %s in Binance Earn, where no order can use them: turn off Auto-Subscribe for all assets that you trade.", strings.Join(assets, ", "))
	}
}

func (r *Report) checkClock(clock exchange.ClockEstimate, now time.Time) {
	if clock.IsZero() {
		return
	}
	ahead := now.Sub(clock.Exchange(now))
	if ahead.Abs() <= maxClockOffset+clock.MaxError(now) {
		return
	}
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	r.add(Warning, WrongClock, "This machine's clock is %s %s the exchange's: synchronize it with NTP.", ahead.Abs().Round(100*time.Millisecond), direction)
}
