package onefact

type position struct {
	refused   bool
	a, b, c   int
	seen      map[int]bool
	remaining *int
}

func reported(p *position, change func(), value any, ok bool) {
	if p.refused = false; ok { // want "before the if"
	} else if p.a++; ok { // want "before the if"
	} else if p.seen[1] = true; ok { // want "before the if"
	} else if ok, *p.remaining = true, 1; ok { // want "before the if"
	}
	switch p.a += 2; { // want "before the switch"
	}
	switch change(); value.(type) { // want "before the switch"
	}
	p.a, p.b, p.c = 1, 2, 3 // want "assigns 3 fields"
}

func allowed(p *position, read func() (int, int, int), counts []int, ok bool) {
	if ok = p.refused; ok {
	}
	if counts[0]++; ok {
	}
	switch a := p.a; a {
	}
	p.a, p.b, ok = p.b, p.a, true
	p.a, p.b, p.c = read()
}
