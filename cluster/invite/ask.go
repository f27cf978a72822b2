package invite

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"

	"hedgehog/cluster/peer"
)

// Ask sends a request to the node that has created the token, and returns its answer. An error
// says in plain words what the user has to do.
func Ask(ctx context.Context, t Token, r Request) (Answer, error) {
	identity, err := t.Identity(r.Node)
	if err != nil {
		return Answer{}, err
	}
	c, err := identity.Dial(ctx, peer.Join, t.Address)
	if err != nil {
		return Answer{}, explain(t.Address, err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Now()) })()
	if err := write(c, r); err != nil {
		return Answer{}, fmt.Errorf("ask %s: %w", t.Address, err)
	}
	answer, err := read[Answer](c)
	switch {
	case err != nil:
		return Answer{}, fmt.Errorf("answer of %s: %w", t.Address, err)
	case answer.Refusal != "":
		return Answer{}, fmt.Errorf("%s: %s", peer.PeerName(c), answer.Refusal)
	}
	return answer, nil
}

// explain says what to do about an error of Dial.
func explain(address string, err error) error {
	host, port, _ := net.SplitHostPort(address)
	var timeout net.Error
	var lookup *net.DNSError
	switch {
	case errors.Is(err, peer.ErrOtherSecret):
		return fmt.Errorf("%s does not know this token: it has expired, was used or has a typo. For a new one, run 'hedgehog cluster invite' there", address)
	case errors.Is(err, peer.ErrNoTLS):
		return fmt.Errorf("another program answers at %s: check the address after the @ of the token", address)
	case errors.As(err, &lookup):
		return fmt.Errorf("this machine does not know the host %s: use its IP address after the @ of the token", host)
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("no node answers at %s: start it there with 'hedgehog node'. If it runs, allow incoming connections to TCP port %s in its firewall", address, port)
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout(),
		errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return fmt.Errorf("%s cannot be reached. If this machine knows the other by another address, as behind NAT, stop the node there and run 'hedgehog cluster init --address HOST' for a new token. "+
			"Otherwise allow connections from this machine to TCP port %s of %s, in the firewalls of both and of the provider", address, port, host)
	}
	return err
}
