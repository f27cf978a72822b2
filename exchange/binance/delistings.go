package binance

import (
	"context"
	"net/http"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// scheduleTimeout is how long the exchange info waits for the schedule of delistings.
const scheduleTimeout = 2 * time.Second

// delistings is the latest schedule that could be read.
type delistings struct {
	mu       sync.Mutex
	bySymbol map[string]exchange.Micros
}

// ExchangeInfo implements exchange.Exchange. With an API key, the symbols have their announced delistings. If the schedule
// cannot be read, the former one stays.
func (c *Client) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	var reading sync.WaitGroup
	if c.cfg.APIKey != "" && c.hasWalletAPI() {
		reading.Go(func() { c.updateSchedule(ctx) })
	}
	info, err := c.core.ExchangeInfo(ctx)
	reading.Wait()
	c.delistings.mu.Lock()
	defer c.delistings.mu.Unlock()
	for i := range info.Symbols {
		info.Symbols[i].Delisting = c.delistings.bySymbol[info.Symbols[i].Name]
	}
	return info, err
}

func (c *Client) updateSchedule(ctx context.Context) {
	schedule, err := c.readSchedule(ctx)
	c.delistings.mu.Lock()
	defer c.delistings.mu.Unlock()
	if err == nil {
		c.delistings.bySymbol = schedule
	} else if ctx.Err() == nil {
		c.log.Warn("schedule of delistings not read", "error", err)
	}
}

// readSchedule asks once, without the limiter: the endpoint has a rate limit of its own, and its refusal must pause no orders.
func (c *Client) readSchedule(ctx context.Context) (map[string]exchange.Micros, error) {
	ctx, cancel := context.WithTimeout(ctx, scheduleTimeout)
	defer cancel()
	r := link.Request{Method: http.MethodGet, Path: "/sapi/v1/spot/delist-schedule", Effect: link.Reads, Header: c.header()}
	resp, err := c.link.Do(ctx, r)
	if err != nil {
		return nil, err
	}
	if resp.Status != http.StatusOK {
		return nil, parseError(resp.Status, resp.Body)
	}
	return decodeSchedule(resp.Body)
}

func decodeSchedule(body []byte) (map[string]exchange.Micros, error) {
	dates, err := decodeJSON[[]struct {
		Time    int64    `json:"delistTime"`
		Symbols []string `json:"symbols"`
	}](body)
	if err != nil {
		return nil, err
	}
	schedule := make(map[string]exchange.Micros)
	for _, date := range dates {
		at, err := microsOf("delistTime", date.Time)
		if err != nil {
			return nil, err
		}
		for _, symbol := range date.Symbols {
			schedule[symbol] = at
		}
	}
	return schedule, nil
}
