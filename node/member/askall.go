package member

import "sync"

// AskAll calls ask for all keys in parallel, and waits for these calls. It returns their answers and errors in the order of the keys.
func AskAll[K, A any](keys []K, ask func(K) (A, error)) (answers []A, errs []error) {
	answers, errs = make([]A, len(keys)), make([]error, len(keys))
	var asking sync.WaitGroup
	for i, key := range keys {
		asking.Go(func() { answers[i], errs[i] = ask(key) })
	}
	asking.Wait()
	return answers, errs
}
