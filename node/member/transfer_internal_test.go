package member

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/storage/replicated"
)

// slowElection is a node's view of a group whose leader n1 confirms a transfer as soon as it has stepped down. The node
// notices the new term a second later, and the winner, if any, after two.
type slowElection struct {
	Consensus
	began  time.Time
	winner string
}

func (*slowElection) TransferLeadership(context.Context, string) error { return nil }

func (*slowElection) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func (e *slowElection) Term() uint64 { return 1 + uint64(min(1, time.Since(e.began)/time.Second)) }

func (e *slowElection) Leader() (consensus.Server, bool) {
	name := []string{"n1", "", e.winner}[min(2, time.Since(e.began)/time.Second)]
	return consensus.Server{Name: name}, name != ""
}

func TestTransferReportsTheResultOfTheElection(t *testing.T) {
	for _, test := range []struct {
		name, target, winner string
		want                 error
		after                time.Duration
	}{
		{"the target wins", "n2", "n2", nil, 2 * time.Second},
		{"another voter wins", "n2", "n3", replicated.ErrConflict, 2 * time.Second},
		{"the former leader wins", "n2", "n1", replicated.ErrConflict, 2 * time.Second},
		{"nobody wins", "n2", "", ErrNoLeader, 10 * time.Second},
		{"the target leads already", "n1", "n1", nil, 0},
		{"without a target, another voter wins", "", "n3", nil, 2 * time.Second},
		{"without a target, the former leader wins", "", "n1", replicated.ErrConflict, 2 * time.Second},
	} {
		for _, asked := range []string{"n1", "n3"} {
			t.Run(test.name+"/"+asked, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					election := &slowElection{began: time.Now(), winner: test.winner}
					m := New(Config{Name: asked}, Environment{Now: time.Now}, nil, slog.New(slog.DiscardHandler))
					m.consensus, m.client = election, &http.Client{Transport: election}
					err := m.TransferLeadership(t.Context(), test.target)
					if after := time.Since(election.began).Round(time.Second); !errors.Is(err, test.want) || after != test.after {
						t.Errorf("%v after %v, want %v after %v", err, after, test.want, test.after)
					}
				})
			})
		}
	}
}
