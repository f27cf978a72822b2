package member

import (
	"errors"
	"testing"
)

func TestOnlyTheLeaderCanRequestARebuildOfThisDirectory(t *testing.T) {
	for _, test := range []struct {
		caller, directory string
		want              error
	}{{"n1", "present", nil}, {"n2", "present", ErrForbidden}, {"n1", "former", ErrForbidden}} {
		rs := &Replicas{leader: func() string { return "n1" }, identity: func() *identity { return &identity{directory: "present"} }}
		requested := rs.rebuild.Wait()
		_, err := rs.AnswerRebuild(WithCaller(t.Context(), test.caller), RebuildRequest{Directory: test.directory})
		if begins := requested != rs.rebuild.Wait(); !errors.Is(err, test.want) || begins != (test.want == nil) {
			t.Errorf("%+v: %v, and the rebuild begins: %t", test, err, begins)
		}
	}
}
