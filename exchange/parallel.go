package exchange

import "golang.org/x/sync/errgroup"

// MaxParallel is how many requests one caller sends at a time. HTTP/2 servers usually allow that many on a connection.
const MaxParallel = 100

// Parallel calls ask for all keys, up to MaxParallel at a time, and returns the answers and errors in the order of the keys.
// Use it for a request per symbol or order: an exchange can be 350 ms away. The client keeps to the rate limits.
func Parallel[K, A any](keys []K, ask func(K) (A, error)) (answers []A, errs []error) {
	answers, errs = make([]A, len(keys)), make([]error, len(keys))
	var asking errgroup.Group
	asking.SetLimit(MaxParallel)
	for i, key := range keys {
		asking.Go(func() error {
			answers[i], errs[i] = ask(key)
			return nil
		})
	}
	_ = asking.Wait() // the errors are in errs
	return answers, errs
}
