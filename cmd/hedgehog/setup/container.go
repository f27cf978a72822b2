package setup

import (
	"errors"

	"hedgehog/cmd/hedgehog/command"
)

// A container ends with its node, and cannot reach the node of another one. So each change has one way to run setup.
const (
	insideNode    = "  docker compose exec hedgehog hedgehog setup"
	insteadOfNode = "  docker compose stop\n  docker compose run --rm hedgehog setup\n"
)

var (
	errOtherContainer = errors.New("the node runs in another container. To change the exchange or the money, run:\n" + insteadOfNode +
		"for other changes:\n" + insideNode)
	errContainerRuns    = errors.New("another account needs a stopped container:\n" + insteadOfNode + "this one is running")
	errContainerStopped = errors.New("limits need a running node:\n  " + command.ContainerStart + "\n" + insideNode + "\nthis one is stopped")
)

// checkOtherContainer returns an error if a node that setup cannot reach uses the volume.
func (s *setup) checkOtherContainer() error {
	if command.InContainer() && !s.before.isNew() && s.checkStopped(s.c.Context) != nil {
		return errOtherContainer
	}
	return nil
}
