package script

import (
	"maps"
	"runtime"
	"slices"
	"sync"
)

// graphs has the latest responses with Rules. A trial of a search asks for its graph eight times, and the top level of a script
// gives the same for the same parameters. It is safe for concurrent use.
type graphs struct {
	mu     sync.Mutex
	latest []loadedGraph // oldest first
}

type loadedGraph struct {
	params map[string]float64
	*response
}

// find returns the response for the parameters, or nil. It must not be changed.
func (g *graphs) find(params map[string]float64) *response {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, l := range slices.Backward(g.latest) {
		if maps.Equal(l.params, params) {
			return l.response
		}
	}
	return nil
}

// add adds a response. It keeps a few for each trial that can run at a time.
func (g *graphs) add(params map[string]float64, r *response) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.latest) >= 4*runtime.GOMAXPROCS(0) {
		g.latest = slices.Delete(g.latest, 0, 1)
	}
	g.latest = append(g.latest, loadedGraph{params, r})
}
