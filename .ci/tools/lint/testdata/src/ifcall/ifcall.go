package ifcall

func reported(change func(), read func() (int, bool), ok bool) {
	if change(); ok { // want "assigns no result"
	} else if read(); ok { // want "assigns no result"
	}
	if _, _ = read(); ok { // want "assigns no result"
	}
}

func allowed(test func() bool, read func() (int, bool), counts []int, done chan int, ok bool) {
	if test() {
	}
	if _, found := read(); found {
	}
	if ok = test(); ok {
	}
	if counts[0], _ = read(); ok {
	}
	if <-done; ok {
	}
}
