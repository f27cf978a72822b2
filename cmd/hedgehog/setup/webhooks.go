package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api/access"
)

// The states of the port for webhooks, in the order of their menu.
const (
	portClosed = iota
	portLocal  // only a proxy or a tunnel on this server reaches it
	portPublic
)

const (
	usualWebhookPort = "8443"
	// firstFreePort is the lowest port that the service may open.
	firstFreePort = 1024
)

var errContainerWebhooks = errors.New("a container gets its ports from Compose, see docs/operations/container.md#webhooks")

// webhookState returns the state of the port for webhooks.
func (p *plan) webhookState() int {
	switch {
	case p.node.SignalHTTP == "":
		return portClosed
	case access.IsLoopbackHost(p.node.SignalHTTP):
		return portLocal
	default:
		return portPublic
	}
}

// askWebhooks opens or closes the port for webhooks. Their URLs have a secret, so other machines reach the port only with a certificate.
func (s *setup) askWebhooks() {
	s.Fail(checkWebhookEnvironment())
	s.Sayf("\nWebhooks let TradingView or your own program send signals. Their port serves neither the web UI nor the API.\n" +
		"A proxy such as Caddy is the easiest way, since it gets and renews the certificate.")
	chosen := s.Choose("Port for webhooks", s.webhookState(), "closed", "behind a proxy on this server", "open with my certificate")
	address := ""
	switch chosen {
	case portLocal:
		address = s.askWebhookAddress("127.0.0.1")
	case portPublic:
		s.askCertificate()
		address = s.askWebhookAddress("0.0.0.0")
	}
	if address != s.node.SignalHTTP {
		s.node.SignalHTTP = address
		s.settings["signal-http"] = address
	}
	s.askedWebhooks = true
}

// checkWebhookEnvironment returns an error if the configuration file does not decide about the port.
func checkWebhookEnvironment() error {
	if command.InContainer() {
		return errContainerWebhooks
	}
	for _, variable := range []string{"HEDGEHOG_SIGNAL_HTTP", command.CertificateVariable, "HEDGEHOG_HTTP_KEY"} {
		if os.Getenv(variable) != "" {
			return fmt.Errorf("the environment variable %s would override your answers: unset it", variable)
		}
	}
	return nil
}

// askWebhookAddress asks for the port, and returns its address on a host.
func (s *setup) askWebhookAddress(host string) (address string) {
	s.Repeat(func() error {
		port, err := strconv.ParseUint(s.Text("Port", cmp.Or(portOf(s.node.SignalHTTP), usualWebhookPort)), 10, 16)
		if err != nil || port == 0 {
			return errors.New("want a number from 1 to 65535")
		}
		if s.service && port < firstFreePort {
			return fmt.Errorf("the service may not open ports below %d: choose %s, and forward port 443 to it", firstFreePort, usualWebhookPort)
		}
		address = net.JoinHostPort(host, strconv.FormatUint(port, 10))
		return s.checkWebhookAddress(address)
	})
	return address
}

// checkWebhookAddress returns an error if the node could not listen at an address.
func (s *setup) checkWebhookAddress(address string) error {
	port := portOf(address)
	if slices.Contains([]string{portOf(s.node.HTTP), portOf(s.node.Bind), portOf(s.node.Peer)}, port) {
		return fmt.Errorf("the node uses port %s for something else: choose another", port)
	}
	if s.running && port == portOf(s.node.SignalHTTP) { // the node has it now
		return nil
	}
	listener, err := new(net.ListenConfig).Listen(s.c.Context, "tcp", address)
	if err != nil {
		return fmt.Errorf("%w: choose another port", err)
	}
	return listener.Close()
}

// portOf returns the port of an address, or "".
func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

// webhookText describes the port for webhooks in a few words.
func (p *plan) webhookText() string {
	switch {
	case p.webhookState() == portClosed:
		return "closed; to open their port for TradingView, choose webhooks in setup"
	case p.webhookState() == portLocal:
		return p.node.SignalHTTP + ", for a proxy on this server"
	case p.node.HTTPCert == "":
		return p.node.SignalHTTP + ", NOT ENCRYPTED, so only for a private network"
	default:
		return p.node.SignalHTTP + ", with a certificate"
	}
}

// describeWebhooks says what is left to do until TradingView reaches the port.
func (s *setup) describeWebhooks() {
	if !s.askedWebhooks || s.webhookState() == portClosed {
		return
	}
	s.Sayf("\nTradingView sends only to the ports 80 and 443, and only over IPv4. It needs a paid plan and two-factor authentication.\n" +
		"The URL has a secret, so use https, with a certificate from a public authority. These steps are left:")
	steps := slices.Concat(
		[]string{"Point a DNS name, here HOST, at this server's public IPv4 address."},
		s.forwardingSteps(),
		[]string{
			"On another computer, run: curl https://HOST/signals/\n     The answer must say that this port serves only POST.",
			"In the web UI, start a strategy with \"Start: on a signal\". It shows the URL and the message for your alert.",
		},
	)
	for i, step := range steps {
		s.Sayf("  %d. %s", i+1, step)
	}
	s.Sayf("TradingView sends from %s.", strings.Join(tradingViewAddresses, ", "))
}

// tradingViewAddresses are for firewalls. All users of TradingView share them.
var tradingViewAddresses = []string{"52.89.214.238", "34.212.75.30", "54.218.53.128", "52.32.178.7"}

// forwardingSteps says how requests get from port 443 to the port for webhooks.
func (p *plan) forwardingSteps() []string {
	switch {
	case p.webhookState() == portPublic && portOf(p.node.SignalHTTP) == "443":
		return []string{"Allow port 443 in your firewall."}
	case p.webhookState() == portPublic:
		return []string{fmt.Sprintf("Forward port 443 to port %s, in your router or firewall.", portOf(p.node.SignalHTTP))}
	case p.node.HTTPCert != "":
		return []string{fmt.Sprintf("Let your proxy pass port 443 on to https://%s, which has the node's certificate.", p.node.SignalHTTP)}
	default:
		return []string{
			"Allow the ports 80 and 443 in your firewall. Caddy needs both for its certificate.",
			"Install Caddy (sudo apt install caddy), put this into /etc/caddy/Caddyfile, and run sudo systemctl reload caddy:\n" +
				"       HOST {\n         reverse_proxy " + p.node.SignalHTTP + "\n       }",
		}
	}
}
