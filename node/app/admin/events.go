package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
	"hedgehog/strategy"
)

// forwardQueue is the number of events that may wait between the bus and the forwarder.
const forwardQueue = 4096

// Events connects the node's bus with those of the other nodes, for clients that watch
// topics. It implements forward.Bus and forward.Codec. What arrives from other nodes goes
// to a bus of its own, so that no trader or collector of this node receives it.
type Events struct {
	local   *bus.Bus
	watched *bus.Bus
	member  *member.Member
	symbols *symbols.Registry

	mu      sync.Mutex
	watches map[bus.Topic]*watch // guarded by mu
}

// watch is a topic that clients of this node watch.
type watch struct {
	clients int
	stop    func()
}

// NewEvents returns the connection of the node's bus.
func NewEvents(local *bus.Bus, m *member.Member, listed *symbols.Registry) *Events {
	return &Events{local: local, watched: bus.New(), member: m, symbols: listed, watches: make(map[bus.Topic]*watch)}
}

// Subscribe passes the events that this node publishes on a topic to deliver.
func (e *Events) Subscribe(topic string, deliver func(event any)) (cancel func()) {
	return e.pump(bus.Topic(topic), deliver)
}

// Publish publishes an event of another node for the clients of this one.
func (e *Events) Publish(ctx context.Context, topic string, event any) error {
	return e.watched.Publish(ctx, bus.Topic(topic), event)
}

// pump passes the events of a topic to deliver, in a goroutine that cancel waits for. If
// deliver is slow, events are dropped.
func (e *Events) pump(topic bus.Topic, deliver func(event any)) (cancel func()) {
	sub := e.local.Subscribe(bus.Options{Name: "forward " + string(topic), Capacity: forwardQueue, Lossy: true}, topic)
	ctx, stop := context.WithCancel(context.Background())
	var pumping sync.WaitGroup
	pumping.Go(func() {
		batch := make([]bus.Message, 256)
		for {
			count, err := sub.NextBatch(ctx, batch)
			if err != nil {
				return
			}
			if !e.isVisible(topic) {
				continue
			}
			for _, m := range batch[:count] {
				deliver(m.Event)
			}
		}
	})
	return func() {
		stop()
		pumping.Wait()
		sub.Close()
	}
}

// isVisible reports whether clients receive this node's events of a topic. Every node receives all
// orders of the account and reads all rules, so clients receive those of the symbol's owner only.
func (e *Events) isVisible(topic bus.Topic) bool {
	kind, symbol, _ := strings.Cut(string(topic), ":")
	return kind != bus.KindOrders && kind != bus.KindRules || e.member.State().Assignments[symbol].Node == "" || e.member.Owns(symbol)
}

// watch publishes the events of a topic from all nodes on e.watched until release is called.
func (e *Events) watch(topic bus.Topic) (release func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	w := e.watches[topic]
	if w == nil {
		stopLocal := e.pump(topic, func(event any) {
			_ = e.watched.Publish(context.Background(), topic, event) // all subscriptions are lossy, so it does not block
		})
		stopRemote := e.member.Forwarder().Subscribe(string(topic))
		w = &watch{stop: func() { stopLocal(); stopRemote() }}
		e.watches[topic] = w
	}
	w.clients++
	return sync.OnceFunc(func() {
		e.mu.Lock()
		w.clients--
		last := w.clients == 0
		if last {
			delete(e.watches, topic)
		}
		e.mu.Unlock()
		if last {
			w.stop()
		}
	})
}

// Append appends the encoded event: the topic, a zero byte and the event as JSON.
func (e *Events) Append(dst []byte, topic string, event any) ([]byte, error) {
	content, err := json.Marshal(event)
	if err != nil {
		return dst, fmt.Errorf("event of %s: %w", topic, err)
	}
	dst = append(dst, topic...)
	dst = append(dst, 0)
	return append(dst, content...), nil
}

// Decode decodes what Append has encoded.
func (e *Events) Decode(data []byte) (topic string, event any, err error) {
	name, content, found := strings.Cut(string(data), "\x00")
	if !found {
		return "", nil, fmt.Errorf("event without a topic")
	}
	parsed, err := bus.ParseTopic(name)
	if err != nil {
		return "", nil, err
	}
	kind, _, _ := strings.Cut(name, ":")
	switch kind {
	case bus.KindTradeEvents:
		event = new(exchange.TradeEvent)
	case bus.KindOrders:
		event = new(exchange.OrderUpdate)
	case bus.KindOHLC:
		event = new(exchange.Candle)
	case bus.KindPositions:
		event = new(strategy.Position)
	case bus.KindRules:
		event = new(exchange.Symbol)
	default:
		event = new(strategy.Settings)
	}
	if err := json.Unmarshal([]byte(content), event); err != nil {
		return "", nil, fmt.Errorf("event of %s: %w", parsed, err)
	}
	return name, event, nil
}

// Watched returns the bus of the events that users watch.
func (e *Events) Watched() *bus.Bus { return e.watched }
