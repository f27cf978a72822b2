package live

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"hedgehog/data/bus"
	"hedgehog/node/api"
)

// topics is the set of topics that a client watches. Its methods must be called from a
// single goroutine.
type topics struct {
	source  Source
	frames  chan<- api.LiveFrame
	watched map[string]*watched
}

// watched is a topic with the goroutine that forwards its events.
type watched struct {
	stop       func()
	forwarding sync.WaitGroup
}

func newTopics(source Source, frames chan<- api.LiveFrame) topics {
	return topics{source: source, frames: frames, watched: make(map[string]*watched)}
}

// replace replaces the set of watched topics and returns the new set, sorted. Topics in
// both sets are watched without interruption. After an error the set is unchanged. The
// topics are watched until ctx is done.
func (t *topics) replace(ctx context.Context, names []string) ([]string, error) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > api.MaxLiveTopics {
		return nil, fmt.Errorf("watch %d topics: the maximum is %d", len(names), api.MaxLiveTopics)
	}
	var added []string
	for _, name := range names {
		if t.watched[name] != nil {
			continue
		}
		w, err := t.watch(ctx, name)
		if err != nil {
			for _, other := range added {
				t.unwatch(other)
			}
			return nil, err
		}
		t.watched[name] = w
		added = append(added, name)
	}
	for name := range t.watched {
		if !slices.Contains(names, name) {
			t.unwatch(name)
		}
	}
	return append([]string{}, names...), nil // never nil, which JSON would encode as null
}

func (t *topics) close() {
	for name := range t.watched {
		t.unwatch(name)
	}
}

func (t *topics) unwatch(name string) {
	t.watched[name].stop()
	t.watched[name].forwarding.Wait()
	delete(t.watched, name)
}

// watch subscribes to a topic and starts a goroutine that forwards its events to frames.
func (t *topics) watch(ctx context.Context, name string) (*watched, error) {
	sub, release, err := t.source.Watch(ctx, name)
	if err != nil {
		return nil, err
	}
	forwardCtx, stop := context.WithCancel(ctx)
	w := &watched{stop: stop}
	w.forwarding.Go(func() {
		defer release()
		t.forward(forwardCtx, name, sub)
	})
	return w, nil
}

// forward forwards the events of a subscription to frames until ctx is done. While the
// client is slow, events wait in the subscription, which counts those that it drops.
func (t *topics) forward(ctx context.Context, name string, sub *bus.Subscription) {
	for events := NewReader(sub); ; {
		message, missed, err := events.Next(ctx)
		if err != nil || missed > 0 && !t.send(ctx, api.LiveFrame{Kind: api.LiveDropped, Topic: name, Count: missed}) {
			return
		}
		if message.Event == nil {
			continue
		}
		frame := newFrame(api.LiveMessage, message.Event)
		frame.Topic = name
		if !t.send(ctx, frame) {
			return
		}
	}
}

// send passes a frame to the writer. It returns false if ctx is done first.
func (t *topics) send(ctx context.Context, frame api.LiveFrame) bool {
	select {
	case t.frames <- frame:
		return true
	case <-ctx.Done():
		return false
	}
}
