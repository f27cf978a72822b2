package alerts

import (
	"slices"
	"sync"
	"time"
)

// outageAfter is how long the calls to a service must fail before that is a problem.
const outageAfter = time.Minute

// outages tracks the services whose calls fail while this node leads. Other nodes make too few calls to notice the end of an
// outage. The methods are safe for concurrent use.
type outages struct {
	mu     sync.Mutex
	failed map[string]outage // by the name of the service; nil unless this node leads
}

// outage has the times of the first and the last of consecutive failures.
type outage struct{ first, last time.Time }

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
func (o *outages) record(service string, err error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch before, known := o.failed[service]; {
	case err == nil:
		delete(o.failed, service)
	case known:
		o.failed[service] = outage{before.first, time.Now()}
	case o.failed != nil:
		o.failed[service] = outage{time.Now(), time.Now()}
	}
	return err
}

// Failing returns the sorted names of the services whose calls have failed for a minute, and have not succeeded since.
func (a *Alerts) Failing() (services []string) {
	a.outages.mu.Lock()
	defer a.outages.mu.Unlock()
	for name, o := range a.outages.failed {
		if o.last.Sub(o.first) >= outageAfter {
			services = append(services, name)
		}
	}
	slices.Sort(services)
	return services
}
