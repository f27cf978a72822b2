package simulation_test

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"time"

	"hedgehog/node/checkertest"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

const (
	// refusalCounts: an order whose refusal has reached its node is not unknown, however late the refusal is.
	refusalCounts checkertest.Rule = "refusal-counts"
	// catchesUp: within catchUpBound after a stall or a slow period, everything that is due has been sent.
	catchesUp checkertest.Rule = "catches-up"

	catchUpBound = 5 * time.Second
)

var (
	// errorCode matches the error code of an answer in all protocols.
	errorCode = regexp.MustCompile(`"code":-\d+|"(code|sCode)":"5\d+"`)
	// openOutcome matches the errors after which an order may exist: timeouts within the exchange, and a duplicate id.
	openOutcome = regexp.MustCompile(`"code":-(1000|1001|1006|1007|4116)\b|"(50004|51149|51016|51065)"|uplicate`)
)

// sending is the latest request of a trader for an order.
type sending struct {
	book    bookKey
	epoch   int64 // 0 once another trader has started in it
	sender  *incarnation
	refused time.Duration // when the exchange's refusal has reached the node; 0: it has not
}

// orderSent notes the request for an order. Call the result with the answer when that reaches the node, even if nobody waits for it.
func (r *recorder) orderSent(sender *incarnation, o sentOrder) (arrived func(status int, body []byte)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.sendings[clientIDOf(o.ClOrdID)]
	if s == nil || o.Side == "" {
		return func(int, []byte) {}
	}
	s.sender, s.refused = sender, 0
	return func(status int, body []byte) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if status < http.StatusInternalServerError && errorCode.Match(body) && !openOutcome.Match(body) {
			s.refused = r.w.now()
		}
	}
}

// checkRefusals applies refusalCounts to a step. The trader that has sent an order knows of its refusal at once. A later one has to
// ask the sender's node before it gives the order up. The caller holds r.mu.
func (r *recorder) checkRefusals(step *replicated.StepChange) {
	book, w := bookKey{step.Symbol, step.Book}, r.w
	if step.Open {
		for _, s := range r.sendings {
			if s.book == book {
				s.epoch = 0
			}
		}
	}
	for _, id := range step.Orders {
		r.sendings[id] = &sending{book: book, epoch: step.Epoch}
	}
	for _, p := range step.Positions {
		for _, o := range p.Orders {
			s := r.sendings[o.ClientID]
			if s == nil || s.refused == 0 {
				continue
			}
			late := s.epoch == step.Epoch && step.Time.Time().Sub(w.began) > s.refused+answerBound
			if o.State == strategy.Pending || o.State == strategy.Unknown && !late {
				continue
			}
			delete(r.sendings, o.ClientID)
			doubted := o.State == strategy.Unknown || o.State == strategy.Missing
			if w.applies(refusalCounts, doubted && !late && !s.canBeAsked(step.Node)) && doubted {
				r.otherViolations = append(r.otherViolations, fmt.Sprintf("%s: the refusal of %s has reached %s at %.3f, but at %.3f %s",
					refusalCounts, o.ClientID, s.sender.name, s.refused.Seconds(), w.now().Seconds(), describeStep(step)))
			}
		}
	}
}

// canBeAsked reports whether a node can reach the process that has sent the order.
func (s *sending) canBeAsked(node string) bool {
	w, name := s.sender.machine.w, s.sender.name
	return !s.sender.hasEnded() && !w.paused(name) && w.connected(node, name) && w.connected(name, node)
}

// lineFails notes that the line to the exchange stalls or is slow for a time.
func (j *judge) lineFails(d time.Duration) {
	var before time.Duration
	j.observe(func() { before = j.faultUntil })
	j.blind(d)
	j.observe(func() { j.faultUntil, j.lineUntil = before, max(j.lineUntil, j.now+d) })
}

// checkCatchUp applies catchesUp to the sales and stop orders that were due when the line recovered.
func (j *judge) checkCatchUp() {
	recovered := j.lineUntil
	if recovered == 0 {
		return
	}
	if j.now < recovered+catchUpBound+j.w.line.most() {
		j.waiting = true
		return
	}
	j.lineUntil = 0
	if recovered < j.faultUntil+outcomeWait {
		j.exempt(catchesUp, "another fault")
		return
	}
	wasDue := func(t timer) bool { return t != 0 && time.Duration(t) <= recovered+time.Second+1 } // the judge looks once a second
	for _, b := range j.books {
		for _, n := range slices.Sorted(maps.Keys(b.lots)) {
			switch l := b.lots[n]; {
			case b.market.untracked:
			case wasDue(l.due), wasDue(l.exit), wasDue(l.flat):
				j.violate(catchesUp, "the line has been good since %.1f, and %s has not sold lot %d", recovered.Seconds(), b, n)
			case wasDue(l.uncovered) && j.now > l.filled+stopOrderBound:
				j.violate(catchesUp, "the line has been good since %.1f, and lot %d of %s has no stop order", recovered.Seconds(), n, b)
			default:
				j.w.checks(catchesUp)
			}
		}
	}
}
