package admin

import (
	"context"

	"hedgehog/data/bus"
	"hedgehog/node/app/service"
)

// watchQueue is the number of events that may wait for a client before the oldest is dropped.
const watchQueue = 1024

// Watch subscribes to the events of a topic on all nodes until release is called.
// The subscription is lossy.
func (e *Events) Watch(ctx context.Context, name string) (sub *bus.Subscription, release func(), err error) {
	topic, err := bus.ParseTopic(name)
	if err != nil {
		return nil, nil, service.Invalid("%v", err)
	}
	if _, err := e.symbols.Settings(ctx, topic.Symbol()); err != nil {
		return nil, nil, err
	}
	sub = e.watched.Subscribe(bus.Options{Name: "watch " + name, Capacity: watchQueue, Lossy: true}, topic)
	stop := e.watch(topic)
	return sub, func() {
		stop()
		sub.Close()
	}, nil
}
