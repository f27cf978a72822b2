package alerts

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"
)

const (
	// outageAfter is how long the calls to a service must fail before that is a problem.
	outageAfter = time.Minute
	// retryGap is longer than the time between two failures of a message that is being retried.
	retryGap = 2 * time.Minute
)

// outages tracks the services whose calls fail while this node leads. Other nodes make too few calls to notice the end of an
// outage. The methods are safe for concurrent use.
type outages struct {
	mu     sync.Mutex
	failed map[string]outage // by the name of the service; nil unless this node leads
}

// outage has the times of the first and the last of consecutive failures.
type outage struct {
	first, last time.Time
	lastAlert   time.Time // the last failure that was not of a message about trades
	// unknownCheck reports whether the last failure was errUnknownCheck.
	unknownCheck bool
}

func (o outage) duration() time.Duration { return o.last.Sub(o.first) }

// track lets record take effect until stop is called.
func (o *outages) track() (stop func()) {
	set := func(failed map[string]outage) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.failed = failed
	}
	set(make(map[string]outage))
	return func() { set(nil) }
}

// record notes the result of a call to a service, and returns it.
func (o *outages) record(service string, err error) error { return o.note(service, err, true) }

// recordTrades is record for a message about trades. Its success does not end an outage while an alert is being retried, because
// alerts have a connection of their own, which may hang.
func (o *outages) recordTrades(service string, err error) error { return o.note(service, err, false) }

func (o *outages) note(service string, err error, isAlert bool) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	current, now := o.failed[service], time.Now()
	switch {
	case err == nil && (isAlert || now.Sub(current.lastAlert) > retryGap):
		delete(o.failed, service)
	case err != nil && o.failed != nil:
		current.first, current.last = cmp.Or(current.first, now), now
		current.unknownCheck = errors.Is(err, errUnknownCheck)
		if isAlert {
			current.lastAlert = now
		}
		o.failed[service] = current
	}
	return err
}

// of returns the outage of a service, which is zero if there is none.
func (o *outages) of(service string) outage {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.failed[service]
}

// Failing returns the sorted names of the services whose calls have failed for a minute, and have not succeeded since. It leaves out
// what HasUnknownCheck reports.
func (a *Alerts) Failing() (services []string) {
	a.outages.mu.Lock()
	defer a.outages.mu.Unlock()
	for name, o := range a.outages.failed {
		if o.duration() >= outageAfter && !o.unknownCheck {
			services = append(services, name)
		}
	}
	slices.Sort(services)
	return services
}
