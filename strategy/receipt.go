package strategy

import (
	"fmt"
	"regexp"
)

// MaxReceipts is the number of requests with an id that a book remembers. Each of its steps has them.
const MaxReceipts = 50

// Receipt records the order that has followed from a Request with an id. It is committed in the same step as the
// request, so that a later owner of the symbol recognizes a repetition, too.
type Receipt struct {
	ID       string `json:"id"`
	Terms    string `json:"terms"`    // see Request.Terms
	Position int64  `json:"position"` // number of the order's position
	Order    string `json:"order"`    // client order id; of several orders, the last
}

var requestID = regexp.MustCompile(`^[A-Za-z0-9._:/+-]{1,64}$`)

// CheckRequestID returns an error if a text cannot be the id of an order by hand or of a signal.
func CheckRequestID(id string) error {
	if !requestID.MatchString(id) {
		return fmt.Errorf("request_id %.70q: want 1 to 64 letters, digits or ._:/+-", id)
	}
	return nil
}

// Terms returns a text that is the same for requests that ask for the same.
func (r *Request) Terms() string {
	terms := fmt.Sprint(r.Side, " ", r.Price, " ", r.Quantity, " ", r.Spend)
	if r.Stop.IsZero() && r.Target.IsZero() {
		return terms // as in the receipts of earlier releases
	}
	return fmt.Sprint(terms, " ", r.Stop, " ", r.Target)
}

// Receipt returns the receipt of an earlier request with the id of r, or nil. It returns an error if that has asked for
// something else.
func (s *BookState) Receipt(r *Request) (*Receipt, error) {
	for _, receipt := range s.Receipts {
		if receipt.ID != r.ID {
			continue
		}
		if receipt.Terms != r.Terms() {
			return nil, fmt.Errorf("request %s was another order: give each order its own id", r.ID)
		}
		return &receipt, nil
	}
	return nil, nil
}
