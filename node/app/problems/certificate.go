package problems

import (
	"fmt"
	"time"

	"hedgehog/node/api"
)

// certificateNotice is how long before its expiry a certificate is announced.
const certificateNotice = 14 * 24 * time.Hour

func (n *Node) renewalIssues() []api.Issue {
	if n.Outputs.RenewalErr == nil {
		return nil
	}
	text := fmt.Sprintf("Node %s cannot load its new certificate, and still serves the previous one, which is valid until %s: %v. "+
		"Correct the files of --http-cert and --http-key, and let the node's user read them. The node then loads them by itself. "+
		"Until then, it cannot be restarted.", n.Name, n.certificateExpiry(), n.Outputs.RenewalErr)
	return []api.Issue{{Severity: api.Warning, Kind: api.IssueCertificate, Node: n.Name, Subject: api.RenewalSubject, Text: text}}
}

func (n *Node) certificateExpiry() string {
	return n.Outputs.Certificate.NotAfter.UTC().Format("2006-01-02 15:04 MST")
}

func (n *Node) certificateIssues() []api.Issue {
	c := n.Outputs.Certificate
	if c == nil {
		return nil
	}
	severity, format := api.Warning, "The certificate of node %s expires at %s. Clients and senders of signals will then refuse to connect."
	switch left := c.NotAfter.Sub(n.Outputs.Now); {
	case left > min(certificateNotice, c.NotAfter.Sub(c.NotBefore)/4): // a short-lived one is renewed with a third or more left
		return nil
	case left < 0:
		severity, format = api.Critical, "The certificate of node %s expired at %s. Clients and senders of signals refuse to connect."
	}
	text := fmt.Sprintf(format, n.Name, n.certificateExpiry())
	return []api.Issue{{Severity: severity, Kind: api.IssueCertificate, Node: n.Name,
		Text: text + " Renew the files of --http-cert and --http-key. The node needs no restart."}}
}
