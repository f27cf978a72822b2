package member_test

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/member"
)

func TestAskAllAsksInParallelAndKeepsTheOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		answers, errs := member.AskAll([]int{3, 1, 2}, func(seconds int) (int, error) {
			time.Sleep(time.Duration(seconds) * time.Second)
			if seconds == 1 {
				return 0, io.EOF
			}
			return 10 * seconds, nil
		})
		if !slices.Equal(answers, []int{30, 0, 20}) || !slices.Equal(errs, []error{nil, io.EOF, nil}) || time.Since(began) != 3*time.Second {
			t.Errorf("answers %v and errors %v after %s", answers, errs, time.Since(began))
		}
	})
}
