package series

// nodeSet has a bit for each node of a graph, so that thousands are removed in a few steps. The zero value is empty.
type nodeSet []uint64

func (s nodeSet) has(node Ref) bool { return int(node>>6) < len(s) && s[node>>6]&(1<<(node&63)) != 0 }

func (s *nodeSet) add(node Ref) {
	for int(node>>6) >= len(*s) {
		*s = append(*s, 0)
	}
	(*s)[node>>6] |= 1 << (node & 63)
}

func (s nodeSet) remove(nodes nodeSet) {
	for at := range min(len(s), len(nodes)) {
		s[at] &^= nodes[at]
	}
}
