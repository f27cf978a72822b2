package script

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"sync"
)

// graphs has the latest responses with Rules. An optimization needs a trial's graph when it plans the trial, and several times
// when it runs it. The top level of a script gives the same for the same parameters. It is safe for concurrent use.
type graphs struct {
	mu     sync.Mutex
	loaded map[string]*response // by paramsKey
	nodes  int                  // in all of them
}

const (
	// maxKeptNodes limits the graphs to about 10 MB.
	maxKeptNodes = 1 << 15
	// minKeptGraphs is the number that is kept whatever their size, for the trials that run at once. The largest take 1 MB each.
	minKeptGraphs = 64
)

// find returns the response for the parameters, or nil. It must not be changed.
func (g *graphs) find(params map[string]float64) *response {
	key := paramsKey(params)
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.loaded[key]
}

// add adds a response. If there is no room, it drops all others.
func (g *graphs) add(params map[string]float64, r *response) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.loaded == nil || g.nodes >= maxKeptNodes && len(g.loaded) >= minKeptGraphs {
		g.loaded, g.nodes = make(map[string]*response), 0
	}
	g.loaded[paramsKey(params)] = r
	g.nodes += len(r.Rules.Nodes)
}

func paramsKey(params map[string]float64) string {
	key := make([]byte, 0, 128)
	for _, name := range slices.Sorted(maps.Keys(params)) {
		key = binary.LittleEndian.AppendUint64(append(append(key, name...), '='), math.Float64bits(params[name]))
	}
	return string(key)
}
