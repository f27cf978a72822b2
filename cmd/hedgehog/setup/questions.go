package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/exchange/keycheck"
	"hedgehog/exchange/registry"
	"hedgehog/node/alerts"
	"hedgehog/node/api/access"
	"hedgehog/node/trading/account"
	"hedgehog/storage/replicated"
)

const (
	// checkTimeout limits a check at the exchange.
	checkTimeout = 30 * time.Second
	// limitPause is the time until a check that met a request limit is repeated.
	limitPause = 3 * time.Second
)

var errCluster = errors.New("all nodes of a cluster must change their account together, see docs/trading/accounts.md")

// withoutVariables adapts messages about environment variables to answers.
var withoutVariables = strings.NewReplacer("HEDGEHOG_API_KEY", "Your answer", "HEDGEHOG_API_SECRET", "The secret",
	"HEDGEHOG_API_PASSPHRASE", "The passphrase", alerts.TokenAdvice, "", keycheck.SetupAdvice, "")

// ask asks all questions, and fills the plan.
func (s *setup) ask() {
	// The file can name another exchange than the cluster has, as the Debian package's file does after "hedgehog join".
	if _, err := registry.Find(s.before.exchange); err == nil && s.before.exchange != s.node.Exchange {
		s.setExchange(s.before.exchange)
	}
	switch {
	case !s.before.isNew():
		s.describe(s.before)
		s.askChange()
		s.confirmStart()
	case s.before.cluster:
		s.Sayf("This server joins a cluster at %s. Give it the same answers as the first server.", s.node.Exchange)
		s.askKey()
		s.askAlerts()
		s.askToken()
	default:
		s.askAccount()
	}
	s.Fail(s.node.Validate())
}

// confirmStart asks before a change starts a stopped service. A new account needs no question, since it begins with trading off.
func (s *setup) confirmStart() {
	stopped := s.service && !s.running
	if !stopped || s.newAccount || !s.needsStart() {
		return
	}
	s.Sayf("\nThis change starts the stopped service. Its strategies can buy at once, before any new limits apply.")
	if !s.Yes("Start it?") {
		s.Fail(errors.New("not confirmed"))
	}
}

func (s *setup) askChange() {
	const money, key, alerts, limits, nothing, webhooks = 0, 1, 2, 3, 4, 5 // scripts rely on the numbers
	if s.lacksToken() {
		s.Sayf("\nCommands have no valid access token. To store only that, press Enter here; the next question asks for it.")
	}
	if s.before.Account.Wallet != nil && !s.before.cluster {
		s.Sayf("\nTo begin again with play money, choose 1, and keep the exchange and the money.")
	}
	chosen := s.Choose("Change", nothing, "exchange or money", "API key", "alerts", "limits", "nothing", "webhooks")
	if s.lacksToken() {
		s.askToken()
	}
	if chosen == money {
		s.askAccount()
	} else if chosen == key || s.lacksKey() {
		s.changeKey()
	}
	switch {
	case chosen == alerts:
		s.askAlerts()
	case chosen == webhooks:
		s.askWebhooks()
	case chosen == limits && s.limits == nil:
		s.changeLimits()
	case chosen == nothing && len(s.secrets) == 0 && s.token == "":
		clear(s.settings)
	}
}

// exchange returns the chosen exchange.
func (p *plan) exchange() registry.Entry {
	x, _ := registry.Find(p.node.Exchange) // an unknown one fails the validation
	return x
}

func (p *plan) setExchange(name string) { p.node.Exchange, p.settings["exchange"] = name, name }

func (p *plan) needsKey() bool { return !p.exchange().Paper && !p.exchange().Simulated }

func (p *plan) lacksKey() bool { return p.needsKey() && p.node.APIKey == "" }

func (p *plan) realMoney() bool { return p.needsKey() && !p.exchange().TestMoney }

// askAccount asks for the exchange, and for all that its account needs.
func (s *setup) askAccount() {
	if s.before.cluster {
		s.Fail(errCluster)
	}
	present := s.node.Exchange
	if present == registry.Sim {
		present = "paper"
	}
	s.Repeat(func() error {
		s.setExchange(s.Exchange(present))
		return s.checkExchange()
	})
	s.checkAccount()
	if !s.newAccount && s.before.Account.Wallet != nil {
		s.offerNewWallet()
	}
	s.askKey()
	s.completeAccount()
}

func (s *setup) changeKey() {
	if !s.needsKey() {
		s.Fail(errors.New("play money needs no API key, so change the money first"))
	}
	s.askKey()
	if s.newAccount {
		s.completeAccount()
	}
}

// checkAccount notes whether the answers so far lead to another account, and ends the dialogue if the present one must stay.
func (s *setup) checkAccount() {
	former := s.before.Account
	otherID := s.account.ID != "" && former.ID != "" && s.account.ID != former.ID
	s.newAccount = !s.before.isNew() && (former.Exchange != s.exchange().Name || otherID || s.wantsOtherWallet(former))
	switch {
	case !s.newAccount:
	case s.before.cluster:
		s.Fail(fmt.Errorf("the cluster trades with %s; %w", former, errCluster))
	case command.InContainer() && s.running:
		s.Fail(cmp.Or(s.before.checkLeaving(), errContainerRuns))
	default:
		s.Fail(s.before.checkLeaving())
	}
}

// wantsOtherWallet reports whether the configuration has other play money than an account began with.
func (s *setup) wantsOtherWallet(a replicated.Account) bool {
	chosen := s.c.IsSet("wallet") || s.settings["wallet"] != ""
	return a.Wallet != nil && chosen && !a.BeganWith(s.node.Wallet)
}

// offerNewWallet asks whether to begin again with play money. Accounts with play money are told apart by what they began with, so
// one amount must change.
func (s *setup) offerNewWallet() {
	wanted := s.Yes("Begin again with new play money, and without the present positions and profits?")
	if !wanted {
		return
	}
	if os.Getenv("HEDGEHOG_WALLET") != "" {
		s.Fail(errors.New("the environment variable HEDGEHOG_WALLET would override your answers: unset it"))
	}
	wallet := maps.Clone(s.before.Account.Wallet)
	asset := "USDT"
	if i := slices.IndexFunc(cashAssets, func(a string) bool { return wallet[a].Sign() > 0 }); i >= 0 {
		asset = cashAssets[i]
	}
	former := wallet[asset]
	s.Repeat(func() error {
		wallet[asset] = s.askAmount("Play money in "+asset, otherAmount(former))
		if wallet[asset].Equal(former) {
			return fmt.Errorf("want another amount than last time, such as %s", former.Add(decimal.New(1, 0)))
		}
		return nil
	})
	var amounts []string
	for _, name := range slices.Sorted(maps.Keys(wallet)) {
		amounts = append(amounts, name+"="+wallet[name].String())
	}
	s.node.Wallet = wallet
	s.settings["wallet"] = strings.Join(amounts, ",")
	s.checkAccount()
}

// otherAmount proposes play money that differs from the present amount.
func otherAmount(present decimal.Decimal) decimal.Decimal {
	if usual := decimal.New(10000, 0); !present.Equal(usual) {
		return usual
	}
	return decimal.New(5000, 0)
}

// completeAccount asks for the alerts, the limits and the confirmation, where the account needs them.
func (s *setup) completeAccount() {
	if s.needsReport() {
		s.announceBalance()
	}
	if s.before.isNew() || s.realMoney() && !s.hasAlerts() {
		s.askAlerts()
	}
	if s.realMoney() {
		s.askLimits()
	}
	if s.newAccount {
		s.announceSwitch()
	}
	if s.realMoney() {
		s.confirmRealMoney()
	} else if s.newAccount {
		s.Confirm("yes")
	}
}

// announceSwitch says what happens to the present account's data.
func (s *setup) announceSwitch() {
	s.Sayf("\nAfter a backup, this archives the present %s account's orders, profits and %s.",
		s.before.Account.Money.Label(), s.before.describePositions())
	if registry.PriceSource(s.before.exchange) != registry.PriceSource(s.node.Exchange) {
		s.Sayf("It also archives the present exchange's prices. Imported files stay.")
	}
	s.Fail(s.withClient(s.withoutKey(), func(ctx context.Context, client exchange.Client) error {
		unlisted, err := account.Unlisted(ctx, client.ExchangeInfo, s.before.symbols)
		if len(unlisted) > 0 {
			s.Sayf("It DELETES the strategies and baskets with symbols that %s lacks: %s.", s.node.Exchange, strings.Join(unlisted, ", "))
		}
		return err
	}))
	s.Sayf("All strategies are stopped. Those that stay keep their settings.")
}

// withClient calls check with a client of the exchange, unless the dialogue has ended.
func (s *setup) withClient(p plan, check func(context.Context, exchange.Client) error) error {
	x, err := p.node.ClientConfig()
	if s.Err != nil || err != nil || x.Generated {
		return err
	}
	client, err := x.NewClient(x.Config, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(s.c.Context, checkTimeout)
	defer cancel()
	for {
		err := check(ctx, client)
		// A running node uses the same request limits.
		if !errors.Is(err, exchange.ErrRateLimited) || exchange.Sleep(ctx, limitPause) != nil {
			return err
		}
	}
}

// withoutKey returns a plan for public requests. The present key may belong to another exchange.
func (p *plan) withoutKey() plan {
	public := *p
	public.node.APIKey, public.node.APISecret = "", ""
	public.node.APIPassphrase = ""
	return public
}

func (s *setup) checkExchange() error {
	return s.withClient(s.withoutKey(), func(ctx context.Context, client exchange.Client) error {
		err := client.Ping(ctx)
		if errors.Is(err, exchange.ErrRestrictedLocation) {
			return errors.New(keycheck.LocationText(err))
		}
		if err != nil {
			return fmt.Errorf("the exchange does not answer: %w", err)
		}
		s.Sayf("  The exchange answers in %d ms.", max(1, client.Clock().RoundTrip().Milliseconds()))
		if err := s.node.CheckRoundTrip(client.Clock().RoundTrip()); err != nil {
			s.Sayf("  warning: %v", err)
		}
		return nil
	})
}

func (s *setup) askKey() {
	if !s.needsKey() {
		return
	}
	s.Sayf("\nYou need an API key of %s for reading and trading, without withdrawals.\n%s", s.node.Exchange, restrictionAdvice())
	s.Repeat(func() error {
		s.node.APIKey = s.Secret("API key")
		secret, err := secretOrFile(s.Secret("Its secret, or the path of its private key"))
		if err != nil {
			return err
		}
		s.node.APISecret = secret
		s.secrets["api-key"], s.secrets["api-secret"] = s.node.APIKey, s.node.APISecret
		if s.exchange().NeedsPassphrase {
			s.node.APIPassphrase = s.Secret("Its passphrase")
			s.secrets["api-passphrase"] = s.node.APIPassphrase
		}
		for _, part := range s.secrets {
			if part == "" {
				return errors.New("an answer was empty; Ctrl-C ends the setup")
			}
		}
		return s.withClient(s.plan, s.checkKey)
	})
	s.checkAccount()
}

// secretOrFile returns the content of the file that the answer names, or else the answer. It returns only errors about
// the text of a file, since others would show a secret.
func secretOrFile(answer exchange.Secret) (exchange.Secret, error) {
	path, _ := human.ExpandHome(string(answer))
	content, err := command.ReadText(path)
	if errors.Is(err, human.ErrNotUTF8) || errors.Is(err, human.ErrNotText) {
		return "", err
	}
	return cmp.Or(exchange.Secret(content), answer), nil
}

func (s *setup) checkKey(ctx context.Context, client exchange.Client) error {
	options := keycheck.Options{AllowWithdrawals: s.node.AllowWithdrawals, WarnOfEarn: true, WarnOfNoOffer: true}
	report, err := keycheck.Check(ctx, client, options)
	if err != nil {
		return err
	}
	for _, f := range report.Findings {
		s.Sayf("  %s: %s", f.Severity, withoutVariables.Replace(f.Text))
	}
	if !report.MayTrade() {
		return errors.New("this API key cannot be used for trading")
	}
	s.account = *report.Account
	var funds []string
	for _, b := range s.funds() {
		funds = append(funds, human.Money(b.Free)+" "+b.Asset)
	}
	s.Sayf("  The key can trade on account %s. Free cash: %s.", s.account.ID, cmp.Or(strings.Join(funds, ", "), "none"))
	return nil
}

// askToken asks for the access token of a cluster that exists already.
func (s *setup) askToken() {
	s.Sayf("\nCommands on this server, such as halt, need the token with which you log in. Enter skips it.")
	s.Repeat(func() error {
		s.token = s.Secret("Access token")
		switch {
		case s.token == "":
		case !access.LooksLikeToken(string(s.token)):
			return errors.New("want a token that begins with hh_")
		case len(s.before.tokens) > 0 && !s.before.knows(access.Secret(s.token)):
			return errors.New("this node does not know the token")
		}
		return nil
	})
}
