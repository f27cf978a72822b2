package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/keycheck"
	"hedgehog/node/access"
	"hedgehog/node/account"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/node/parts"
	"hedgehog/node/symbols"
	"hedgehog/node/trading"
	"hedgehog/storage"
	"hedgehog/strategy/audit"
)

// Status reports the state of this node and of the active symbols.
type Status struct {
	version     string
	dataDir     string
	exchange    string
	exchangeURL string
	started     time.Time
	now         func() time.Time
	db          *storage.DB
	member      *member.Member
	symbols     *symbols.Registry
	parts       *parts.Runner
	books       *trading.Books
	access      *access.Authenticator
	account     *account.Watcher // nil: the node has no API key
	replays     *Replays
	log         *slog.Logger

	exchangeTime  func() exchange.Micros
	backupProblem func() string // empty: there is none
}

// Get returns the status of this node, with that of all active symbols in the cluster.
func (st *Status) Get(ctx context.Context) (api.Status, []string, error) {
	statuses, missing, err := st.ofNodes(ctx, queryTimeout)
	if err != nil {
		return api.Status{}, nil, err
	}
	return mergeStatus(statuses), missing, nil
}

func (st *Status) ofNodes(ctx context.Context, timeout time.Duration) ([]api.Status, []string, error) {
	return queryNodes(ctx, st.member, st.log, timeout, "/api/v1/status", struct{}{}, st.Local)
}

// mergeStatus returns the status of the first answer, but takes the status of each symbol from the
// node with the most running parts, which is its owner.
func mergeStatus(answers []api.Status) api.Status {
	status := answers[0]
	bySymbol := make(map[string]api.SymbolStatus)
	for _, a := range answers {
		for _, s := range a.Symbols {
			if known, ok := bySymbol[s.Symbol]; !ok || len(s.Parts) > len(known.Parts) || len(s.Parts) == len(known.Parts) && s.Takeover != nil {
				bySymbol[s.Symbol] = s
			}
		}
	}
	for i, s := range status.Symbols {
		status.Symbols[i] = bySymbol[s.Symbol]
	}
	return status
}

// Local returns the status of this node alone.
func (st *Status) Local(ctx context.Context, _ struct{}) (api.Status, error) {
	active, err := st.db.Replicated.ActiveSettings(ctx)
	if err != nil {
		return api.Status{}, err
	}
	access := api.AccessTokens
	if st.access.LocalAccess() {
		access = api.AccessOpen
	}
	s := api.Status{
		Node:          st.member.Name(),
		Version:       st.version,
		UptimeSeconds: int64(st.now().Sub(st.started).Seconds()),
		DataDir:       st.dataDir,
		Access:        access,
		Goroutines:    runtime.NumGoroutine(),
		Exchange:      st.exchangeStatus(),
		ActiveSymbols: len(active),
		Symbols:       make([]api.SymbolStatus, 0, len(active)),
		Replays:       st.replays.progress(),
		Issues:        st.nodeIssues(),
	}
	commissions, err := st.db.Replicated.Commissions(ctx)
	if err != nil {
		return api.Status{}, err
	}
	risks, err := st.db.Replicated.SymbolRisks(ctx)
	if err != nil {
		return api.Status{}, err
	}
	for _, settings := range active {
		symbol := st.parts.Status(settings)
		if r := risks[settings.Symbol]; r != nil {
			symbol.OpenPositions, symbol.Held, symbol.Invested = r.Positions, r.Held, r.Invested
		}
		if c, ok := commissions[settings.Symbol]; ok {
			symbol.Commission = &c.Commission
		}
		s.Symbols = append(s.Symbols, symbol)
		if len(symbol.Parts) > 0 {
			s.Issues = append(s.Issues, st.saleIssues(settings.Symbol)...)
		}
	}
	return s, nil
}

// saleIssues returns a problem for each of this node's books of a symbol whose strategy keeps failing to sell. The check
// cannot find these: only the trader knows the strategy's plan.
func (st *Status) saleIssues(symbol string) (issues []api.Issue) {
	for _, t := range st.books.Status(symbol).Traders {
		if b := t.BlockedSale; b.Err != nil && st.exchangeTime()-b.Since >= audit.LastsFor {
			issues = append(issues, api.Issue{Severity: api.Critical, Kind: string(audit.Exits), Symbol: symbol, Since: b.Since,
				Text: fmt.Sprintf("%s: strategy %s cannot sell: %s. Fix the cause, or sell at the exchange.", symbol, t.Book, strings.TrimSuffix(b.Err.Error(), "."))})
		}
	}
	return issues
}

// exchangeStatus returns what is known of the exchange.
func (st *Status) exchangeStatus() api.ExchangeStatus {
	info := st.symbols.Status()
	s := api.ExchangeStatus{Name: st.exchange, URL: st.exchangeURL, Ready: info.Ready, Symbols: info.Symbols}
	if info.Err != nil {
		s.Error = info.Err.Error()
	}
	return s
}

// nodeIssues returns the problems that only this node knows, such as those with its API key.
func (st *Status) nodeIssues() []api.Issue {
	var issues []api.Issue
	severities := map[keycheck.Severity]api.Severity{keycheck.Error: api.Critical, keycheck.Warning: api.Warning, keycheck.Notice: api.Notice}
	if st.account != nil {
		for _, f := range st.account.Findings() {
			kind := issueKey
			if f.Code == keycheck.RestrictedLocation {
				kind = issueExchange
			}
			issues = append(issues, api.Issue{Severity: severities[f.Severity], Kind: kind, Node: st.member.Name(), Text: f.Text})
		}
	}
	if err := st.symbols.Status().Err; err != nil {
		text := "The exchange's symbols cannot be read: " + err.Error() + "."
		if errors.Is(err, exchange.ErrRestrictedLocation) {
			text = keycheck.LocationText(err)
		}
		issues = append(issues, api.Issue{Severity: api.Critical, Kind: issueExchange, Node: st.member.Name(), Text: text})
	}
	explained := slices.ContainsFunc(issues, func(i api.Issue) bool { return i.Kind == issueExchange })
	for _, i := range st.healthIssues() {
		if i.Kind != issueExchange || !explained {
			issues = append(issues, i)
		}
	}
	issues = append(issues, rebuildIssues(st.member)...)
	if text := st.backupProblem(); text != "" {
		issues = append(issues, api.Issue{Severity: api.Warning, Kind: issueBackup, Node: st.member.Name(), Text: text})
	}
	return issues
}
