package replicated_test

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// stepWithOrders returns a first step with one position.
func stepWithOrders(orders int) replicated.StepChange {
	p := position(0)
	for attempt := 2; attempt <= orders; attempt++ {
		o := p.Orders[0]
		o.ClientID, o.Attempt = fmt.Sprint("c-", attempt), attempt
		o.State = strategy.Closed
		p.Orders = append(p.Orders, o)
	}
	return step(1, 1, p)
}

func TestCompressedStepIsSmallerAndHasTheSameEffect(t *testing.T) {
	plain, compressed := stepWithOrders(100), stepWithOrders(100)
	compressed.Compressed = compressed.HasManyOrders()
	c := replicated.Command{ProposalID: "p", Step: &compressed}
	large, small := storagetest.Entry(t, 1, replicated.Command{Step: &plain}).Data, storagetest.Entry(t, 1, c).Data
	if len(small) > len(large)/5 || !replicated.IsStep(small) || !bytes.HasPrefix(small, []byte(`{"v":16,`)) {
		t.Errorf("%d bytes instead of %d: %.100s", len(small), len(large), small)
	}
	if len(compressed.Positions) != 1 || len(compressed.Deflated) > 0 {
		t.Error("encoding has changed the step")
	}
	forwarded, err := replicated.DecodeCommand(small)
	if err != nil || !bytes.Equal(storagetest.Entry(t, 1, forwarded).Data, small) {
		t.Errorf("the leader would encode it otherwise: %v", err)
	}

	one, other := owned(t), owned(t)
	mustStep(t, one, plain)
	mustStep(t, other, compressed)
	_, want := mustBook(t, one)
	if _, got := mustBook(t, other); !reflect.DeepEqual(got, want) {
		t.Errorf("the positions are %+v, want %+v", got, want)
	}
}

func TestStepWithFewOrdersIsNotWorthCompressing(t *testing.T) {
	if s := stepWithOrders(9); s.HasManyOrders() {
		t.Error("nine orders count as many")
	}
}

// No node could decode such a command.
func TestGroupOfCompressedStepsIsNoLargerThanOtherCommandsOnceDecoded(t *testing.T) {
	var c replicated.Command
	for i := range 20 {
		s := stepWithOrders(1000)
		s.Book, s.Compressed = fmt.Sprint("grid", i), true
		s.Positions[0].Book = s.Book
		c.Steps = append(c.Steps, &s)
	}
	if _, err := c.Encode(); !errors.Is(err, replicated.ErrInvalid) || !strings.Contains(err.Error(), "size of positions") {
		t.Errorf("error %v, want one for the size", err)
	}
}

func TestInvalidCompressedPositionsAreRefused(t *testing.T) {
	deflated := func(text string) []byte {
		var data bytes.Buffer
		w, err := flate.NewWriter(&data, flate.BestSpeed)
		if err != nil {
			t.Fatal(err)
		}
		_, err = w.Write([]byte(text))
		if err = errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		return data.Bytes()
	}
	for name, c := range map[string]struct {
		step    replicated.StepChange
		data    []byte
		isValid bool
	}{
		"no positions":     {step(1, 1), deflated("[]"), true},
		"cut off":          {step(1, 1), deflated("[]")[:3], false},
		"an unknown field": {step(1, 1), deflated(`[{"unknown":1}]`), false},
		"of another book":  {step(1, 1), deflated(`[{"symbol":"B"}]`), false},
		"too large":        {step(1, 1), deflated("[]" + strings.Repeat(" ", 4<<20)), false},
		"beside positions": {stepWithOrders(1), deflated("[]"), false},
	} {
		text := string(storagetest.Entry(t, 1, replicated.Command{Step: &c.step}).Data)
		text = strings.Replace(text, `"node":`, `"deflated":"`+base64.StdEncoding.EncodeToString(c.data)+`","node":`, 1)
		_, err := replicated.DecodeCommand([]byte(text))
		if c.isValid && err != nil || !c.isValid && !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("%s: error %v", name, err)
		}
	}
}
