package admin

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// Audit reads the audit log, and records the actions that no replicated command describes.
type Audit struct {
	db     *replicated.DB
	member *member.Member
}

// List returns entries of the audit log, newest first. It needs no other node.
func (au *Audit) List(ctx context.Context, q api.AuditQuery) ([]api.AuditEntry, error) {
	kinds, err := visibleKinds(q.Kind, access.CallerFrom(ctx).Role)
	if err != nil {
		return nil, err
	}
	words, err := service.ParseSearch(q.Search)
	if err != nil {
		return nil, err
	}
	params, err := au.params(ctx)
	if err != nil {
		return nil, err
	}
	entries := []api.AuditEntry{}
	for row, err := range au.db.AuditLog(ctx, kinds, q.SinceUS, q.UntilUS) {
		if err != nil {
			return nil, err
		}
		e := api.AuditEntry{Number: row.Number, Entry: row.Entry, By: row.By(), Lines: row.Lines(), Description: row.Describe(params)}
		if q.By != "" && !strings.EqualFold(q.By, e.User) && !strings.EqualFold(q.By, string(e.Channel)) || !findsEntry(words, &e) {
			continue
		}
		if entries = append(entries, e); len(entries) == q.Skip+q.Limit {
			break
		}
	}
	return entries[min(q.Skip, len(entries)):], nil
}

// params returns the parameters of all strategies. A script's name without a version stands for its latest.
func (au *Audit) params(ctx context.Context) (auditlog.Params, error) {
	scripts, err := au.db.Scripts(ctx)
	known := make(map[string][]strategy.Param)
	for _, s := range scripts {
		known[s.ID()], known[s.Name] = s.Params, s.Params
	}
	for _, d := range builtin.Definitions() {
		known[d.Name] = d.Params
	}
	return func(id string) []strategy.Param { return known[id] }, err
}

// visibleKinds returns the kinds in a list, or all if it is empty. Like the list of tokens, their entries are for admins.
func visibleKinds(list string, role access.Role) ([]auditlog.Kind, error) {
	var kinds []auditlog.Kind
	for _, name := range human.SplitList(list) {
		kind := auditlog.Kind(human.Keyword(name))
		if !slices.Contains(auditlog.Kinds(), kind) {
			return nil, service.Invalid("kind %.40q: want one of %v", name, auditlog.Kinds())
		}
		kinds = append(kinds, kind)
	}
	if kinds == nil {
		kinds = auditlog.Kinds()
	}
	kinds = slices.DeleteFunc(kinds, func(k auditlog.Kind) bool { return k == auditlog.Access && !role.Allows(access.Admin) })
	if len(kinds) == 0 {
		return nil, &service.Error{Kind: member.ErrForbidden, Text: "the kind access needs the role admin"}
	}
	return kinds, nil
}

// Recorded wraps an action outside of the replicated state. Unless it is refused or a dry run, it leaves one entry with the
// fields of its request, which therefore must have no secret.
//
// A trader commits the entry of a manual order with that order, so that neither exists without the other. The entry's outcome
// is unknown until the action has returned.
func Recorded[R, A any](au *Audit, kind auditlog.Kind, action string, do func(context.Context, R) (A, error)) func(context.Context, R) (A, error) {
	return func(ctx context.Context, request R) (answer A, err error) {
		fields, err := auditlog.Flatten(request)
		if err != nil {
			return answer, err
		}
		id := rand.Text()
		if fields["request_id"] != "" {
			id = fmt.Sprint(action, " ", fields["symbol"], " ", fields["request_id"])
		}
		entry := func(outcome auditlog.Outcome) *replicated.Audit {
			return au.member.Entry(ctx, id, auditlog.Entry{Kind: kind, Action: action, Outcome: outcome, Changes: changesOf(fields)})
		}
		doing, pending := auditlog.WithoutAuthor(ctx), entry(auditlog.Unknown)
		withStep := kind == auditlog.Orders && pending != nil
		if withStep {
			doing = member.WithPending(doing, pending)
		}
		switch answer, err = do(doing, request); {
		case fields["dry_run"] == "true":
		case err == nil:
			if addResult(fields, answer) {
				au.member.Record(ctx, entry(""))
			}
		case service.IsUnavailable(err) || ctx.Err() != nil:
			au.member.Record(ctx, entry(auditlog.Unknown))
		case withStep && !errors.Is(err, service.ErrInvalid):
			refused := entry(auditlog.Refused)
			refused.Settles = true
			au.member.Record(ctx, refused)
		}
		return answer, err
	}
}

// changesOf returns the fields of a request as the changes of its entry.
func changesOf(fields map[string]string) []auditlog.Change {
	object := auditlog.Object{Symbol: fields["symbol"], Name: fields["book"]}
	fields = maps.Clone(fields)
	delete(fields, "symbol")
	delete(fields, "book")
	for _, price := range [...]string{"own_stop", "own_target"} {
		if fields[price] == "0" { // which would count as no change
			fields[price] = "none"
		}
	}
	if c := object.Change(nil, fields); len(c.Symbols)+len(c.Fields) > 0 {
		return []auditlog.Change{c}
	}
	return nil
}

// addResult adds the result of an action to the fields of its request, and reports whether it has done anything.
func addResult(fields map[string]string, answer any) bool {
	switch a := answer.(type) {
	case api.Position:
		delete(fields, "number")
		fields["position"] = "#" + strconv.FormatInt(a.Number, 10)
	case api.Claim:
		fields["quantity"] = a.Quantity.String()
	case api.Unclaimed:
		canceled := 0
		for _, s := range a.Symbols {
			canceled += s.Canceled
		}
		fields["canceled_orders"] = strconv.Itoa(canceled)
		return canceled > 0
	}
	return true
}

func findsEntry(w service.Words, e *api.AuditEntry) bool {
	texts := slices.Concat([]string{e.By, e.Action}, e.Lines, e.Description)
	for _, c := range e.Changes {
		texts = append(texts, c.Symbols...)
	}
	return w.Finds(texts...)
}
