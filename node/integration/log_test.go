package integration_test

import (
	"context"
	"log/slog"
	"slices"
	"testing"
)

// checkedHandler fails the test if a log record has a field twice. All nodes of startNode use
// it.
type checkedHandler struct {
	slog.Handler
	t    testing.TB
	keys []string // of WithAttrs
}

// Enabled returns true, so that records of all levels are checked.
func (h checkedHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h checkedHandler) Handle(ctx context.Context, r slog.Record) error {
	keys := append([]string{slog.TimeKey, slog.LevelKey, slog.MessageKey}, h.keys...)
	r.Attrs(func(a slog.Attr) bool {
		if slices.Contains(keys, a.Key) {
			h.t.Errorf("log record %q has the field %s twice", r.Message, a.Key)
		}
		keys = append(keys, a.Key)
		return true
	})
	if !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func (h checkedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.keys = slices.Clone(h.keys)
	for _, a := range attrs {
		if slices.Contains(h.keys, a.Key) {
			h.t.Errorf("logger has the field %s twice", a.Key)
		}
		h.keys = append(h.keys, a.Key)
	}
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}
