package api

import (
	"errors"
	"net/http"
	"strings"

	"hedgehog/exchange/human/phrase"
)

// ErrNoDryRun is returned when a node of release 0.10 or earlier is asked for a dry run.
var ErrNoDryRun = errors.New("the node runs an earlier release, which cannot forecast a change")

// DryRun returns what a change would do. send must make the change with the client that it gets. That client reads as usual, but
// sends all other requests below DryRunPath, and returns zero values for them.
func (c *Client) DryRun(send func(*Client) error) (DryRun, error) {
	dry := *c
	dry.dryRun = new(DryRun)
	err := send(&dry)
	e, ok := errors.AsType[*StatusError](err)
	if ok && e.Status == http.StatusNotFound && strings.Contains(e.Message, phrase.NoSuchAddress) {
		err = ErrNoDryRun
	}
	return *dry.dryRun, err
}

// WithoutEffects returns a client whose changes have no forecast. Use it for one that a sale must wait for.
func (c *Client) WithoutEffects() *Client {
	hurried := *c
	hurried.noEffects = true
	return &hurried
}

// isDryRun reports whether a request with the method is sent as a dry run.
func (c *Client) isDryRun(method string) bool { return c.dryRun != nil && method != http.MethodGet }
