package setup

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/cmd/hedgehog/config"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node"
	"hedgehog/strategy"
)

// describe prints the state of the server.
func (s *setup) describe(now state) {
	row := func(name, text string) { s.Sayf("  %-10s %s", name, text) }
	if !now.isNew() {
		row("Money", fmt.Sprintf("%s, %s", now.Account.Money.Label(), now.Account))
	}
	if now.Account.Money == strategy.RealMoney && !now.Account.RealMoneyAllowed {
		row("", "Orders are not allowed yet. To allow them, choose the limits in setup.")
	}
	if s.lacksKey() {
		row("API key", "MISSING, so this node cannot trade")
	} else if s.needsKey() {
		row("API key", "set")
	}
	for _, asset := range slices.Sorted(maps.Keys(now.Limits.Assets)) {
		l := now.Limits.Assets[asset]
		row("Limits", fmt.Sprintf("%s: budget %s, daily loss %s", asset, limitText(l.Budget), limitText(l.DailyLoss)))
	}
	if s.exchange().RealFutures() && !now.isNew() {
		row("Leverage", fmt.Sprint("at most ", now.Limits.LeverageAt(strategy.RealMoney)))
	}
	var services []string
	for _, chat := range s.node.Alerts.TelegramChats {
		services = append(services, fmt.Sprint("Telegram chat ", chat))
	}
	if n := len(s.node.Alerts.URLs); n > 0 {
		services = append(services, human.Count(n, "alert URL"))
	}
	row("Alerts", cmp.Or(strings.Join(services, ", "), "none"))
	if s.hasAlerts() {
		row("Summary", s.summaryTime())
		if s.reportsTrades() {
			row("Trades", "each purchase and sale is reported")
		}
	}
	heartbeat, process := "set", "running"
	if s.node.Alerts.HeartbeatURL == "" {
		heartbeat = "none, so nobody tells you when this server dies"
	}
	if !s.running {
		process = "not running"
	}
	row("Heartbeat", heartbeat)
	row("Webhooks", s.webhookText())
	row("Node", process)
	row("Settings", s.path)
	row("Backups", cmp.Or(s.node.BackupDir, "off"))
}

func limitText(limit decimal.Decimal) string {
	if limit.IsZero() {
		return "unlimited"
	}
	return limit.String()
}

// conclude prints the new state and the next steps.
func (s *setup) conclude() error {
	now, err := readState(s.c.Context, s.node.DataDir)
	if err != nil {
		return err
	}
	if s.changesFiles() || s.limits != nil {
		s.Sayf("\nHedgehog is set up.")
		s.describe(now)
	}
	if text := now.Account.Switch.Abandoned; s.newAccount && text != "" {
		s.Sayf("\nwarning: %s", text)
	}
	if s.newAccount && len(now.budgets) > 0 {
		s.Sayf("\nThese strategies are stopped. Check their budgets before you start them:\n  %s", strings.Join(now.budgets, "\n  "))
	}
	if !s.service && config.HasOtherDirectory(s.node.DataDir) {
		s.Sayf("\nRun your commands in another directory: here, some would use the data in .hedgehog.")
	}
	if !s.running {
		s.Sayf("\nStart the node, and keep it running:\n  %s", s.startCommand())
	}
	s.describeWebhooks()
	s.describeLogin()
	return nil
}

// startCommand returns the command that starts the configured node, also in another terminal.
func (s *setup) startCommand() string {
	_, chosen := config.Choice(s.c)
	switch {
	case s.service:
		return "sudo systemctl enable --now hedgehog"
	case command.InContainer():
		return command.ContainerStart
	case chosen, config.HasOtherDirectory(s.node.DataDir) && local.HasAccount(s.c.Context, node.DefaultConfig().DataDir):
		return "hedgehog node --config " + s.path
	default:
		return "hedgehog node"
	}
}

func (s *setup) describeLogin() {
	host, port, _ := net.SplitHostPort(strings.TrimPrefix(command.LocalURL(s.node.HTTP), "http://"))
	if port == "" {
		return
	}
	if s.node.HTTPCert != "" {
		if s.settings["http-cert"] != "" {
			s.Sayf("\nThe web UI now needs https. Open https://%s, where a browser warns that the certificate has another name.",
				net.JoinHostPort(host, port))
		}
		return
	}
	server := "SERVER"
	if public, _ := addresses(); len(public) > 0 {
		server = public[0]
	}
	s.Sayf("\nStart strategies in the web UI. To reach it from another computer, run there:\n  ssh -N -L %s:%s %s@%s",
		port, net.JoinHostPort(host, port), cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("USER"), "USER"), server)
	login := ""
	if file := cmp.Or(s.settings["token-file"], s.c.String("token-file")); s.createsToken() {
		login = fmt.Sprintf(", and log in with this token, which is also in %s:\n  %s", file, string(s.token))
	} else if file != "" {
		login = ", and log in with the token in " + file
		if command.InContainer() { // the image has no program that shows a file
			login += ". To show it:\n  docker compose cp hedgehog:" + file + " - | tar -xO"
		}
	}
	s.Sayf("Open http://127.0.0.1:%s%s", port, login)
}

// restrictionAdvice says which addresses an API key should allow.
func restrictionAdvice() string {
	public, hasIPv4 := addresses()
	if !hasIPv4 {
		public = append(public, "the public IPv4 address that your provider or router shows (this server seems to be behind NAT)")
	}
	return "Restrict it to " + strings.Join(public, " and ") + "."
}

// addresses returns the public addresses of this machine's interfaces.
func addresses() (public []string, hasIPv4 bool) {
	all, _ := net.InterfaceAddrs() // the advice works without them
	for _, a := range all {
		prefix, _ := netip.ParsePrefix(a.String())
		if ip := prefix.Addr(); command.IsPublic(ip) {
			public = append(public, ip.String())
			hasIPv4 = hasIPv4 || ip.Is4()
		}
	}
	return public, hasIPv4
}
